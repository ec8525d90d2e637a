#include "app/usage/history_json.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <span>
#include <vector>

#include "backtest/history_record.hpp"
#include "core/plural.hpp"
#include "report/curve.hpp"
#include "wire/base/cell_text.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/json_units.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

namespace {

// A step without data breaks every line.
class HistoryLines {
public:
    HistoryLines(const backtest::History& history, ledger::TimeRange range) : range_{range} {
        for (const auto& [index, block] : history) {
            double begin = static_cast<double>(index) * backtest::block_s;
            for (const backtest::Step& step : block.steps) {
                const double from = std::max(begin, range.from);
                begin += backtest::step_s;
                const double to = std::min({begin, block.counted_until, range.to});
                if (step.seconds <= 0.0 || to <= from) continue;
                known_s_ += std::min(step.seconds, to - from);
                for (const double at : {from, std::midpoint(from, to), std::nextafter(to, from)})
                    add(at_seconds(at), step, block.terms);
            }
        }
    }

    void write(wire::JsonWriter& w) const {
        w.member("seconds_without_data", std::round(std::max(0.0, range_.to - range_.from - known_s_)));
        w.member("resolution_s", std::max(backtest::step_s, gpus_.width().count()));
        w.key("lines").begin_array();
        for (const Role role : all_roles) {
            write_line(w, "load", "replicas", load_[role], role);
            write_line(w, "ready", "replicas", ready_[role], role);
        }
        write_line(w, "gpus", "GPUs", gpus_);
        write_line(w, "attainment", "%", attainment_);
        write_line(w, "target_attainment", "%", target_);
        write_line(w, "paused", "", paused_);
        w.end_array();
    }

private:
    // A step has a sample at each end and in its middle, so only a missing step is silent for this long.
    static report::Curve empty_line() { return report::Curve{{.silence = Seconds{0.75 * backtest::step_s}}}; }

    void add(TimePoint at, const backtest::Step& step, const backtest::Terms& terms) {
        for (const Role role : all_roles) {
            if (terms.role[role].replica_gpus <= 0.0) continue;
            load_[role].add(at, step.role[role].load);
            ready_[role].add(at, step.role[role].ready);
        }
        gpus_.add(at, step.gpus);
        if (step.control == backtest::Control::operator_order) paused_.add(at, 1.0);
        if (!step.missed) return;
        attainment_.add(at, 100.0 * (1.0 - *step.missed));
        target_.add(at, 100.0 * terms.attainment);
    }

    void write_line(wire::JsonWriter& w, const char* name, const char* unit, const report::Curve& curve,
                    std::optional<Role> role = {}) const {
        if (curve.empty()) return;
        const std::vector<report::Point> points = curve.points();
        w.begin_object().member("name", name).member("unit", unit);
        if (role) w.member("role", to_string(*role));
        w.key("t").begin_array();
        for (const report::Point& point : points) w.value(std::round(1000.0 * (point.t - range_.from)));
        w.end_array().key("v").begin_array();
        for (const report::Point& point : points)
            point.value ? w.raw(wire::significant_digits(*point.value)) : w.null();
        w.end_array().end_object();
    }

    ledger::TimeRange range_;
    double known_s_ = 0.0;
    PerRole<report::Curve> load_{empty_line(), empty_line()};
    PerRole<report::Curve> ready_{empty_line(), empty_line()};
    report::Curve gpus_ = empty_line();
    report::Curve attainment_ = empty_line();
    report::Curve target_ = empty_line();
    report::Curve paused_ = empty_line();
};

void write_past_decision(wire::JsonWriter& w, const ledger::PastDecision& decision) {
    w.begin_object().member("time", wire::utc_text_ms(decision.unix_ms));
    w.member_or_null("decision_id", decision.id);
    w.member("state", decision.id ? to_string(decision.state) : std::string_view{"advised"});
    for (const Role role : all_roles) {
        if (!decision.to[role]) continue;
        w.key(to_string(role)).begin_object().member_or_null("from", wire::count_of(decision.from[role]));
        w.member_or_null("to", wire::count_of(decision.to[role])).end_object();
    }
    w.member_or_null("reason", decision.reason ? std::optional{to_string(*decision.reason)} : std::nullopt);
    w.member("detail", decision.detail).end_object();
}

void write_past_decisions(wire::JsonWriter& w, const ledger::DecisionHistory& history,
                          const HistoryQuery& query, std::vector<std::string>& warnings) {
    std::vector<const ledger::PastDecision*> found;
    std::int64_t dropped = 0;
    for (const auto& [index, block] : history) {
        dropped += block.dropped;
        for (const ledger::PastDecision& decision : block.decisions) {
            if (decision.unix_s() >= query.range.from && decision.unix_s() < query.range.to)
                found.push_back(&decision);
        }
    }
    if (dropped > 0)
        warnings.push_back("the history lacks " + pluralized(dropped, "decision") +
                           ", because too many were made within 5 minutes");
    if (found.size() > query.limit)
        warnings.push_back("only the newest " + std::to_string(query.limit) + " of " +
                           std::to_string(found.size()) + " decisions are listed; choose a shorter period");
    w.key("decisions").begin_array();
    for (const ledger::PastDecision* decision : std::span{found}.last(std::min(found.size(), query.limit)))
        write_past_decision(w, *decision);
    w.end_array();
}

}  // namespace

std::string history_json(const std::string& deployment, const LedgerFile& ledger, const HistoryQuery& query) {
    std::vector<std::string> warnings;
    if (backtest::block_of(query.now) - backtest::block_of(query.range.from) >
        backtest::history_days * backtest::blocks_per_day)
        warnings.push_back("the history keeps " + pluralized(backtest::history_days, "day") +
                           ", so the start of this period may be missing");
    std::string text;
    wire::JsonWriter w{text};
    w.begin_object().member("from", wire::utc_text_ms(std::llround(1000.0 * query.range.from)));
    w.member("to", wire::utc_text_ms(std::llround(1000.0 * query.range.to)));
    w.key("deployments").begin_array().begin_object().member("name", deployment);
    write_past_decisions(w, ledger.read_decisions(query.range, warnings), query, warnings);
    if (query.lines) HistoryLines{ledger.read_load(query.range, warnings), query.range}.write(w);
    w.key("warnings").begin_array();
    for (const std::string& warning : warnings) w.value(warning);
    w.end_array().end_object().end_array().end_object();
    return text;
}

}  // namespace dynaplan::app
