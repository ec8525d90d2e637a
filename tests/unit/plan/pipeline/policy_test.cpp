// The pipeline through the planner, on inputs that scenario files cannot express.
#include <cmath>
#include <random>

#include <doctest/doctest.h>

#include "core/algorithm_choice.hpp"
#include "plan/planner.hpp"

namespace policy_test {

using namespace dynaplan;

namespace {

PlannerConfig advisory(Mode mode) {
    PlannerConfig c;
    c.mode = mode;
    c.advisory = true;
    c.enable_throughput_scaling = false;
    c.throughput_adjustment_interval = Seconds{60};
    c.max_gpu_budget = -1;
    return c;
}

struct Rig {
    explicit Rig(const PlannerConfig& config) : planner{config} {}
    void feed(EventBody body) {
        for (const Effect& effect : planner.step({at_seconds(now), std::move(body)})) {
            if (const auto* report = std::get_if<DiagnosticsReport>(&effect.body)) last = *report;
            if (const auto* study = std::get_if<StudyWanted>(&effect.body)) {
                ++studies;
                feed(SeriesStudied{study->series});
            }
        }
    }
    void pass(Role role, std::size_t worker, double seconds, const ScheduledRequests& scheduled,
              const QueuedRequests& queued = {}) {
        feed(FpmArrived{role,
                        {1, std::to_string(worker), 0, {++counters.at(worker), seconds, scheduled, queued}}});
    }
    // Evenly paced prompts of 0.1 s on 4 engines.
    void prompts(double rps, double until) {
        for (std::size_t i = 0; now < until; ++i) {
            now += 1.0 / rps;
            pass(Role::prefill, i % 4, 0.1, {1, 1000});
        }
    }
    [[nodiscard]] const RoleWhy& why(Role role) const { return last.why.role[role].value(); }

