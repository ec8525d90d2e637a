#include "traffic/gateway_figures.hpp"

#include <algorithm>
#include <utility>

namespace dynaplan::traffic {

namespace {

FrontendSettings for_figures(FrontendSettings settings) {
    settings.table = wire::figures_gateway();
    return settings;
}

FrontendSettings without_patience(FrontendSettings settings) {
    settings.patience = 1;
    return settings;
}

Result<double> single_value(const Answered& answered) {
    const wire::PrometheusAnswer& answer = answered.answer;
    if (answered.state != Answered::State::read) return failure(answered.trouble);
    if (!answer.refusal.empty()) return failure(answer.refusal);
    if (answer.partial) return failure(std::string{wire::partial_response_warning});
    if (answer.malformed > 0) return failure("the result is not an instant vector");
    if (answer.series.empty()) return failure("the query returned no series; check its names and labels");
    if (answer.series.size() > 1) return failure("the query returned several series; wrap it in sum()");
    constexpr double max_value = 1e9;
    const double value = answer.series.front().value;
    if (value >= 0.0 && value <= max_value) return value;
    return failure("the result is not a number from 0 to 1000000000");
}

class QueriedGateway final : public FigureSource {
public:
    QueriedGateway(boost::asio::io_context& io, const port::Clock& clock,
                   std::unique_ptr<PrometheusClient> client, std::vector<FigureQuery> queries,
                   std::chrono::milliseconds interval, FrontendSettings settings, port::EventSink& sink)
        : FigureSource{clock, "Prometheus at " + client->options().endpoint, std::move(settings), sink},
          client_{std::move(client)},
          queries_{std::move(queries)},
          interval_{interval},
          ticker_{io, interval, [this] { ask(); }} {}

private:
    void ask() {
        meter().expect(description());
        if (round_) return;
        std::vector<Query> queries;
        queries.reserve(queries_.size());
        for (const FigureQuery& query : queries_) queries.push_back({Asked::labels, query.promql});
        const std::chrono::milliseconds timeout = client_->options().query_timeout;
        round_ = client_->ask(queries, {timeout, timeout}, [this](const std::vector<Answered>& answers) {
            round_.reset();
            take(answers);
        });
    }

    void take(const std::vector<Answered>& answers) {
        const Seconds span = window(interval_);
        wire::GatewayFigures figures;
        std::string missing;
        for (std::size_t i = 0; i < queries_.size(); ++i) {
            const FigureQuery& query = queries_[i];
            if (const Result<double> value = single_value(answers[i])) {
                figures.*query.figure =
                    *value * (query.figure == &wire::GatewayFigures::waiting ? 1.0 : span.count());
            } else if (missing.empty()) {
                missing = query.setting + ": " + value.error().message;
            }
        }
        if (!figures.waiting && !figures.rejected && !figures.requests)
            return report_failure(std::move(missing));
        report(figures, span, std::move(missing));
    }

    std::unique_ptr<PrometheusClient> client_;
    std::vector<FigureQuery> queries_;
    Seconds interval_;
    std::unique_ptr<FetchRound> round_;
    Ticker ticker_;
};

}  // namespace

FigureSource::FigureSource(const port::Clock& clock, std::string name, FrontendSettings settings,
                           port::EventSink& sink)
    : FrontendSource{for_figures(std::move(settings)), sink}, clock_{clock}, name_{std::move(name)} {}

Seconds FigureSource::window(Seconds first) const {
    constexpr Seconds min_window{1e-3};  // the meter ignores a page that is not newer than the last
    return at_ ? std::max(clock_.now() - TimePoint{} - *at_, min_window) : first;
}

void FigureSource::report(const wire::GatewayFigures& figures, Seconds window, std::string missing) {
    // The meter takes its first page as a baseline, and the first figures must count.
    if (!at_) {
        page_ = {};
        page_.missing = missing;
        at_ = clock_.now() - TimePoint{} - window;
        meter().add(name_, *at_, page_);
    }
    page_ = wire::page_of_figures(page_, figures);
    page_.missing = std::move(missing);
    *at_ += window;
    meter().add(name_, *at_, page_);
}

void FigureSource::report_failure(std::string problem) {
    meter().add(name_, {}, failure(std::move(problem)));
    if (meter().is_down(name_)) at_.reset();
}

PushedGateway::PushedGateway(boost::asio::io_context& io, const port::Clock& clock,
                             std::chrono::milliseconds check_interval, FrontendSettings settings,
                             port::EventSink& sink)
    : FigureSource{clock, "POST /v1/gateway", without_patience(std::move(settings)), sink},
      clock_{clock},
      ticker_{io, check_interval, [this] { check(); }} {}

void PushedGateway::push(const wire::GatewayFigures& figures) {
    heard_at_ = clock_.now();
    report(figures, window(timeout / 2.0), "");
}

void PushedGateway::check() {
    meter().expect(description());
    if (!heard_at_) heard_at_ = clock_.now();
    if (clock_.now() - *heard_at_ > timeout)
        report_failure("nothing was pushed for 10 s; push at least every 5 s, also without requests");
}

Result<std::unique_ptr<FrontendSource>> query_figures(boost::asio::io_context& io, const port::Clock& clock,
                                                      PrometheusOptions options,
                                                      std::vector<FigureQuery> queries,
                                                      std::chrono::milliseconds interval,
                                                      FrontendSettings settings, port::EventSink& sink) {
    auto client = PrometheusClient::open(io, std::move(options));
    if (!client) return tl::unexpected{client.error()};
    return std::unique_ptr<FrontendSource>{std::make_unique<QueriedGateway>(
        io, clock, std::move(*client), std::move(queries), interval, std::move(settings), sink)};
}

}  // namespace dynaplan::traffic
