#include "app/cli/simulate/simulate_setup.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <utility>

#include "app/cli/simulate/simulated_pools.hpp"
#include "app/input/warm_up.hpp"
#include "core/algorithm_choice.hpp"
#include "core/fields/removed_settings.hpp"
#include "report/run_settings.hpp"
#include "schedule/calendar.hpp"

namespace dynaplan::app {

namespace {

// The configuration of a recording names every field. Under another preset the policy's are that preset's
// again.
std::string recorded_config(const std::string& json, const std::vector<Override>& settings) {
    const bool other_preset =
        std::ranges::any_of(settings, [](const Override& o) { return o.field == "preset"; });
    auto fields = nlohmann::ordered_json::parse(json, nullptr, false);
    if (!fields.is_object()) return json;
    // The default was the planner's assumption, not a statement about the fleet.
    if (fields.contains("startup_time_s") && fields["startup_time_s"] == PlannerConfig{}.startup_time.count())
        fields.erase("startup_time_s");
    if (other_preset) fields.erase("policy");
    // Under the default preset, a journal that ran the rules of release 0.1.0 gets the default policy.
    const std::vector<NamedValue> stored = report::values_in_json(json);
    std::vector<NamedValue> kept = stored;
    drop_removed_settings(kept);
    constexpr std::string_view section = "policy.";
    for (const NamedValue& setting : stored) {
        if (std::ranges::count(kept, setting) > 0) continue;
        const std::string& name = setting.first;
        fields.erase(name);
        if (name.starts_with(section) && fields.contains("policy") && fields["policy"].is_object())
            fields["policy"].erase(name.substr(section.size()));
    }
    return fields.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

void add_once(std::vector<std::string>& lines, const std::string& line) {
    if (std::ranges::count(lines, line) == 0) lines.push_back(line);
}

// The settings that equip_fleet reads, apart from targets and limits on the number of replicas.
bool describes_fleet(std::string_view field) {
    return field.ends_with("_engine_num_gpu") || field.ends_with(".gpus") ||
           field.starts_with("capabilities.") || field == "startup_time_s" ||
           field == "profile_results_dir" || field == "speculative_nextn" || field == "price" ||
           field == "prefill_price" || field == "gpu_price";
}

std::string reuse_note(const engines::ReuseRates& reuse) {
    constexpr double nearly_all = 0.99;
    constexpr double million = 1e6;
    std::string note = fmt::format(
        "kv_hit_rate is an upper bound: by the trace's hashes, in blocks of {:g} tokens, {:.0f} % of the "
        "prompt "
        "tokens hit one shared cache without a limit.\nWith a cache of {:g} million tokens {:.0f} % hit, and "
        "with "
        "{:g} million {:.0f} %. Replicas with separate caches hit less. Set --kv-hit-rate if you know your "
        "rate.",
        reuse.block_tokens, 100.0 * reuse.unlimited, engines::ReuseRates::large_cache_tokens / million,
        100.0 * reuse.large_cache, engines::ReuseRates::small_cache_tokens / million,
        100.0 * reuse.small_cache);
    if (reuse.hashed_share < nearly_all)
        note +=
            fmt::format("\nThe hashes cover only {:.0f} % of the prompt tokens. The others count as misses.",
                        100.0 * reuse.hashed_share);
    return note;
}

class Maker {
public:
    explicit Maker(SimulationRequest request)
        : request_{std::move(request)}, sources_{request_.flags, {}, {}} {}

    Result<Simulation> make() {
        const WorkloadOptions& w = request_.workload;
        if (auto valid = check_history_request({w.source.value_or(""), w.history, w.reader}); !valid)
            return tl::unexpected{valid.error()};
        if (request_.fleet.recording) {
            auto recording = read_recording(*request_.fleet.recording);
            if (!recording) return tl::unexpected{recording.error()};
            recording_ = std::move(*recording);
            sources_.measurements.emplace_back("journal", recording_->learnt.measurements(recording_->mode));
        }
        auto own = own_contestant();
        if (!own) return tl::unexpected{own.error()};
        const bool is_reference = own->setup.planner.preset == Preset::dynamo;
        const bool pooled = !own->setup.planner.pools.empty();
        own->name = is_reference ? "dynamo" : "dynaplan";
        made_.contestants.push_back(std::move(*own));
        for (const PolicyArgument& policy : request_.policies) {
            if (auto added = add(policy); !added) return tl::unexpected{added.error()};
        }
        // The reference's planner with both of its ways to scale. It meets only means.
        static const PolicyArgument reference{"dynamo",
                                              {{"--preset", "preset", "dynamo"},
                                               {"--set", "optimization_target", "sla"},
                                               {"--set", "ttft_percentile", "null"},
                                               {"--set", "itl_percentile", "null"},
                                               {"--set", "enable_load_scaling", "true"},
                                               {"--set", "enable_throughput_scaling", "true"}}};
        if (request_.baselines == BaselineSet::pools && !pooled)
            return failure("--baselines pools: the configuration has no pools; use costs or all");
        if (request_.baselines == BaselineSet::all && !is_reference && !pooled) {
            if (auto added = add(reference); !added) return tl::unexpected{added.error()};
        }
        for (Contestant& c : made_.contestants) {
            if (c.setup.planner.preset == Preset::dynamo) trial::deploy_as_dynamo(c.setup.fleet);
        }
        if (auto expanded = expand_schedules(); !expanded) return tl::unexpected{expanded.error()};
        if (request_.baselines != BaselineSet::none) {
            for (Contestant& c :
                 pools_alone(made_.contestants.front().setup, request_.fleet, request_.seed, remarks_))
                made_.contestants.push_back(std::move(c));
        }
        return std::move(made_);
    }

private:
    // The configuration with the settings of a policy.
    Result<LoadedConfig> load(const PolicyArgument& policy) const {
        ConfigRequest request = request_.config;
        request.overrides.insert(request.overrides.end(), policy.settings.begin(), policy.settings.end());
        if (request_.fleet.fpm_only) {
            request.traffic_source = false;
            request.overrides.push_back({"--fpm-only", "enable_throughput_scaling", "false"});
            request.overrides.push_back({"--fpm-only", "enable_load_scaling", "true"});
        }
        // A recording is played with the configuration that it was made with, unless another is given.
        if (recording_ && !request.config) {
            request.config = recorded_config(recording_->config_json, request.overrides);
            request.allow_unknown = true;
        }
        LoadedConfig loaded = load_config(request);
        if (!loaded.ok()) return failure(fmt::format("{}", fmt::join(loaded.problems, "\n")));
        return loaded;
    }

    // Its fleet is still to come.
    Result<Contestant> contestant(const PolicyArgument& policy) {
        const auto found = load(policy);
        if (!found) return tl::unexpected{found.error()};
        const LoadedConfig& loaded = *found;
        for (const auto& [field, origin] : loaded.origins) {
            if (origin.place == "--policy " + policy.name && describes_fleet(field))
                remarks_.warnings.push_back(fmt::format(
                    "{}: {} does not change the simulated fleet, which all policies share; use --set",
                    origin.place, field));
        }
        Contestant c{policy.name, {}};
        c.setup.planner = loaded.config.planner;
        if (std::exchange(c.setup.planner.advisory, false))
            add_once(remarks_.notes, "advisory is set, but the simulation applies the decisions");
        // With less, engines count as silent between two scrapes, so `serve` refuses such a configuration.
        const Seconds least_silence = 2.0 * request_.fleet.fleet.scrape_interval;
        if (c.setup.planner.policy.engine_silent < least_silence) {
            c.setup.planner.policy.engine_silent = least_silence;
            add_once(remarks_.notes,
                     fmt::format("policy.engine_silent_s is raised to {:g} s, twice the scrape interval",
                                 least_silence.count()));
        }
        for (const Role role : all_roles) {
            if (c.setup.planner.paused[role])
                add_once(
                    remarks_.notes,
                    fmt::format("pause_{} is set, so that role keeps its initial replicas", to_string(role)));
        }
        schedules_.push_back(loaded.config.schedules);
        auto warm_up =
            read_warm_up(loaded.config, [this](const HistoryRequest& wanted, const AppConfig& config) {
                for (const auto& [earlier, history] : histories_) {
                    if (earlier == wanted) return history;
                }
                return histories_.emplace_back(wanted, read_prometheus_history(wanted, config)).second;
            });
        if (!warm_up) return tl::unexpected{warm_up.error()};
        for (const std::string& warning : warm_up->warnings) add_once(remarks_.warnings, warning);
        plan::Planner probe{c.setup.planner};
        if (const auto usable = warm_up->give_to(probe); !usable) return tl::unexpected{usable.error()};
        c.setup.knowledge = {std::move(warm_up->windows), std::move(warm_up->prefill),
                             std::move(warm_up->decode)};
        return c;
    }

    Result<void> add(const PolicyArgument& policy) {
        for (const Contestant& other : made_.contestants) {
            if (other.name != policy.name) continue;
            const char* reason = "duplicate policy name";
            if (request_.baselines == BaselineSet::all && policy.name == "dynamo")
                reason = "a baseline has that name";
            if (&other == &made_.contestants.front()) reason = "the configuration's own row has that name";
            return failure("--policy " + policy.name + ": " + reason + "; choose another");
        }
        auto other = contestant(policy);
        if (!other) return failure("--policy " + policy.name + ": " + other.error().message);
        trial::Setup& setup = other->setup;
        const trial::Setup& own = made_.contestants.front().setup;
        if (setup.planner.mode != own.fleet.mode)
            return failure("--policy " + policy.name + ": cannot change the mode of the configuration");
        const auto same = [](const PoolConfig& a, const PoolConfig& b) {
            return a.name == b.name && a.role == b.role;
        };
        if (!std::ranges::equal(setup.planner.pools, own.planner.pools, same))
            return failure(
                "--policy " + policy.name +
                ": cannot change the list of pools; set pools.NAME.max_replicas=0 to leave one out");
        for (std::size_t i = 0; i < own.planner.pools.size(); ++i)
            setup.planner.pools[i].gpus = own.planner.pools[i].gpus;
        // Another policy may aim lower than what is scored: the fleet keeps the targets of the configuration.
        setup.fleet = own.fleet;
        // The planner must count the GPUs that are paid for.
        setup.planner.prefill_engine_num_gpu = own.planner.prefill_engine_num_gpu;
        setup.planner.decode_engine_num_gpu = own.planner.decode_engine_num_gpu;
        setup.length = own.length;
        made_.contestants.push_back(std::move(*other));
        return {};
    }

    // The configuration itself, with the workload and the fleet.
    Result<Contestant> own_contestant() {
        const auto loaded = load({});
        if (!loaded) return tl::unexpected{loaded.error()};
        sources_.settings = loaded->origins;
        if (recording_ && !request_.config.config) {
            for (auto& [field, origin] : sources_.settings) origin.place = "journal";
        }
        // A journal lists every setting, also those that nobody chose.
        for (const std::string& warning : loaded->warnings) {
            if (!recording_ || request_.config.config || warning.starts_with("--"))
                remarks_.warnings.push_back(warning);
        }
        WorkloadOptions& w = request_.workload;
        w.read_hashes =
            !request_.fleet.kv_hit_rate &&
            !sources_.measured<double>([](const trial::Measurements& m) { return m.hit_rate; }).value;
        auto workload =
            recording_ && !w.source ? make_workload(w, *recording_) : make_workload(w, loaded->config);
        if (!workload) return tl::unexpected{workload.error()};
        if (workload->assumptions.empty() && w.reader != wire::RequestTraceOptions{})
            return failure("--columns, --time-unit and the other trace options require a request trace");
        sources_.measurements.emplace_back("Prometheus", workload->measured);
        if (workload->reuse) offer_hit_rate(*workload->reuse);
        const bool mode_changed = choose_mode(loaded->config.planner.mode);
        describe(*workload);
        if (w.start_time) start_ = schedule::parse_time(*w.start_time, std::nullopt);
        if (w.start_time && !start_)
            return failure(std::string{"--start-time: must be "} + schedule::time_format_help);
        auto own = contestant({});
        if (!own && mode_changed)
            return failure(own.error().message + "\nthe mode was measured; --set mode changes it");
        if (!own) return own;
        own->setup.fleet = request_.fleet.fleet;
        own->setup.fleet.traffic = std::move(workload->traffic);
        own->setup.length = workload->length;
        if (auto done = equip_fleet(own->setup, request_.fleet, sources_, request_.seed, remarks_); !done)
            return tl::unexpected{done.error()};
        set_prices(own->setup.fleet, loaded->config.price);
        const auto dated =
            equip_pools(own->setup, request_.fleet, sources_, {start_, w.speed}, request_.seed, remarks_);
        if (!dated) return tl::unexpected{dated.error()};
        stock_has_dates_ = *dated;
        return own;
    }

    void offer_hit_rate(const engines::ReuseRates& reuse) {
        constexpr double steps = 1000.0;  // further digits are noise
        sources_.measurements.emplace_back(
            from_block_hashes, trial::Measurements{.hit_rate = std::round(steps * reuse.unlimited) / steps});
        remarks_.notes.push_back(reuse_note(reuse));
    }

    void set_prices(sim::FleetConfig& fleet, const PriceConfig& price) {
        for (const Role role : all_roles) {
            fleet.role[role].price = price.of(role);
            if (price.gpu && !price.of(role))
                fleet.role[role].price = *price.gpu * static_cast<double>(fleet.role[role].engine.num_gpu);
        }
        for (const auto& [field, value] : {std::pair{std::string{"price"}, price.replica},
                                           {"prefill_price", price.prefill},
                                           {"gpu_price", price.gpu}}) {
            if (value)
                choose_input(remarks_.inputs, field, "--set " + field, {sources_.setting(field, value)});
        }
        if (price.prefill && !has_prefill(fleet.mode))
            remarks_.warnings.push_back(
                fmt::format("prefill_price has no effect in mode {}; set price", to_string(fleet.mode)));
    }

    // Returns whether the configuration's mode was replaced.
    bool choose_mode(Mode configured) {
        const std::string own{to_string(configured)};
        const auto measured = sources_.measured<std::string>([](const trial::Measurements& m) {
            return m.mode ? std::optional{std::string{to_string(*m.mode)}} : std::nullopt;
        });
        const std::string mode = choose_input(remarks_.inputs, "mode", "--set mode",
                                              {sources_.setting<std::string>("mode", own), measured});
        if (measured.value && (*measured.value == "agg") != (mode == "agg"))
            remarks_.warnings.push_back(
                fmt::format("simulating mode {}, but the engines in the {} data run in mode {}", mode,
                            measured.from, *measured.value));
        if (mode != own) request_.config.overrides.push_back({"the measured mode", "mode", mode});
        return mode != own;
    }

    void describe(const Workload& workload) {
        made_.workload = workload.about;
        made_.assumptions = workload.assumptions;
        made_.unknown = workload.unknown;
        made_.omitted = workload.omitted;
        made_.totals = workload.totals;
        start_ = workload.start;
        for (const std::string& warning : workload.warnings) remarks_.warnings.push_back(warning);
        const sim::TrafficConfig& traffic = workload.traffic;
        const auto note_flag = [&](const std::string& name, double value) {
            choose_input(remarks_.inputs, name, "--" + name, {sources_.flag("--" + name, value)});
        };
        const bool draws_isl = traffic.trace.empty() || workload.supplied.isl;
        const bool draws_osl = traffic.trace.empty() || workload.supplied.osl;
        if (draws_isl) note_flag("isl", traffic.isl.mean);
        if (draws_osl) note_flag("osl", traffic.osl.mean);
        const auto has_means = [](const sim::ListedRequests& r) {
            return r.length > Seconds{0.0} || r.requests > 1.0;
        };
        if (draws_isl || draws_osl || std::ranges::any_of(traffic.trace.entries, has_means))
            note_flag("spread", traffic.isl.sigma);
        std::vector<std::string>& notes = remarks_.notes;
        if (const double every_s = request_.fleet.fleet.scrape_interval.count(); every_s > 0.0)
            notes.push_back(fmt::format("engines report totals every {:g} s instead of FPMs", every_s));
        if (request_.fleet.fpm_only) notes.emplace_back("planners see FPMs only, without a traffic source");
        if (recording_ && !request_.workload.source && !recording_->learnt.read_traffic())
            notes.emplace_back("no traffic metrics were recorded: requests are counted from FPMs");
        if (made_.unknown > Seconds{0.0})
            notes.push_back(
                fmt::format("not simulated: {:g} min with unknown traffic", made_.unknown.count() / 60.0));
        if (made_.omitted > Seconds{0.0})
            notes.push_back(fmt::format("not simulated: the last {:.1f} min of the input; see --minutes",
                                        made_.omitted.count() / 60.0));
    }

    // Converts the ranges to the simulation's time, which starts at 0 and may run faster.
    Result<void> expand_schedules() {
        const WorkloadOptions& w = request_.workload;
        if (std::ranges::all_of(schedules_, [](const auto& entries) { return entries.empty(); })) {
            if (w.start_time && !stock_has_dates_)
                remarks_.warnings.emplace_back("--start-time has no effect without schedules");
            return {};
        }
        if (!start_) return failure("schedules: the workload has no dates; set --start-time");
        remarks_.notes.push_back("schedules: the run begins at " + schedule::format_time(*start_));
        if (made_.unknown > Seconds{0.0})
            remarks_.warnings.emplace_back(
                "schedules: gaps are cut out of the history, so later ranges begin late");
        if (!schedules_.front().empty() && !uses_pipeline(made_.contestants.front().setup.planner))
            remarks_.warnings.emplace_back("schedules: has no effect under the classic policy");
        for (std::size_t i = 0; i < schedules_.size(); ++i) {
            trial::Setup& setup = made_.contestants[i].setup;
            setup.schedule.ranges = schedule::ranges_between(
                schedules_[i], *start_, *start_ + (setup.length + schedule::lookahead) * w.speed);
            for (ScheduleRange& range : setup.schedule.ranges) {
                for (TimePoint* at : {&range.begin, &range.end})
                    *at = setup.fleet.start + (*at - *start_) / w.speed;
            }
        }
        return {};
    }

    SimulationRequest request_;
    InputSources sources_;
    std::optional<ReadRecording> recording_;
    std::vector<std::vector<schedule::Entry>> schedules_;  // of each contestant
    std::optional<TimePoint> start_;                       // of the workload, in Unix time
    bool stock_has_dates_ = false;                         // of the workload
    // Policies with the same warm-up get the same history, although the present moves on.
    std::vector<std::pair<HistoryRequest, TraceResult<RequestFiles>>> histories_;
    Simulation made_;
    Remarks& remarks_ = made_.remarks;
};

}  // namespace

Result<PolicyArgument> parse_policy(const std::string& text) {
    const std::string form = "--policy " + text + ": expected NAME=FIELD=VALUE[,FIELD=VALUE...]";
    const std::size_t equals = text.find('=');
    if (equals == std::string::npos || equals == 0) return failure(form);
    PolicyArgument policy{text.substr(0, equals), {}};
    std::string rest = text.substr(equals + 1);
    while (!rest.empty()) {
        std::size_t comma = std::min(rest.find(','), rest.size());
        const std::size_t sign = rest.find('=');
        if (sign >= comma || sign == 0) return failure(form);
        const auto value = [&] { return rest.substr(sign + 1, comma - sign - 1); };
        // A JSON list or object ends at the first comma before which it is complete.
        const bool structured = comma < rest.size() && value().find_first_of("[{") == 0;
        while (structured && !nlohmann::json::accept(value())) {
            if (comma == rest.size())
                return failure(form + ", but " + rest.substr(0, sign) + " has invalid JSON");
            comma = std::min(rest.find(',', comma + 1), rest.size());
        }
        policy.settings.push_back({"--policy " + policy.name, rest.substr(0, sign), value()});
        rest.erase(0, comma + 1);
    }
    if (policy.settings.empty()) return failure(form);
    return policy;
}

Result<Simulation> make_simulation(const SimulationRequest& request) { return Maker{request}.make(); }

}  // namespace dynaplan::app
