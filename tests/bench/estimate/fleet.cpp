// Simulates days of single requests for accuracy.py, which also gives the options. Each line of the input has
// the requests of 30 s and their mean lengths. An HPA scales the fleet, and the output is what Prometheus
// would have recorded, in OpenMetrics. With --planner, the planner scrapes the same engines and scales them.
// Standard error gets the GPU-hours and the attainment.
#include <cstdio>
#include <exception>
#include <iostream>
#include <map>
#include <unordered_map>

#include <CLI/CLI.hpp>

#include "bench/estimate/vllm_series.hpp"
#include "core/assert.hpp"
#include "engines/engine_reader.hpp"
#include "plan/planner.hpp"
#include "trial/hpa.hpp"

namespace dynaplan::bench {

namespace {

constexpr Seconds line_length{30.0};
constexpr Seconds planner_scrape{5.0};
constexpr int prometheus_scrape_s = 60;
constexpr int sync_s = 15;

struct Options {
    std::string model;
    double unix_start = 0.0;
    bool planner = false;
    sim::EngineConfig engine;
    std::array<double, 5>
        pass_s{};  // fixed; of a prompt token, a request and a KV token; to read all experts
    sim::TrafficConfig traffic;
    double startup_s = 300.0;
    double ttft_ms = 1000.0;
    double itl_ms = 50.0;
    PerRole<std::int64_t> replicas;  // at the start; no prefill replicas: one role
    PerRole<double> in_flight;       // the HPA's target; 0: the count is fixed
};

// Each request needs a sixteenth of the experts.
sim::PassTime pass_time_of(const Options& o) {
    const auto [fixed, prompt, request, kv, experts] = o.pass_s;
    sim::PassTime time{{Seconds{fixed}, Seconds{prompt}, Seconds{request}, Seconds{kv}}, {}, {}};
    for (std::int64_t size = 1; experts > 0.0 && size <= 512; size *= 2) {
        const auto batch = static_cast<double>(size);
        const Seconds own{batch * request + experts * (1.0 - std::pow(15.0 / 16.0, batch))};
        time.decode.rows.push_back({batch, {{{0.0, own}, {1e6, own + Seconds{1e6 * kv}}}}});
    }
    return time;
}

trial::Setup setup_of(const Options& o) {
    trial::Setup s;
    s.detailed = false;
    s.planner = config_of(Preset::dynaplan);
    s.planner.mode = o.replicas.prefill > 0 ? Mode::disagg : Mode::agg;
    s.planner.ttft = Millis{o.ttft_ms};
    s.planner.itl = Millis{o.itl_ms};
    s.planner.enable_throughput_scaling = false;
    s.planner.load_predictor = LoadPredictor::constant;
    s.planner.max_gpu_budget = -1;
    s.planner.policy.engine_silent = std::max(s.planner.policy.engine_silent, 3.0 * planner_scrape);
    s.fleet.traffic = o.traffic;
    s.length = Seconds{0.0};
    for (sim::ListedRequests line{.length = line_length};
         std::cin >> line.requests >> line.isl >> line.osl;) {
        line.at = std::exchange(s.length, s.length + line_length);
        s.fleet.traffic.trace.entries.push_back(line);
    }
    s.fleet.traffic.trace.freeze();
    s.fleet.routing = sim::Routing::least_requests;
    s.fleet.traffic_source = s.fleet.reports = false;
    s.fleet.dialect.timer_heartbeats = true;  // so that idle engines cost no time
    for (const Role role : all_roles) {
        s.fleet.role[role].engine = o.engine;
        s.fleet.role[role].engine.pass_time = pass_time_of(o);
        s.fleet.role[role].replicas = o.replicas[role];
        s.fleet.role[role].startup.typical = Seconds{o.startup_s};
    }
    trial::match(s);
    return s;
}

// Finds the series of an engine for each of its passes.
class Engines {
public:
    Engines(sim::Fleet& fleet, const Options& o)
        : kv_tokens_{static_cast<double>(o.engine.max_kv_tokens)}, has_two_roles_{o.replicas.prefill > 0} {
        fleet.watch_passes([this](const sim::EndedPass& pass) { of(pass.worker_id).add(pass); });
    }
    void join(const EngineJoined& joined) {
        if (has_two_roles_ && joined.role == Role::decode) of(joined.engine.worker_id).set_decodes_only();
    }
    VllmSeries& of(const std::string& worker) {
        return series_.try_emplace(worker, kv_tokens_).first->second;
    }

private:
    double kv_tokens_;
    bool has_two_roles_;
    std::unordered_map<std::string, VllmSeries> series_;
};

// The pods of the fleet, as a PodMonitor and kube-state-metrics show them.
class Recorder {
public:
    Recorder(sim::Fleet& fleet, const Options& o) : options_{o}, engines_{fleet, o} {}

