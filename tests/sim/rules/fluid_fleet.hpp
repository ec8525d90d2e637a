// Seeded decode fleets of 1 to 1,000 replicas for property tests of the default policy. Requests are a fluid,
// and each engine sends one scrape per tick. The planner is seen only through its events and effects.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <functional>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "plan/planner.hpp"
#include "sim/random.hpp"

namespace dynaplan::fluid {

inline constexpr double tick_s = 5.0;
inline constexpr double context_tokens = 2000.0;

// One random fleet. A pass takes base_s plus a time per request, and reaches the ITL target at `full_batch`.
struct Sample {
    Sample(std::uint64_t number, std::int64_t size) : seed{number}, random{number}, replicas{size} {}

    double between(double low, double high) { return low + (high - low) * random.uniform(); }
    [[nodiscard]] double per_request_s() const { return (itl_s - base_s) / full_batch; }
    [[nodiscard]] double pass_s(double batch) const { return base_s + per_request_s() * batch; }
    // The requests/s that make a load of 1.
    [[nodiscard]] double capacity() const {
        const double batch = std::min({full_batch, slots, router_limit});
        return batch / pass_s(batch) / osl;
    }
    [[nodiscard]] double size() const { return static_cast<double>(replicas); }
    [[nodiscard]] PlannerConfig config() const {
        PlannerConfig c = config_of(Preset::dynaplan);
        c.mode = mode;
        c.itl = Seconds{itl_s};
        c.startup_time = Seconds{startup_s};
        c.enable_throughput_scaling = false;
        c.max_gpu_budget = -1;
        c.decode_engine_num_gpu = 1;
        return c;
    }

    std::uint64_t seed;
    sim::Random random;
    std::int64_t replicas;
    Mode mode = Mode::decode;  // with agg, requests have short prompts that take no time
    double itl_s = between(0.03, 0.06);
    double base_s = itl_s * between(0.15, 0.3);
    double full_batch = between(60.0, 200.0);
    double osl = between(150.0, 400.0);
    double startup_s = tick_s * std::round(between(6.0, 36.0));
    double slots = std::round(full_batch * between(1.6, 2.5));  // on the model card
    double router_limit = HUGE_VAL;  // requests per engine; no event shows those that the router turns away
};

inline std::ostream& operator<<(std::ostream& out, const Sample& s) {
    return out << "seed " << s.seed << ", " << s.replicas << " replicas, start-up " << s.startup_s << " s";
}

// Fleets of `least` and of 1,000 replicas, and one from each quarter of the logarithmic range between them.
// RULES_SEED selects other fleets.
inline std::vector<Sample> samples(std::uint64_t rule, std::int64_t least = 1) {
    const char* chosen = std::getenv("RULES_SEED");
    const std::uint64_t first = 1000 * (chosen == nullptr ? 0 : std::stoull(chosen)) + 10 * rule;
    sim::Random random{first};
    std::vector<Sample> all{{first, least}};
    const auto low = static_cast<double>(least);
    for (const double quarter : {0.0, 1.0, 2.0, 3.0}) {
        const double size = low * std::pow(1000.0 / low, (quarter + random.uniform()) / 4.0);
        all.emplace_back(first + all.size(), std::llround(size));
    }
    all.emplace_back(first + all.size(), 1000);
    return all;
}

// A planner with a scheduler, and engines whose reports the test dictates.
class Rig {
public:
    struct Tick {
        double at = 0.0;
        std::int64_t target = 0;  // after the tick
        Stages stages;
        std::optional<Reason> reason;
    };

    Rig(const Sample& s, const PlannerConfig& config) : sample{s}, target{s.replicas}, planner_{config} {
        while (ready() < target) join();
        inventory();
        // Five batch sizes give the planner a model of the engines.
        for (const double share : {0.15, 0.3, 0.45, 0.6, 0.75}) {
            now += 0.1;
            const double batch = std::ceil(share * std::min({s.full_batch, s.slots, s.router_limit}));
            for (std::size_t i = 0; i < engines.size(); ++i) feed(pass(i, batch, s.pass_s(batch)));
        }
    }

