#include "traffic/frontend_source.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <utility>

#include "core/text.hpp"
#include "traffic/ticker.hpp"

namespace dynaplan::traffic {

namespace {

class ScrapedFrontends final : public FrontendSource {
public:
    ScrapedFrontends(boost::asio::io_context& io, const port::Clock& clock, FrontendTargets targets,
                     ScrapeLoopOptions options, FrontendSettings settings, port::EventSink& sink)
        : FrontendSource{std::move(settings), sink},
          io_{io},
          clock_{clock},
          listed_{std::move(targets)},
          options_{std::move(options)},
          wanted_{meter().settings().table.wanted()},
          ticker_{io, options_.interval, [this] { review(); }} {
        if (listed_.candidates) wanted_.counters.push_back(router_series_);
    }

    Result<void> open() {
        for (const std::string& url : listed_.urls) {
            targets_[url].accepted = true;
            if (auto started = start(url); !started) return started;
        }
        return {};
    }

    [[nodiscard]] std::string description() const override {
        std::string urls;
        for (const auto& [url, target] : targets_) urls += target.accepted ? " " + url : "";
        if (urls.empty()) return "";
        return (listed_.candidates ? "discovered at" : "scraped at") + urls;
    }

private:
    struct Target {
        std::unique_ptr<ScrapeLoop> loop;  // null: a candidate that rests
        bool accepted = false;
        std::int64_t misses = 0;  // consecutive pages that were missing or not ours
        TimePoint rests_until{};
    };

    Result<void> start(const std::string& url) {
        auto loop = ScrapeLoop::open(
            io_, url, options_,
            [this, url](ScrapeResult result, const std::string& text) { return take(url, result, text); });
        if (!loop) return tl::unexpected{loop.error()};
        targets_[url].loop = std::move(*loop);
        return {};
    }

    void review() {
        for (const std::string& url : listed_.urls) meter().expect(url);
        if (!listed_.candidates) return;
        const std::vector<std::string> urls = listed_.candidates();
        for (auto place = targets_.begin(); place != targets_.end();) {
            auto& [url, target] = *place;
            const bool gone = std::ranges::count(urls, url) == 0 && (!target.accepted || target.misses > 0);
            if (gone) meter().forget(url);
            // Another server on that port should not get a request every few seconds.
            constexpr Seconds rest{30.0};
            if (!target.accepted && target.misses >= meter().settings().patience)
                target = {.loop = nullptr, .rests_until = clock_.now() + rest};
            place = gone ? targets_.erase(place) : std::next(place);
        }
        for (const std::string& url : urls) {
            const Target& target = targets_[url];
            if (!target.loop && clock_.now() >= target.rests_until && !start(url)) targets_.erase(url);
        }
    }

    bool take(const std::string& url, ScrapeResult result, const std::string& text) {
        Target& target = targets_.at(url);
        Result<wire::FrontendPage> page = page_of(result, text);
        target.accepted = target.accepted || (page && is_ours(*page));
        const bool usable = page && target.accepted;
        target.misses = usable ? 0 : target.misses + 1;
        if (target.accepted) meter().add(url, clock_.now() - TimePoint{}, std::move(page));
        return usable;
    }

    Result<wire::FrontendPage> page_of(ScrapeResult result, const std::string& text) {
        // The advice after a semicolon is for engines.
        if (result != ScrapeResult::ok) return failure(text.substr(0, text.find(';')));
        auto page = wire::parse_metrics_text(text, wanted_);
        if (!page) return tl::unexpected{page.error()};
        const FrontendSettings& settings = meter().settings();
        // A router that has a replica has series too, so a blank page is then that of another server.
        if (settings.table.starts_blank && trim_blanks(text).empty() && settings.fleet_is_empty())
            return wire::FrontendPage{};
        return wire::frontend_page(std::move(*page), settings.table);
    }

