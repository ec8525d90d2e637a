#include "app/input/trace_files.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <span>
#include <string_view>

#include "app/input/files.hpp"

namespace dynaplan::app {

namespace {

namespace fs = std::filesystem;

bool has_glob(std::string_view text) { return text.find_first_of("*?[") != std::string_view::npos; }

// Walks the folders that a pattern, split at its slashes, leads to.
class Search {
public:
    void match(const fs::path& folder, std::span<const std::string> parts) {
        const std::string& part = parts.front();
        if (!has_glob(part)) return enter(folder / part, parts.subspan(1));
        const bool any_folders = part == "**";  // never the last part
        if (any_folders) match(folder, parts.subspan(1));
        std::error_code error;
        for (fs::directory_iterator at{folder.empty() ? "." : folder, error}, end; !error && at != end;
             at.increment(error)) {
            const std::string name = at->path().filename().string();
            if (::fnmatch(part.c_str(), name.c_str(), FNM_PERIOD) != 0) continue;
            if (any_folders && at->is_symlink(error)) continue;
            enter(folder / name, any_folders ? parts : parts.subspan(1));
        }
        if (error && problem_.empty()) problem_ = folder.string() + ": " + error.message();
    }

    [[nodiscard]] const std::string& problem() const { return problem_; }
    [[nodiscard]] const std::set<std::string>& found() const { return found_; }

private:
    void enter(const fs::path& path, std::span<const std::string> rest) {
        std::error_code ignored;  // what is not there matches nothing
        const bool is_folder = fs::is_directory(path, ignored);
        if (is_folder && !rest.empty()) match(path, rest);
        if (!is_folder && rest.empty() && fs::exists(path, ignored)) found_.insert(path.string());
    }

    std::set<std::string> found_;
    std::string problem_;
};

std::vector<std::string> split(std::string_view pattern) {
    std::vector<std::string> parts;
    while (!pattern.empty()) {
        const std::size_t slash = std::min(pattern.find('/'), pattern.size());
        if (slash > 0) parts.emplace_back(pattern.substr(0, slash));
        pattern.remove_prefix(std::min(slash + 1, pattern.size()));
    }
    if (parts.back() == "**") parts.emplace_back("*");
    return parts;
}

}  // namespace

Result<std::vector<std::string>> find_trace_files(const std::string& source) {
    std::error_code error;
    const fs::file_status status = fs::status(source, error);
    if (source == standard_input || (fs::exists(status) && !fs::is_directory(status)))
        return std::vector{source};

    Search search;
    if (fs::is_directory(status)) {
        for (const char* name : {"*.jsonl", "*.jsonl.gz"})
            search.match(source, std::vector<std::string>{"**", name});
        // The reports of GuideLLM and inference-perf. The reader says what to do about the summary.
        for (const char* name :
             {"benchmarks.json", "per_request_lifecycle_metrics.json", "summary_lifecycle_metrics.json"}) {
            if (search.found().empty()) search.match(source, std::vector<std::string>{name});
        }
    } else if (has_glob(source)) {
        search.match(source.starts_with('/') ? "/" : "", split(source));
    } else {
        return failure(source + ": " + error.message());
    }
    if (!search.problem().empty()) return failure(search.problem());
    if (search.found().empty()) {
        return failure(
            source +
            (has_glob(source)
                 ? ": no file matches"
                 : ": contains no *.jsonl or *.jsonl.gz files; select other files with a glob, such as '" +
                       source + "/*.csv'"));
    }
    constexpr std::string_view compressed = ".gz";
    for (const std::string& path : search.found()) {
        const std::string plain = path.substr(0, path.size() - std::min(path.size(), compressed.size()));
        if (path.ends_with(compressed) && search.found().contains(plain))
            return failure(plain + ": also exists as .gz and would be counted twice; remove one");
    }
    return std::vector<std::string>{search.found().begin(), search.found().end()};
}

}  // namespace dynaplan::app
