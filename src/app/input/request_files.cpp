#include "app/input/request_files.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include "app/input/files.hpp"
#include "wire/trace/request_trace_reader.hpp"
#include "wire/trace/row_timing.hpp"

namespace dynaplan::app {

namespace {

Result<void> feed_request_file(const std::string& path, wire::RequestTraceReader& reader) {
    auto input = InputFile::open(path);
    if (!input) return tl::unexpected{input.error()};
    if (input->kind() == InputKind::journal)
        return failure(path + ": is a journal, not a request trace; use `dynaplan simulate --from`");
    Progress progress;
    while (!interrupted()) {
        const auto piece = input->read();
        if (!piece) return tl::unexpected{piece.error()};
        if (piece->empty() || !reader.feed(*piece)) return {};
        progress.show("reading " + path, input->done(), input->size());
    }
    return failure(path + ": interrupted");
}

// Rows with one kind of problem, over all files.
struct RowTally {
    std::uint64_t count = 0;
    std::vector<std::string> examples;

    [[nodiscard]] std::string text(std::string_view kind) const {
        return fmt::format("{} {}row{} ({}{})", count, kind, count == 1 ? "" : "s", fmt::join(examples, "; "),
                           count > examples.size() ? "; ..." : "");
    }
};

// The result of reading one file once.
struct FilePass {
    wire::RequestTraceInfo info;
    wire::TimeExtent extent;
    wire::TimeGrid times;
    std::uint64_t rows = 0;
    bool aggregated = false;  // some rows are not single requests
};

// Reads `text` if it is given, else the file. Prompts are added to `reuse`, if there is one.
Result<FilePass> read_file_pass(RequestFiles::File& file, std::size_t index,
                                std::optional<std::string_view> text,
                                std::optional<engines::PrefixReuse>& reuse) {
    FilePass pass;
    if (file.rows) file.rows->clear();
    const auto take = [&](const wire::Arrivals& row, std::uint64_t line) {
        ++pass.rows;
        pass.aggregated = pass.aggregated || row.requests != 1.0 || row.length > Seconds{0.0};
        pass.extent.add(row, index, line);
        pass.times.add({seconds_of(row.at)});
        if (file.rows) file.rows->push_back(row);
    };
    wire::RequestTraceReader reader{file.options, take};
    if (reuse) reader.read_prompts(std::bind_front(&engines::PrefixReuse::add, &*reuse));
    if (text) {
        reader.feed(*text);
    } else if (const auto fed = feed_request_file(file.path, reader); !fed) {
        return tl::unexpected{fed.error()};
    }
    pass.info = reader.finish();
    return pass;
}

class TraceScan {
public:
    explicit TraceScan(wire::RequestTraceOptions options, bool read_hashes = false)
        : options_{std::move(options)} {
        out_.reads_hashes = read_hashes;
        if (read_hashes) reuse_.emplace();
    }

