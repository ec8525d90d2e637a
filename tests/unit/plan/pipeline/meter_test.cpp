#include "plan/pipeline/measure/meter.hpp"

#include <doctest/doctest.h>

namespace meter_test {

using namespace dynaplan;

namespace {

// Prefill engines that each run one pass a second.
class MeteredEngines {
public:
    struct Load {
        std::int64_t prompts = 4;
        std::int64_t queued = 0;
        double slowdown = 1.0;
    };

    MeteredEngines() { meter_.set_targets({.ttft = 3.0, .pass = 1.0}, 0.05, 0.0, 1.0); }

    // The engines after those of `loads` are silent. Returns the engine-seconds that a request costs.
    double run(int seconds, const std::vector<Load>& loads) {
        reports_.resize(std::max(reports_.size(), loads.size()));
        for (const int end = t_ + seconds; t_ < end;) {
            ++t_;
            for (std::uint32_t i = 0; i < loads.size(); ++i) report(i, loads[i]);
            if (t_ % 5 != 0) continue;
            meter_.close(Seconds{5.0});
            had_hot_engine = meter_.summarize(reports_, at_seconds(t_), 0.0).hot || had_hot_engine;
        }
        return meter_.cost().per_request;
    }

    bool had_hot_engine = false;

private:
    static PlannerConfig config() {
        PlannerConfig c;
        c.mode = Mode::prefill;
        c.capabilities.prefill.max_num_batched_tokens = 8000;
        return c;
    }

    void report(std::uint32_t index, const Load& load) {
        EngineObservation& e = reports_[index];
        const std::int64_t prompts = load.prompts + t_ % 3 - 1;
        e.engine = EngineIndex{index};
        e.worker = WorkerIndex{index};
        e.heard_at = e.advanced_at = at_seconds(t_);
        e.pass.counter_id = t_;
        e.pass.wall_time = load.slowdown * (0.02 + 0.1 * static_cast<double>(prompts));
        e.pass.scheduled.num_prefill_requests = prompts;
        e.pass.scheduled.sum_prefill_tokens = 1000 * prompts;
        e.pass.queued.num_prefill_requests = load.queued;
        e.pass.queued.sum_prefill_tokens = 1000 * load.queued;
        meter_.take(e, e.heard_at);
    }

    plan::pipeline::Meter meter_{config(), Role::prefill};
    std::vector<EngineObservation> reports_;
    int t_ = 0;
};

}  // namespace

TEST_CASE("meter: engines that left without notice do not make an even share look skewed") {
    MeteredEngines engines;
    const double even = engines.run(600, {{}, {}, {}, {}, {}, {}});
    const double skewed = engines.run(300, {{.prompts = 7, .queued = 60}, {}, {}, {}, {}, {}});
    REQUIRE(engines.had_hot_engine);
    REQUIRE(skewed > 1.2 * even);
    CHECK(engines.run(900, {{}, {}, {}, {}}) < 1.05 * even);
}

TEST_CASE("meter: a slow engine that left without notice no longer sets the cost of a request") {
    MeteredEngines engines;
    const double fast = engines.run(600, {{}, {}, {}});
    REQUIRE(engines.run(600, {{}, {}, {}, {.slowdown = 1.8}}) > 1.2 * fast);
    CHECK(engines.run(900, {{}, {}, {}}) < 1.05 * fast);
}

TEST_CASE("meter: the cost of a request outlasts an outage of all reports") {
    MeteredEngines engines;
    engines.run(600, {{}, {}, {}});
    const double before = engines.run(600, {{}, {}, {}, {.slowdown = 1.8}});
    CHECK(engines.run(300, {}) == doctest::Approx(before).epsilon(0.05));
}

// Four prompts in a row take the mean ITL of a request of 12 passes from 100 ms to 200 ms.
TEST_CASE("meter: a few slow passes make the requests with short outputs late") {
    PlannerConfig config;
    config.mode = Mode::agg;
    plan::pipeline::Meter meter{config, Role::decode};
    meter.set_targets({.ttft = 3.0, .pass = 0.19}, 0.05, 0.0, 1.0);
    EngineObservation e;
    plan::pipeline::Work work;
    for (int i = 0; i < 2400; ++i) {
        const std::int64_t prompts = i % 24 < 4 ? 1 : 0;
        e.pass.counter_id = i;
        e.pass.wall_time = 0.1 + 0.3 * static_cast<double>(prompts);
        e.pass.scheduled.num_prefill_requests = prompts;
        e.pass.scheduled.sum_prefill_tokens = 1000 * prompts;
        e.pass.scheduled.num_decode_requests = 2;
        e.pass.scheduled.sum_decode_kv_tokens = 2000;
        e.heard_at = e.advanced_at = e.heard_at + Seconds{e.pass.wall_time};
        meter.take(e, e.heard_at);
        if (i % 48 == 47) work = meter.close(Seconds{7.2});
    }
    CHECK((work.late_decodes + work.unavoidable_decodes) / work.decodes ==
          doctest::Approx(9.0 / 24.0).epsilon(0.1));
}

}  // namespace meter_test
