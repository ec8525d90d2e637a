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

std::string foreign(const std::string& path, InputKind kind) {
    if (kind == InputKind::core_scenario) return path + ": not a journal";
    return path +
           ": not a journal; if it is an FPM trace or a step-protocol file, replay it first: dynaplan "
           "replay " +
           path + " --journal run.journal";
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
    std::vector<JournalSegment> segments;
    for (const std::string& path : expand_paths(given)) {
        const auto files = expand_journal_directory(path);
        if (!files) return tl::unexpected{files.error()};
        for (const std::string& file : *files) segments.push_back({file});
    }
    for (JournalSegment& segment : segments) {
        const auto input = InputFile::open(segment.path);
        if (!input) return tl::unexpected{input.error()};
        if (input->kind() != InputKind::journal) return failure(foreign(segment.path, input->kind()));
        const auto reader = wire::JournalReader::open(input->head());
        if (!reader) return failure(segment.path + ": " + reader.error().message);
        segment.number = reader->header().segment;
    }
    std::ranges::stable_sort(segments, {}, &JournalSegment::number);  // whatever their names are
    return segments;
}

}  // namespace dynaplan::app
