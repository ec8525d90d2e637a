// A profile from its files: `profile_results_dir` is a folder as Dynamo's profiler or a ConfigMap fills it,
// one folder of the pre-swept tree, or the name of a pre-swept configuration (docs/concepts/capacity.md).
// Reading happens here, decoding in wire, checking in profile.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "profile/sweep.hpp"

namespace dynaplan::app {

template <class Sweep>
struct ProfilePart {
    std::string file;            // empty: there is none
    std::optional<Sweep> sweep;  // empty as well where the file has problems
};

struct LoadedProfile {
    ProfilePart<profile::PrefillSweep> prefill;
    ProfilePart<profile::DecodeSweep> decode;
    std::vector<std::string> problems;  // one line each, with its file
    std::vector<std::string> notes;     // what was made of a file that is not quite as it should be
};

// A role without a file is a note: whether it is needed depends on the mode. Neither role is a problem.
LoadedProfile load_profile(const std::string& profile_results_dir);

}  // namespace dynaplan::app
