// The time to divide a short budget among 100 deployments. One with pools claims single GPUs for each role,
// which is the most work, however many pools it has.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <string>
#include <vector>

#include "budget/arbiter.hpp"

namespace dynaplan::bench {
namespace {

constexpr std::int64_t deployments = 100;

budget::Ask ask_of(std::int64_t number) {
    const Replicas present{10 + number % 40};
    const budget::RoleAsk role{Gpus{1},      Replicas{1}, present + Replicas{8}, Replicas{12},
                               Replicas{12}, present,     present + Replicas{4}};
    budget::Ask ask;
    ask.role = {role, role};
    ask.value = 1.0 + static_cast<double>(number % 3);
    return ask;
}

int run() {
    budget::ArbiterConfig config;
    for (std::int64_t i = 0; i < deployments; ++i) config.names.push_back("model-" + std::to_string(i));
    config.minimum.assign(config.names.size(), Gpus{2});
    config.most = Gpus{40 * deployments};
    auto arbiter = budget::Arbiter::create(config);
    if (!arbiter) return 1;
    for (std::int64_t i = 0; i < deployments; ++i) static_cast<void>(arbiter->ask(i, ask_of(i), TimePoint{}));
    std::vector<Millis> times(1001);
    for (Millis& time : times) {
        const auto begin = std::chrono::steady_clock::now();
        static_cast<void>(arbiter->review(TimePoint{}));
        time = std::chrono::steady_clock::now() - begin;
    }
    std::ranges::sort(times);
    std::cout << config.most.count() << " GPUs among " << deployments << " deployments: median "
              << times[times.size() / 2].count() << " ms\n";
    return 0;
}

}  // namespace
}  // namespace dynaplan::bench

int main() { return dynaplan::bench::run(); }
