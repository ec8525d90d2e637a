#include "app/cli/replay/command_replay_sizing.hpp"

#include <fmt/core.h>

#include "wire/base/json_units.hpp"

namespace dynaplan::app {

namespace {

using replay::ErrorHistogram;
using replay::RoleSizing;
using replay::TypicalAndPeak;

constexpr double median = 0.5;
constexpr double p90 = 0.9;

std::string row(std::string_view label, const std::string& text) {
    return fmt::format("  {:<16} {}\n", label, text);
}

std::string error_row(std::string_view kind, const ErrorHistogram& errors) {
    if (errors.count() == 0) return "";
    return row("model error", fmt::format("median {:.1f}%, p90 {:.1f}% on {} unseen pass{} {} prefill",
                                          100.0 * errors.quantile(median).value_or(0.0),
                                          100.0 * errors.quantile(p90).value_or(0.0), errors.count(),
                                          errors.count() == 1 ? "" : "es", kind));
}

std::string range_row(std::string_view label, const std::optional<TypicalAndPeak>& range, int decimals,
                      std::string_view unit) {
    if (!range) return "";
    return row(label, fmt::format("{:.{}f} typical, {:.{}f} peak ({})", range->typical, decimals, range->peak,
                                  decimals, unit));
}

// The verdict says why a capacity is missing.
std::string role_text(const replay::Sizing& sizing, Role role, TimePoint start) {
    const RoleSizing& s = sizing.role[role];
    std::string out = error_row("without", sizing.errors[role].without_prefill) +
                      error_row("with", sizing.errors[role].with_prefill);
    if (s.demand_rps || s.load) {
        out += row("sized on", fmt::format("{:.0f} s to {:.0f} s, without warm-up and drain",
                                           (sizing.from - start).count(), (sizing.to - start).count()));
    }
    std::string capacity = s.unreachable() ? "none: a target is unreachable" : "unknown";
    if (s.bottleneck) {
        const std::string rate = s.engine_rps ? fmt::format("{:.2f} requests/s per replica", *s.engine_rps)
                                              : "request rate unknown";
        capacity = fmt::format("{}, limited by {}", rate, to_string(*s.bottleneck));
    }
    return out + row("capacity", capacity) + range_row("demand", s.demand_rps, 2, "requests/s") +
           range_row("load", s.load, 2, "replicas") +
           range_row("replicas needed", s.needed, 0, "without headroom") +
           range_row("recommended", s.recommended, 0, "with headroom and forecast");
}

void write_errors(wire::JsonWriter& w, std::string_view name, const ErrorHistogram& errors) {
    w.key(name).begin_object().member("passes", errors.count());
    w.member_or_null("median", errors.quantile(median))
        .member_or_null("p90", errors.quantile(p90))
        .end_object();
}

void write_range(wire::JsonWriter& w, std::string_view name, const std::optional<TypicalAndPeak>& range) {
    w.key(name);
    if (range) {
        w.begin_object().member("typical", range->typical).member("peak", range->peak).end_object();
    } else {
        w.null();
    }
}

}  // namespace

std::string sizing_text(const replay::Sizing& sizing, TimePoint start) {
    const std::string ttft = fmt::format("TTFT {:g} ms", sizing.ttft.count());
    const std::string itl = fmt::format("ITL {:g} ms", sizing.itl.count());
    std::string out;
    for (const Role role : all_roles) {
        if (!has_role(sizing.mode, role)) continue;
        out += sizing.mode == Mode::agg ? fmt::format("\nsizing at {} and {}\n", ttft, itl)
                                        : fmt::format("\nsizing of {} at {}\n", to_string(role),
                                                      role == Role::prefill ? ttft : itl);
        out += role_text(sizing, role, start);
    }
    return out;
}

void write_sizing(wire::JsonWriter& w, const replay::Sizing& sizing) {
    w.key("sizing").begin_object();
    for (const Role role : all_roles) {
        if (!has_role(sizing.mode, role)) continue;
        const RoleSizing& s = sizing.role[role];
        w.key(to_string(role)).begin_object().key("model_error").begin_object();
        write_errors(w, "without_prefill", sizing.errors[role].without_prefill);
        write_errors(w, "with_prefill", sizing.errors[role].with_prefill);
        w.end_object().member_or_null("engine_rps", s.engine_rps);
        w.member_or_null("bottleneck", s.bottleneck ? std::optional{to_string(*s.bottleneck)} : std::nullopt);
        write_range(w, "demand_rps", s.demand_rps);
        write_range(w, "load", s.load);
        write_range(w, "replicas_needed", s.needed);
        write_range(w, "replicas_recommended", s.recommended);
        w.member("from_t", seconds_of(sizing.from)).member("to_t", seconds_of(sizing.to));
        w.member_or_null("long_prompt_share", s.long_prompt_share);
        w.member_or_null("best_reachable_ttft_ms", wire::count_of(s.best_reachable_ttft));
        w.member_or_null("best_reachable_itl_ms", wire::count_of(s.best_reachable_itl)).end_object();
    }
    w.end_object();
}

}  // namespace dynaplan::app
