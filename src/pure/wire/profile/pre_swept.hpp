// Pre-swept results: profiles of common deployments that somebody else has measured, in a tree of folders
// {gpu_type}/{framework}/{model}, several configurations to a file, one in a row (specification, traffic and
// profiles 5). Dynamo's `profile_results_dir` names one of them in a single text:
//
//     use-pre-swept-results:gpu_type:model:framework:framework_version:tp:dp:pp:block_size:max_batch_size:gpu_count
//
// The first three names are needed, since they are the folder; of the others, which choose the row, any may
// be empty and the last may be left out. What stands before the marker is the folder with the tree.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "wire/profile/named_array.hpp"

namespace dynaplan::wire {

inline constexpr std::string_view pre_swept_marker = "use-pre-swept-results";
inline constexpr std::array<std::string_view, 10> pre_swept_keys{
    "gpu_type", "model", "framework",  "framework_version", "tp",
    "dp",       "pp",    "block_size", "max_batch_size",    "gpu_count"};

struct PreSweptChoice {
    std::string root;                                       // of the tree; empty: not named
    std::array<std::string, pre_swept_keys.size()> wanted;  // by the keys above; empty: any
    // {gpu_type}/{framework}/{model}
    [[nodiscard]] std::string folder() const;
};

// Nothing when the text does not name pre-swept results; then it is a folder.
std::optional<Result<PreSweptChoice>> parse_pre_swept(std::string_view profile_results_dir);

// How many configurations the arrays hold.
std::size_t pre_swept_rows(std::span<const NamedArray>);
// The first one that has all that is wanted; nothing when none has, or the arrays lack one of the names.
std::optional<std::size_t> choose_pre_swept(std::span<const NamedArray>, const PreSweptChoice&);
// One of them by its whole name, from the marker on: what to write to get it.
std::string name_of_pre_swept(std::span<const NamedArray>, std::size_t row);

}  // namespace dynaplan::wire
