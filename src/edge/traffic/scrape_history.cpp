#include "traffic/scrape_history.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "traffic/page_increase.hpp"

namespace dynaplan::traffic {

namespace {

using port::TrafficAnswer;

constexpr double ms_per_second = 1000.0;
// A fleet at zero asks every few seconds, beside the windows of some minutes: enough readings for both.
constexpr std::size_t readings_max = 128;
// How much of a window a reading may lie off its beginning, and how many windows back it may lie after an
// outage. What it counts is spread evenly.
constexpr double window_least = 0.5;
constexpr double windows_most = 4.0;

template <class Series>
std::vector<const Series*> ours(const std::vector<Series>& all, const std::string& name,
                                const SeriesSelector& selector, bool by_model) {
    std::vector<const Series*> named;
    std::vector<const wire::MetricLabels*> labels;
    for (const Series& series : all) {
        if (series.name != name) continue;
        named.push_back(&series);
        labels.push_back(&series.labels);
    }
    std::vector<const Series*> out;
    for (const std::size_t i : selector.choose(labels, by_model)) out.push_back(named[i]);
    return out;
}

}  // namespace

wire::WantedMetrics wanted_metrics(MetricsOf of) {
    wire::WantedMetrics wanted;
    wanted.counters = {metric(of, requests_started), metric(of, requests_completed)};
    wanted.histograms = {metric(of, input_tokens), metric(of, output_tokens), metric(of, ttft_seconds),
                         metric(of, itl_seconds), std::string{kv_hit_rate}};
    wanted.prefix = prefix_of(of);
    return wanted;
}

ScrapeHistory::ScrapeHistory(ScrapeSettings settings)
    : settings_{std::move(settings)},
      selector_{settings_.series},
      check_{selector_, settings_.of, settings_.patience} {
    for (const std::string& address : settings_.processes) processes_.push_back({address, {}, {}, 0});
}

void ScrapeHistory::add(std::size_t process, TimePoint at, Result<wire::MetricsPage> page) {
    Process& p = processes_[process];
    p.trouble.clear();
    if (!page) {
        p.trouble = page.error().message;
    } else if (!page->familiar) {
        p.trouble = "not a " + std::string{to_string(settings_.of)} + " metrics endpoint: no metric named " +
                    std::string{prefix_of(settings_.of)} +
                    "...; list vLLM, SGLang and llama.cpp engines in scrape.targets instead";
    } else {
        p.readings.push_back({at, std::move(*page)});
        if (p.readings.size() > readings_max) p.readings.pop_front();
    }
}

// The reading nearest to the window's beginning.
const ScrapeHistory::Snapshot* ScrapeHistory::beginning(const Process& process, TimePoint now,
                                                        Seconds window) {
    const Snapshot* best = nullptr;
    double best_distance = 0.0;
    for (const Snapshot& reading : process.readings) {
        const double windows = (now - reading.at) / window;
        if (windows < window_least || windows > windows_most) continue;
        const double distance = std::abs(windows - 1.0);
        if (best != nullptr && distance >= best_distance) continue;
        best = &reading;
        best_distance = distance;
    }
    return best;
}

TrafficAnswer ScrapeHistory::read(TimePoint now, Seconds window) {
    Tally all;
    std::vector<std::string> remarks;
    std::string problem;
    std::size_t read = 0;
    for (Process& process : processes_) {
        process.failures = process.trouble.empty() ? 0 : process.failures + 1;
        if (process.failures > settings_.patience) {
            remarks.push_back(process.address + " skipped: " + process.trouble);
            continue;
        }
        ++read;
        const std::string here = process.trouble.empty() ? tally(process, now, window, all) : process.trouble;
        if (!here.empty() && problem.empty()) problem = process.address + ": " + here;
    }
    if (read == 0) return TrafficAnswer::unknown(remarks.front());
    if (!problem.empty()) return TrafficAnswer::unknown(std::move(problem));
    if (all.matched) {
        check_.matched();
    } else if (!all.strangers.empty() && !check_.ever_matched()) {
        return TrafficAnswer::unknown(check_.missed(all.strangers));
    }
    TrafficAnswer out = answer(all, window);
    if (all.by_end && all.requests > 0.0) {
        remarks.push_back(
            "missing metric " + metric(settings_.of, requests_started) +
            ": counting completed requests instead, which underestimates arrivals during overload");
    }
    all.phases.warn_if_unlabelled(remarks);
    out.remarks = std::move(remarks);
    return out;
}

// Says why a process tells nothing; empty when it does. A counter appears with its first request, so that a
// page without one has counted none.
std::string ScrapeHistory::tally(const Process& process, TimePoint now, Seconds window, Tally& out) const {
    const Snapshot* before = beginning(process, now, window);
    if (before == nullptr) return "waiting for a second scrape to complete the first window";
    const Snapshot& last = process.readings.back();
    const double share = window / (last.at - before->at);
    const wire::MetricsPage increase = increase_between(before->page, last.page);

    const bool by_model = has_models(settings_.of);
    auto counted = ours(increase.counters, metric(settings_.of, requests_started), selector_, by_model);
    if (!counted.empty()) {
        out.by_start = true;
    } else {
        counted = ours(increase.counters, metric(settings_.of, requests_completed), selector_, by_model);
        out.by_end = out.by_end || !counted.empty();
    }
    out.matched = out.matched || !counted.empty();
    for (const wire::CounterSeries* series : counted) out.requests += series->value * share;
    if (counted.empty()) {
        for (const wire::CounterSeries& series : last.page.counters) out.strangers.push_back(series.labels);
    }
    add_histograms(increase, share, out);
    return "";
}

void ScrapeHistory::add_histograms(const wire::MetricsPage& increase, double share, Tally& out) const {
    const auto add = [&](const std::string& name, Mean& mean) {
        const bool by_model = has_models(settings_.of) && name != kv_hit_rate;
        for (const wire::HistogramSeries* series : ours(increase.histograms, name, selector_, by_model)) {
            mean.sum += series->sum * share;
            mean.count += series->count * share;
        }
    };
    add(metric(settings_.of, input_tokens), out.isl);
    add(metric(settings_.of, output_tokens), out.osl);
    add(metric(settings_.of, ttft_seconds), out.ttft);
    add(metric(settings_.of, itl_seconds), out.itl);
    add(std::string{kv_hit_rate}, out.hit_rate);
    if (settings_.of != MetricsOf::router || !settings_.disaggregated) return;
    for (const auto* series : ours(increase.histograms, metric(settings_.of, input_tokens), selector_, false))
        out.phases.add(series->labels, series->count * share);
}

TrafficAnswer ScrapeHistory::answer(const Tally& all, Seconds window) {
    TrafficAnswer out;
    if (all.requests == 0.0) {
        // Prompts were taken in and nothing has finished yet: that is not idle.
        if ((all.by_end || !all.by_start) && all.isl.count > 0.0)
            return TrafficAnswer::unknown("requests are in flight, but none finished in the window");
        out.traffic = Reading<Traffic>::idle();
        return out;
    }
    Traffic traffic;
    traffic.duration = window;
    traffic.num_req = all.phases.requests(all.requests);
    const auto osl = all.phases.osl(all.osl.value(), all.osl.count);
    if (std::string problem = lengths_.fill(all.isl.value(), osl, traffic); !problem.empty())
        return TrafficAnswer::unknown(std::move(problem), traffic.num_req);
    const auto in_ms = [](const Mean& seconds) {
        const auto mean = seconds.value();
        return mean ? std::optional{Millis{*mean * ms_per_second}} : std::nullopt;
    };
    traffic.kv_hit_rate = all.hit_rate.value();
    traffic.ttft = in_ms(all.ttft);
    traffic.itl = in_ms(all.itl);
    out.traffic = Reading<Traffic>::known(traffic);
    return out;
}

}  // namespace dynaplan::traffic