    // Reads `text` if it is given, else the file.
    TraceResult<void> add(const std::string& path, std::optional<std::string_view> text = {}) {
        const std::size_t index = out_.files.size();
        RequestFiles::File& file = out_.files.emplace_back(RequestFiles::File{path, options_, {}});
        // A late shard of relative milliseconds would look like Unix seconds.
        if (!first_.time_unit.empty() && out_.clock == wire::TraceClock::relative &&
            out_.format == wire::RequestFormat::mooncake)
            file.options.time_unit = first_.time_unit;
        std::error_code not_regular;
        const bool empty = std::filesystem::file_size(path == standard_input ? "" : path, not_regular) == 0;
        if (not_regular || empty) file.rows.emplace();
        if (empty) {
            out_.warnings.push_back(path + ": is empty");
            return {};
        }
        auto pass = read_file_pass(file, index, text, reuse_);
        wire::RowTiming timing;
        if (pass && !pass->info.failure && pass->aggregated) {
            timing = wire::find_row_duration(pass->times, pass->info, options_, text || !not_regular);
            if (timing.refused) return tl::unexpected{TraceError{{prefix(path) + timing.doubt}, true}};
            if (timing.seconds != pass->info.row_seconds) {
                file.options.row_seconds = timing.seconds;
                // The second reading of a prompt is no hit.
                auto repeated = reuse_ ? std::make_optional<engines::PrefixReuse>() : std::nullopt;
                pass = read_file_pass(file, index, text, repeated);
            }
        }
        if (!pass) return tl::unexpected{TraceError{pass.error(), false}};
        if (!timing.doubt.empty()) pass->info.warnings.push_back(timing.doubt);
        const wire::RequestTraceInfo& info = pass->info;
        if (info.numbered_by_record) numbered_by_record_.insert(index);
        if (info.failure && !info.format) {
            unrecognized_.emplace_back(path, locate(index, *info.failure));
            out_.files.pop_back();
            return may_have_side_files() ? TraceResult<void>{} : refuse_unrecognized(0);
        }
        if (info.failure) return tl::unexpected{TraceError{{locate(index, *info.failure)}, true}};
        recognized_ = recognized_ || info.format;
        collect_problems(index, info);
        if (pass->rows == 0 || !info.format) return {};
        valid_rows_ += pass->rows;
        aggregated_ = aggregated_ || pass->aggregated;
        extent_.merge(pass->extent);
        // Without a reliable row duration, gaps cannot be found.
        times_.merge(std::move(pass->times), timing.doubt.empty() ? timing.seconds : 0.0);
        return check_format(path, *info.format, info);
    }

    TraceResult<RequestFiles> finish() {
        if (const auto skipped = skip_side_files(); !skipped) return tl::unexpected{skipped.error()};
        const std::uint64_t rows = valid_rows_ + invalid_.count + outliers_.count;
        find_period();
        if (invalid_.count > 0) out_.first_defect = invalid_.examples.front();
        std::vector<std::string> skipped;
        if (invalid_.count > 0) skipped.push_back(invalid_.text("invalid "));
        if (outliers_.count > 0) skipped.push_back(outliers_.text("outlier "));
        for (const std::string& text : skipped) out_.warnings.push_back("skipped " + text);
        const std::string name = out_.files.size() == 1 ? prefix(out_.files.front().path) : "the trace ";
        if (out_.period.requests == 0.0)
            return refuse(fmt::format("{}contains no valid requests{}{}", name,
                                      out_.warnings.empty() ? "" : "; ", fmt::join(out_.warnings, "; ")));
        const std::uint64_t unusable =
            invalid_.count + (outliers_.count > wire::TimeExtent::few(rows) ? outliers_.count : 0);
        if (unusable * 100 > rows && !options_.skip_bad_rows) {
            return refuse(
                fmt::format("more than 1 % of {} rows are unusable: {}; fix them, or use --skip-bad-rows to "
                            "continue without them",
                            rows, fmt::join(skipped, " and ")));
        }
        if (const auto timed = check_times(); !timed) return tl::unexpected{timed.error()};
        if (carried_.count > 0)
            out_.warnings.push_back("carried over missing lengths in " + carried_.text(""));
        if (empty_.count > 0) out_.warnings.push_back("assuming no traffic in " + empty_.text("empty "));
        if (reuse_) out_.reuse = reuse_->rates();
        return std::move(out_);
    }

private:
    static std::string prefix(const std::string& path) { return path.empty() ? "" : path + ": "; }

    [[nodiscard]] tl::unexpected<TraceError> refuse(std::string message) const {
        return tl::unexpected{TraceError{{std::move(message)}, recognized_}};
    }

    [[nodiscard]] TraceResult<void> refuse_unrecognized(std::size_t index) const {
        return tl::unexpected{TraceError{{unrecognized_[index].second}, false}};
    }

    // AIPerf writes raw responses, server metrics and more as JSON lines, beside and below its one trace.
    [[nodiscard]] bool may_have_side_files() const {
        return out_.assumptions.empty() || out_.format == wire::RequestFormat::aiperf;
    }

