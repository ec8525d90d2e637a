#include <cmath>

#include "backtest/history_record.hpp"
#include "fuzz/targets.hpp"
#include "usage/ledger_record.hpp"
#include "usage/summary.hpp"
#include "wire/journal/journal_bytes.hpp"

namespace dynaplan::fuzz {

namespace {

std::string with_checksum(std::string_view bytes) {
    return wire::seal_ring_record(std::string{bytes.substr(0, wire::ring_checked_bytes)});
}

std::string problem_of(const usage::Summary& summary) {
    for (const auto& other : {summary.fixed, summary.hpa, summary.advice}) {
        if (other && !(std::isfinite(other->gpu_hours + other->saved_gpu_hours + other->saved_cost) &&
                       other->attainment >= 0.0 && other->attainment <= 1.0))
            return "a comparison is out of range";
    }
    return summary.baselines && summary.baselines->fixed_replicas.decode.value_or(0.0) < 0.0
               ? "a negative fixed fleet"
               : "";
}

}  // namespace

std::string try_load_history(std::string_view bytes) {
    static_cast<void>(backtest::decode_record(bytes));
    const auto block = backtest::decode_record(with_checksum(bytes));
    if (!block) return "";
    const std::int64_t hour = usage::hour_of(static_cast<double>(block->index) * backtest::block_s);
    if (std::string problem = problem_of(usage::summarize({{hour, {}}}, {{block->index, *block}}));
        !problem.empty())
        return problem;
    const std::string written = backtest::encode_record(*block);
    return backtest::decode_record(written).map(backtest::encode_record) == written ? ""
                                                                                    : "does not read back";
}

std::string try_ledger(std::string_view bytes) {
    static_cast<void>(usage::decode_record(bytes));
    const auto hour = usage::decode_record(with_checksum(bytes));
    if (!hour) return "";
    usage::Hours hours{{hour->index, *hour}};
    usage::Rates rates;
    rates.role.decode.need = 1.0;
    usage::record(hours, {hour->counted_until, hour->counted_until + 1.0, rates, true});
    if (std::string problem = problem_of(usage::summarize(hours)); !problem.empty()) return problem;
    const std::string written = usage::encode_record(*hour);
    return usage::decode_record(written).map(usage::encode_record) == written ? "" : "does not read back";
}

}  // namespace dynaplan::fuzz
