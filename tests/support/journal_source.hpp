// The events of a long journal: the scoreboard's fleet, of which only one pass of each engine in a step, the
// inventory and traffic readings are seen. The caller answers the decisions.
#pragma once

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <numbers>
#include <numeric>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "sim/unattended/fleet.hpp"

namespace dynaplan::support {

class JournalSource {
public:
    struct Options {
        double rate = 20.0;  // requests/s at midday; a fifth of it at midnight
        std::uint64_t seed = 1;
        std::string name = "84";  // the names of engines begin with it
    };

    JournalSource(const Options& options, PerRole<Replicas> ready)
        : name_{options.name}, deployment_{deployment_of(options, ready)} {
        constexpr double every_s = 7.0 * unattended::hour_s;
        constexpr double length_s = 600.0;
        bursts_.push_back({unattended::Kind::spike, every_s - length_s, longest_s, 1.5});
        bursts_.back().recur(every_s, length_s);
        step(TimePoint{});
    }

    // What happens in the step that ends at `now`, in order.
    std::vector<Event> step(TimePoint now) {
        std::vector<Event> all;
        fleet_.run_until(now_ = now, all);
        arrived_ += fleet_.last_step().arrived;
        std::vector<Event> seen;
        for (Event& event : all) {
            if (std::visit([this](auto& body) { return show(body); }, event.body))
                seen.push_back(std::move(event));
        }
        return seen;
    }
    void apply(const ScaleTo& decision) { fleet_.apply(decision, now_, DecisionId{}); }
    // Of the requests since the last question.
    Traffic traffic(Seconds window) {
        Traffic t;
        t.duration = window;
        t.num_req = std::exchange(arrived_, 0.0);
        t.isl = deployment_.isl * lengths_.lognormal(0.02);
        t.osl = deployment_.osl * lengths_.lognormal(0.02);
        t.ttft = std::exchange(ttft_, {}).mean();
        t.itl = std::exchange(itl_, {}).mean();
        return t;
    }

private:
    static constexpr double longest_s = 720.0 * unattended::hour_s;
    static constexpr double intervals_per_day = 24.0 * unattended::hour_s / unattended::recorded_interval_s;

    struct Latency {
        void add(const LatencyHistogram& h) {
            sum_ms += h.sum_ms;
            count += std::reduce(h.counts.begin(), h.counts.end());
        }
        [[nodiscard]] Millis mean() const { return Millis{count > 0.0 ? sum_ms / count : 0.0}; }
        double sum_ms = 0.0;
        double count = 0.0;
    };

    // An 8B model on one large GPU, under a daily load with noise that lasts.
    static unattended::Deployment deployment_of(const Options& options, PerRole<Replicas> ready) {
        unattended::Deployment d = unattended::plain_deployment(options.seed);
        d.mode = Mode::disagg;
        d.source = unattended::Source::none;
        d.itl_s = 0.05;
        d.isl = 3000.0;
        d.speed = {{.fixed_s = 0.006, .prompt_s = 0.087}, {.fixed_s = 0.006, .request_s = 3.35e-4}};
        d.slots = 126.0;
        d.shape = unattended::Shape::recorded;
        d.peak_rate = options.rate;
        while (d.rates.size() < static_cast<std::size_t>(longest_s / unattended::recorded_interval_s)) {
            const double turn =
                2.0 * std::numbers::pi * static_cast<double>(d.rates.size()) / intervals_per_day;
            d.rates.push_back(0.6 - 0.4 * std::cos(turn) - 0.08 * std::cos(3.0 * turn));
        }
        d.wander = 0.04;
        d.wander_memory_s = 1000.0;
        for (const Role role : all_roles)
            d.pools.push_back({.config = {"", role}, .startup_s = 90.0, .initial = ready[role].count()});
        return d;
    }

    bool show(FpmArrived& report) {
        report.totals.reset();
        report.fpm.worker_id.insert(0, name_);
        return true;
    }
    bool show(EngineLeft& left) {
        left.engine.worker_id.insert(0, name_);
        return true;
    }
    bool show(LatencyObserved& latency) {
        if (latency.ttft) ttft_.add(*latency.ttft);
        if (latency.itl) itl_.add(*latency.itl);
        return false;
    }
    static bool show(InventoryRead& /*unused*/) { return true; }
    static bool show(auto& /*unused*/) { return false; }

    std::string name_;
    unattended::Deployment deployment_;
    std::vector<unattended::Disturbance> bursts_;
    unattended::Fleet fleet_{deployment_, bursts_};
    sim::Random lengths_{deployment_.seed};
    TimePoint now_{};
    double arrived_ = 0.0;
    Latency ttft_;
    Latency itl_;
};

}  // namespace dynaplan::support