    void feed(EventBody body) {
        for (const Effect& effect : planner_.step({at_seconds(now), std::move(body)})) {
            std::visit([&](const auto& what) { take(what); }, effect.body);
        }
    }
    [[nodiscard]] FpmArrived pass(std::size_t engine, double batch, double seconds, double queued = 0.0) {
        FpmArrived e{Role::decode, {1, engines[engine].id, 0, {++engines[engine].counter, seconds, {}, {}}}};
        e.fpm.pass.scheduled.num_decode_requests = std::llround(batch);
        e.fpm.pass.scheduled.sum_decode_kv_tokens = std::llround(batch * context_tokens);
        e.fpm.pass.queued.num_decode_requests = std::llround(queued);
        e.fpm.pass.queued.sum_decode_kv_tokens = std::llround(queued * context_tokens);
        return e;
    }
    // The engine has held `running` requests on average since its last scrape. Below 1, it idles in between.
    void scrape(std::size_t engine, double running, double queued = 0.0, double jitter = 0.0) {
        const double batch = std::max(running, 1.0);
        const double seconds = slowness * sample.pass_s(batch);
        const double busy = tick_s * std::min(running, 1.0);
        const double decodes = busy / seconds * batch;
        FpmArrived e = running > 0.0 ? pass(engine, batch, seconds, queued) : pass(engine, 0.0, 0.0);
        e.totals = PassTotals{.passes = busy / seconds,
                              .seconds = busy,
                              .requests = decodes / sample.osl,
                              .prompt_tokens = sample.mode == Mode::agg ? 20.0 * decodes / sample.osl : 0.0,
                              .decodes = decodes,
                              .kv_tokens = decodes * context_tokens,
                              .running = std::round(running + jitter)};
        feed(std::move(e));
    }
    // Runs ticks for `seconds`. The engines report half a second before each.
    void run(double seconds, const std::function<void()>& report) {
        for (std::int64_t i = 0; i < std::llround(seconds / tick_s); ++i) {
            now = tick_s * static_cast<double>(ticks.size() + 1) - 0.5;
            report();
            now += 0.5;
            feed(TickDue{});
            schedule();
            ticks.push_back({now, target, stages_, reason_});
        }
    }

    [[nodiscard]] std::int64_t ready() const { return std::ssize(engines); }
    // The highest target from this time on.
    [[nodiscard]] std::int64_t peak(double from) const {
        std::int64_t most = 0;
        for (const Tick& tick : ticks) most = tick.at >= from ? std::max(most, tick.target) : most;
        return most;
    }
    // Whether the planner or one of its stages gave this reason at any tick.
    [[nodiscard]] bool gave(Reason reason) const {
        return std::ranges::any_of(ticks, [&](const Tick& tick) {
            const Stages& s = tick.stages;
            return tick.reason == reason || s.recommend.reason == reason || s.stabilize.reason == reason ||
                   s.hold.reason == reason || s.limit.reason == reason;
        });
    }
    // The target at 12 times, for the message of a failure.
    [[nodiscard]] std::string history() const {
        std::string text = "targets:";
        for (std::size_t i = 1; i <= 12; ++i) {
            const Tick& tick = ticks.at((ticks.size() - 1) * i / 12);
            text += " " + std::to_string(tick.target) + "@" + std::to_string(std::llround(tick.at));
        }
        return text;
    }

    struct Engine {
        std::string id;
        std::int64_t counter = 0;
        double requests = 0.0;  // running or queued
    };
    const Sample sample;
    std::vector<Engine> engines;
    std::vector<Tick> ticks;
    std::int64_t target;
    double now = 0.0;
    double slowness = 1.0;
    bool acknowledges_when_ready = false;
    std::optional<Millis> estimated_itl;
    DiagnosticsReport last_report;

private:
    void take(const ScaleTo& order) { order_ = order; }
    void take(const StudyWanted& study) { feed(SeriesStudied{study.series}); }
    void take(const ConfigRefused& refused) { FAIL(refused.message); }
    void take(const DiagnosticsReport& report) {
        stages_ = report.why.role.decode.value_or(RoleWhy{}).stages.value_or(Stages{});
        reason_ = report.diagnostics.load_decision_reason;
        estimated_itl = report.diagnostics.estimated_itl;
        last_report = report;
    }
    void take(const auto& /*unused*/) {}

    void join() {
        engines.push_back({std::to_string(joined_++)});
        feed(
            EngineJoined{Role::decode, {engines.back().id, 0}, {{}, {}, std::llround(sample.slots), {}, {}}});
    }
    void inventory() { feed(InventoryRead{Role::decode, Replicas{ready()}, Replicas{target}}); }

