// Margins, safety limits, trials and baselines in the explanation and in JSON.
#include "explain/trial_text.hpp"

#include <array>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "explain/explanation.hpp"
#include "explain/reason_text.hpp"
#include "wire/step/json_effect.hpp"
#include "wire/step/json_effect_reader.hpp"

namespace dynaplan::explain::trial_text_test {

namespace {

using doctest::Contains;

// A role with 5 replicas, which is what it needs.
struct SteadyRole {
    DiagnosticsReport report;
    RoleWhy& why = report.why.role.decode.emplace();
    Stages& stages = why.stages.emplace();
    TimePoint now = at_seconds(100.0);

    SteadyRole() {
        why.ready = Replicas{5};
        stages.demand = {DemandBasis::measured, 2.0, 3.5, Seconds{120.0}};
        stages.capacity.utilization = 0.75;
        recommend(5, Reason::no_change);
    }
    void recommend(std::int64_t count, Reason reason) {
        stages.recommend = stages.stabilize = stages.hold = stages.limit = {Replicas{count}, reason};
        why.load_reason = reason;
        report.recommended.decode = Replicas{count};
    }
    void fail_trial() {
        stages.baselines = {{Symptom::rejections, 0.02, at_seconds(700.0)}};
        report.holds = {{Role::decode, Reason::growth_ineffective, at_seconds(90.0), at_seconds(700.0)}};
        recommend(5, Reason::growth_ineffective);
    }
    [[nodiscard]] doctest::String text() const { return explanation_of(Role::decode, report, now).c_str(); }
    [[nodiscard]] doctest::String conclusion() const {
        return conclusion_of(Role::decode, report, {false, now}).c_str();
    }
    [[nodiscard]] bool states(const std::vector<Reason>& reasons) const {
        return stated_reasons(Role::decode, report) == reasons;
    }
    // A code such as "paused" is also an English word, so it counts only in parentheses.
    [[nodiscard]] bool shows_code(std::string_view name) const {
        const std::string code{name};
        const std::string all = explanation_of(Role::decode, report, now) +
                                conclusion_of(Role::decode, report, {false, now}) +
                                change_detail(Role::decode, why, Replicas{9});
        return all.find(code.find('_') == std::string::npos ? "(" + code + ")" : code) != std::string::npos;
    }
    [[nodiscard]] std::string json() const {
        std::string line;
        wire::append_effect_json(line, Effect{now, report});
        return line;
    }
};

Stages stages_read_from(const std::string& line) {
    const auto effect = wire::EffectLineReader{}.read(line);
    REQUIRE(effect.has_value());
    return std::get<DiagnosticsReport>(effect->body).why.role.decode.value().stages.value();
}

}  // namespace

TEST_CASE_FIXTURE(SteadyRole, "tuning: the explanation says what the attainment has changed") {
    Tuning& tuning = stages.tuning.emplace();
    CHECK_FALSE(text() == Contains{"error budget"});
    tuning.headroom_relief = 0.4;
    CHECK(text() ==
          Contains{"The error budget has stayed unspent, so Dynaplan has given up 40% of the headroom."});
    tuning.load_factor = 1.07;
    CHECK(text() ==
          Contains{
              "More requests have missed than the backtest predicted, so it counts the load as 7% higher."});
    tuning.loss_reserve = {Replicas{2}, 5, Seconds{7200.0}};
    CHECK(
        text() ==
        Contains{
            "lost 5 times in the last 2 hours, so it asks for 2 replicas more than the present load needs."});
}

TEST_CASE_FIXTURE(SteadyRole, "reasons: programs get the code, and no sentence contains it") {
    for (int i = 0; i < reason_count; ++i) {
        const auto reason = static_cast<Reason>(i);
        const std::string code{to_string(reason)};
        CAPTURE(code);
        recommend(5, reason);
        why.held = reason;
        report.holds.clear();
        CHECK_FALSE(shows_code(code));
        CHECK(states({reason}));
        report.holds = {{Role::decode, reason, at_seconds(90.0), at_seconds(700.0)}};
        CHECK_FALSE(shows_code(code));
        CHECK(states({reason}));
    }
    fail_trial();
    CHECK_FALSE(shows_code("growth_ineffective"));
}

TEST_CASE_FIXTURE(SteadyRole, "reasons: no sentence contains the code of a pool's reason") {
    PoolResult& pool = stages.pools.emplace_back();
    pool.name = "spot";
    pool.replicas = Replicas{5};
    for (int i = 0; i <= static_cast<int>(PoolReason::too_slow); ++i) {
        pool.reason = static_cast<PoolReason>(i);
        CHECK(text() == Contains("Pool spot: 5 replicas (0 ready), because "));
        CHECK_FALSE(shows_code(to_string(pool.reason)));
    }
}

TEST_CASE_FIXTURE(SteadyRole, "margins: the forecast error and the gain explain the margin") {
    stages.demand.margin = 0.7;
    stages.demand.margin_parts = MarginParts{.error = 0.7};
    stages.demand.forecast_error = 0.125;
    stages.capacity.gain = 2.0;
    CHECK(text() ==
          Contains("with a margin of 0.7 (the gain times a mean forecast error of 12.5%). Capacity"));
    CHECK(text() == Contains("; the error budget's gain on the forecast error is 2."));
    CHECK(json().find(R"("losses":0,"error":0.7},"forecast_error":0.125)") != std::string::npos);
    CHECK(stages_read_from(json()).demand.forecast_error == 0.125);
}

TEST_CASE_FIXTURE(SteadyRole, "safety limits: the explanation has the proposal, the decision and the cause") {
    CHECK(json().find("safety") == std::string::npos);
    recommend(3, Reason::scale_down);
    stages.limit = {Replicas{5}, Reason::safety_limit};
    stages.safety = SafetyResult{SafetyLimit::serving_replicas, Replicas{3}};
    why.load_reason = Reason::safety_limit;
    report.recommended.decode.reset();
    CHECK(conclusion() ==
          "Keeping 5 replicas, because scaling down would remove a serving replica that the current load "
          "needs.");
    CHECK(states({Reason::safety_limit}));
    CHECK(text() == Contains("A safety limit changed the proposed 3 replicas to 5, because scaling down"));
    stages.safety = SafetyResult{SafetyLimit::not_zero, Replicas{5}};
    CHECK(text() ==
          Contains("limit changed the pools of the proposed 5 replicas, because requests are arriving"));
    stages.safety = SafetyResult{SafetyLimit::growth, Replicas{40}};
    CHECK(text() == Contains("Limit: 5 replicas, because more replicas would far exceed"));
    CHECK(change_detail(Role::decode, why, Replicas{9}).starts_with("more replicas would far exceed"));
    CHECK(json().find(R"("safety":{"limit":"growth","proposed":40})") != std::string::npos);
    const SafetyResult read = stages_read_from(json()).safety.value_or(SafetyResult{});
    CHECK(read.limit == SafetyLimit::growth);
    CHECK(read.proposed == Replicas{40});
}

TEST_CASE_FIXTURE(SteadyRole, "advice: it states what the load fills at both ends of a wide range") {
    const auto advice = [this] { return conclusion_of(Role::decode, report, {true, now}); };
    const std::string sure = advice();
    why.engine_rps = 10.0;
    stages.capacity.rps_min = 5.0;
    stages.capacity.rps_max = 16.0;
    CHECK(advice() == sure + " The capacity is extrapolated, so the load fills between 1.25 and 4 replicas.");
    CHECK(conclusion() == sure.c_str());
    stages.capacity.rps_min = 9.0;
    stages.capacity.rps_max = 11.0;
    CHECK(advice() == sure);
}

TEST_CASE_FIXTURE(SteadyRole, "margins: a decision without a tuning names its margin and its gain") {
    stages.demand.margin = 1.5;
    CHECK(text() == Contains("with a margin of 1.5. Capacity"));
    stages.capacity.gain = 1.25;
    stages.capacity.learned_limit = 0.8;
    CHECK(text() ==
          Contains("; a trial showed that a replica serves only 80% of its modelled capacity, which "
                   "the utilization includes; the error budget's gain on the forecast error is 1.25."));
}

TEST_CASE_FIXTURE(SteadyRole, "margins: a setting is named only while bursts keep replicas") {
    stages.demand.margin = 1.5;
    CHECK(text() != Contains("slo_attainment"));
    stages.demand.basis = DemandBasis::bursts;
    CHECK(text() == Contains("A lower slo_attainment keeps fewer replicas for bursts."));
}

TEST_CASE_FIXTURE(SteadyRole, "trials: the order names its symptom and its size") {
    const std::array<std::pair<TrialResult, Reason>, 5> trials{{
        {{Symptom::rejections, 0.02, Replicas{3}}, Reason::unserved_demand},
        {{Symptom::queue, 40.0, Replicas{3}}, Reason::unserved_demand},
        {{Symptom::late_requests, 0.1, Replicas{3}}, Reason::latency_breach},
        {{Symptom::saturation, 1.0, Replicas{3}}, Reason::scale_up},
        {{Symptom::traffic_count, 0.5, Replicas{3}}, Reason::floor_applied},
    }};
    for (const auto& [trial, reason] : trials) {
        stages.trial = trial;
        recommend(8, reason);
        const std::string clause = symptom_clause(trial.symptom, trial.level) +
                                   ", so Dynaplan is testing whether 3 extra replicas help";
        const std::string lines =
            "Trial: " + clause +
            ". Recommend: 8 replicas, because Dynaplan is testing whether more replicas help. Stabilize";
        CHECK(text() == Contains(lines.c_str()));
        const std::string code = R"("recommend":{"replicas":8,"reason":")" + std::string{to_string(reason)};
        CHECK(json().find(code) != std::string::npos);
        CHECK(change_detail(Role::decode, why, Replicas{8}) == clause);
    }
    CHECK(trial_clause({Symptom::queue, 1.0, Replicas{1}}) ==
          "1 request waits in front of the engines, so Dynaplan is testing whether 1 extra replica helps");
}