    TraceResult<void> skip_side_files() {
        for (std::size_t i = 0; i < unrecognized_.size(); ++i) {
            const std::string& path = unrecognized_[i].first;
            const auto is_beside = [&path](const RequestFiles::File& trace) {
                return path.starts_with(trace.path.substr(0, trace.path.rfind('/') + 1));
            };
            if (out_.format != wire::RequestFormat::aiperf || std::ranges::none_of(out_.files, is_beside))
                return refuse_unrecognized(i);
            out_.warnings.push_back(path + ": skipped, because it is not AIPerf's export of requests");
        }
        return {};
    }

    [[nodiscard]] std::string locate(std::size_t file, const wire::RowProblem& problem) const {
        const std::string& path = out_.files[file].path;
        if (problem.line == 0) return prefix(path) + problem.message;
        std::string place = path.empty() ? "line " : path + ":";
        if (numbered_by_record_.contains(file)) place = prefix(path) + "record ";
        return fmt::format("{}{}: {}", place, problem.line, problem.message);
    }

    void tally(RowTally& to, std::size_t file, const wire::RowProblems& problems) const {
        to.count += problems.count;
        for (const wire::RowProblem& problem : problems.first) {
            if (to.examples.size() < wire::RowProblems::kept) to.examples.push_back(locate(file, problem));
        }
    }

    void collect_problems(std::size_t file, const wire::RequestTraceInfo& info) {
        const std::string& path = out_.files[file].path;
        tally(invalid_, file, info.invalid);
        tally(outliers_, file, info.outliers);
        tally(carried_, file, info.carried);
        tally(empty_, file, info.empty);
        for (const std::string& warning : info.warnings) {
            if (reported_.insert(warning).second) out_.warnings.push_back(prefix(path) + warning);
        }
        for (const wire::TraceDamage& damage : info.damage)
            out_.warnings.push_back(damage_line(path, damage));
        if (info.damages > info.damage.size())
            out_.warnings.push_back(
                fmt::format("{}damaged in {} places in total", prefix(path), info.damages));
        if (info.damages > 0) out_.first_defect = prefix(path) + "the file is truncated or damaged";
    }

    TraceResult<void> check_format(const std::string& path, wire::RequestFormat format,
                                   const wire::RequestTraceInfo& info) {
        if (out_.assumptions.empty()) {
            first_path_ = path;
            first_ = info;
            out_.format = format;
            out_.origin = to_string(format);
            out_.clock = info.clock;
        }
        if (format != out_.format)
            return refuse(fmt::format("cannot mix formats: {} is {}, but {} is {}", path, to_string(format),
                                      first_path_, to_string(out_.format)));
        if ((info.clock == wire::TraceClock::relative) != (out_.clock == wire::TraceClock::relative))
            return refuse(fmt::format("cannot mix dates and relative times: {} and {}", first_path_, path));
        const std::string assumed =
            fmt::format("read as {}; {}", to_string(format), fmt::join(info.assumptions, "; "));
        if (reported_.insert(assumed).second) out_.assumptions.push_back(prefix(path) + assumed);
        return {};
    }

    static std::string hours_or_days(Seconds time) {
        const double hours = time.count() / 3600.0;
        return hours < 48.0 ? fmt::format("{:.1f} hours", hours) : fmt::format("{:.0f} days", hours / 24.0);
    }

