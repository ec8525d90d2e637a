// What the planner says about a fixed fleet of vLLM engines, against what their clients and devices measure.
#include <doctest/doctest.h>

#include "support/vllm_fleet.hpp"

namespace scraped_vllm_test {

using namespace dynaplan;
using namespace dynaplan::support;

TEST_CASE("scraped vLLM: plain traffic gives the capacity and the lengths, and no loss or limit") {
    for (const unsigned seed : vllm_seeds) {
        CAPTURE(seed);
        VllmFleet fleet{2, {}, seed};
        for (int tick = 0; tick < 60; ++tick) {
            fleet.run(10, {});
            CHECK_FALSE(fleet.stages().demand.rejected_rps > 0.0);
            CHECK(fleet.stages().capacity.bottleneck != Bottleneck::sequences);
        }
        CHECK(error_of(fleet.capacity(), fleet.true_capacity(20.0, 16.0)) < 0.15);
        CHECK(error_of(fleet.stages().demand.isl.value(), 400.0) < 0.1);
        CHECK(error_of(fleet.stages().demand.osl.value(), 20.0) < 0.1);
    }
}

TEST_CASE("scraped vLLM: a shared prefix counts once, at any size of the fleet") {
    for (const unsigned seed : vllm_seeds) {
        for (const auto& sizes : {std::pair{2U, 64'000.0}, {2U, 10'000.0}, {5U, 10'000.0}}) {
            const unsigned replicas = sizes.first;
            const double cache = sizes.second;
            CAPTURE(seed);
            CAPTURE(replicas);
            CAPTURE(cache);
            VllmFleet fleet{replicas,
                            {.context_token_s = 2e-7, .kv_tokens = cache, .shared_prefix = 6000.0},
                            seed,
                            batch_limits(16, 1024)};
            fleet.round_robin = true;
            fleet.run(60, {.prompt = 200.0});
            for (int tick = 0; tick < 12; ++tick) {
                fleet.run(5, {.prompt = 200.0});
                CHECK(fleet.stages().capacity.attainment_source == AttainmentSource::measured);
            }
            const double share = fleet.capacity() / fleet.true_capacity(20.0, 16.0);
            CHECK(share > (replicas == 5 ? 0.55 : 0.8));  // five rarely have two requests at once
            CHECK(share < 1.2);
        }
    }
}

TEST_CASE("scraped vLLM: the cache is the limit if the rest beside a shared prefix is small") {
    VllmFleet fleet{2, {.context_token_s = 2e-7, .kv_tokens = 7300.0, .shared_prefix = 6000.0}, 1};
    fleet.run(200, {.rate = 2.4, .prompt = 200.0});
    CHECK(error_of(fleet.capacity(), fleet.true_capacity(20.0, 1300.0 / 210.0)) < 0.2);
}

TEST_CASE("scraped vLLM: clients that leave the queue are demand and misses") {
    for (const unsigned seed : vllm_seeds) {
        for (const double patience_s : {1.5, 6.0}) {
            CAPTURE(seed);
            CAPTURE(patience_s);
            VllmFleet fleet{1, {.max_num_seqs = 4.0}, seed};
            fleet.run(151, {.rate = 2.6, .patience_s = patience_s});
            CHECK(error_of(fleet.why().demand_rps.value(), fleet.sent_rps()) < 0.2);
            CHECK(std::abs(fleet.attainment() - fleet.in_time()) < 0.05);
            CHECK(fleet.stages().demand.rejected_at_engines);
        }
    }
}

TEST_CASE(
    "scraped vLLM: clients that leave behind a router are misses, although the engine counts their TTFT") {
    for (const double patience_s : {1.2, 2.0}) {
        double gap = 0.0;
        for (const unsigned seed : vllm_seeds) {
            VllmFleet fleet{1, {.max_num_seqs = 4.0}, seed};
            fleet.run(151, {.rate = 2.6, .patience_s = patience_s, .proxied = true});
            gap += std::abs(fleet.attainment() - fleet.in_time()) / vllm_seeds.size();
        }
        CHECK_MESSAGE(gap < 0.05, "patience ", patience_s);
    }
}

TEST_CASE("scraped vLLM: clients that stop a stream were served") {
    for (const unsigned seed : vllm_seeds) {
        for (const double share : {0.1, 0.5, 0.9}) {
            CAPTURE(seed);
            CAPTURE(share);
            for (const double within : {0.2, 0.5, 1.0}) {
                CAPTURE(within);
                VllmFleet fleet{2, {}, seed};
                fleet.run(151, {.rate = 2.0, .stopped_share = share, .stopped_within = within});
                CHECK(std::abs(fleet.attainment() - fleet.in_time()) < 0.05);
            }
        }
    }
}

TEST_CASE("scraped vLLM: long prompts at a low rate overstate the capacity by a third at most") {
    for (const unsigned seed : {1U, 2U, 3U}) {
        for (const Capabilities& limits : {Capabilities{}, batch_limits(16, 1024)}) {
            CAPTURE(seed);
            VllmFleet fleet{2, {}, seed, limits};
            fleet.run(100, {.rate = 0.4, .prompt = 3000.0});
            for (int minute = 0; minute < 10; ++minute) {
                fleet.run(60, {.rate = 0.4, .prompt = 3000.0});
                const double share = fleet.capacity() / fleet.true_capacity(20.0, 16.0);
                CHECK(share > 0.5);
                CHECK(share < 1.33);
            }
        }
    }
}

TEST_CASE("scraped vLLM: a paused or sleeping engine is no replica, and its requests are misses") {
    for (const auto state : {VllmModel::State::paused, VllmModel::State::asleep}) {
        VllmFleet fleet{3, {}, 1};
        fleet.round_robin = true;
        fleet.run(60, {.rate = 3.6});
        fleet.engines[0].stop(state);
        fleet.run(91, {.rate = 3.6});
        CHECK(fleet.asleep == 1);
        CHECK(std::abs(fleet.attainment() - fleet.in_time()) < 0.05);
    }
}

TEST_CASE("scraped vLLM: under preemption, the KV cache stays the limit") {
    for (const unsigned seed : vllm_seeds) {
        CAPTURE(seed);
        VllmFleet fleet{2, {.kv_tokens = 960.0}, seed, batch_limits(16, 1024)};
        const VllmLoad load{.rate = 1.15, .prompt = 60.0, .output = 120.0};
        fleet.run(40, load);
        for (int tick = 0; tick < 20; ++tick) {
            fleet.run(10, load);
            CHECK(fleet.stages().capacity.bottleneck == Bottleneck::kv_cache);
        }
    }
}

TEST_CASE("scraped vLLM: near the ITL target, the attainment is that of the clients") {
    for (const unsigned seed : vllm_seeds) {
        CAPTURE(seed);
        VllmFleet fleet{2, {}, seed};
        fleet.run(60, {.rate = 4.0});
        double error = 0.0;
        for (int tick = 0; tick < 10; ++tick) {
            fleet.run(10, {.rate = 4.0});
            error += (fleet.attainment() - fleet.in_time()) / 10.0;
        }
        CHECK(std::abs(error) < 0.05);
    }
}

TEST_CASE("scraped vLLM: short queues teach the batch size limit, and show that a setting is wrong") {
    for (const unsigned seed : vllm_seeds) {
        for (const Capabilities& given : {Capabilities{}, batch_limits(128, 2048)}) {
            CAPTURE(seed);
            VllmFleet fleet{2, {.max_num_seqs = 4.0}, seed, given};
            fleet.run(180, {.rate = 1.6});
            CHECK(error_of(fleet.capacity(), fleet.true_capacity(20.0, 4.0)) < 0.2);
            CHECK(fleet.stages().capacity.wrong_max_num_seqs.value_or(WrongLimit{}).seen ==
                  (given.max_num_seqs ? 4.0 : 0.0));
        }
    }
}

TEST_CASE("scraped vLLM: queues behind long prompts teach no batch size limit") {
    for (const unsigned seed : vllm_seeds) {
        CAPTURE(seed);
        VllmFleet fleet{2, {}, seed, batch_limits(16, 1024)};
        for (int tick = 0; tick < 60; ++tick) {
            fleet.run(10, {.rate = 0.5, .prompt = 3000.0});
            CHECK_FALSE(fleet.stages().capacity.wrong_max_num_seqs);
            CHECK_FALSE(fleet.stages().capacity.wrong_max_num_batched_tokens);
        }
    }
}

TEST_CASE("scraped vLLM: limits that are set too low are found and replaced") {
    VllmFleet fleet{1, {}, 1, batch_limits(4, 64)};
    fleet.run(120, {.rate = 2.1});
    CHECK(fleet.stages().capacity.wrong_max_num_seqs.value().seen > 8.0);
    const double tokens = fleet.stages().capacity.wrong_max_num_batched_tokens.value().seen;
    CHECK((tokens > 128.0 && tokens <= 1024.0));
}

TEST_CASE("scraped vLLM: a lasting queue beside small passes shows that the token limit is set too high") {
    for (const unsigned seed : vllm_seeds) {
        CAPTURE(seed);
        const auto seen_tokens = [seed](const VllmDevice& device, const Capabilities& given) {
            VllmFleet fleet{1, device, seed, given};
            double seen = 0.0;
            for (int tick = 0; tick < 18; ++tick) {
                fleet.run(10, {.rate = 2.5, .prompt = 1500.0});
                if (const auto wrong = fleet.stages().capacity.wrong_max_num_batched_tokens)
                    seen = wrong->seen;
            }
            return seen;
        };
        CHECK(error_of(seen_tokens({.max_num_seqs = 64.0}, batch_limits(64, 8192)), 1024.0) < 0.2);
        CHECK(seen_tokens({.max_num_seqs = 64.0}, batch_limits(64, 1024)) == 0.0);
        CHECK(seen_tokens({.max_num_seqs = 4.0}, batch_limits(4, 1024)) == 0.0);
        CHECK(seen_tokens({.max_num_seqs = 4.0}, batch_limits(64, 1024)) == 0.0);
    }
}

TEST_CASE("scraped vLLM: very short outputs give the right capacity") {
    for (const unsigned seed : vllm_seeds) {
        CAPTURE(seed);
        VllmFleet fleet{2, {}, seed};
        fleet.run(150, {.rate = 3.2, .output = 4.0});
        CHECK(error_of(fleet.capacity(), fleet.true_capacity(4.0, 16.0)) < 0.2);
    }
}

TEST_CASE("scraped vLLM: rates are in requests, whatever the number of samples") {
    VllmFleet fleet{2, {}, 1, batch_limits(16, 1024)};
    fleet.run(200, {.rate = 0.8, .samples = 4});
    CHECK(error_of(fleet.why().demand_rps.value(), fleet.sent_rps()) < 0.2);
    CHECK(error_of(fleet.capacity(), fleet.true_capacity(80.0, 16.0)) < 0.2);
    CHECK_FALSE(fleet.stages().demand.rejected_rps > 0.0);
}

TEST_CASE(
    "scraped vLLM: on a mixture of experts, capacity is right near the target, and else called "
    "extrapolated") {
    constexpr double truth = 2.68;  // where the mean ITL of a long run reaches the target
    for (const unsigned seed : vllm_seeds) {
        CAPTURE(seed);
        VllmFleet fleet{1,
                        {.base_s = 0.035, .prompt_token_s = 3e-4, .decode_s = 0.0, .experts_s = 0.13},
                        seed,
                        batch_limits(16, 1024)};
        for (const double share : {0.25, 0.5}) {
            fleet.run(120, {.rate = share * truth});
            CHECK(fleet.capacity() < 1.2 * truth);
            CHECK((fleet.capacity() > 0.75 * truth || fleet.stages().capacity.extrapolated_from));
        }
        fleet.run(110, {.rate = 0.8 * truth});
        for (int tick = 0; tick < 12; ++tick) {
            fleet.run(10, {.rate = 0.8 * truth});
            CHECK(fleet.capacity() > 0.75 * truth);
            CHECK(fleet.capacity() < 1.1 * truth);
        }
        fleet.run(120, {.rate = truth});
        CHECK_FALSE(fleet.stages().capacity.extrapolated_from);
    }
}

TEST_CASE("scraped vLLM: a preempted request that waits is not late for its first token") {
    double error = 0.0;
    for (const unsigned seed : vllm_seeds) {
        VllmFleet fleet{2, {.kv_tokens = 960.0}, seed, batch_limits(16, 1024)};
        const VllmLoad load{.rate = 0.75, .prompt = 60.0, .output = 120.0};
        fleet.run(60, load);
        for (int tick = 0; tick < 50; ++tick) {
            fleet.run(10, load);
            error += (fleet.attainment() - fleet.in_time()) / 50.0;
        }
    }
    CHECK(std::abs(error) / static_cast<double>(vllm_seeds.size()) < 0.05);
}

TEST_CASE("scraped vLLM: the mean TTFT is that of the clients that stayed") {
    for (const double patience_s : {1.2, 2.0, 3.0}) {
        double share = 0.0;
        for (const unsigned seed : vllm_seeds) {
            VllmFleet fleet{1, {.max_num_seqs = 4.0}, seed};
            fleet.run(151, {.rate = 2.6, .patience_s = patience_s, .proxied = true});
            share += fleet.last.measured.value().ttft.value() / fleet.mean_ttft() / vllm_seeds.size();
        }
        CHECK_MESSAGE(error_of(share, 1.0) < 0.2, "patience ", patience_s, ": ", share);
    }
}

TEST_CASE("scraped vLLM: a request that misses both targets counts once") {
    const VllmDevice experts{.base_s = 0.035, .prompt_token_s = 3e-4, .decode_s = 0.0, .experts_s = 0.13};
    for (const auto& scenario : {std::pair{VllmDevice{}, VllmLoad{.rate = 2.1}},
                                 {experts, {.rate = 2.4}},
                                 {{}, {.rate = 0.25, .prompt = 3000.0}}}) {
        double error = 0.0;
        double samples = 0.0;
        for (const unsigned seed : vllm_seeds) {
            VllmFleet fleet{1, scenario.first, seed};
            fleet.run(61, scenario.second);
            for (int tick = 0; tick < 30; ++tick) {
                fleet.run(20, scenario.second);
                if (!fleet.last.measured.value().attainment) continue;  // a full engine looks capped
                error += fleet.attainment() - fleet.in_time();
                samples += 1.0;
            }
        }
        CHECK_MESSAGE(std::abs(error / samples) < 0.02, "rate ", scenario.second.rate, ": ", error / samples);
    }
}

TEST_CASE("scraped vLLM: a full engine that rejects requests has an attainment between two rejections") {
    const VllmLoad load{.rate = 3.0, .max_held = 9.0};
    int without_rejections = 0;
    int unknown = 0;
    for (const unsigned seed : vllm_seeds) {
        VllmFleet fleet{1, {.max_num_seqs = 8.0}, seed};
        fleet.run(61, load);
        for (int tick = 0; tick < 100; ++tick) {
            fleet.run(5, load);
            const MeasuredOutcomes& measured = fleet.last.measured.value();
            without_rejections += measured.rejected_rps == 0.0 ? 1 : 0;
            unknown += measured.attainment && fleet.stages().capacity.estimated_attainment ? 0 : 1;
        }
    }
    CHECK(without_rejections > 0);
    CHECK(unknown == 0);
}

}  // namespace scraped_vllm_test
