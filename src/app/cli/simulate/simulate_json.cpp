#include "app/cli/simulate/simulate_json.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <utility>
#include <variant>

#include "app/cli/simulate/backlog_flags.hpp"
#include "app/cli/simulate/simulate_costs.hpp"
#include "app/cli/simulate/simulate_verdict.hpp"
#include "app/config/config_value.hpp"
#include "core/plural.hpp"
#include "core/reasons.hpp"
#include "observe/report_page.hpp"

namespace dynaplan::app {

namespace {

using nlohmann::ordered_json;
using trial::ScoreCard;

// Beyond six digits nothing is simulated.
void round_numbers(ordered_json& value) {
    if (value.is_number_float()) value = std::stod(fmt::format("{:.6g}", value.get<double>()));
    if (!value.is_structured()) return;
    for (ordered_json& member : value) round_numbers(member);
}

std::string line_of(ordered_json& value) {
    round_numbers(value);
    return value.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

const ScoreCard& card_of(const trial::Outcome& outcome) { return outcome.card; }
template <class Run>
const ScoreCard& card_of(const Run& run) {
    return run.outcome.card;
}

// `runs` has one element for each seed. Counts of requests are those of the first.
template <class Run>
ordered_json row_of(const std::string& name, const std::vector<Run>& runs, const std::string& about = "") {
    const auto seeds = static_cast<double>(runs.size());
    const auto mean = [&](const std::function<double(const ScoreCard&)>& value) {
        double sum = 0.0;
        for (const Run& run : runs) sum += value(card_of(run));
        return sum / seeds;
    };
    const auto share = [&](double sim::Scores::*field) {
        return mean([&](const ScoreCard& c) { return c.requests.*field; });
    };
    const auto ms = [&](Millis sim::Scores::*field) {
        return mean([&](const ScoreCard& c) { return (c.requests.*field).count(); });
    };
    const sim::Scores& first = card_of(runs.front()).requests;
    double worst = first.attainment;
    double best = first.attainment;
    Seconds silent{0.0};
    trial::Breaches breaches;
    std::map<Reason, Seconds> late;
    for (const Run& run : runs) {
        const ScoreCard& c = card_of(run);
        worst = std::min(worst, c.requests.attainment);
        best = std::max(best, c.requests.attainment);
        silent = std::max(silent, c.silent_hold);
        breaches = {breaches.minimum + c.breaches.minimum, breaches.budget + c.breaches.budget};
        for (const auto& [reason, time] : c.above_target_by_reason) late[reason] += time / seeds;
    }
    using S = sim::Scores;
    ordered_json row{{"name", name},
                     {"policy", false},
                     {"attainment", share(&S::attainment)},
                     {"attainment_spread", best - worst},
                     {"ttft_attainment", share(&S::ttft_attainment)},
                     {"itl_attainment", share(&S::itl_attainment)},
                     {"ttft_ms", {ms(&S::ttft_median), ms(&S::ttft_p95), ms(&S::ttft_p99)}},
                     {"itl_ms", {ms(&S::itl_median), ms(&S::itl_p95), ms(&S::itl_p99)}},
                     {"goodput_rps", mean(&ScoreCard::goodput)},
                     {"goodput_per_gpu_rps", mean(&ScoreCard::goodput_per_gpu)},
                     {"gpu_hours", mean(&ScoreCard::gpu_hours)},
                     {"cost", share(&S::cost)},
                     {"changes_per_hour", mean([](const ScoreCard& c) {
                          return static_cast<double>(c.actions) * 3600.0 / c.length.count();
                      })},
                     {"reversals_per_hour", mean(&ScoreCard::reversals_per_hour)},
                     {"above_target_s", mean([](const ScoreCard& c) { return c.above_target.count(); })},
                     {"silent_hold_s", silent.count()},
                     {"below_minimum", breaches.minimum},
                     {"over_budget", breaches.budget},
                     {"requests", first.arrived},
                     {"refused", first.refused},
                     {"lost", first.lost},
                     {"cut", first.cut},
                     {"above_target_by_reason_s", ordered_json::object()}};
    for (const auto& [reason, time] : late)
        row["above_target_by_reason_s"][std::string{to_string(reason)}] = time.count();
    if (!about.empty()) row["about"] = about;
    return row;
}

// Here and below, a role that the mode lacks has 0 replicas.
std::string replicas_text(PerRole<Replicas> replicas) {
    const std::int64_t prefill = replicas.prefill.count();
    const std::int64_t decode = replicas.decode.count();
    return prefill == 0 || decode == 0 ? pluralized(prefill + decode, "replica")
                                       : fmt::format("{} prefill, {} decode", prefill, decode);
}

ordered_json with_max_replicas(ordered_json row, PerRole<Replicas> most) {
    for (const Role role : all_roles) {
        if (most[role].count() > 0) row["max_replicas"][std::string{to_string(role)}] = most[role].count();
    }
    return row;
}

ordered_json static_row(const std::string& name, const std::vector<trial::StaticFleet>& fleets) {
    const PerRole<Replicas> size = fleets.front().replicas;
    return with_max_replicas(row_of(name, fleets, replicas_text(size)), size);
}

ordered_json autoscaler_row(const std::string& name, const std::vector<trial::HpaRun>& runs,
                            const std::string& target, const Comparison::Baselines& b) {
    PerRole<Replicas> most = trial::size_of(b.largest.front());
    for (const Role role : all_roles)
        most[role] = std::min(most[role], runs.front().settings.role[role].max_replicas);
    return with_max_replicas(row_of(name, runs, target + ", at most " + replicas_text(most)), most);
}

ordered_json oracle_row(const Comparison::Baselines& b) {
    const PerRole<Replicas> most = trial::size_of(b.largest.front());
    return with_max_replicas(row_of("clairvoyant schedule", b.clairvoyant, "at most " + replicas_text(most)),
                             most);
}

ordered_json overprovisioned_row(const Comparison::Baselines& b) {
    const PerRole<Replicas> size = trial::size_of(b.never_short.front());
    const bool allowed = size == trial::size_of(b.largest.front());
    return with_max_replicas(
        row_of("never short", b.never_short, replicas_text(size) + (allowed ? "" : ", ignores the limits")),
        size);
}

std::string hpa_targets_text(const trial::HpaRun& run) {
    const trial::HpaSettings& settings = run.settings;
    std::vector<double> targets;
    for (const Role role : all_roles) {
        if (trial::size_of(run.outcome)[role].count() > 0) targets.push_back(settings.role[role].target);
    }
    return fmt::format("{:.3g} {}", fmt::join(targets, " / "),
                       settings.metric == trial::HpaMetric::in_flight ? "in flight" : "requests/s");
}

ordered_json hpa_row(const Comparison::Baselines& b) {
    return autoscaler_row("tuned HPA", b.hpa, hpa_targets_text(b.hpa.front()), b);
}

ordered_json keda_row(trial::KedaGuide guide, const Comparison::Baselines& b) {
    const bool vllm = guide == trial::KedaGuide::vllm;
    const std::vector<trial::HpaRun>& runs = vllm ? b.keda_vllm : b.keda_llm_d;
    return autoscaler_row(vllm ? "KEDA, vLLM guide" : "KEDA, llm-d guide", runs,
                          fmt::format("{:g} {}", runs.front().settings.role.decode.target,
                                      vllm ? "waiting" : "running or 1 waiting"),
                          b);
}

ordered_json usual_hpa_row(const Comparison::Baselines& b) {
    return autoscaler_row(fmt::format("HPA at {:g} %", 100.0 * usual_utilization), b.usual_hpa,
                          hpa_targets_text(b.usual_hpa.front()), b);
}

// The fleet that the verdict compares with.
ordered_json baseline_row(const Comparison::Baselines& b, const std::optional<StatedBaseline>& against) {
    if (!against) return static_row("fixed fleet", b.fixed);
    if (const auto* guide = std::get_if<trial::KedaGuide>(&*against)) return keda_row(*guide, b);
    if (const auto* hpa = std::get_if<UtilizationHpa>(&*against))
        return autoscaler_row(
            "your HPA", b.stated_hpa,
            fmt::format("{:g} %, or {}", 100.0 * hpa->utilization, hpa_targets_text(b.stated_hpa.front())),
            b);
    return static_row("your fleet", b.stated_fixed);
}

ordered_json in_hindsight(ordered_json row) {
    row["hindsight"] = true;
    return row;
}

ordered_json cost_rows(const ordered_json& contestants, const std::optional<Comparison::Baselines>& b,
                       const std::optional<StatedBaseline>& against) {
    ordered_json rows = ordered_json::array();
    for (const ordered_json& row : contestants) {
        if (!row.contains("pool")) rows.push_back(row);
    }
    if (!b) return rows;
    rows.insert(rows.end(), {in_hindsight(static_row("static fleet", b->comparable_static)),
                             keda_row(trial::KedaGuide::vllm, *b), keda_row(trial::KedaGuide::llm_d, *b),
                             in_hindsight(hpa_row(*b)), usual_hpa_row(*b), baseline_row(*b, {})});
    if (against && !std::holds_alternative<trial::KedaGuide>(*against))
        rows.push_back(baseline_row(*b, against));
    const ordered_json name = baseline_row(*b, against)["name"];
    for (ordered_json& row : rows) {
        if (row["policy"] == false && row["name"] == name) row["baseline"] = true;
    }
    return rows;
}

FleetResult result_of(const ordered_json& row) {
    return {row["name"].get<std::string>(), row.value("about", ""), row["gpu_hours"].get<double>(),
            row["attainment"].get<double>()};
}

RunFacts facts_of(const trial::Setup& setup, const Comparison::Baselines& b, bool at_budget) {
    RunFacts run{.length = setup.length,
                 .at_budget = at_budget,
                 .setting = setup.planner.slo_attainment / 100.0,
                 .reachable = result_of(overprovisioned_row(b)).attainment};
    for (const Role role : all_roles) {
        if (has_role(setup.fleet.mode, role))
            run.startup = std::max(run.startup, setup.fleet.role[role].startup.typical);
    }
    return run;
}

void add_baselines(ordered_json& out, const Comparison::Baselines& b) {
    const ordered_json hpa = hpa_row(b);
    const ordered_json fixed = static_row("best static fleet", b.best_static);
    const ordered_json oracle = oracle_row(b);
    const ordered_json ample = overprovisioned_row(b);
    ordered_json& rows = out["rows"];
    rows.insert(rows.end(), {hpa, fixed, oracle, ample});
    for (ordered_json& row : rows) {
        const auto add_ratio = [&](const char* key, const char* of, const ordered_json& other) {
            if (other[of].get<double>() > 0.0) row[key] = row[of].get<double>() / other[of].get<double>();
        };
        row["shortfall"] = result_of(ample).attainment - result_of(row).attainment;
        add_ratio("gpu_hours_over_clairvoyant", "gpu_hours", oracle);
        add_ratio("goodput_per_gpu_over_best_static", "goodput_per_gpu_rps", fixed);
    }
}

std::string baseline_title(const Comparison::Baselines& b, const RunFacts& run, bool stated) {
    if (stated) return "the baseline that you stated";
    if (b.fixed_goal >= run.setting)
        return fmt::format("the smallest fixed fleet that reaches slo_attainment ({:g} %)",
                           100.0 * run.setting);
    return fmt::format(
        "the smallest fixed fleet that attains {:.1f} %, since none within the limits reaches "
        "slo_attainment",
        100.0 * b.fixed_goal);
}

ordered_json verdict_json(const ordered_json& policy, const Comparison::Baselines& b,
                          const std::optional<StatedBaseline>& against, const RunFacts& run,
                          const std::vector<Input>& inputs) {
    const JudgedFleets fleets{
        .policy = result_of(policy),
        .baseline = result_of(baseline_row(b, against)),
        .stated = against.has_value(),
        .untuned = {result_of(usual_hpa_row(b)), result_of(keda_row(trial::KedaGuide::vllm, b)),
                    result_of(keda_row(trial::KedaGuide::llm_d, b))},
        .comparable_static = result_of(static_row("static fleet", b.comparable_static)),
        .tuned_hpa = result_of(hpa_row(b))};
    const ScalingVerdict v = judge_scaling(fleets, run, inputs);
    ordered_json verdict{{"outcome", v.outcome},
                         {"text", fmt::format("{}", fmt::join(v.sentences, " "))},
                         {"sentences", v.sentences}};
    for (const auto& [key, r] : {std::pair{"policy", &fleets.policy},
                                 {"static", &fleets.comparable_static},
                                 {"hpa", &fleets.tuned_hpa},
                                 {"baseline", &fleets.baseline}}) {
        verdict[key] = {{"name", r->name}, {"gpu_hours", r->gpu_hours}, {"attainment", r->attainment}};
        if (r != &fleets.policy) verdict[key].update({{"about", r->about}, {"saving", fleets.saving(*r)}});
    }
    verdict["baseline"].update({{"stated", fleets.stated}, {"title", baseline_title(b, run, fleets.stated)}});
    return verdict;
}

ordered_json inputs_of(const std::vector<Input>& inputs) {
    constexpr std::array origins{"flag", "setting", "measured", "assumed"};
    ordered_json out;
    for (const Input& input : inputs) {
        ordered_json& entry = out[input.name];
        entry["value"] = json_value<ordered_json>(input.value);
        entry["origin"] = origins.at(static_cast<std::size_t>(input.origin));
        if (!input.from.empty()) entry["from"] = input.from;
        entry["change"] = input.change;
    }
    return out;
}

// Whether the budget had no room for one more replica at some time.
bool reached_budget(const trial::Setup& setup, const Outcomes& outcomes) {
    return setup.planner.max_gpu_budget >= 0 && std::ranges::any_of(outcomes, [&](const trial::Outcome& o) {
               const std::int64_t room = setup.planner.max_gpu_budget - o.card.requests.gpus_most.count();
               return std::ranges::any_of(sim::pools_of(setup.fleet), [&](const sim::Pool& pool) {
                   return pool.config.engine.num_gpu > room;
               });
           });
}

ordered_json decisions_of(const trial::Outcome& outcome, TimePoint start) {
    ordered_json all = ordered_json::array();
    for (const trial::Decision& d : outcome.decisions) {
        ordered_json line{{"t_s", (d.at - start).count()}, {"reason", to_string(d.scale_to.reason)}};
        if (d.scale_to.prefill) line["prefill"] = d.scale_to.prefill->count();
        if (d.scale_to.decode) line["decode"] = d.scale_to.decode->count();
        for (const PoolCount& pool : d.scale_to.pools)
            line["pools"].push_back({pool.name, pool.replicas.count()});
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
            return (s.*field).count() > 0.0 ? ordered_json((s.*field).count()) : ordered_json{};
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

std::string summary_json(const Simulation& s, const RunOptions& options, const Comparison& comparison) {
    const trial::Setup& setup = s.contestants.front().setup;
    const ordered_json inputs = inputs_of(s.remarks.inputs);
    const std::string role = has_decode(setup.fleet.mode) ? "decode" : "prefill";
    ordered_json out{{"workload", s.workload},
                     {"engines", inputs[role + ".engine"]["value"]},
                     {"mode", to_string(setup.fleet.mode)},
                     {"length_s", setup.length.count()},
                     {"unknown_s", s.unknown.count()},
                     {"omitted_s", s.omitted.count()},
                     {"target_ttft_ms", setup.fleet.ttft.count()},
                     {"target_itl_ms", setup.fleet.itl.count()},
                     {"startup_s", inputs[role + ".startup_s"]["value"]},
                     {"dialect", inputs["dialect"]["value"]},
                     {"fpm_only", !setup.fleet.traffic_source},
                     {"first_seed", options.seed},
                     {"seeds", options.seeds},
                     {"inputs", inputs},
                     {"notes", s.remarks.notes}};
    if (s.totals) {
        out["trace"] = s.totals->json<ordered_json>();
        out["trace"]["text"] = s.totals->text();
    }
    for (const Comparison::Policy& p : comparison.policies) {
        out["rows"].push_back(row_of(p.name, p.outcomes));
        out["rows"].back()["policy"] = true;
    }
    if (const auto& job = s.contestants.back().setup.batch) {
        const BacklogResult result = backlog_result(*job, comparison.policies.back());
        out["rows"].back()["batch"] = {
            {"requests", job->requests},
            {"finished", result.finished},
            {"output_tokens", result.output_tokens},
            {"ended_s", result.ended ? ordered_json(result.ended->count()) : ordered_json{}}};
        out["notes"].push_back(result.text);
    }
    if (!setup.fleet.pools.empty()) add_pool_costs(out, s, comparison);
    const bool at_budget = reached_budget(setup, comparison.policies.front().outcomes);
    if (at_budget)
        out["notes"].push_back(
            fmt::format("{} reached max_gpu_budget ({} GPUs); --set max_gpu_budget=-1 removes this limit",
                        comparison.policies.front().name, setup.planner.max_gpu_budget));
    add_period_costs(out, cost_rows(out["rows"], comparison.baselines, options.against), s, comparison);
    if (const auto& b = comparison.baselines; b && !b->clairvoyant.empty()) {
        add_baselines(out, *b);
        ordered_json verdict = verdict_json(out["rows"][0], *b, options.against,
                                            facts_of(setup, *b, at_budget), s.remarks.inputs);
        out["verdict"] = std::move(verdict);
    }
    return line_of(out) + "\n";
}

std::string simulation_page(const std::string& summary, const Comparison& comparison) {
    ordered_json data = ordered_json::parse(summary);
    data["stretch_s"] = trial::course_stretch.count();
    for (const Comparison::Policy& p : comparison.policies)
        data["courses"].push_back(course_of(p.name, p.outcomes.front()));
    if (const auto& b = comparison.baselines) {
        data["courses"].push_back(course_of("tuned HPA", b->hpa.front().outcome));
        if (!b->clairvoyant.empty())
            data["courses"].push_back(course_of("clairvoyant schedule", b->clairvoyant.front()));
    }
    return observe::report_page(line_of(data));
}

}  // namespace dynaplan::app
