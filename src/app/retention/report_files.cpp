#include "app/retention/report_files.hpp"

#include <algorithm>
#include <fstream>
#include <functional>
#include <optional>
#include <system_error>
#include <tuple>
#include <utility>

namespace dynaplan::app {

namespace {

namespace fs = std::filesystem;

// Empty for a link, a directory or a missing file.
std::optional<std::uint64_t> plain_file_size(const fs::path& path) {
    std::error_code error;
    if (!fs::is_regular_file(fs::symlink_status(path, error))) return std::nullopt;
    const std::uint64_t size = fs::file_size(path, error);
    return error ? std::nullopt : std::optional{size};
}

bool has_report_mark(const fs::path& path) {
    const std::string mark = report_mark(path);
    std::string end(mark.size(), '\0');
    std::ifstream file{path, std::ios::binary};
    file.seekg(-std::ssize(mark), std::ios::end).read(end.data(), std::ssize(end));
    return end == mark;
}

std::optional<ReportFiles> marked_report(const fs::path& path) {
    const std::optional<std::uint64_t> size = plain_file_size(path);
    if (!size || !has_report_mark(path)) return std::nullopt;
    std::error_code error;
    ReportFiles report{{path}, *size, fs::last_write_time(path, error)};
    if (error) return std::nullopt;
    if (const std::optional<std::uint64_t> log_size = plain_file_size(report_log_of(path))) {
        report.paths.insert(report.paths.begin(), report_log_of(path));
        report.bytes += *log_size;
    }
    return report;
}

}  // namespace

std::string report_mark(const fs::path& report) {
    return "\n<!-- Dynaplan may delete this report while it is named " + report.filename().string() +
           " -->\n";
}

fs::path report_log_of(const fs::path& report) { return fs::path{report}.replace_extension(".log.jsonl.gz"); }

std::vector<ReportFiles> marked_reports(const fs::path& folder) {
    std::vector<ReportFiles> reports;
    std::error_code error;
    for (fs::directory_iterator at{folder, error}; !error && at != fs::directory_iterator{};
         at.increment(error)) {
        if (auto report = marked_report(at->path())) reports.push_back(std::move(*report));
    }
    std::ranges::sort(reports, std::greater{}, [](const ReportFiles& report) {
        return std::tie(report.written, report.paths.back());
    });
    return reports;
}

Result<void> trim_reports(const fs::path& folder, std::uint64_t bytes) {
    const std::vector<ReportFiles> reports = marked_reports(folder);
    std::uint64_t total = 0;
    for (const ReportFiles& report : reports) {
        total += report.bytes;
        if (total <= bytes || &report == &reports.front()) continue;
        if (auto deleted = delete_files(report.paths); !deleted) return deleted;
    }
    return {};
}

Result<void> delete_files(const std::vector<fs::path>& paths) {
    for (const fs::path& path : paths) {
        std::error_code error;
        fs::remove(path, error);
        if (error) return failure("failed to delete " + path.string() + ": " + error.message());
    }
    return {};
}

std::uint64_t ReportQuota::bytes() const {
    constexpr double megabyte = 1U << 20U;
    return static_cast<std::uint64_t>(megabytes_ * megabyte / count_);
}

}  // namespace dynaplan::app