    // The fleet cancels the newest replicas that are starting.
    void scale(Role role, std::int64_t change, double now) {
        for (; change > 0; --change) pods_.push_back({role, ++created_, now});
        for (std::size_t i = pods_.size(); i-- > 0 && change < 0;) {
            if (pods_[i].role != role || !pods_[i].worker.empty()) continue;
            pods_.erase(pods_.begin() + static_cast<std::ptrdiff_t>(i));
            ++change;
        }
    }
    void take(const Event& event) {
        if (const auto* joined = std::get_if<EngineJoined>(&event.body)) {
            const auto pod = std::ranges::find_if(
                pods_, [&](const Pod& p) { return p.role == joined->role && p.worker.empty(); });
            DYNAPLAN_ASSERT(pod != pods_.end());
            pod->worker = joined->engine.worker_id;
            engines_.join(*joined);
        } else if (const auto* left = std::get_if<EngineLeft>(&event.body)) {
            for (Pod& pod : pods_) pod.leaving = pod.leaving || pod.worker == left->engine.worker_id;
        }
    }
    void scrape(double now) {
        std::erase_if(pods_, [this](const Pod& p) { return p.leaving && engines_.of(p.worker).is_empty(); });
        for (const Pod& pod : pods_) write(pod, std::llround(options_.unix_start + now));
    }

private:
    struct Pod {
        Role role{};
        int number = 0;
        double created = 0.0;
        std::string worker{};  // empty while it starts
        bool leaving = false;
    };

    void write(const Pod& pod, long long at) {
        const std::string own = fmt::format(R"(namespace="prod",pod="{}-{}-{}")", options_.model,
                                            to_string(pod.role), pod.number);
        const double created = options_.unix_start + pod.created;
        fmt::print("kube_pod_created{{{}}} {} {}\n", own, created, at);
        fmt::print("kube_pod_container_resource_requests{{{},resource=\"nvidia_com_gpu\"}} {} {}\n", own,
                   options_.engine.num_gpu, at);
        if (pod.worker.empty()) return;
        fmt::print("kube_pod_status_ready_time{{{}}} {} {}\n", own, created + options_.startup_s, at);
        const std::string labels =
            fmt::format(R"({},instance="{}:8000",model_name="{}")", own, pod.worker, options_.model);
        engines_.of(pod.worker).for_each([&](std::string_view name, std::string_view bound, double value) {
            fmt::print("vllm:{}{{{}{}{}{}}} {} {}\n", name, labels, bound.empty() ? "" : ",le=\"", bound,
                       bound.empty() ? "" : "\"", value, at);
        });
    }

    const Options& options_;
    Engines engines_;
    std::vector<Pod> pods_;
    int created_ = 0;
};

// The HPA follows the requests in flight, as a mean of each sync period.
trial::Outcome record(const trial::Setup& setup, const Options& o) {
    constexpr Replicas most{64};
    sim::Fleet fleet{trial::unobserved(setup.fleet), 1};
    Recorder recorder{fleet, o};
    const auto hpa_of = [&](Role role) {
        return trial::Hpa{{.target = o.in_flight[role], .max_replicas = most}, fleet.target(role)};
    };
    PerRole<trial::Hpa> hpa{hpa_of(Role::prefill), hpa_of(Role::decode)};
    const std::span<const Role> roles = roles_in(fleet.mode());
    for (const Role role : roles) recorder.scale(role, o.replicas[role], -o.startup_s);
    PerRole<double> held;
    std::vector<Event> events;
    int second = 0;
    return trial::play(setup, fleet, [&](TimePoint until) {
        for (; at_seconds(second) <= until; ++second) {
            events.clear();
            fleet.run_until(at_seconds(second), events);
            for (const Event& event : events) recorder.take(event);
            if (second % prometheus_scrape_s == 0) recorder.scrape(second);
            if (o.in_flight.decode <= 0.0) continue;
            for (const Role role : roles) held[role] += static_cast<double>(fleet.in_flight(role)) / sync_s;
            if (second % sync_s != sync_s - 1) continue;
            PerRole<Replicas> targets;
            for (const Role role : roles) {
                targets[role] = hpa[role].sync(std::exchange(held[role], 0.0));
                recorder.scale(role, (targets[role] - fleet.target(role)).count(), second);
            }
            fleet.apply(trial::decision_for(setup.fleet, targets), at_seconds(second), second);
        }
        return std::vector<trial::TickNote>{};
    });
}

// Reads the engines' pages as `serve` does. It is told only the targets.
class PageReadingPlanner {
public:
    PageReadingPlanner(const PlannerConfig& config, Engines& engines) : planner_{config}, engines_{engines} {}

