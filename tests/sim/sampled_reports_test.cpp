// One run of a simulated fleet, read from all its FPMs and from some of them.
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "explain/model_conditions.hpp"
#include "sim/default_preset.hpp"

namespace sampled_reports_test {

using namespace dynaplan;
using namespace dynaplan::sim;

namespace {

constexpr Seconds run_length{900.0};
constexpr Seconds settling{240.0};

// Decides for each report of one engine whether it is sent.
using Publisher = std::function<bool(const ForwardPass&, TimePoint)>;
// Makes the publisher of a role's nth engine.
using Publishers = std::function<Publisher(std::size_t)>;

Publisher full() {
    return [](const ForwardPass&, TimePoint) { return true; };
}

// What DYN_FPM_PUBLISH_MODE=on_change takes for a change.
template <class Requests>
bool differ(const Requests& last, const Requests& now) {
    const auto far = [](std::int64_t a, std::int64_t b, std::int64_t least) {
        return std::abs(b - a) >= least && 4 * std::abs(b - a) >= a;
    };
    const auto count = [&](std::int64_t a, std::int64_t b) { return (a == 0) != (b == 0) || far(a, b, 8); };
    return count(last.num_prefill_requests, now.num_prefill_requests) ||
           count(last.num_decode_requests, now.num_decode_requests) ||
           far(last.sum_prefill_tokens, now.sum_prefill_tokens, 256) ||
           far(last.sum_decode_kv_tokens, now.sum_decode_kv_tokens, 256);
}

Publisher on_change(Seconds shortest = Seconds{0.01}, Seconds longest = Seconds{0.5}) {
    return
        [=, last = ForwardPass{}, sent = at_seconds(-1e6)](const ForwardPass& pass, TimePoint now) mutable {
            const bool changed = pass.wall_time == 0.0 || last.wall_time == 0.0 ||
                                 differ(last.scheduled, pass.scheduled) || differ(last.queued, pass.queued);
            if (now - sent < (changed ? shortest : longest)) return false;
            last = pass;
            sent = now;
            return true;
        };
}

Publisher lossy(double share, std::uint64_t seed, const Publisher& given = full()) {
    return [share, sender = given, random = Random{seed}](const ForwardPass& pass, TimePoint now) mutable {
        return sender(pass, now) && !random.chance(share);
    };
}

// A trace keeps the last report of each interval. That is the one during whose next pass the interval ends.
std::vector<Event> traced(const std::vector<Event>& events, Seconds interval, std::size_t engines = 99) {
    std::map<std::pair<Role, std::string>, double> next_interval;
    std::map<std::pair<Role, std::string>, bool> sampled;
    PerRole<std::size_t> count;
    for (const Event& event : events) {
        const auto* arrived = std::get_if<FpmArrived>(&event.body);
        if (arrived != nullptr && !sampled.contains({arrived->role, arrived->fpm.worker_id}))
            sampled[{arrived->role, arrived->fpm.worker_id}] = count[arrived->role]++ < engines;
    }
    std::vector<Event> kept;
    for (auto event = events.rbegin(); event != events.rend(); ++event) {
        const auto* arrived = std::get_if<FpmArrived>(&event->body);
        if (arrived != nullptr && sampled[{arrived->role, arrived->fpm.worker_id}]) {
            const double own = std::floor(seconds_of(event->at) / interval.count());
            if (std::exchange(next_interval[{arrived->role, arrived->fpm.worker_id}], own) == own) continue;
        }
        kept.push_back(*event);
    }
    std::ranges::reverse(kept);
    return kept;
}

// Reports arrive up to 5 ms late.
std::vector<Event> published(const std::vector<Event>& events, const Publishers& make) {
    PerRole<std::map<std::string, Publisher>> publishers;
    Random jitter{1};
    std::vector<Event> kept;
    for (Event event : events) {
        if (const auto* arrived = std::get_if<FpmArrived>(&event.body)) {
            auto& own = publishers[arrived->role];
            const std::string& name = arrived->fpm.worker_id;
            if (!own.contains(name)) own.emplace(name, make(own.size()));
            if (!own.at(name)(arrived->fpm.pass, event.at)) continue;
            event.at += Seconds{0.005 * jitter.uniform()};
        }
        if (!kept.empty()) event.at = std::max(event.at, kept.back().at);
        kept.push_back(std::move(event));
    }
    return kept;
}

struct Case {
    std::string name;
    double rate = 0.0;
    double isl = 0.0;
    double osl = 0.0;
    double slowness = 1.0;  // 1 gives passes from 6 ms
    std::string dialect = "exact";
};

const std::vector<Case> cases{
    {"light", 1.0, 3000, 300},
    {"busy", 6.0, 3000, 300},
    {"short prompts", 30.0, 100, 100},
    {"chunked prompts", 0.8, 20'000, 200},
    {"long answers", 3.0, 500, 2000},
    {"slow and light", 0.6, 1000, 50, 10.0},
    {"slow and busy", 5.0, 1000, 200, 3.0},
    {"many short answers", 30.0, 400, 30, 2.0},
    {"prompts in most passes", 80.0, 50, 20, 4.0},
    {"prompts in all passes", 250.0, 50, 20, 4.0},
    {"vLLM", 6.0, 2000, 200, 1.5, "vllm"},
    {"SGLang", 6.0, 2000, 200, 1.5, "sglang"},
};

Setup fleet_of(const Case& c, Mode mode, std::int64_t replicas = 2) {
    Setup s = setup_of(mode);
    s.planner.enable_throughput_scaling = s.fleet.traffic_source = false;
    s.planner.advisory = true;
    s.planner.itl *= c.slowness;
    s.planner.ttft = Millis{2000.0 * c.slowness};
    s.fleet.traffic.load.rate = c.rate;
    s.fleet.traffic.isl.mean = c.isl;
    s.fleet.traffic.osl.mean = c.osl;
    s.fleet.dialect = dialect_named(c.dialect).value_or(Dialect{});
    for (const Role role : all_roles) {
        s.fleet.role[role].replicas = replicas;
        s.fleet.role[role].variants = {{c.slowness}};
    }
    return s;
}

std::vector<Event> record(const Setup& s) {
    std::vector<Event> events;
    Fleet{s.fleet, 1}.run_until(TimePoint{run_length}, events);
    return events;
}

// A figure's mean over the ticks that state it.
struct Figure {
    double sum = 0.0;
    double ticks = 0.0;
    void add(std::optional<double> value) {
        sum += value.value_or(0.0);
        ticks += value ? 1.0 : 0.0;
    }
    [[nodiscard]] double mean() const { return sum / ticks; }
};

struct Stated {
    Figure rate, capacity, load, replicas;
    double ticks = 0.0;
    double remedies = 0.0;  // ticks that name the variable
    Replicas fewest{1000};  // of all ticks, also while the planner settles
    Replicas most{0};
};

PerRole<Stated> read(const Setup& s, const std::vector<Event>& events) {
    plan::Planner planner{s.planner};
    PerRole<Stated> stated;
    const auto take = [](const RoleWhy& why, const Stages& stages, bool settled, Stated& own) {
        own.fewest = std::min(own.fewest, stages.limit.replicas);
        own.most = std::max(own.most, stages.limit.replicas);
        if (!settled) return;
        own.ticks += 1.0;
        own.rate.add(why.demand_rps);
        own.capacity.add(why.engine_rps);
        own.load.add(stages.demand.load);
        own.replicas.add(static_cast<double>(stages.recommend.replicas.count()));
        for (const explain::Condition& one : explain::stage_conditions(stages, {}))
            own.remedies += one.remedy.find("DYN_FPM_PUBLISH_MODE=full") != std::string::npos ? 1.0 : 0.0;
    };
    for (const Event& event : events) {
        for (const Effect& effect : planner.step(event)) {
            const auto* report = std::get_if<DiagnosticsReport>(&effect.body);
            if (report == nullptr) continue;
            for (const Role role : roles_in(s.planner.mode)) {
                const std::optional<RoleWhy>& why = report->why.role[role];
                if (why && why->stages)
                    take(*why, *why->stages, event.at > TimePoint{settling}, stated[role]);
            }
        }
    }
    return stated;
}

bool is_near(const Figure& some, const Figure& all, double tolerance = 0.15) {
    return std::abs(some.mean() / all.mean() - 1.0) <= tolerance;
}

void check_near(const Stated& some, const Stated& all, bool lost_half = false, double lost_changes = 0.0) {
    // The capacity of a nearly idle engine follows from its few large passes, which a sample can miss.
    const double tolerance = all.load.mean() < 0.25 ? 0.25 : 0.15 + lost_changes;
    INFO("rate " << some.rate.mean() << " / " << all.rate.mean() << ", load " << some.load.mean() << " / "
                 << all.load.mean());
    CHECK(is_near(some.rate, all.rate, 0.15 + lost_changes));
    CHECK(is_near(some.capacity, all.capacity, tolerance));
    CHECK(is_near(some.load, all.load, tolerance));
    // Losses in a row can silence an idle engine for a moment.
    CHECK(some.load.ticks >= (lost_half ? 0.95 : 1.0) * some.ticks);
    CHECK(some.load.ticks + some.remedies == some.ticks);
}

}  // namespace

TEST_CASE("sampled reports: changes alone, or half of all passes, give the same figures") {
    for (const Mode mode : {Mode::agg, Mode::disagg}) {
        for (const Case& c : cases) {
            // Decode engines undercount such a rate even from all their reports.
            if (mode == Mode::disagg && c.rate > 200.0) continue;
            const Setup s = fleet_of(c, mode);
            const std::vector<Event> events = record(s);
            const PerRole<Stated> all = read(s, published(events, [](std::size_t) { return full(); }));
            const auto compare = [&](const std::string& sample, const Publishers& publishers) {
                const PerRole<Stated> some = read(s, published(events, publishers));
                for (const Role role : roles_in(mode)) {
                    INFO(sample << ": " << to_string(mode) << ", " << to_string(role) << ", " << c.name);
                    // Nothing shows what a lost change was.
                    check_near(some[role], all[role], sample == "half lost",
                               sample == "changes, 5% lost" ? 0.05 : 0.0);
                }
            };
            compare("changes", [](std::size_t) { return on_change(); });
            compare("one full worker", [](std::size_t i) { return i == 0 ? full() : on_change(); });
            compare("changes, 5% lost", [](std::size_t i) { return lossy(0.05, i, on_change()); });
            compare("half lost", [](std::size_t i) { return lossy(0.5, i); });
        }
    }
}

TEST_CASE("sampled reports: decode engines alone state their load, and no rate that they cannot count") {
    for (const Case& c : cases) {
        const Setup s = fleet_of(c, Mode::decode);
        const std::vector<Event> events = record(s);
        const Stated all = read(s, events).decode;
        const Stated some = read(s, published(events, [](std::size_t) { return on_change(); })).decode;
        INFO(c.name);
        // At a light load, fewer passes leave more of the capacity to the prior.
        CHECK(is_near(some.load, all.load, 0.35));
        CHECK((some.rate.ticks == 0.0 || is_near(some.rate, all.rate)));
        CHECK(some.rate.ticks + some.remedies == some.ticks);
    }
}

TEST_CASE("sampled reports: a pass every 5 s gives no figure, changes no count, and names the remedy") {
    for (const Mode mode : {Mode::agg, Mode::disagg}) {
        for (const std::size_t sampled_engines : {1U, 6U}) {
            const Setup s = fleet_of({"busy", 12.0, 3000, 300}, mode, 6);
            const Stated stated = read(s, traced(record(s), Seconds{5.0}, sampled_engines)).decode;
            INFO(to_string(mode) << ", " << sampled_engines << " of 6 engines");
            CHECK(stated.rate.ticks + stated.capacity.ticks + stated.load.ticks == 0.0);
            CHECK(stated.remedies == stated.ticks);
            CHECK(stated.fewest == Replicas{6});
            CHECK(stated.most == Replicas{6});
        }
    }
}

TEST_CASE("sampled reports: a trace of any interval gives the load or the remedy") {
    for (const Case& c : cases) {
        const Setup s = fleet_of(c, Mode::agg);
        const std::vector<Event> events = record(s);
        const Stated all = read(s, events).decode;
        for (const double interval_s : {0.1, 0.5, 1.0, 30.0}) {
            const Stated some = read(s, traced(events, Seconds{interval_s})).decode;
            INFO(c.name << ", every " << interval_s << " s");
            // Replay refuses a recording from this share on.
            CHECK((some.remedies > 0.1 * some.ticks || is_near(some.load, all.load)));
        }
    }
}

TEST_CASE("sampled reports: the figures return with the reports") {
    const Setup s = fleet_of({"busy", 6.0, 3000, 300}, Mode::agg);
    const std::vector<Event> events = record(s);
    const auto sparse_at_first = [](std::size_t) -> Publisher {
        return [rarely = on_change(Seconds{3.0}, Seconds{3.0})](const ForwardPass& pass, TimePoint now) {
            return now > TimePoint{settling / 2.0} || rarely(pass, now);
        };
    };
    check_near(read(s, published(events, sparse_at_first)).decode, read(s, events).decode);
}

}  // namespace sampled_reports_test
