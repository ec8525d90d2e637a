#include "app/cli/simulate/simulated_fleet.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "app/cli/simulate/simulated_engine.hpp"
#include "app/input/profile_files.hpp"
#include "core/role_name.hpp"
#include "trial/foresight.hpp"
#include "trial/measured_engine.hpp"

namespace dynaplan::app {

namespace {

using trial::Measurements;

Result<std::optional<EngineSpeed>> profiled(const std::string& name,
                                            const std::optional<profile::PrefillSweep>& prefill,
                                            const std::optional<profile::DecodeSweep>& decode) {
    if (!prefill && !decode) return std::nullopt;
    const auto time = trial::pass_time_of(prefill.value_or(profile::PrefillSweep{}),
                                          decode.value_or(profile::DecodeSweep{}));
    if (!time) return tl::unexpected{time.error()};
    EngineSpeed speed{"engines from the profile " + name, *time};
    if (decode) speed.max_kv_tokens = static_cast<std::int64_t>(decode->max_kv_tokens);
    return speed;
}

// As --pass-time takes it.
std::string pass_time_text(const sim::AffineTime& t) {
    return fmt::format("{:.4g},{:.4g},{:.4g},{:.4g}", 1e3 * t.base.count(), 1e6 * t.per_prefill_token.count(),
                       1e6 * t.per_decode_request.count(), 1e6 * t.per_kv_token.count());
}

class FleetMaker {
public:
    FleetMaker(trial::Setup& setup, const FleetOptions& options, const InputSources& sources,
               Remarks& remarks)
        : setup_{setup},
          fleet_{setup.fleet},
          planner_{setup.planner},
          o_{options},
          from_{sources},
          remarks_{remarks} {}

    Result<void> make(std::uint64_t seed) {
        if (auto done = choose_for_fleet(); !done) return done;
        const auto given = speed_of_flags(o_, planner_.mode, remarks_);
        if (!given) return tl::unexpected{given.error()};
        const auto configured = profiled("in the configuration (profile_results_dir)",
                                         setup_.knowledge.prefill, setup_.knowledge.decode);
        if (!configured) return tl::unexpected{configured.error()};
        for (const Role role : all_roles) {
            if (has_role(planner_.mode, role)) choose_for_role(role, *given, *configured);
        }
        trial::match(setup_);
        if (const auto wrong = sim::problems(fleet_); !wrong.empty())
            return failure(fmt::format("{}", fmt::join(wrong, "\n")));
        fleet_.traffic.trace.freeze();
        if (const auto first = sim::first_arrival(fleet_, seed);
            !first || first->at >= fleet_.start + setup_.length)
            return failure(
                fmt::format("no requests arrive within {:g} s; increase --scale, --rate or --minutes",
                            setup_.length.count()));
        choose_initial_size(seed);
        return {};
    }

private:
    template <class T>
    T choose(const std::string& name, const std::string& change, std::initializer_list<Offer<T>> offers) {
        return choose_input(remarks_.inputs, name, change, offers);
    }
    template <class T>
    void note_setting(const std::string& name, const std::string& field, T value) {
        choose<T>(name, "--set " + field, {from_.setting<T>(field, value)});
    }
    std::string note_flag(const std::string& name, const std::string& value) {
        return choose<std::string>(name, "--" + name, {from_.flag("--" + name, value)});
    }

    Result<void> choose_for_fleet() {
        constexpr double max_hit_rate = 0.95;
        note_setting("ttft_ms", "ttft", planner_.ttft.count());
        note_setting("itl_ms", "itl", planner_.itl.count());
        note_setting("max_gpu_budget", "max_gpu_budget", planner_.max_gpu_budget);
        auto hit_rate = from_.measured<double>([](const Measurements& m) { return m.hit_rate; });
        if (!o_.kv_hit_rate && hit_rate.value > max_hit_rate) {
            hit_rate.value = max_hit_rate;
            remarks_.warnings.push_back(fmt::format(
                "simulating a prefix cache hit rate of {:g}, the highest that is supported", max_hit_rate));
        }
        fleet_.traffic.kv_hit_rate = choose<double>("kv_hit_rate", "--kv-hit-rate",
                                                    {{o_.kv_hit_rate, InputOrigin::flag}, hit_rate, {0.0}});
        choose_ttft_overhead();
        if (note_flag("router", o_.router) != "least-backlog")
            fleet_.routing =
                o_.router == "round-robin" ? sim::Routing::round_robin : sim::Routing::least_requests;
        if (note_flag("departure", o_.departure) != "drain")
            fleet_.departure = o_.departure == "requeue" ? sim::Departure::requeue : sim::Departure::abrupt;
        const auto dialect = sim::dialect_named(note_flag("dialect", o_.dialect));
        if (!dialect)
            return failure(fmt::format("--dialect {}: must be one of {}", o_.dialect, sim::dialect_names));
        if (fleet_.scrape_interval.count() > 0.0 && o_.dialect != "exact")
            return failure("--dialect applies only to FPMs; remove it or --scrape-interval");
        fleet_.dialect = *dialect;
        fleet_.dialect.unreported_queues = o_.fleet.dialect.unreported_queues;
        fleet_.traffic_source = !o_.fpm_only;
        return {};
    }

