// Sources that deliver a gateway's figures without a page: PromQL queries, and a scheduler's pushes. They
// feed the same FrontendMeter as pages do. Runs on the loop's thread.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "traffic/frontend_source.hpp"
#include "traffic/ticker.hpp"
#include "wire/metrics/gateway_table.hpp"

namespace dynaplan::traffic {

class FigureSource : public FrontendSource {
public:
    FigureSource(const port::Clock&, std::string name, FrontendSettings, port::EventSink&);
    [[nodiscard]] std::string description() const override { return name_; }

protected:
    // Since the last figures. The first figures, and those after an outage, cover `first`.
    [[nodiscard]] Seconds window(Seconds first) const;
    void report(const wire::GatewayFigures&, Seconds window, std::string missing);
    void report_failure(std::string problem);

private:
    const port::Clock& clock_;
    std::string name_;
    wire::FrontendPage page_;
    std::optional<Seconds> at_;  // of that page
};

class PushedGateway final : public FigureSource {
public:
    // Shorter than the time after which the planner forgets an `unserved` event.
    static constexpr Seconds timeout{10.0};

    PushedGateway(boost::asio::io_context&, const port::Clock&, std::chrono::milliseconds check_interval,
                  FrontendSettings, port::EventSink&);
    void push(const wire::GatewayFigures&);

private:
    void check();

    const port::Clock& clock_;
    std::optional<TimePoint> heard_at_;  // or when the wait began
    Ticker ticker_;
};

struct FigureQuery {
    std::string setting;  // for messages
    std::string promql;
    std::optional<double> wire::GatewayFigures::*figure = nullptr;  // all but `waiting` are rates per second
};
// Fails for an address or certificates that cannot be used. The clock and the sink must outlive the source.
Result<std::unique_ptr<FrontendSource>> query_figures(boost::asio::io_context&, const port::Clock&,
                                                      PrometheusOptions, std::vector<FigureQuery>,
                                                      std::chrono::milliseconds interval, FrontendSettings,
                                                      port::EventSink&);

}  // namespace dynaplan::traffic
