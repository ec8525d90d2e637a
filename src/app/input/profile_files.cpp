#include "app/input/profile_files.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <filesystem>
#include <span>
#include <string_view>
#include <utility>

#include "app/config/config_node.hpp"
#include "app/input/files.hpp"
#include "wire/profile/npz.hpp"
#include "wire/profile/pre_swept.hpp"
#include "wire/profile/profile_columns.hpp"

namespace dynaplan::app {

namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t file_bytes_max = std::uint64_t{16} << 20U;
constexpr std::string_view default_tree = "pre_swept_results";

using Arrays = std::vector<wire::NamedArray>;

struct Place {
    std::string folder;
    std::optional<wire::PreSweptChoice> choice;
};

// In the order in which they are looked for.
std::array<std::string, 3> names_of(std::string_view role) {
    const std::string name{role};
    return {"selected_" + name + "_interpolation/raw_data.npz", name + "_raw_data.json", name + ".npz"};
}

std::string find_file(const Place& place, std::string_view role) {
    for (const std::string& name : names_of(role)) {
        const fs::path path = fs::path{place.folder} / name;
        std::error_code ignored;
        if (fs::exists(path, ignored)) return path.string();
    }
    return {};
}

Result<Arrays> read_arrays(const std::string& path) {
    auto file = InputFile::open(path);
    if (!file) return tl::unexpected{file.error()};
    const auto bytes = file->read_all(file_bytes_max);
    if (!bytes) return tl::unexpected{bytes.error()};
    auto arrays =
        path.ends_with(".json") ? wire::read_profile_json(plain_text(*bytes)) : wire::read_npz(*bytes);
    if (!arrays) return failure(path + ": " + arrays.error().message);
    return arrays;
}

// The wanted configuration; nothing, and why, when it is not clear which.
std::optional<std::size_t> row_of(const Arrays& arrays, const Place& place, const std::string& file,
                                  std::vector<std::string>& problems) {
    const std::size_t rows = wire::pre_swept_rows(arrays);
    if (!place.choice && rows == 1) return 0;
    if (place.choice) {
        if (const auto row = wire::choose_pre_swept(arrays, *place.choice)) return row;
    }
    problems.push_back(file + (place.choice ? ": configuration not found; available:"
                                            : ": contains several configurations; specify one of:"));
    for (std::size_t row = 0; row < rows; ++row)
        problems.push_back("  " + wire::name_of_pre_swept(arrays, row));
    return std::nullopt;
}

// The tokens per second of one engine that a point's latency implies.
double implied_throughput(const profile::PrefillSweep&, const profile::PrefillPoint& point) {
    return point.isl / Seconds{point.ttft}.count();
}

double implied_throughput(const profile::DecodeSweep& sweep, const profile::DecodePoint& point) {
    return point.kv_usage * sweep.max_kv_tokens / point.context_length / Seconds{point.itl}.count();
}

Millis latency_of(const profile::PrefillPoint& point) { return point.ttft; }
Millis latency_of(const profile::DecodePoint& point) { return point.itl; }

// Implied throughput divided by the measured throughput per GPU is about the engine's GPU count. Latencies in
// seconds make it 1,000 times larger, and latencies in microseconds 1,000 times smaller.
void check_latencies(const auto& sweep, const std::string& name, std::vector<std::string>& notes) {
    constexpr double gpus_max = 400.0;
    constexpr double gpus_min = 0.02;
    std::size_t zero = 0;
    std::size_t small = 0;
    std::size_t large = 0;
    for (const auto& point : sweep.points) {
        if (latency_of(point) == Millis{0.0}) {
            ++zero;
        } else if (point.throughput_per_gpu > 0.0) {
            const double gpus = implied_throughput(sweep, point) / point.throughput_per_gpu;
            small += gpus > gpus_max ? 1 : 0;
            large += gpus < gpus_min ? 1 : 0;
        }
    }
    const std::size_t points = sweep.points.size();
    if (zero > 0)
        notes.push_back(name + " is 0 at " + std::to_string(zero) + " of " + std::to_string(points) +
                        " points, which makes nearby estimates too low; remove failed measurements");
    if (2 * small > points)
        notes.push_back(name +
                        " values are too small for the throughput column and look like seconds; "
                        "they are read as milliseconds, so multiply them by 1000");
    if (2 * large > points)
        notes.push_back(name +
                        " values are too large for the throughput column and look like microseconds; "
                        "they are read as milliseconds, so divide them by 1000");
}

template <class Sweep, class Columns>
void load_part(ProfilePart<Sweep>& part, const Place& place, std::string_view role,
               Columns (*columns_of)(std::span<const wire::NamedArray>, std::size_t), LoadedProfile& loaded) {
    part.file = find_file(place, role);
    if (part.file.empty()) return;
    const auto arrays = read_arrays(part.file);
    if (!arrays) {
        loaded.problems.push_back(arrays.error().message);
        return;
    }
    const auto row = row_of(*arrays, place, part.file, loaded.problems);
    if (!row) return;
    profile::Findings findings;
    part.sweep = profile::check(columns_of(*arrays, *row), findings);
    if (part.sweep) check_latencies(*part.sweep, role == "prefill" ? "TTFT" : "ITL", findings.notes);
    for (const std::string& problem : findings.problems)
        loaded.problems.push_back(part.file + ": " + problem);
    for (const std::string& note : findings.notes) loaded.notes.push_back(part.file + ": " + note);
}

// The folders of a pre-swept tree, by the names that lead to them.
std::vector<std::string> known_folders(const fs::path& root) {
    constexpr int entries_max = 10'000;  // the folder may be any, by mistake
    constexpr int depth_max = 6;
    std::vector<std::string> names;
    std::error_code error;
    int entries = 0;
    for (fs::recursive_directory_iterator entry{root, error}, end; !error && entry != end;
         entry.increment(error)) {
        if (++entries > entries_max) break;
        if (entry.depth() >= depth_max) entry.disable_recursion_pending();
        const std::string file = entry->path().filename().string();
        if (file != "prefill.npz" && file != "decode.npz") continue;
        const fs::path folder = entry->path().parent_path().lexically_relative(root);
        std::vector<std::string> parts;
        for (const fs::path& part : folder) parts.push_back(part.string());
        if (parts.size() < 3) continue;
        std::string model = parts[2];
        for (std::size_t i = 3; i < parts.size(); ++i) model += '/' + parts[i];
        names.push_back(std::string{wire::pre_swept_marker} + ':' + parts[0] + ':' + model + ':' + parts[1]);
    }
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
    return names;
}

std::optional<Place> place_of(const std::string& text, std::vector<std::string>& problems) {
    auto parsed = wire::parse_pre_swept(text);
    std::error_code ignored;
    if (!parsed) {
        if (fs::is_directory(text, ignored)) return Place{text, std::nullopt};
        problems.push_back(text + ": not a directory");
        return std::nullopt;
    }
    if (!*parsed) {
        problems.push_back(parsed->error().message);
        return std::nullopt;
    }
    const fs::path root = (*parsed)->root.empty() ? fs::path{default_tree} : fs::path{(*parsed)->root};
    const fs::path folder = root / (*parsed)->folder();
    if (fs::is_directory(folder, ignored)) return Place{folder.string(), std::move(**parsed)};
    const std::vector<std::string> known = known_folders(root);
    problems.push_back(folder.string() + (known.empty()
                                              ? ": not a directory, and " + root.string() + " has no profiles"
                                              : ": not a directory; " + root.string() + " contains:"));
    for (const std::string& name : known) problems.push_back("  " + name);
    return std::nullopt;
}

}  // namespace

LoadedProfile load_profile(const std::string& profile_results_dir) {
    LoadedProfile loaded;
    const std::optional<Place> place = place_of(profile_results_dir, loaded.problems);
    if (!place) return loaded;
    load_part(loaded.prefill, *place, "prefill", wire::prefill_columns, loaded);
    load_part(loaded.decode, *place, "decode", wire::decode_columns, loaded);
    const auto missing = [&](std::string_view role) {
        const auto names = names_of(role);
        return place->folder + ": has no " + std::string{role} + " profile (" + names[0] + ", " + names[1] +
               " or " + names[2] + ")";
    };
    const bool neither = loaded.prefill.file.empty() && loaded.decode.file.empty();
    std::vector<std::string>& told = neither ? loaded.problems : loaded.notes;
    if (loaded.prefill.file.empty()) told.push_back(missing("prefill"));
    if (loaded.decode.file.empty()) told.push_back(missing("decode"));
    return loaded;
}

}  // namespace dynaplan::app
