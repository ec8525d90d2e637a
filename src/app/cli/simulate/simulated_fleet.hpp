// Describes the simulated fleet from flags, settings, measurements and defaults.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "app/cli/simulate/simulate_inputs.hpp"
#include "app/config/config_load.hpp"
#include "trial/recording.hpp"
#include "trial/trial.hpp"

namespace dynaplan::app {

struct FleetOptions {
    sim::FleetConfig fleet;  // what goes wrong in the fleet,
    sim::RoleConfig role;    // and in each role
    std::optional<double> startup_s;
    std::optional<double> kv_hit_rate;
    std::optional<double> accept_length;
    std::optional<double> ttft_overhead_ms;
    std::optional<std::string> profile;             // whose pass times the engines have
    std::optional<sim::PassTime> pass_time;         // without a profile
    std::vector<std::string> engine_traces;         // FPM traces whose pass times the engines have
    std::vector<std::string> pools;                 // the values of --pool
    PerRole<std::optional<std::int64_t>> replicas;  // at the start
    std::optional<std::string> recording;           // of `serve`: a journal's folder or segments
    std::string dialect = "exact";
    std::string departure = "drain";
    std::string router = "round-robin";  // as in Dynamo's frontend
    bool fpm_only = false;               // no traffic source
};

// Where inputs come from. Each function makes the offer of one source.
struct InputSources {
    std::set<std::string> flags;                                            // that the command line has
    std::map<std::string, Origin> settings;                                 // see LoadedConfig
    std::vector<std::pair<std::string, trial::Measurements>> measurements;  // by source, the best first

    // `value` is the default unless the flag was given.
    template <class T>
    [[nodiscard]] Offer<T> flag(const std::string& name, T value) const {
        return {std::move(value), flags.contains(name) ? InputOrigin::flag : InputOrigin::assumed};
    }
    // `value` is the default unless the field was set.
    template <class T>
    [[nodiscard]] Offer<T> setting(const std::string& field, std::optional<T> value) const {
        const auto found = settings.find(field);
        if (found == settings.end() || found->second.kind <= Origin::Kind::preset) return {std::move(value)};
        if (found->second.kind == Origin::Kind::flag) return {std::move(value), InputOrigin::flag};
        return {std::move(value), InputOrigin::setting, found->second.place};
    }
    // `get` takes a trial::Measurements and returns a std::optional<T>.
    template <class T, class Get>
    [[nodiscard]] Offer<T> measured(const Get& get) const {
        for (const auto& [source, values] : measurements) {
            if (std::optional<T> value = get(values))
                return {std::move(value), InputOrigin::measured, source};
        }
        return {};
    }
};

// What the output says about a simulation, beside its results.
struct Remarks {
    std::vector<Input> inputs;
    std::vector<std::string> notes;
    std::vector<std::string> warnings;
};

struct EngineSpeed {
    std::string name{};
    sim::PassTime time{};
    std::optional<std::int64_t> max_kv_tokens{};  // of a profile
};

// Empty if the options name no pass time, profile or trace.
Result<std::optional<EngineSpeed>> speed_of_flags(const FleetOptions&, Mode, Remarks&);

// Completes `setup.fleet`, which has its traffic, for `setup.planner`. The error has one line per problem.
Result<void> equip_fleet(trial::Setup& setup, const FleetOptions&, const InputSources&, std::uint64_t seed,
                         Remarks&);

}  // namespace dynaplan::app