    plan::Planner planner;
    int studies = 0;
    DiagnosticsReport last;
    std::array<std::int64_t, 4> counters{};
    double now = 0.0;
};

// The replicas recommended for 7 requests/s after a history that rose steadily to that rate.
Stages after_warm_up(LoadPredictor predictor, bool warm) {
    PlannerConfig config = advisory(Mode::prefill);
    config.load_predictor = predictor;
    config.target_utilization = 100.0;
    config.startup_time = Seconds{600};
    Rig rig{config};
    std::vector<Traffic> history(warm ? 15 : 0);
    double requests = 0.0;
    for (Traffic& t : history) {
        t.num_req = requests += 26.25;
        t.isl = 1000.0;
    }
    rig.planner.warm(history);
    rig.prompts(7.0, 80.0);
    return rig.why(Role::prefill).stages.value();
}

}  // namespace

TEST_CASE("pipeline: the predictor and its warm-up trace take effect without a traffic source") {
    for (const LoadPredictor predictor : {LoadPredictor::kalman, LoadPredictor::arima}) {
        const Stages warmed = after_warm_up(predictor, true);
        CHECK(warmed.demand.basis == DemandBasis::predictor);
        CHECK(warmed.recommend.replicas == Replicas{2});
    }
    CHECK(after_warm_up(LoadPredictor::kalman, false).recommend.replicas == Replicas{1});
    CHECK(after_warm_up(LoadPredictor::constant, true).recommend.replicas == Replicas{1});
}

TEST_CASE("pipeline: without a traffic source, only a predictor that searches is studied") {
    const auto studies_of = [](LoadPredictor predictor) {
        PlannerConfig config = advisory(Mode::prefill);
        config.load_predictor = predictor;
        Rig rig{config};
        for (int minute = 1; minute <= 45; ++minute) rig.prompts(1.0 + 0.2 * minute, 60.0 * minute);
        return rig.studies;
    };
    CHECK(studies_of(LoadPredictor::constant) == 0);
    CHECK(studies_of(LoadPredictor::arima) > 0);
}

TEST_CASE("pipeline: the assumed start-up time sets how far a rise is followed") {
    const auto recommended = [](double startup) {
        PlannerConfig config = advisory(Mode::prefill);
        config.startup_time = Seconds{startup};
        Rig rig{config};
        for (int t = 1; t <= 300; ++t) rig.prompts(5.0 + t / 20.0, t);
        return rig.why(Role::prefill).stages.value().recommend.replicas;
    };
    CHECK(recommended(10.0) == Replicas{3});
    CHECK(recommended(300.0) == Replicas{4});
}

TEST_CASE("pipeline: the capacity is within its range, and near the truth on a busy replica") {
    for (const std::int64_t every : {40, 10, 4, 2}) {  // passes between two requests of 200 tokens
        Rig rig{advisory(Mode::decode)};
        std::vector<std::int64_t> contexts;
        for (std::int64_t i = 0; rig.now < 900.0; ++i) {
            std::erase(contexts, 2200);
            if (i % every == 0) contexts.push_back(2000);
            std::int64_t kv = 0;
            for (std::int64_t& context : contexts) kv += context++;
            const double seconds = 0.02 + 1e-7 * static_cast<double>(kv);
            rig.now += seconds;
            rig.pass(Role::decode, 0, seconds, {0, 0, 0.0, 0, std::ssize(contexts), kv});
        }
        // 50 ms allow 300,000 KV tokens, or 143 requests of 10 s each.
        const RoleWhy why = rig.why(Role::decode);
        const double stated = why.engine_rps.value();
        CHECK(why.stages.value().capacity.rps_min.value_or(0.0) < 14.3);
        CHECK(why.stages.value().capacity.rps_max.value_or(stated) > 0.97 * 14.3);
        CHECK(stated < (every == 2 ? 1.05 : 1.8) * 14.3);
        CHECK(stated > 0.97 * 14.3);
    }
}

TEST_CASE("pipeline: arbitrary reports give finite estimates and bounded steps") {
    std::mt19937_64 random{11};
    const auto count = [&] {
        return random() % 3 == 0 ? 0 : static_cast<std::int64_t>(random() >> (1 + random() % 63));
    };
    for (const Mode mode : {Mode::disagg, Mode::agg}) {
        Rig rig{advisory(mode)};
        for (int i = 0; i < 3000; ++i) {
            rig.now += random() % 200 == 0 ? 90.0 : 0.2;
            const Role role = all_roles.at(random() % 2);
            const std::size_t worker = random() % 4;
            const double seconds = static_cast<double>(count()) * 1e-9;
            const ScheduledRequests scheduled{count(), count(), 0.0, count(), count(), count()};
            rig.pass(role, worker, seconds, scheduled, {count(), count(), 0.0, count(), count()});
            const auto& why = rig.last.why.role[role];
            if (!why) continue;
            REQUIRE(std::isfinite(why->stages->demand.forecast.value_or(0.0)));
            REQUIRE(std::isfinite(why->engine_rps.value_or(0.0)));
            REQUIRE(why->stages->limit.replicas <= Replicas{12});
        }
    }
}

TEST_CASE("pipeline: only the preset and the target select the classic policy") {
    PlannerConfig config;
    config.policy.trigger = Trigger::tick;
    config.policy.decision_step_max = 2;
    config.policy.scale_to_zero = ScaleToZero::never;
    config.slo_attainment = 95.0;
    CHECK(uses_pipeline(config));
    CHECK(algorithm_warnings(config).empty());
    config.optimization_target = OptimizationTarget::latency;
    CHECK_FALSE(uses_pipeline(config));
    config.optimization_target = OptimizationTarget::sla;
    config.preset = Preset::dynamo;
    CHECK_FALSE(uses_pipeline(config));
}

TEST_CASE("pipeline: the attainment is unknown while a router admits requests by KV usage") {
    const auto share_unknown = [](double rps, std::int64_t admitted_kv) {
        PlannerConfig config = advisory(Mode::decode);
        config.itl = Millis{140};
        Rig rig{config};
        std::mt19937_64 random{5};
        std::exponential_distribution<double> gap{rps};
        std::vector<std::pair<std::int64_t, std::int64_t>> running;  // KV tokens now and at the end
        double next = 0.0;
        double unknown = 0.0;
        while (rig.now < 1800.0) {
            std::erase_if(running, [](const auto& r) { return r.first == r.second; });
            std::int64_t kv = 0;
            for (auto& request : running) kv += ++request.first;
            while (next <= rig.now) {
                next += gap(random);
                if (kv >= admitted_kv) continue;
                const auto isl = static_cast<std::int64_t>(200 + random() % 1600);
                running.emplace_back(isl, isl + 10 + static_cast<std::int64_t>(random() % 80));
                kv += isl;
            }
            const double seconds = 0.06 + 7e-6 * static_cast<double>(kv);
            rig.now += seconds;
            rig.pass(Role::decode, 0, seconds, {0, 0, 0.0, 0, std::ssize(running), kv});
            if (rig.now > 60.0 && !rig.why(Role::decode).stages.value().capacity.attainment)
                unknown += seconds;
        }
        return unknown / rig.now;
    };
    CHECK(share_unknown(3.0, 6500) > 0.9);
    CHECK(share_unknown(1.0, 1'000'000) < 0.05);
}

TEST_CASE("pipeline: a window without a time holds no more work than its length") {
    Rig rig{advisory(Mode::agg)};
    for (int s = 1; s <= 90; ++s) {
        rig.now = s;
        const double tokens = 400.0 + 100.0 * (s % 5);
        const PassTotals usual{8.0, 0.6 + 4e-4 * tokens, 1.0, tokens, 0.0, 24.0, 12'000.0, 3.0};
        const PassTotals cold{1.0, 0.0, 1.0, 500'000.0, 0.0, 0.0, 0.0, 1.0};
        rig.feed(FpmArrived{
            Role::decode, {1, "0", 0, {s, 0.1, {1, 50, 0.0, 0, 3, 1500}, {}}}, s == 80 ? cold : usual});
    }
    CHECK(rig.why(Role::decode).stages.value().demand.load.value() < 20.0);
}

TEST_CASE("pipeline: cache hits count as shared once a batch has had more KV tokens than the cache holds") {
    const auto bottleneck = [](std::int64_t largest_batch) {
        PlannerConfig config = advisory(Mode::agg);
        config.capabilities.decode.max_kv_tokens = 64'000;
        Rig rig{config};
        for (std::int64_t i = 0; rig.now < 60.0; ++i) {
            const std::int64_t batch = 4 + i / 10 % (largest_batch - 3);
            const std::int64_t prompts = i % 20 == 0 ? 1 : 0;
            const double seconds = 0.01 + 2e-4 * static_cast<double>(batch + 20 * prompts);
            rig.now += seconds;
            rig.pass(Role::decode, 0, seconds,
                     {prompts, (100 + i % 97) * prompts, 0.0, 6000 * prompts, batch, 6200 * batch});
        }
        return rig.why(Role::decode).stages.value().capacity.bottleneck;
    };
    CHECK(bottleneck(10) == Bottleneck::kv_cache);
    CHECK(bottleneck(12) != Bottleneck::kv_cache);
}

}  // namespace policy_test