    std::vector<Effect> step(Event event) {
        if (auto* joined = std::get_if<EngineJoined>(&event.body)) {
            const std::string& id = joined->engine.worker_id;
            readers_.try_emplace(
                id, engines::EngineReaderOptions{id, joined->role, planner_.config().mode == Mode::agg});
            engines_.join(*joined);
            const auto kv_tokens = joined->capabilities.max_kv_tokens;
            joined->capabilities = {};
            joined->capabilities.max_kv_tokens = kv_tokens;
        } else if (const auto* left = std::get_if<EngineLeft>(&event.body)) {
            readers_.erase(left->engine.worker_id);
        }
        const auto effects = planner_.step(event);
        return {effects.begin(), effects.end()};
    }
    std::vector<EventBody> scrape(Seconds now) {
        std::vector<EventBody> events;
        for (auto& [id, reader] : readers_) {
            const auto page = reader.read(engines_.of(id).page(), now);
            DYNAPLAN_ASSERT(page.has_value());
            events.insert(events.end(), page->reports.begin(), page->reports.end());
            if (!page->outcome) continue;
            for (EventBody& body : outcomes_.add(id, page->role, *page->outcome, now))
                events.push_back(std::move(body));
        }
        return events;
    }

private:
    plan::Planner planner_;
    Engines& engines_;
    std::map<std::string, engines::EngineReader> readers_;
    engines::FleetOutcomes outcomes_;
};

trial::Outcome close_the_loop(const trial::Setup& setup, const Options& o) {
    sim::Fleet fleet{setup.fleet, 1};
    Engines engines{fleet, o};
    PageReadingPlanner planner{setup.planner, engines};
    trial::ClosedLoop loop{planner, fleet, {}};
    Seconds next{0.5};
    return trial::play(setup, fleet, [&](TimePoint until) {
        std::vector<Event> events;
        for (; TimePoint{next} <= until; next += planner_scrape) {
            loop.run_until(TimePoint{next});
            for (EventBody& body : planner.scrape(next)) loop.feed({TimePoint{next}, std::move(body)});
        }
        loop.run_until(until);
        loop.forget_decisions();
        return loop.take_notes();
    });
}

void add_options(CLI::App& app, Options& o) {
    app.add_option("--model", o.model);
    app.add_option("--start", o.unix_start);
    app.add_flag("--planner", o.planner);
    app.add_option("--pass", o.pass_s);
    app.add_option("--slots", o.engine.max_num_seqs);
    app.add_option("--kv", o.engine.max_kv_tokens);
    app.add_option("--gpus", o.engine.num_gpu);
    app.add_option("--isl-sigma", o.traffic.isl.sigma);
    app.add_option("--osl-sigma", o.traffic.osl.sigma);
    app.add_option("--hit-rate", o.traffic.kv_hit_rate);
    app.add_option("--startup", o.startup_s);
    app.add_option("--ttft", o.ttft_ms);
    app.add_option("--itl", o.itl_ms);
    for (const Role role : all_roles) {
        app.add_option(fmt::format("--{}", to_string(role)), o.replicas[role]);
        app.add_option(fmt::format("--{}-in-flight", to_string(role)), o.in_flight[role]);
    }
}

}  // namespace

}  // namespace dynaplan::bench

int main(int argc, char** argv) try {
    using namespace dynaplan;
    bench::Options options;
    options.engine.noise = 0.0;  // drawing it would take most of the time
    options.engine.max_num_batched_tokens = 2048;
    CLI::App app{"Simulates one fleet of the benchmark of estimate"};
    bench::add_options(app, options);
    CLI11_PARSE(app, argc, argv);
    const trial::Setup setup = bench::setup_of(options);
    const trial::Outcome outcome =
        options.planner ? bench::close_the_loop(setup, options) : bench::record(setup, options);
    std::fflush(stdout);
    fmt::print(stderr, "{} {}\n", outcome.card.gpu_hours, outcome.card.requests.attainment);
    return 0;
} catch (const std::exception& error) {
    fmt::print(stderr, "estimate_fleet: {}\n", error.what());
    return 1;
}
