#include "app/cli/simulate/simulate_json.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cmath>
#include <utility>

#include "core/reasons.hpp"
#include "observe/report_page.hpp"

namespace dynaplan::app {

namespace {

using nlohmann::ordered_json;

// Beyond six digits nothing is simulated.
double rounded(double x) { return std::stod(fmt::format("{:.6g}", x)); }

ordered_json json_of(const SummaryRow& r) {
    ordered_json out{{"name", r.name},
                     {"policy", r.policy},
                     {"attainment", rounded(r.attainment)},
                     {"attainment_spread", rounded(r.attainment_spread)},
                     {"ttft_attainment", rounded(r.ttft_attainment)},
                     {"itl_attainment", rounded(r.itl_attainment)}};
    if (!r.about.empty()) out["about"] = r.about;
    if (r.shortfall) out["shortfall"] = rounded(*r.shortfall);
    if (r.gpu_ratio) out["gpu_hours_over_clairvoyant"] = rounded(*r.gpu_ratio);
    if (r.static_ratio) out["goodput_per_gpu_over_best_static"] = rounded(*r.static_ratio);
    out.update(
        {{"ttft_ms",
          {rounded(r.ttft_median.count()), rounded(r.ttft_p95.count()), rounded(r.ttft_p99.count())}},
         {"itl_ms", {rounded(r.itl_median.count()), rounded(r.itl_p95.count()), rounded(r.itl_p99.count())}},
         {"goodput_rps", rounded(r.goodput)},
         {"goodput_per_gpu_rps", rounded(r.goodput_per_gpu)},
         {"gpu_hours", rounded(r.gpu_hours)},
         {"changes_per_hour", rounded(r.actions_per_hour)},
         {"reversals_per_hour", rounded(r.reversals_per_hour)},
         {"above_target_s", rounded(r.above_target.count())},
         {"silent_hold_s", rounded(r.silent_hold.count())},
         {"below_minimum", r.below_minimum},
         {"over_budget", r.over_budget},
         {"requests", r.requests},
         {"refused", r.refused},
         {"lost", r.lost},
         {"cut", r.cut}});
    ordered_json& reasons = out["above_target_by_reason_s"] = ordered_json::object();
    for (const auto& [reason, time] : r.above_target_by_reason)
        reasons[std::string{to_string(reason)}] = rounded(time.count());
    return out;
}

ordered_json json_of(const ScalingVerdict& verdict) {
    ordered_json out{{"outcome", verdict.outcome},
                     {"text", fmt::format("{}", fmt::join(verdict.sentences, " "))}};
    for (const auto& [key, r] :
         {std::pair{"policy", &verdict.policy}, {"static", &verdict.fixed}, {"hpa", &verdict.hpa}}) {
        out[key] = {{"gpu_hours", rounded(r->gpu_hours)}, {"attainment", rounded(r->attainment)}};
        if (r != &verdict.policy)
            out[key].update({{"about", r->about}, {"saving", rounded(verdict.saving(*r))}});
    }
    return out;
}

ordered_json head_of(const Simulation& s, const RunOptions& o, const std::vector<SummaryRow>& rows) {
    const trial::Setup& setup = s.contestants.front().setup;
    ordered_json out{{"workload", s.workload},
                     {"engines", s.engines},
                     {"mode", to_string(setup.fleet.mode)},
                     {"length_s", rounded(setup.length.count())},
                     {"unknown_s", s.unknown.count()},
                     {"omitted_s", rounded(s.omitted.count())},
                     {"target_ttft_ms", setup.fleet.ttft.count()},
                     {"target_itl_ms", setup.fleet.itl.count()},
                     {"startup_s", rounded(setup.fleet.role.decode.startup.typical.count())},
                     {"dialect", s.dialect},
                     {"fpm_only", !setup.fleet.traffic_source},
                     {"first_seed", o.seed},
                     {"seeds", o.seeds},
                     {"rows", ordered_json::array()}};
    for (const SummaryRow& r : rows) out["rows"].push_back(json_of(r));
    return out;
}

ordered_json decisions_of(const trial::Outcome& outcome, TimePoint start) {
    ordered_json all = ordered_json::array();
    for (const trial::Decision& d : outcome.decisions) {
        ordered_json line{{"t_s", rounded((d.at - start).count())}, {"reason", to_string(d.scale_to.reason)}};
        if (d.scale_to.prefill) line["prefill"] = d.scale_to.prefill->count();
        if (d.scale_to.decode) line["decode"] = d.scale_to.decode->count();
        all.push_back(std::move(line));
    }
    return all;
}

ordered_json course_of(const std::string& name, const trial::Outcome& outcome) {
    ordered_json out{{"name", name}, {"decisions", decisions_of(outcome, outcome.course.start)}};
    const auto column = [&](const char* key, auto value) {
        ordered_json values = ordered_json::array();
        for (const trial::Stretch& s : outcome.course.stretches) values.push_back(value(s));
        out[key] = std::move(values);
    };
    // Where nobody came or nobody was answered, there is no latency.
    const auto latency = [](Millis trial::Stretch::*field) {
        return [field](const trial::Stretch& s) {
            return (s.*field).count() > 0.0 ? ordered_json(rounded((s.*field).count())) : ordered_json{};
        };
    };
    column("ttft_p95_ms", latency(&trial::Stretch::ttft_p95));
    column("itl_p95_ms", latency(&trial::Stretch::itl_p95));
    column("requests", [](const trial::Stretch& s) { return s.known; });
    column("prefill", [](const trial::Stretch& s) { return s.serving.prefill; });
    column("decode", [](const trial::Stretch& s) { return s.serving.decode; });
    return out;
}

}  // namespace

std::string summary_json(const Simulation& simulation, const RunOptions& options,
                         const Comparison& comparison, const std::vector<SummaryRow>& rows) {
    ordered_json out = head_of(simulation, options, rows);
    if (const auto verdict = verdict_of(comparison)) out["verdict"] = json_of(*verdict);
    return out.dump(-1, ' ', false, ordered_json::error_handler_t::replace) + "\n";
}

std::string simulation_page(const Simulation& simulation, const RunOptions& options,
                            const Comparison& comparison, const std::vector<SummaryRow>& rows) {
    ordered_json data = head_of(simulation, options, rows);
    data["notes"] = simulation.notes;
    if (const auto verdict = verdict_of(comparison)) {
        data["notes"].push_back(
            fmt::format("The smallest static fleet with comparable SLO attainment has {}. {}",
                        verdict->fixed.about, fmt::join(verdict->sentences, " ")));
    }
    data["stretch_s"] = trial::course_stretch.count();
    data["courses"] = ordered_json::array();
    for (const Comparison::Policy& p : comparison.policies)
        data["courses"].push_back(course_of(p.name, p.outcomes.front()));
    if (comparison.baselines) {
        data["courses"].push_back(course_of("tuned HPA", comparison.baselines->hpa.front().outcome));
        data["courses"].push_back(
            course_of("clairvoyant schedule", comparison.baselines->clairvoyant.front()));
    }
    return observe::report_page(data.dump(-1, ' ', false, ordered_json::error_handler_t::replace));
}

}  // namespace dynaplan::app
