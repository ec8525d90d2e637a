#include <cmath>

#include "backtest/history_record.hpp"
#include "core/tuning.hpp"
#include "estimate/summary.hpp"
#include "fuzz/targets.hpp"
#include "ledger/baseline_record.hpp"
#include "ledger/decision_history.hpp"
#include "ledger/forgotten_period.hpp"
#include "ledger/ledger_record.hpp"
#include "ledger/time_range.hpp"
#include "wire/journal/journal_bytes.hpp"

namespace dynaplan::fuzz {

namespace {

std::string with_checksum(std::string_view bytes) {
    return wire::seal_ring_record(std::string{bytes.substr(0, wire::ring_checked_bytes)});
}

std::string problem_of(const estimate::Summary& summary) {
    for (const auto& other : {summary.fixed, summary.hpa, summary.advice}) {
        if (other && !(std::isfinite(other->gpu_hours + other->saved_gpu_hours + other->saved_cost) &&
                       other->attainment >= 0.0 && other->attainment <= 1.0))
            return "a comparison is out of range";
    }
    return summary.baselines && summary.baselines->fixed_replicas.decode.value_or(0.0) < 0.0
               ? "a negative fixed fleet"
               : "";
}

// Runs the baselines through a day, which is the least that gets a saving.
std::string problem_of(const ledger::KnownBaselines& known) {
    ledger::Rates rates{.gpus = 2.0, .cost_per_hour = 2.0, .requests = 1.0, .tokens = 100.0};
    rates.role.decode = {.ready = 2.0, .need = 1.5, .replica_gpus = 1.0, .replica_price = 1.0};
    ledger::Hours hours;
    ledger::record(hours, {0.0, 24.0 * ledger::hour_s, rates});
    const estimate::Saving saving = estimate::summarize(hours, {}, {}, known).saving.value();
    if (!std::isfinite(saving.gpu_hours.low + saving.gpu_hours.high + saving.baseline_in_time))
        return "a saving is out of range";
    return ledger::decode_baselines(ledger::encode_baselines(known)) == known ? "" : "does not read back";
}

}  // namespace

std::string try_load_history(std::string_view bytes) {
    static_cast<void>(backtest::decode_record(bytes));
    const auto block = backtest::decode_record(with_checksum(bytes));
    if (!block) return "";
    const std::int64_t hour = ledger::hour_of(static_cast<double>(block->index) * backtest::block_s);
    if (std::string problem = problem_of(estimate::summarize({{hour, {}}}, {{block->index, *block}}));
        !problem.empty())
        return problem;
    const std::string written = backtest::encode_record(*block);
    return backtest::decode_record(written).map(backtest::encode_record) == written ? ""
                                                                                    : "does not read back";
}

std::string try_decision_history(std::string_view bytes) {
    static_cast<void>(ledger::decode_decisions(bytes));
    const auto block = ledger::decode_decisions(with_checksum(bytes));
    if (!block) return "";
    ledger::DecisionHistory history{{block->index, *block}};
    ledger::record(history, {.unix_ms = block->index * 300'000 + 1, .detail = std::string{bytes}});
    for (const ledger::DecisionBlock& written : {*block, history.at(block->index)}) {
        const auto read = ledger::decode_decisions(ledger::encode_decisions(written));
        if (!read || read->decisions != written.decisions) return "does not read back";
    }
    return "";
}

std::string try_baselines(std::string_view bytes) {
    static_cast<void>(ledger::decode_baselines(bytes));
    const auto known = ledger::decode_baselines(with_checksum(bytes));
    return known ? problem_of(*known) : "";
}

std::string try_stated_baseline(std::string_view text) {
    const Result<ledger::Baseline> stated = ledger::parse_baseline(text, Mode::disagg);
    return stated ? problem_of(ledger::KnownBaselines{.stated = *stated}) : "";
}

std::string try_time_range(std::string_view text) {
    constexpr double now = 1.8e9;
    const std::string value{text};
    for (const auto& range : {ledger::range_of({value}, now), ledger::range_of({"1d", value}, now),
                              ledger::range_of({"1d", {}, value}, now)}) {
        if (range && !(range->from >= 0.0 && range->from < range->to && range->to <= now))
            return "an impossible range";
    }
    return "";
}

std::string try_forgotten_period(std::string_view body) {
    constexpr double now = 1.8e9;
    const auto period = ledger::forgotten_period(body, now).value_or(std::nullopt);
    const bool possible =
        !period || (period->from >= now - longest_forgotten_s && period->from < period->to &&
                    period->to - period->from <= longest_forgotten_s);
    return possible ? "" : "an impossible period";
}

std::string try_ledger(std::string_view bytes) {
    static_cast<void>(ledger::decode_record(bytes));
    const auto hour = ledger::decode_record(with_checksum(bytes));
    if (!hour) return "";
    ledger::Hours hours{{hour->index, *hour}};
    ledger::Rates rates;
    rates.role.decode.need = 1.0;
    ledger::record(hours, {hour->counted_until, hour->counted_until + 1.0, rates, true});
    if (std::string problem = problem_of(estimate::summarize(hours)); !problem.empty()) return problem;
    const std::string written = ledger::encode_record(*hour);
    return ledger::decode_record(written).map(ledger::encode_record) == written ? "" : "does not read back";
}

}  // namespace dynaplan::fuzz