    void choose_ttft_overhead() {
        // More is a queue that nothing reports, or answers that are not streamed.
        constexpr double plausible_ms = 1000.0;
        auto measured = from_.measured<double>([](const Measurements& m) {
            return m.ttft_overhead ? std::optional{std::round(Millis{*m.ttft_overhead}.count())}
                                   : std::nullopt;
        });
        if (const double ms = measured.value.value_or(0.0); ms > plausible_ms && !o_.ttft_overhead_ms) {
            remarks_.warnings.push_back(fmt::format(
                "the journal's TTFT is {:g} ms longer than its passes and queues explain, which is "
                "not simulated; if it does not depend on the load, set --ttft-overhead {:g}",
                ms, ms));
            measured = {};
        }
        fleet_.ttft_overhead =
            Millis{choose<double>("ttft_overhead_ms", "--ttft-overhead",
                                  {{o_.ttft_overhead_ms, InputOrigin::flag}, measured, {0.0}})};
    }

    // Shows the coefficients of the engine that was just chosen, if it was fitted to measurements.
    void show_fit(Role role, const EngineSpeed& speed) {
        const Input engine = remarks_.inputs.back();
        if (engine.origin != InputOrigin::measured) return;
        const std::string name{to_string(role)};
        const auto linear =
            from_.measured<sim::AffineTime>([&](const Measurements& m) { return m.linear_pass_time[role]; });
        if (!speed.time.recorded) {
            choose<std::string>(name + ".pass_time", "--pass-time",
                                {{pass_time_text(speed.time.affine), InputOrigin::measured, engine.from}});
        } else if (linear.value) {
            remarks_.notes.push_back(fmt::format("a linear fit of the recorded {} is --pass-time {}",
                                                 RoleName{fleet_.mode, role}.with("passes"),
                                                 pass_time_text(*linear.value)));
        }
    }

    void choose_for_role(Role role, const std::optional<EngineSpeed>& given,
                         const std::optional<EngineSpeed>& configured) {
        const std::string name{to_string(role)};
        sim::RoleConfig& r = fleet_.role[role] = o_.role;
        const auto recorded = from_.measured<EngineSpeed>([&](const Measurements& m) {
            const auto& time = m.pass_time[role];
            return time ? std::optional{EngineSpeed{"engines as recorded", *time}} : std::nullopt;
        });
        const auto profile = from_.setting("profile_results_dir", configured);
        // A profile is a better measurement than the mean latencies of a history.
        const bool recorded_first = recorded.from == "journal";
        const auto speed = choose<EngineSpeed>(
            name + ".engine", "--engine-trace, --from, --engine or --pass-time",
            {{given, InputOrigin::flag},
             recorded_first ? recorded : profile,
             recorded_first ? profile : recorded,
             {EngineSpeed{"default engines (8B model on one large GPU)", trial::typical_pass_time()}}});
        r.engine.pass_time = speed.time;
        show_fit(role, speed);
        const auto traced_ranks =
            speed.time.recorded ? std::optional{speed.time.recorded->ranks} : std::nullopt;
        r.engine.dp_ranks = choose<std::int64_t>(
            name + ".dp_ranks", "--dp-ranks",
            {from_.flag("--dp-ranks", r.engine.dp_ranks),
             from_.measured<std::int64_t>([&](const Measurements& m) { return m.dp_ranks[role]; }),
             {traced_ranks, InputOrigin::measured, "FPM trace"}});
        if (traced_ranks > 1) fleet_.dialect.ranks_in_step = speed.time.recorded->in_step;
        r.startup.typical = Seconds{
            choose<double>(name + ".startup_s", "--startup",
                           {{o_.startup_s, InputOrigin::flag},
                            from_.measured<double>([&](const Measurements& m) { return m.startup_s[role]; }),
                            from_.setting<double>("startup_time_s", planner_.startup_time.count())})};

        const auto count = [](std::optional<Gpus> n) { return n ? std::optional{n->count()} : std::nullopt; };
        auto& gpus = role == Role::prefill ? planner_.prefill_engine_num_gpu : planner_.decode_engine_num_gpu;
        gpus = choose<std::int64_t>(name + ".num_gpu", "--set " + name + "_engine_num_gpu",
                                    {from_.measured<std::int64_t>([&](const Measurements& m) {
                                         return count(m.capabilities[role].num_gpu);
                                     }),
                                     from_.setting(name + "_engine_num_gpu", gpus),
                                     {r.engine.dp_ranks}});
        const auto limit = [&](const std::string& field, auto member, std::int64_t& value,
                               std::optional<std::int64_t> of_profile = {}) {
            const std::string path = "capabilities." + name + "." + field;
            value = choose<std::int64_t>(name + "." + field, "--set " + path,
                                         {from_.measured<std::int64_t>([&](const Measurements& m) {
                                              return m.capabilities[role].*member;
                                          }),
                                          from_.setting(path, planner_.capabilities[role].*member),
                                          {of_profile, InputOrigin::measured, "profile"},
                                          {value}});
        };
        r.engine.context_length = 131'072;
        limit("max_num_batched_tokens", &Capabilities::max_num_batched_tokens,
              r.engine.max_num_batched_tokens);
        limit("max_num_seqs", &Capabilities::max_num_seqs, r.engine.max_num_seqs);
        limit("context_length", &Capabilities::context_length, r.engine.context_length);
        limit("max_kv_tokens", &Capabilities::max_kv_tokens, r.engine.max_kv_tokens, speed.max_kv_tokens);
        if (role == Role::decode) choose_speculation(r.engine);
    }