TEST_CASE_FIXTURE(SteadyRole,
                  "trials: the wait for the verdict has an end, and other causes keep their words") {
    stages.trial = TrialResult{Symptom::late_requests, 0.1, Replicas{0}};
    recommend(5, Reason::scaling_in_progress);
    CHECK(text() == Contains("Trial: 10% of the served requests are late, and Dynaplan is testing whether "
                             "the replicas already requested help"));
    CHECK(conclusion() ==
          "Keeping 5 replicas, because it is too early to tell whether the extra replicas help. This ends "
          "when they are ready and have taken their share of the load.");
    CHECK(states({Reason::scaling_in_progress}));
    recommend(6, Reason::latency_breach);
    CHECK(text() == Contains("6 replicas, because engines miss a latency target"));
}

TEST_CASE_FIXTURE(SteadyRole, "baselines: the text names the likely limit and the next trial") {
    fail_trial();
    why.held = Reason::growth_ineffective;
    CHECK(std::string{text().c_str()}.ends_with(
        "Limit: 5 replicas. Scaling does not help: 2% of the requests are rejected, and "
        "more "
        "replicas did not change this. The likely cause is a quota, or a limit of the whole router or "
        "gateway. "
        "Set limits per replica instead, such as per_host_thresholds in Envoy. Dynaplan will try more "
        "replicas again if this gets clearly worse, or in about 600 s."));
    stages.baselines.push_back({Symptom::queue, 12.0, at_seconds(400.0)});
    CHECK(stage_findings(stages, now).size() == 2);
    CHECK(conclusion() ==
          "Keeping 5 replicas. Scaling does not help with rejections and the queue. "
          "Dynaplan will try more replicas again if this gets clearly worse, or in about 300 s.");
    for (const auto& [symptom, limit] :
         {std::pair{Symptom::queue, "stuck gauge"}, std::pair{Symptom::late_requests, "slow clients"},
          std::pair{Symptom::saturation, "fixed concurrency"},
          std::pair{Symptom::traffic_count, "other models"}})
        CHECK(baseline_finding({symptom, 1.0, now}, {}).find(limit) != std::string::npos);
}

