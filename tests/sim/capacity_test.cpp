// The stated capacity on devices whose pass time is not a straight line, from a light load to a high one.
#include <doctest/doctest.h>

#include "explain/explanation.hpp"
#include "support/vllm_fleet.hpp"

namespace capacity_test {

using namespace dynaplan;
using namespace dynaplan::support;

namespace {

// A 14B model on an H100 without CUDA graphs, which cannot launch a pass in less than 15 ms.
constexpr VllmDevice floored{.base_s = 0.006,
                             .prompt_token_s = 5e-5,
                             .decode_s = 5e-5,
                             .context_token_s = 4e-8,
                             .max_num_seqs = 256.0,
                             .max_num_batched_tokens = 2048.0,
                             .kv_tokens = 281'008.0,
                             .floor_s = 0.015};
constexpr VllmLoad floored_load{.rate = 4.9, .prompt = 1024.0, .output = 256.0};

PlannerConfig config_for(const VllmDevice& device, double itl_s) {
    Capabilities limits =
        batch_limits(std::llround(device.max_num_seqs), std::llround(device.max_num_batched_tokens));
    limits.max_kv_tokens = std::llround(device.kv_tokens);
    PlannerConfig config = vllm_config(limits);
    config.itl = Seconds{itl_s};
    return config;
}

struct Stated {
    double least = 0.0;
    double likely = 0.0;
};

// The means of the third and fourth minute.
Stated stated_capacity(const VllmDevice& device, double itl_s, const VllmLoad& load, bool fpms) {
    VllmFleet fleet{1, device, 1, config_for(device, itl_s)};
    fleet.fpms = fpms;
    fleet.run(120, load);
    Stated mean;
    for (int i = 0; i < 4; ++i) {
        fleet.run(30, load);
        mean.likely += fleet.capacity() / 4.0;
        mean.least += fleet.stages().capacity.rps_min.value_or(fleet.capacity()) / 4.0;
    }
    return mean;
}

}  // namespace

// The true capacities are the rates at which the model's mean ITL reaches the target, or its queue grows.
TEST_CASE("capacity: on a floor, a curve or a straight line, its range begins near the truth or below") {
    VllmDevice straight = floored;
    straight.floor_s = 0.0;
    VllmDevice curved = straight;
    curved.crowding_s = 6e-7;
    VllmDevice flat = straight;
    flat.base_s = 0.02;
    struct Case {
        VllmDevice device;
        double itl_s;
        double truth;
    };
    for (const Case& c : {Case{floored, 0.1, 12.3}, Case{floored, 0.0325, 10.4}, Case{straight, 0.05, 11.6},
                          Case{curved, 0.05, 9.3}, Case{flat, 0.05, 7.9}}) {
        for (const double load : {0.4, 0.8}) {
            for (const bool fpms : {false, true}) {
                INFO(c.truth, " at ", load, fpms ? " with FPMs" : "");
                VllmLoad light = floored_load;
                light.rate = load * c.truth;
                const Stated stated = stated_capacity(c.device, c.itl_s, light, fpms);
                CHECK(stated.likely / c.truth > 0.9);
                CHECK(stated.likely / c.truth < (load < 0.5 ? 1.6 : 1.25));
                CHECK(stated.least / c.truth < 1.1);
            }
        }
    }
}

TEST_CASE("capacity: far beyond the batches seen, the explanation has its range") {
    VllmFleet fleet{1, floored, 1, config_for(floored, 0.1)};
    fleet.run(240, floored_load);
    const CapacityResult& capacity = fleet.stages().capacity;
    CHECK(capacity.rps_min > floored_load.rate);
    CHECK(capacity.rps_min < 1.1 * 12.3);
    CHECK(capacity.rps_max > 15.0);
    CHECK(explain::explanation_of(Role::decode, fleet.last).find("; between ") != std::string::npos);
}

TEST_CASE("capacity: a planner that has just started has seen the batch that is running") {
    PlannerConfig config = config_for(floored, 0.1);
    config.load_adjustment_interval = Seconds{1.0};
    VllmFleet fleet{1, floored, 1, config};
    fleet.fpms = true;
    for (int i = 0; i < 60; ++i) fleet.engines[0].send({0.0, 100.0, 1000.0});
    fleet.run(6, {.rate = 1.0, .prompt = 100.0, .output = 1000.0});
    CHECK(fleet.stages().capacity.extrapolated_from > 55.0);
}

TEST_CASE("capacity: a prompt's pass of its own is all work, and delays the requests before it") {
    const VllmDevice device{.own_prompt_passes = true};
    for (const auto& [prompt, truth] : {std::pair{400.0, 1.58}, {3000.0, 0.21}}) {
        const double share =
            stated_capacity(device, 0.24, {.rate = 0.7 * truth, .prompt = prompt}, true).likely / truth;
        CHECK(share > 0.8);
        CHECK(share < 1.15);
    }
}

TEST_CASE("capacity: the headroom under a KV limit is enough for random arrivals, and not twice that") {
    struct Case {
        double kv_tokens;
        double full_rps;
        double least_utilization;
    };
    for (const Case& c : {Case{250'000.0, 4.94, 0.7}, Case{60'000.0, 2.39, 0.5}}) {
        INFO(c.kv_tokens);
        const VllmDevice device{.base_s = 0.008,
                                .prompt_token_s = 1.5e-5,
                                .decode_s = 2e-5,
                                .context_token_s = 3e-8,
                                .max_num_seqs = 256.0,
                                .max_num_batched_tokens = 8192.0,
                                .kv_tokens = c.kv_tokens};
        VllmFleet fleet{1, device, 1, config_for(device, 0.1)};
        VllmLoad load{.rate = c.least_utilization * c.full_rps, .prompt = 4000.0, .output = 500.0};
        fleet.run(360, load);
        REQUIRE(fleet.stages().capacity.bottleneck == Bottleneck::kv_cache);
        CHECK(fleet.stages().capacity.utilization > c.least_utilization);

        load.rate = fleet.stages().capacity.utilization.value_or(NAN) * fleet.capacity();
        fleet.run(360, load);
        const auto& answers = fleet.engines[0].answers;
        CHECK(std::ranges::none_of(answers, [](const VllmAnswer& a) { return a.ttft_s > ttft_target_s; }));
    }
}

TEST_CASE("attainment: with FPMs, a request that waits for the next prompt's pass can be late") {
    double stated = 0.0;
    double truth = 0.0;
    for (const unsigned seed : vllm_seeds) {
        VllmFleet fleet{1, {.own_prompt_passes = true}, seed};
        fleet.fpms = true;
        fleet.run(600, {.rate = 0.2, .prompt = 3000.0});
        const auto& answers = fleet.engines[0].answers;
        const auto in_time = std::ranges::count_if(answers, [](const VllmAnswer& a) {
            return a.ttft_s <= ttft_target_s && a.itl_s <= itl_target_s;
        });
        truth += static_cast<double>(in_time) / static_cast<double>(answers.size()) / vllm_seeds.size();
        stated += fleet.stages().capacity.attainment.value_or(NAN) / vllm_seeds.size();
    }
    CHECK(stated > truth - 0.05);
    CHECK(stated < truth + 0.2);  // a known limit: FPMs do not describe single requests
}

TEST_CASE("capacity: very short outputs on a single replica do not wait for all later prompts") {
    CHECK(error_of(stated_capacity({}, 0.24, {.rate = 2.4, .output = 4.0}, false).likely, 2.62) < 0.2);
}

TEST_CASE("capacity: health checks in FPMs are no requests") {
    VllmFleet fleet{1, {.own_prompt_passes = true}, 1};
    fleet.fpms = true;
    fleet.run(60, {.rate = 1.1});
    fleet.run(20, {.rate = 1e-9});
    const double before = fleet.capacity();
    for (int second = 80; second < 320; second += 3) {
        fleet.engines[0].send({static_cast<double>(second), 1.0, 1.0});
        fleet.run(3, {.rate = 1e-9});
    }
    CHECK(fleet.why().demand_rps < 0.01);
    CHECK(fleet.capacity() == doctest::Approx(before));
    CHECK(fleet.stages().demand.basis == DemandBasis::idle);
}

TEST_CASE("capacity: a scale-down goes one step beyond the load that a replica has carried") {
    PlannerConfig config = vllm_config(batch_limits(16, 1024));
    config.scale_down_rate = 100.0;
    config.scale_down_window = Seconds{60.0};
    VllmFleet fleet{20, {}, 1, config};
    fleet.run(240, {.rate = 12.0});
    const double load = fleet.stages().demand.load.value_or(NAN);
    const auto kept = static_cast<double>(fleet.stages().stabilize.replicas.count());
    CHECK(fleet.stages().stabilize.reason == Reason::step_capped);
    CHECK(kept < 20.0);
    CHECK(load / kept < load / 20.0 + 0.25);
}

}  // namespace capacity_test
