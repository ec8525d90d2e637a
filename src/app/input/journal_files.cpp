#include "app/input/journal_files.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include <boost/algorithm/string/join.hpp>

#include "app/input/files.hpp"
#include "observe/journal/segment_names.hpp"
#include "report/run_settings.hpp"
#include "wire/journal/journal_reader.hpp"

namespace dynaplan::app {

namespace {

namespace fs = std::filesystem;

std::string foreign(const std::string& path) {
    return path +
           ": not a journal; if it is an FPM trace or a step-protocol file, replay it first: dynaplan "
           "replay " +
           path + " --journal run.journal";
}

bool has_segments(const std::string& path) {
    const auto content = observe::list_segments(path);
    return content && !content->segments.empty();
}

std::string recorded_directory(const std::string& config_json) {
    for (const auto& [name, value] : report::values_in_json(config_json)) {
        if (const auto* text = std::get_if<std::string>(&value); text != nullptr && name == "journal.dir")
            return *text;
    }
    return "";
}

}  // namespace

std::vector<std::string> deployments_in(const std::string& path) {
    std::vector<std::string> names;
    std::error_code error;
    if (has_segments(path)) return names;
    for (fs::directory_iterator at{path, error}; !error && at != fs::directory_iterator{};
         at.increment(error)) {
        if (at->path().filename() != "_budget" && has_segments(at->path()))
            names.push_back(at->path().filename());
    }
    std::ranges::sort(names);
    return names;
}

Result<std::vector<std::string>> expand_journal_directory(const std::string& path) {
    std::error_code ignored;
    if (!fs::is_directory(path, ignored)) return std::vector{path};
    const auto content = observe::list_segments(path);
    if (!content) return tl::unexpected{content.error()};
    if (const std::vector<std::string> names = deployments_in(path); !names.empty())
        return failure(path + ": has the journals of deployments; name the directory of one: " +
                       boost::algorithm::join(names, ", "));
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
    std::string first_directory;
    for (JournalSegment& segment : segments) {
        const auto input = InputFile::open(segment.path);
        if (!input) return tl::unexpected{input.error()};
        if (input->kind() != InputKind::journal) return failure(foreign(segment.path));
        const auto reader = wire::JournalReader::open(input->head());
        if (!reader) return failure(segment.path + ": " + reader.error().message);
        segment.number = reader->header().segment;
        const std::string directory = recorded_directory(reader->header().config_json);
        if (&segment == &segments.front()) first_directory = directory;
        if (directory != first_directory &&
            fs::path{segment.path}.parent_path() != fs::path{segments.front().path}.parent_path())
            return failure(segment.path + ": belongs to another deployment than " + segments.front().path +
                           "; name the journal of one, or the directory that holds all");
    }
    std::ranges::stable_sort(segments, {}, &JournalSegment::number);  // whatever their names are
    return segments;
}

}  // namespace dynaplan::app
