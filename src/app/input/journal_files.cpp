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
        const auto files = expand_journal_directory(path);
        if (!files) return tl::unexpected{files.error()};
        paths.insert(paths.end(), files->begin(), files->end());
    }
    return paths;
}

std::string foreign(const std::string& path, InputKind kind) {
    if (kind == InputKind::core_scenario) return path + ": not a journal";
    return path +
           ": not a journal; if it is an FPM trace or a step-protocol file, replay it first: dynaplan "
           "replay " +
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

Result<std::vector<std::string>> expand_journal_directory(const std::string& path) {
    std::error_code ignored;
    if (!fs::is_directory(path, ignored)) return std::vector{path};
    const auto content = observe::list_segments(path);
    if (!content) return tl::unexpected{content.error()};
    if (content->segments.empty())
        return failure(path +
                       ": directory contains no journal segments (*.journal); specify a journal directory or "
                       "individual files");
    std::vector<std::string> paths;
    paths.reserve(content->segments.size());
    for (const observe::SegmentFile& segment : content->segments) paths.push_back(segment.path);
    return paths;
}

Result<std::vector<JournalSegment>> find_journal(const std::vector<std::string>& given) {
    const auto paths = journal_paths(given);
    if (!paths) return tl::unexpected{paths.error()};
    return segments_of(*paths);
}

}  // namespace dynaplan::app
