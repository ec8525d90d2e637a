// What must hold between fields. Sources: the checks of Dynamo's PlannerConfig (April and August 2026), and
// the design: a minimum that cannot fit the budget is refused with the arithmetic.
#include <cmath>
#include <string>

#include "core/fields/pool_fields.hpp"
#include "core/fields/removed_settings.hpp"
#include "core/plural.hpp"
#include "core/role_name.hpp"

namespace dynaplan {
namespace {

using Problems = std::vector<Problem>;

void check_bounds(const PlannerConfig& c, Problems& out) {
    for (const Field& f : planner_fields()) {
        if (const auto v = coerce(f, f.get(c)); !v) out.push_back({f.path(), v.error().message});
    }
}

void check_model(const PlannerConfig& c, Problems& out) {
    const auto n = c.fpm_sample_bucket_size;
    const auto root = static_cast<std::int64_t>(std::llround(std::sqrt(static_cast<double>(n))));
    if (n >= 1 && root * root != n) {
        out.push_back({"fpm_sample_bucket_size",
                       "must be a perfect square (1, 4, 9, 16, ...), not " + std::to_string(n)});
    }
    if (c.preset == Preset::dynaplan && c.load_min_observations > c.max_num_fpm_samples) {
        out.push_back({"load_min_observations", "must be at most max_num_fpm_samples (" +
                                                    std::to_string(c.max_num_fpm_samples) + "), not " +
                                                    std::to_string(c.load_min_observations)});
    }
}

void check_schedule(const PlannerConfig& c, Problems& out) {
    if (!c.enable_load_scaling && !c.enable_throughput_scaling) {
        out.push_back(
            {"enable_load_scaling", "one of enable_load_scaling and enable_throughput_scaling must be true"});
    }
    if (c.enable_load_scaling && c.enable_throughput_scaling &&
        c.load_adjustment_interval >= c.throughput_adjustment_interval) {
        out.push_back(
            {"load_adjustment_interval", "must be below throughput_adjustment_interval (" +
                                             text_of(c.throughput_adjustment_interval.count()) +
                                             " s) when load and throughput scaling are enabled, not " +
                                             text_of(c.load_adjustment_interval.count()) + " s"});
    }
    if (c.preset == Preset::dynaplan && c.enable_throughput_scaling &&
        c.traffic_wait >= c.throughput_adjustment_interval) {
        out.push_back({"traffic_wait_s", "must be below throughput_adjustment_interval (" +
                                             text_of(c.throughput_adjustment_interval.count()) + " s), not " +
                                             text_of(c.traffic_wait.count()) + " s"});
    }
}

template <class T>
void check_threshold_pair(const std::optional<T>& up, const std::optional<T>& down,
                          const std::string& up_name, const std::string& down_name, Problems& out) {
    const std::string need = "is needed by optimization_target load in this mode";
    if (!up) out.push_back({up_name, need});
    if (!down) out.push_back({down_name, need});
    if (up && down && *up <= *down) {
        out.push_back({up_name, "must be above " + down_name + " (" + text_of(FieldValue{*down}) + "), not " +
                                    text_of(FieldValue{*up})});
    }
}

void check_thresholds(const PlannerConfig& c, Problems& out) {
    if (c.optimization_target != OptimizationTarget::load) return;
    if (has_prefill(c.mode)) {
        check_threshold_pair(c.prefill_scale_up_queue_tokens, c.prefill_scale_down_queue_tokens,
                             "prefill_scale_up_queue_tokens", "prefill_scale_down_queue_tokens", out);
    }
    if (has_decode(c.mode)) {
        check_threshold_pair(c.decode_scale_up_kv_rate, c.decode_scale_down_kv_rate,
                             "decode_scale_up_kv_rate", "decode_scale_down_kv_rate", out);
    }
}

// `general` is the field for all roles, which those for one role override.
void check_overrides(Mode mode, const std::string& general, bool prefill, bool decode, Problems& out) {
    const std::string refused = "is not allowed in mode " + std::string{to_string(mode)};
    if (prefill && !has_prefill(mode)) out.push_back({"prefill_" + general, refused});
    if (decode && (mode == Mode::prefill || mode == Mode::agg))
        out.push_back({"decode_" + general, refused + (mode == Mode::agg ? ": use " + general : "")});
}

void check_maximum(const PlannerConfig& c, Problems& out) {
    double gpus = 0.0;
    for (const Role role : roles_in(c.mode)) {
        const auto most = c.maximum(role);
        const auto each = c.gpus(role);
        gpus +=
            most && each ? static_cast<double>(most->count()) * static_cast<double>(each->count()) : HUGE_VAL;
        if (!most || *most >= c.minimum(role)) continue;
        const std::string name{to_string(role)};
        const bool own = (role == Role::prefill ? c.prefill_max_endpoint : c.decode_max_endpoint).has_value();
        out.push_back({own ? name + "_max_endpoint" : "max_endpoint",
                       "is " + std::to_string(most->count()) + ", below the minimum of " +
                           pluralized(c.minimum(role).count(), RoleName{c.mode, role}.with("replica")) +
                           "; raise it or lower the minimum"});
    }
    if (static_cast<double>(c.min_gpu_budget) > gpus)
        out.push_back({"min_gpu_budget", "cannot be reached: the maximum replica counts use " +
                                             text_of(gpus) + " GPUs; lower it or raise max_endpoint"});
}

// An unknown GPU count is at least 1: what does not fit even so is refused here, the rest when the count is
// known.
void check_budget(const PlannerConfig& c, Problems& out) {
    if (c.max_gpu_budget < 0 || !c.pools.empty()) return;
    std::string arithmetic;
    double total = 0.0;
    for (const Role role : roles_in(c.mode)) {
        const auto n = c.minimum(role).count();
        const auto gpus = c.gpus(role);
        const auto each = gpus ? gpus->count() : 1;
        total += static_cast<double>(n) * static_cast<double>(each);
        if (!arithmetic.empty()) arithmetic += " + ";
        arithmetic += pluralized(n, RoleName{c.mode, role}.with("replica")) + " x " +
                      (gpus ? "" : "at least ") + pluralized(each, "GPU");
    }
    if (total <= static_cast<double>(c.max_gpu_budget)) return;
    out.push_back({"max_gpu_budget", "the minimum does not fit: " + arithmetic + " = " + text_of(total) +
                                         " GPUs, budget " + std::to_string(c.max_gpu_budget)});
}

void check_other_budgets(const PlannerConfig& c, Problems& out) {
    if (c.max_gpu_budget >= 0 && c.min_gpu_budget > c.max_gpu_budget) {
        out.push_back({"min_gpu_budget", "must be at most max_gpu_budget (" +
                                             std::to_string(c.max_gpu_budget) + "), not " +
                                             std::to_string(c.min_gpu_budget)});
    }
    if (c.enable_power_awareness && !c.total_gpu_power_limit)
        out.push_back({"total_gpu_power_limit", "is required when enable_power_awareness is true"});
}

}  // namespace

std::vector<Problem> find_problems(const PlannerConfig& c) {
    Problems problems;
    check_bounds(c, problems);
    check_model(c, problems);
    check_schedule(c, problems);
    for (Problem& problem : removed_rule_problems(c)) problems.push_back(std::move(problem));
    check_thresholds(c, problems);
    check_overrides(c.mode, "min_endpoint", c.prefill_min_endpoint.has_value(),
                    c.decode_min_endpoint.has_value(), problems);
    check_overrides(c.mode, "max_endpoint", c.prefill_max_endpoint.has_value(),
                    c.decode_max_endpoint.has_value(), problems);
    check_maximum(c, problems);
    if (!c.follows_dynamo()) check_budget(c, problems);
    check_other_budgets(c, problems);
    if (c.measure_only && !c.advisory)
        problems.push_back({"advisory", "cannot be false while measure_only is true; set both to false"});
    for (Problem& problem : find_pool_problems(c)) problems.push_back(std::move(problem));
    return problems;
}

std::vector<std::string> problems_of_change(const PlannerConfig& c) {
    std::vector<std::string> lines = problems_of(c);
    Problems budget;
    if (c.follows_dynamo()) check_budget(c, budget);
    for (const Problem& problem : budget) lines.push_back(problem.field + ": " + problem.message);
    return lines;
}

}  // namespace dynaplan
