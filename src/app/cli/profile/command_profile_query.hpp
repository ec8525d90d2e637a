// What the two subcommands of `dynaplan profile` say, as text and as JSON.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "app/input/profile_files.hpp"
#include "core/role.hpp"
#include "core/units.hpp"
#include "profile/decode_interpolator.hpp"
#include "profile/prefill_interpolator.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

// A profile that can be asked; a role without a sweep is empty.
struct ReadyProfile {
    LoadedProfile loaded;
    std::optional<profile::PrefillInterpolator> prefill;
    std::optional<profile::DecodeInterpolator> decode;
};

struct ProfileQuery {
    double isl = 0.0;  // tokens
    double osl = 0.0;
    Millis ttft_target{0.0};
    Millis itl_target{0.0};
    PerRole<Gpus> gpus;          // of a replica
    std::optional<double> rate;  // requests per second
    profile::BestLoad best_load = profile::BestLoad::highest_throughput;
};

struct ProfileOutput {
    std::string text;
    wire::JsonWriter json;  // inside an object
};
void show_profile(ProfileOutput&, const ReadyProfile&);
void query_profile(ProfileOutput&, const ReadyProfile&, const ProfileQuery&);

}  // namespace dynaplan::app