    void choose_speculation(sim::EngineConfig& engine) {
        auto measured = from_.measured<double>([](const Measurements& m) { return m.accept_length; });
        // Frontends measure slightly more than 1 without speculation.
        if (measured.value < 1.05 && measured.value) measured.value = 1.0;
        engine.accept_length = choose<double>("decode.accept_length", "--accept-length",
                                              {{o_.accept_length, InputOrigin::flag}, measured, {1.0}});
        if (engine.accept_length > 1.0)
            engine.speculative_nextn = std::max<std::int64_t>(
                planner_.speculative_nextn.value_or(0), std::llround(std::ceil(engine.accept_length - 1.0)));
    }

    // The planners and the HPA all start with this fleet, so it must be one that the configuration allows.
    void choose_initial_size(std::uint64_t seed) {
        PerRole<Replicas> n = trial::initial_size(setup_, seed);
        const auto least = [&](Role role) { return std::max(planner_.minimum(role), Replicas{1}); };
        const auto gpus = [&](Role role) {
            return has_role(fleet_.mode, role) ? n[role].count() * fleet_.role[role].engine.num_gpu : 0;
        };
        for (const Role role : all_roles)
            n[role] = std::max(std::min(n[role], planner_.maximum(role).value_or(n[role])), least(role));
        while (planner_.max_gpu_budget >= 0 &&
               gpus(Role::prefill) + gpus(Role::decode) > planner_.max_gpu_budget) {
            const auto spare = [&](Role role) { return n[role] > least(role) ? gpus(role) : 0; };
            const Role largest = std::ranges::max(all_roles, {}, spare);
            if (spare(largest) == 0) break;
            n[largest] = n[largest] - Replicas{1};
        }
        for (const Role role : all_roles) {
            const std::string name{to_string(role)};
            if (!has_role(fleet_.mode, role)) {
                if (o_.replicas[role])
                    remarks_.warnings.push_back(
                        fmt::format("--{} has no effect in mode {}", name, to_string(fleet_.mode)));
                continue;
            }
            fleet_.role[role].replicas =
                choose<std::int64_t>(name + ".initial_replicas", "--" + name,
                                     {{o_.replicas[role], InputOrigin::flag},
                                      {n[role].count(), InputOrigin::assumed, "initial load"}});
        }
    }

    trial::Setup& setup_;
    sim::FleetConfig& fleet_;
    PlannerConfig& planner_;
    const FleetOptions& o_;
    const InputSources& from_;
    Remarks& remarks_;
};

}  // namespace

Result<std::optional<EngineSpeed>> speed_of_flags(const FleetOptions& o, Mode mode, Remarks& remarks) {
    if (o.pass_time) return EngineSpeed{"engines with the given pass time", *o.pass_time};
    if (o.profile) {
        const LoadedProfile loaded = load_profile(*o.profile);
        if (!loaded.problems.empty())
            return failure(fmt::format("--engine: {}", fmt::join(loaded.problems, "\n")));
        for (const std::string& note : loaded.notes) remarks.warnings.push_back("--engine: " + note);
        return profiled(*o.profile, loaded.prefill.sweep, loaded.decode.sweep);
    }
    if (o.engine_traces.empty()) return std::nullopt;
    const auto engine = read_recorded_engine(o.engine_traces, mode);
    if (!engine) return failure("--engine-trace " + engine.error().message);
    remarks.notes.insert(remarks.notes.end(), engine->notes.begin(), engine->notes.end());
    remarks.warnings.insert(remarks.warnings.end(), engine->warnings.begin(), engine->warnings.end());
    return EngineSpeed{"engines learned from " + engine->name, {{}, {}, {}, engine->passes}};
}

Result<void> equip_fleet(trial::Setup& setup, const FleetOptions& options, const InputSources& sources,
                         std::uint64_t seed, Remarks& remarks) {
    return FleetMaker{setup, options, sources, remarks}.make(seed);
}

}  // namespace dynaplan::app