    // The page must show our model. If its router names the namespaces of its workers, ours must be one.
    bool is_ours(const wire::FrontendPage& page) {
        const SeriesSelector selector{meter().settings().series};
        std::set<Fit> fits;
        for (const wire::CounterSeries& series : page.totals.counters) {
            if (series.name == router_series_)
                fits.insert(selector.fit_namespace(wire::label(series.labels, namespace_label)));
        }
        return fits != std::set{Fit::none} && selector.knows_model() &&
               std::ranges::any_of(page.models(),
                                   [&](const std::string& m) { return selector.is_served(m); });
    }

    boost::asio::io_context& io_;
    const port::Clock& clock_;
    FrontendTargets listed_;
    ScrapeLoopOptions options_;
    wire::WantedMetrics wanted_;
    std::string router_series_ = metric(MetricsOf::router, requests_completed);
    std::map<std::string, Target> targets_;
    Ticker ticker_;
};

// Only narrows the answer. As on a page, a series without the label passes.
std::string label_matchers(const wire::MetricLabels& labels) {
    std::string out;
    for (const auto& [name, value] : labels)
        out.append(out.empty() ? "" : ",")
            .append(name)
            .append("=~")
            .append(promql_quoted(promql_expression(value) + "|"));
    return out;
}

// The latest raw samples, and for each target the time at which they were scraped, in a series without a
// name. The extra label keeps `or` from dropping that series.
std::string latest_samples_query(const FrontendSettings& settings) {
    const std::string matchers = settings.table.gateway
                                     ? label_matchers(settings.table.labels)
                                     : SeriesSelector{settings.series}.matchers(false, true);
    const wire::WantedMetrics wanted = settings.table.wanted();
    std::vector<std::string> selectors;
    std::string times;
    const auto add_selector = [&](const std::string& name) {
        selectors.push_back(name + "{" + matchers + "}");
    };
    const auto add = [&](const std::string& name) {
        add_selector(name);
        times += (times.empty() ? "timestamp(" : " or timestamp(") + selectors.back() + ")";
    };
    for (const std::string& name : wanted.counters) add(name);
    for (const std::string& name : wanted.samples) add(name);
    for (const std::string& name : wanted.histograms) {
        add(name + "_count");
        add_selector(name + "_sum");
        add_selector(name + "_bucket");
    }
    return promql_union(selectors) + " or label_replace(max by (job, instance, dynamo_namespace) (" + times +
           R"(), "sample", "time", "", ""))";
}

class QueriedFrontends final : public FrontendSource {
public:
    QueriedFrontends(boost::asio::io_context& io, std::unique_ptr<PrometheusClient> client,
                     std::chrono::milliseconds interval, FrontendSettings settings, port::EventSink& sink)
        : FrontendSource{std::move(settings), sink},
          client_{std::move(client)},
          query_{latest_samples_query(meter().settings())},
          wanted_{meter().settings().table.wanted()},
          ticker_{io, interval, [this] { ask(); }} {}

    [[nodiscard]] std::string description() const override { return "Prometheus at " + endpoint(); }

private:
    [[nodiscard]] const std::string& endpoint() const { return client_->options().endpoint; }

    void ask() {
        if (instances_.empty()) meter().expect(endpoint());
        if (round_) return;
        const std::chrono::milliseconds timeout = client_->options().query_timeout;
        round_ = client_->ask({{Asked::labels, query_}}, {timeout, timeout},
                              [this](const std::vector<Answered>& answers) {
                                  round_.reset();
                                  take(answers.front());
                              });
    }

    void take(const Answered& answered) {
        std::string problem = answered.trouble + answered.answer.refusal;
        if (answered.answer.malformed > 0) problem = "response contains malformed series";
        // A counter that is missing from one response would count from 0 in the next.
        if (answered.answer.partial) problem = wire::partial_response_warning;
        for (const std::string& warning : answered.answer.warnings) {
            constexpr std::size_t max_warnings = 5;
            if (warned_.size() < max_warnings && warned_.insert(warning).second)
                meter().settings().log(true, endpoint() + " warns: " + warning);
        }
        const std::set<std::string> read =
            problem.empty() ? add_pages(answered.answer) : std::set<std::string>{};
        if (problem.empty()) problem = nothing_found();
        instances_.insert(read.begin(), read.end());
        if (instances_.empty()) return meter().add(endpoint(), {}, failure(problem));
        meter().forget(endpoint());
        std::erase_if(instances_, [&](const std::string& instance) {
            if (!read.contains(instance)) meter().add(instance, {}, failure(problem));
            if (read.contains(instance) || !meter().is_down(instance)) return false;
            meter().forget(instance);
            return true;
        });
    }

