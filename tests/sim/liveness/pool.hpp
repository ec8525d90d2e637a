// The pods of one role. Passes take about a second, so that an hour of FPMs is cheap to simulate.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <numeric>
#include <string>
#include <vector>

#include "core/event.hpp"

namespace dynaplan::liveness {

inline constexpr std::int64_t input_length = 1000;
inline constexpr std::int64_t output_length = 10;
inline constexpr std::int64_t prefill_batch = 8;
inline constexpr std::int64_t decode_batch = 100;
inline constexpr double never = 1e9;

struct Pod {
    std::int64_t id = 0;
    double ready_at = 0.0;
    bool ready = false;
    bool outdated = false;  // a rolling update replaces it
    std::int64_t queued = 0;
    std::array<std::int64_t, output_length> decoding{};  // requests by the pass that admitted them
    double busy_until = 0.0;
    std::int64_t passes = 0;

    [[nodiscard]] std::int64_t running() const { return std::reduce(decoding.begin(), decoding.end()); }

    ForwardPass run_pass(Role role) {
        ForwardPass pass;
        pass.counter_id = ++passes;
        if (role == Role::prefill) {
            const std::int64_t n = std::min(queued, prefill_batch);
            queued -= n;
            pass.wall_time = n > 0 ? 0.04 + 0.12 * static_cast<double>(n) : 0.0;
            pass.scheduled.num_prefill_requests = n;
            pass.scheduled.sum_prefill_tokens = n * input_length;
            pass.queued.num_prefill_requests = queued;
            pass.queued.sum_prefill_tokens = queued * input_length;
            busy_until += 1.0;
            return pass;
        }
        std::rotate(decoding.rbegin(), decoding.rbegin() + 1, decoding.rend());
        decoding[0] = 0;
        decoding[0] = std::min({queued, decode_batch - running(), decode_batch / 8});
        queued -= decoding[0];
        pass.wall_time = running() > 0 ? 0.4 + 0.01 * static_cast<double>(running()) : 0.0;
        pass.scheduled.num_decode_requests = running();
        std::int64_t length = input_length;
        for (const std::int64_t n : decoding) pass.scheduled.sum_decode_kv_tokens += n * ++length;
        pass.queued.num_decode_requests = queued;
        pass.queued.sum_decode_kv_tokens = queued * input_length;
        busy_until += running() > 0 ? pass.wall_time : 1.0;
        return pass;
    }
};

struct Pool {
    Role role{};
    std::int64_t desired = 0;
    std::int64_t gpus = 1;  // per replica
    double startup_s = 0.0;
    bool unschedulable = false;  // new pods stay pending
    std::vector<Pod> pods{};
    std::int64_t next_id = 0;
    double rejected_at = -never;  // when a full queue last rejected a request

    // Requests per second of one replica within the targets.
    [[nodiscard]] double capacity() const { return role == Role::prefill ? 8.0 : 6.0; }
    [[nodiscard]] bool too_few(std::int64_t replicas, int rate) const {
        return rate > 1.2 * capacity() * static_cast<double>(replicas);
    }
    [[nodiscard]] std::int64_t ready() const { return std::ranges::count_if(pods, &Pod::ready); }
    [[nodiscard]] bool rolling() const { return std::ranges::any_of(pods, &Pod::outdated); }
    [[nodiscard]] std::int64_t queued() const {
        return std::transform_reduce(pods.begin(), pods.end(), std::int64_t{0}, std::plus{},
                                     std::mem_fn(&Pod::queued));
    }

    // Works like a Deployment with a surge of one pod.
    void reconcile(double now) {
        for (Pod& pod : pods) {
            if (!pod.ready) pod.busy_until = now;
            pod.ready = now >= pod.ready_at;
        }
        std::erase_if(pods, [](const Pod& pod) { return pod.outdated && !pod.ready; });
        if (rolling() && ready() > desired) pods.erase(std::ranges::find_if(pods, &Pod::outdated));
        const auto size = static_cast<std::size_t>(desired + (rolling() ? 1 : 0));
        std::stable_partition(pods.begin(), pods.end(), [](const Pod& pod) { return pod.ready; });
        if (pods.size() > size) pods.resize(size);
        while (pods.size() < size) pods.push_back({++next_id, unschedulable ? never : now + startup_s});
    }

    // Runs the second after `now`.
    void serve(std::int64_t requests, double now, std::vector<Event>& reports) {
        constexpr std::int64_t queue_limit = 500;
        const auto load = [](const Pod& pod) { return pod.ready ? pod.queued + pod.running() : INT64_MAX; };
        for (std::int64_t i = ready() > 0 ? requests : 0; i > 0; --i) {
            Pod& pod = *std::ranges::min_element(pods, {}, load);
            if (pod.queued == queue_limit) rejected_at = now;
            pod.queued = std::min(queue_limit, pod.queued + 1);
        }
        for (Pod& pod : pods) {
            while (pod.ready && pod.busy_until < now + 1.0) {
                const TimePoint at = at_seconds(pod.busy_until);
                FpmArrived report{role, {}};
                report.fpm.worker_id = std::to_string(pod.id);
                report.fpm.pass = pod.run_pass(role);
                reports.push_back({at, report});
            }
        }
    }
};

}  // namespace dynaplan::liveness