    void schedule() {
        if (const std::optional<ScaleTo> order = std::exchange(order_, std::nullopt)) {
            if (open_) feed(DecisionOutcome{decision_, OutcomeKind::superseded});
            feed(DecisionPublished{order->proposal, ++decision_});
            open_ = true;
            target = order->decode.value_or(Replicas{target}).count();
            starting_.resize(static_cast<std::size_t>(std::max<std::int64_t>(target - ready(), 0)),
                             now + sample.startup_s);
        }
        for (; ready() > target; engines.pop_back()) feed(EngineLeft{Role::decode, {engines.back().id, 0}});
        for (; !starting_.empty() && starting_.front() <= now; starting_.pop_front()) join();
        inventory();
        if (open_ && (starting_.empty() || !acknowledges_when_ready)) {
            open_ = false;
            feed(DecisionOutcome{decision_, OutcomeKind::acknowledged});
        }
    }

    plan::Planner planner_;
    Stages stages_;
    std::optional<Reason> reason_;
    std::optional<ScaleTo> order_;
    std::deque<double> starting_;  // when each will be ready
    DecisionId decision_ = -1;
    bool open_ = false;
    std::int64_t joined_ = 0;
};

// Engines that serve a load behind a least-requests router. The number of arrivals varies as in a Poisson
// process, and equally in all fleets of one sample.
class Fleet : public Rig {
public:
    explicit Fleet(const Sample& s) : Fleet{s, s.config()} {}
    Fleet(const Sample& s, const PlannerConfig& config) : Rig{s, config}, noise_{s.random.fork(1)} {}

    // `load` is in replicas. `also` runs after the scrapes of each tick.
    void serve(
        double load, double seconds, const std::function<void()>& also = [] {}) {
        run(seconds, [&] {
            const double mean = load * sample.capacity() * tick_s;
            arrived = std::max(0.0, mean + std::sqrt(mean) * noise_.normal());
            const std::size_t count = std::min(engines.size(), reachable);
            const double level = level_after(arrived, count);
            for (std::size_t i = 0; i < count; ++i) work(i, std::max(level, engines[i].requests));
            also();
        });
    }

    double arrived = 0.0;              // in the last tick
    std::size_t reachable = SIZE_MAX;  // further engines neither get requests nor report
    double max_queue = HUGE_VAL;       // per engine; further clients give up
    double false_queue = 0.0;          // is added to the next scrape of the first engine
    double sticky_load = 0.0;          // goes to the first engine, whatever it holds

private:
    // The router fills the engines that hold the fewest requests up to one level.
    [[nodiscard]] double level_after(double arrivals, std::size_t count) const {
        double level = HUGE_VAL;
        while (true) {
            double sum = arrivals;
            double below = 0.0;
            for (std::size_t i = 0; i < count; ++i) {
                if (engines[i].requests > level) continue;
                sum += engines[i].requests;
                below += 1.0;
            }
            if (!(sum / below < level)) return level;
            level = sum / below;
        }
    }
    // The batch x that is left of `offered` requests solves x + x * tick_s / (osl * pass time at x) =
    // offered.
    void work(std::size_t engine, double offered) {
        if (engine == 0) offered += sticky_load * sample.capacity() * tick_s;
        const double per_token = tick_s / sample.osl / slowness;
        const double a = sample.per_request_s();
        const double b = sample.base_s + per_token - offered * a;
        const double unlimited = (std::sqrt(b * b + 4.0 * a * offered * sample.base_s) - b) / (2.0 * a);
        const double batch = std::clamp(unlimited, 0.0, std::min(sample.slots, sample.router_limit));
        const double left = offered - batch * per_token / sample.pass_s(batch);
        const double held = std::max(batch, std::min({left, sample.slots + max_queue, sample.router_limit}));
        engines[engine].requests = held;
        // Unless a limit holds it, the gauge of running requests shows some other moment than the mean.
        const double limit = std::min(sample.slots, sample.router_limit);
        const double gauge = batch < limit ? std::clamp(batch + jitter_.normal(), batch / 2.0, limit) : batch;
        scrape(engine, batch, held - batch + (engine == 0 ? std::exchange(false_queue, 0.0) : 0.0),
               gauge - batch);
    }

    sim::Random noise_;
    sim::Random jitter_{sample.seed};
};

}  // namespace dynaplan::fluid