    [[nodiscard]] std::string nothing_found() {
        const wire::FrontendTable& table = meter().settings().table;
        if (!table.gateway) return "no current series of " + wanted_.prefix + "... in our namespace";
        return "no current series such as " + table.rows.front().name +
               (table.labels.empty() ? "" : " with the labels of gateway.labels");
    }

    // Returns the instances that have a page. If several jobs scrape one instance, the first is read.
    std::set<std::string> add_pages(const wire::PrometheusAnswer& answer) {
        using Target = std::pair<std::string, std::string>;  // instance and job
        const auto target_of = [](const wire::MetricLabels& labels) {
            return Target{wire::label(labels, "instance"), wire::label(labels, "job")};
        };
        std::map<Target, std::vector<wire::MetricsLine>> samples;
        std::vector<const wire::MetricLabels*> targets;
        std::vector<double> times;
        for (const wire::PrometheusSeries& series : answer.series) {
            if (const std::string_view name = wire::label(series.labels, "__name__"); !name.empty()) {
                wire::MetricLabels labels = series.labels;
                labels.erase("__name__");
                labels.erase(term_label);
                samples[target_of(series.labels)].push_back({name, std::move(labels), series.value});
            } else if (series.value >= 0.0 && series.value <= series.at) {
                targets.push_back(&series.labels);
                times.push_back(series.value);
            }
        }
        std::map<Target, Seconds> ours;
        const wire::FrontendTable& table = meter().settings().table;
        std::vector<std::size_t> chosen(targets.size());
        std::iota(chosen.begin(), chosen.end(), std::size_t{0});
        if (!table.gateway) chosen = SeriesSelector{meter().settings().series}.choose(targets, false);
        for (const std::size_t i : chosen) ours[target_of(*targets[i])] = Seconds{times[i]};
        std::set<std::string> read;
        for (const auto& [target, at] : ours) {
            const std::string name = target.first.empty() ? "the frontend" : target.first;
            auto page = wire::page_of_samples(samples[target], wanted_).and_then([&](auto parsed) {
                return wire::frontend_page(std::move(parsed), table);
            });
            if ((page && !page->selected) || !read.insert(name).second) continue;
            meter().add(name, at, std::move(page));
        }
        return read;
    }

    std::unique_ptr<PrometheusClient> client_;
    std::string query_;
    wire::WantedMetrics wanted_;
    std::set<std::string> instances_;
    std::set<std::string> warned_;
    std::unique_ptr<FetchRound> round_;
    Ticker ticker_;
};

}  // namespace

Result<std::unique_ptr<FrontendSource>> scrape_frontends(boost::asio::io_context& io,
                                                         const port::Clock& clock, FrontendTargets targets,
                                                         ScrapeLoopOptions options, FrontendSettings settings,
                                                         port::EventSink& sink) {
    auto source = std::make_unique<ScrapedFrontends>(io, clock, std::move(targets), std::move(options),
                                                     std::move(settings), sink);
    if (const auto opened = source->open(); !opened) return tl::unexpected{opened.error()};
    return std::unique_ptr<FrontendSource>{std::move(source)};
}

Result<std::unique_ptr<FrontendSource>> query_frontends(boost::asio::io_context& io,
                                                        PrometheusOptions options,
                                                        std::chrono::milliseconds interval,
                                                        FrontendSettings settings, port::EventSink& sink) {
    auto client = PrometheusClient::open(io, std::move(options));
    if (!client) return tl::unexpected{client.error()};
    return std::unique_ptr<FrontendSource>{
        std::make_unique<QueriedFrontends>(io, std::move(*client), interval, std::move(settings), sink)};
}

}  // namespace dynaplan::traffic
