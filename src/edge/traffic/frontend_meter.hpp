// Turns successive pages of frontends or gateways into `latency` and `unserved` events. No I/O or clock.
//
// The first page of a frontend is a baseline. A window closes when every working frontend has delivered a
// page, or when one delivers its second, so a frontend that hangs delays nobody. Each increase belongs to
// exactly one window.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "port/event_sink.hpp"
#include "traffic/series_selector.hpp"
#include "wire/metrics/frontend_page.hpp"

namespace dynaplan::traffic {

struct FrontendSettings {
    wire::FrontendTable table = wire::dynamo_frontend();
    SeriesSelector::Wanted series{};
    std::int64_t patience = 3;    // consecutive failures until a frontend is down
    bool may_wake = true;         // false: can_wake is always false
    bool traffic_is_read = true;  // whether a request that is counted under our model wakes the fleet
    bool behind_gateway = false;  // which reports the queue and wakes the fleet
    Role entry = Role::decode;    // that a gateway's queue waits for
    std::function<Millis()> ttft_target{};
    std::function<void(bool warning, const std::string&)> log{};
    std::function<bool()> fleet_is_empty = [] { return false; };
    std::function<bool()> always_scales_to_zero = [] { return false; };  // also if nothing would wake it
};

struct FrontendStatus {
    std::size_t read = 0;                // frontends that are not down
    std::string problem;                 // of the first one that is, or that lacks a series
    std::string wakes_on{};              // the series that would wake a fleet at zero; empty if none would
    std::optional<Seconds> quiet_for{};  // since the last request; empty before the first
};

class FrontendMeter {
public:
    FrontendMeter(FrontendSettings, port::EventSink&);

    // Until its first page, an expected frontend keeps can_wake false.
    void expect(const std::string& frontend);
    // `at` is the time of the samples, on any clock. A page that is not newer than the last is ignored.
    void add(const std::string& frontend, Seconds at, Result<wire::FrontendPage>);
    void forget(const std::string& frontend);

    [[nodiscard]] bool is_down(const std::string& frontend) const;
    [[nodiscard]] FrontendStatus status() const;
    [[nodiscard]] const FrontendSettings& settings() const { return settings_; }

private:
    struct Frontend {
        std::optional<wire::MetricsPage> totals;  // of the last page; empty while it is down
        std::optional<wire::MetricsPage> before_outage;
        Seconds at{0.0};
        wire::FrontendValues now;  // read from the last page
        bool model_known = false;
        std::optional<std::int64_t> windows_ago;  // of its last increase; 0 is the open window
        std::int64_t failures = 0;
        std::string problem;
        std::string missing;  // on the last page
    };

    void fail(const std::string& name, Frontend&, const std::string& problem);
    void note_low_priority(const wire::FrontendValues&);
    void check_series(const Frontend&);
    void note_missing(const std::string& name, Frontend&, const std::string& missing);
    void report_found(std::optional<double> pending);
    void close_window();
    [[nodiscard]] UnservedObserved unserved(Seconds window, const wire::FrontendValues& now,
                                            const wire::FrontendValues& increases, bool model_known) const;
    void report_wake();
    [[nodiscard]] bool can_wake() const;
    [[nodiscard]] bool counts_at_zero(const Frontend&) const;
    [[nodiscard]] std::string risk_at_zero() const;
    void warn_once(const std::string&);

    FrontendSettings settings_;
    SeriesSelector selector_;
    port::EventSink& sink_;
    std::map<std::string, Frontend> frontends_;
    wire::FrontendValues increases_;  // of the open window
    Seconds window_start_{0.0};
    Seconds window_end_{0.0};
    bool quiet_ = true;                  // the last window had no request
    std::optional<Seconds> request_at_;  // the end of the last window that had one
    bool reported_pending_ = false;
    bool told_low_priority_ = false;
    std::optional<bool> reported_wake_;
    std::set<std::string> warned_;
};

}  // namespace dynaplan::traffic