    void find_period() {
        const wire::TimeExtent::Split split = extent_.split(options_.keep_outliers);
        const auto& period = out_.period = split.kept;
        for (const wire::TimeExtent::Group& group : split.outliers) {
            const bool early = group.first < period.first;
            const std::string message =
                fmt::format("the time is {} {} the other rows, set {} to use it",
                            hours_or_days(early ? period.first - group.last : group.first - period.last),
                            early ? "before" : "after", options_.name("keep-outliers"));
            tally(outliers_, group.file, {group.rows, {{group.line, message}}});
        }
        if (split.longest_gap > std::max(Seconds{86'400.0}, 0.75 * (period.end - period.first)))
            out_.warnings.push_back("most of the trace is one gap of " + hours_or_days(split.longest_gap) +
                                    " without rows; check its timestamps");
    }

    TraceResult<void> check_times() {
        wire::TimeExtent::Group& period = out_.period;
        const wire::TimeGrid::Points all = times_.points();
        const wire::TimeGrid::Points points{
            std::ranges::lower_bound(all, seconds_of(period.first), {}, &wire::TimeGrid::Point::at),
            std::ranges::upper_bound(all, seconds_of(period.last), {}, &wire::TimeGrid::Point::at)};
        const std::string name = out_.files.size() == 1 ? prefix(first_path_) : "";
        if (aggregated_) {
            for (const std::string& warning : wire::check_coverage(points, out_.clock))
                out_.warnings.push_back(name + warning);
            return {};
        }
        const wire::RowTiming timing = wire::find_request_spread(points, first_, options_);
        if (timing.refused) return refuse(name + timing.doubt);
        out_.spread = Seconds{timing.seconds};
        period.end += out_.spread;
        const Seconds duration = period.end - period.first;
        if (!timing.doubt.empty()) {
            out_.warnings.push_back(name + timing.doubt);
        } else if (timing.seconds > 0.0) {
            out_.assumptions.push_back(
                fmt::format("{}requests are spread over {:g} s after their time", name, timing.seconds));
        } else if (first_.unit_assumed && period.rows >= 100 && duration < Seconds{60.0}) {
            out_.warnings.push_back(fmt::format(
                "{}all {} requests arrive within {:.3g} s; if the trace is longer, set {} or {} time=NAME",
                name, period.rows, duration.count(), options_.name("time-unit"), options_.name("columns")));
        }
        return {};
    }

    wire::RequestTraceOptions options_;
    RequestFiles out_;
    std::optional<engines::PrefixReuse> reuse_;
    wire::TimeExtent extent_;
    wire::TimeGrid times_;
    bool aggregated_ = false;
    bool recognized_ = false;
    std::string first_path_;
    wire::RequestTraceInfo first_;                                   // of the first file with rows
    std::vector<std::pair<std::string, std::string>> unrecognized_;  // the path and the error of such files
    std::set<std::size_t> numbered_by_record_;
    std::set<std::string> reported_;  // shards repeat the same assumptions and warnings
    std::uint64_t valid_rows_ = 0;
    RowTally invalid_;
    RowTally outliers_;
    RowTally carried_;
    RowTally empty_;
};

}  // namespace

Result<void> RequestFiles::for_each(const std::function<void(const wire::Arrivals&)>& take) const {
    std::uint64_t index = 0;
    const auto take_in_period = [&](wire::Arrivals row, std::uint64_t /*line*/) {
        if (row.at < period.first || row.at > period.last) return;
        if (spread > Seconds{0.0}) row.at += wire::spread_offset(index++, spread);
        take(row);
    };
    for (const File& file : files) {
        if (file.rows) {
            for (const wire::Arrivals& row : *file.rows) take_in_period(row, 0);
            continue;
        }
        wire::RequestTraceReader reader{file.options, take_in_period};
        // The same rows must be invalid as in the scan.
        if (reads_hashes) reader.read_prompts([](const wire::PromptBlocks&, double) {});
        if (auto fed = feed_request_file(file.path, reader); !fed) return fed;
        if (reader.finish().failure) return failure(file.path + ": changed while it was being read");
    }
    return {};
}

TraceResult<RequestFiles> scan_request_files(const std::vector<std::string>& paths,
                                             const wire::RequestTraceOptions& options, bool read_hashes) {
    if (const auto valid = options.validate(); !valid)
        return tl::unexpected{TraceError{valid.error(), false}};
    TraceScan scan{options, read_hashes};
    for (const std::string& path : paths) {
        if (const auto added = scan.add(path); !added) return tl::unexpected{added.error()};
    }
    return scan.finish();
}

TraceResult<RequestFiles> scan_request_text(std::string_view text, const wire::RequestTraceOptions& options) {
    if (const auto valid = options.validate(); !valid)
        return tl::unexpected{TraceError{valid.error(), false}};
    TraceScan scan{options};
    if (const auto added = scan.add("", text); !added) return tl::unexpected{added.error()};
    return scan.finish();
}

}  // namespace dynaplan::app
