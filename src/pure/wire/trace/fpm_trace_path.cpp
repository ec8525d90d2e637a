#include "wire/trace/fpm_trace_path.hpp"

#include <algorithm>
#include <tuple>

#include "core/text.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::string_view gz_suffix = ".jsonl.gz";
constexpr std::string_view plain_suffix = ".jsonl";
constexpr std::size_t index_digits_min = 6;

// At most one of the two is cut.
std::string_view without_suffix(std::string_view path) {
    for (const std::string_view suffix : {gz_suffix, plain_suffix}) {
        if (path.ends_with(suffix)) return path.substr(0, path.size() - suffix.size());
    }
    return path;
}

}  // namespace

TraceSegmentName split_segment_name(std::string_view path) {
    const std::string_view body = without_suffix(path);
    const std::size_t dot = body.rfind('.');
    if (body.size() == path.size() || dot == std::string_view::npos) return {body};
    const std::string_view digits = body.substr(dot + 1);
    const auto index = parse_exact<std::uint64_t>(digits);
    if (!index || digits.size() < index_digits_min) return {body};
    return {body.substr(0, dot), *index, true};
}

void sort_segment_paths(std::vector<std::string>& paths) {
    std::sort(paths.begin(), paths.end(), [](const std::string& a, const std::string& b) {
        const TraceSegmentName x = split_segment_name(a);
        const TraceSegmentName y = split_segment_name(b);
        return std::tie(x.stem, x.has_index, x.index, a) < std::tie(y.stem, y.has_index, y.index, b);
    });
}

}  // namespace dynaplan::wire
