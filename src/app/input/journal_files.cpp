#include "app/input/journal_files.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "app/input/files.hpp"
#include "observe/journal/segment_names.hpp"
#include "wire/journal/journal_reader.hpp"

namespace dynaplan::app {

namespace {

namespace fs = std::filesystem;

// A folder stands for the segments in it.
Result<std::vector<std::string>> journal_paths(const std::vector<std::string>& given) {
    std::vector<std::string> paths;
    for (const std::string& path : expand_paths(given)) {
        std::error_code ignored;
        if (!fs::is_directory(path, ignored)) {
            paths.push_back(path);
            continue;
        }
        const auto content = observe::list_segments(path);
        if (!content) return tl::unexpected{content.error()};
        if (content->segments.empty()) return failure(path + ": has no segment of a journal (*.journal)");
        for (const observe::SegmentFile& segment : content->segments) paths.push_back(segment.path);
    }
    return paths;
}

std::string foreign(const std::string& path, InputKind kind) {
    if (kind == InputKind::journal || kind == InputKind::core_scenario) return path + ": is no journal";
    return path + ": is no journal but a recording without decisions; replay it first: dynaplan replay " +
           path + " --journal run.journal";
}

// In the order of their numbers, whatever their names are.
Result<std::vector<JournalSegment>> segments_of(const std::vector<std::string>& paths) {
    std::vector<JournalSegment> segments;
    for (const std::string& path : paths) {
        const auto input = InputFile::open(path);
        if (!input) return tl::unexpected{input.error()};
        if (input->kind() != InputKind::journal) return failure(foreign(path, input->kind()));
        const auto reader = wire::JournalReader::open(input->head());
        if (!reader) return failure(path + ": " + reader.error().message);
        segments.push_back({path, reader->header().segment});
    }
    std::stable_sort(segments.begin(), segments.end(),
                     [](const JournalSegment& a, const JournalSegment& b) { return a.number < b.number; });
    return segments;
}

}  // namespace

Result<std::vector<JournalSegment>> find_journal(const std::vector<std::string>& given) {
    const auto paths = journal_paths(given);
    if (!paths) return tl::unexpected{paths.error()};
    return segments_of(*paths);
}

}  // namespace dynaplan::app
