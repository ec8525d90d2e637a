#include "app/input/request_files.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <system_error>
#include <utility>

#include "app/input/files.hpp"
#include "wire/trace/request_trace_reader.hpp"

namespace dynaplan::app {

namespace {

namespace fs = std::filesystem;

class Pass {
public:
    explicit Pass(const TakeArrivals& take) : take_{take} {}

    Result<void> read(const std::string& path, Progress& progress);
    RequestFiles finish() { return std::move(told_); }

private:
    // False at the end of the file.
    Result<bool> take_pending(const std::string& path, wire::RequestTraceReader& reader);
    Result<void> check_format(const std::string& path, const wire::RequestTraceReader& reader);

    const TakeArrivals& take_;
    std::string first_file_;  // whose format all have to have
    RequestFiles told_;
};

Result<void> Pass::read(const std::string& path, Progress& progress) {
    told_.files.push_back(path);
    std::error_code pipe;
    if (fs::file_size(path, pipe) == 0 && !pipe) {  // a writer has only begun it
        told_.damage.push_back(path + ": is empty");
        return {};
    }
    auto input = InputFile::open(path);
    if (!input) return tl::unexpected{input.error()};
    wire::RequestTraceReader reader;
    std::uint64_t done = 0;
    for (bool more = true; more;) {
        if (interrupted()) return failure(path + ": interrupted");
        const auto piece = input->read();
        if (!piece) return tl::unexpected{piece.error()};
        if (piece->empty()) {
            reader.finish();
        } else {
            reader.feed(*piece);
        }
        done += piece->size();
        const auto taken = take_pending(path, reader);
        if (!taken) return tl::unexpected{taken.error()};
        more = *taken;
        progress.show("reading " + path, done, input->size());
    }
    for (const wire::TraceDamage& damage : reader.damage()) told_.damage.push_back(damage_line(path, damage));
    if (reader.damages() > reader.damage().size()) {
        told_.damage.push_back(
            fmt::format("{}: {} damages more", path, reader.damages() - reader.damage().size()));
    }
    return {};
}

Result<bool> Pass::take_pending(const std::string& path, wire::RequestTraceReader& reader) {
    using Step = wire::RequestTraceReader::Step;
    for (;;) {
        switch (reader.next()) {
            case Step::arrivals:
                if (const auto same = check_format(path, reader); !same) return tl::unexpected{same.error()};
                take_(reader.arrivals(), told_.dated);
                break;
            case Step::refused:
                ++told_.unused_lines;
                if (told_.first_unused_lines.size() < RequestFiles::unused_lines_kept) {
                    told_.first_unused_lines.push_back(
                        {path, reader.line_number(), wire::describe(reader.error())});
                }
                break;
            case Step::unknown:
                return failure(
                    fmt::format("{}:{}: is no known trace of requests; docs/traces.md has the formats, "
                                "the simplest is a table with the columns time,requests,isl,osl",
                                path, reader.line_number()));
            case Step::need_more: return true;
            case Step::end: return false;
        }
    }
}

Result<void> Pass::check_format(const std::string& path, const wire::RequestTraceReader& reader) {
    if (first_file_.empty()) {
        first_file_ = path;
        told_.format = *reader.format();
        told_.dated = reader.dated();
    }
    if (reader.format() != told_.format) {
        return failure(fmt::format("{}: is of format {}, {} of format {}: give them apart", path,
                                   to_string(*reader.format()), first_file_, to_string(told_.format)));
    }
    if (reader.dated() == told_.dated) return {};
    return failure(fmt::format("{}: one of it and {} has dates, the other seconds", path, first_file_));
}

}  // namespace

std::vector<std::string> RequestFiles::file_remarks() const {
    std::vector<std::string> all = damage;
    if (unused_lines > 0) {
        std::string places;
        for (const UnusedLine& l : first_unused_lines)
            places += fmt::format("{}{}:{}: {}", places.empty() ? "" : "; ", l.file, l.line, l.why);
        if (unused_lines > first_unused_lines.size()) places += "; ...";
        all.push_back(fmt::format("lines not used: {} ({})", unused_lines, places));
    }
    return all;
}

Result<RequestFiles> read_request_files(const std::vector<std::string>& files, const TakeArrivals& take) {
    Progress progress;
    Pass pass{take};
    for (const std::string& path : files) {
        if (auto read = pass.read(path, progress); !read) return tl::unexpected{read.error()};
    }
    return pass.finish();
}

}  // namespace dynaplan::app