TEST_CASE_FIXTURE(SteadyRole, "baselines: their hold hides neither a change nor another wait") {
    fail_trial();
    recommend(7, Reason::scale_up);
    CHECK(conclusion() == Contains("Scaling from 5 to 7 replicas. Scaling does not help with rejections"));
    recommend(5, Reason::scale_down_stabilizing);
    stages.recommend = {Replicas{3}, Reason::scale_down};
    CHECK(conclusion() == Contains("window has not elapsed. This ends when the load has stayed low"));
    CHECK(states({Reason::growth_ineffective, Reason::scale_down_stabilizing}));
    for (const std::string& line : stage_lines(Role::decode, report))
        CHECK(line.find("Scale-up is limited") == std::string::npos);
}

TEST_CASE_FIXTURE(SteadyRole,
                  "tuning: the explanation states it, and what a setting out of reach would take") {
    stages.capacity.gain = 2.0;
    Tuning& tuning = stages.tuning.emplace(
        Tuning{ForecastKind::period, 0.08, Seconds{600.0}, Replicas{3}, Seconds{252'000.0}, 0.992, 5.7});
    CHECK(text() ==
          Contains(
              "Tuning: Dynaplan plans for the highest load of the last 10 minutes, adjusted for its "
              "recurring pattern, plus 8%, and keeps at least 3 replicas. Over the last 70 hours, this would "
              "have met the targets for 99.2% of the requests with an average of 5.7 replicas. Capacity"));
    CHECK_FALSE(text() == Contains("gain"));
    tuning.attainment = 0.9899;
    tuning.reaches_setting = false;
    CHECK(text() == Contains("98.9% of the requests with an average of 5.7 replicas. No other tuning would "
                             "have reached slo_attainment either."));
    tuning.replicas_to_reach = 9.1;
    CHECK(text() == Contains("Reaching slo_attainment would have taken 9.1 replicas."));
    const Tuning read = stages_read_from(json()).tuning.value();
    CHECK(read.forecast == ForecastKind::period);
    CHECK(read.replicas_to_reach == 9.1);
    tuning.replicas_to_reach = 5.2;
    CHECK(text() ==
          Contains("In hindsight, another tuning would have reached slo_attainment with 5.2 replicas. "
                   "Dynaplan has not switched to it, because"));
}

TEST_CASE_FIXTURE(SteadyRole, "tuning: a reserve for bursts says why it is kept, and until when") {
    Tuning& tuning = stages.tuning.emplace(Tuning{.margin = 0.35, .minimum = Replicas{8}});
    tuning.since_burst = Seconds{3.0 * 3600.0};
    tuning.reserve_lasts = Seconds{14.0 * 3600.0};
    CHECK_FALSE(text() == Contains("for bursts, the last"));
    stages.demand.basis = DemandBasis::bursts;
    CHECK(text() ==
          Contains("The tuning keeps at least 8 replicas for bursts, the last of which came 3 hours ago. "
                   "Unless another comes, this ends within about 14 hours."));
    CHECK(stages_read_from(json()).tuning.value_or(Tuning{}).reserve_lasts == tuning.reserve_lasts);
    stages.demand.basis = DemandBasis::measured;
    stages.demand.margin = 2.0;
    tuning.minimum = Replicas{0};
    CHECK(text() == Contains("The tuning keeps a margin of 35% for bursts"));
}

TEST_CASE_FIXTURE(SteadyRole, "a scale-down that is refused names its cause") {
    using enum Reason;
    recommend(5, scale_down_refused_consolidation);
    CHECK(conclusion() == Contains("Keeping 5 replicas, because some requests are late."));
    stages.recommend = {Replicas{2}, scale_down};
    for (const auto& [reason, cause] :
         {std::pair{backlog, "because an engine has a queue"},
          {latency_breach, "because the engines miss a latency target"},
          {unserved_demand, "may be holding requests back"},
          {no_fpm_data, "because the load is not measured"},
          {scale_down_refused_consolidation, "too little room for fluctuations"}}) {
        stages.stabilize.reason = reason;
        CHECK(conclusion() == Contains(cause));
        CHECK(text() == Contains(cause));
        CHECK(text() == Contains("Hold: 5 replicas. Limit: 5 replicas."));
        CHECK(states({scale_down_refused_consolidation}));
    }
}

TEST_CASE_FIXTURE(SteadyRole, "trials: JSON has the members that are set, and they are read back") {
    for (const char* key : {"margin_parts", "burst_floor", "gain", "learned_limit", "trial", "baselines"})
        CHECK(json().find(key) == std::string::npos);
    fail_trial();
    stages.demand.basis = DemandBasis::bursts;
    stages.demand.margin = 1.75;
    stages.demand.margin_parts = MarginParts{0.25, 1.0, 0.5};
    stages.demand.burst_floor = 3.5;
    stages.capacity.gain = 0.2;
    stages.capacity.learned_limit = 0.8;
    stages.trial = TrialResult{Symptom::traffic_count, 0.5, Replicas{2}};
    std::string line = json();
    std::string rewritten;
    wire::append_stages_json(rewritten, stages_read_from(line));
    for (const char* members :
         {R"("basis":"bursts")",
          R"("margin":1.75,"margin_parts":{"drift":0.25,"rises":1,"losses":0.5,"error":0},"burst_floor":3.5)",
          R"("gain":0.2,"learned_limit":0.8})",
          R"("trial":{"symptom":"traffic_count","level":0.5,"replicas":2})",
          R"("baselines":[{"symptom":"rejections","level":0.02,"retry_at":700}])"}) {
        CHECK(line.find(members) != std::string::npos);
        CHECK(rewritten.find(members) != std::string::npos);
    }
    // A symptom of a later release costs only its own entry.
    line.insert(line.find("rejections"), "other_");
    CHECK(stages_read_from(line).baselines.empty());
    CHECK(stages_read_from(line).trial.has_value());
}

}  // namespace dynaplan::explain::trial_text_test
