// Deletes periodic reports. Only a file that ends with report_mark() is ever deleted or counted. That leaves
// out renamed copies, and the reports of Dynamo's planner and of releases up to 0.5.0, which have the same
// names.
//
// Calls block on the disk.
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "core/result.hpp"

namespace dynaplan::app {

// The last line of a periodic report: an HTML comment with the file's name.
[[nodiscard]] std::string report_mark(const std::filesystem::path& report);
// The file with the report's data.
[[nodiscard]] std::filesystem::path report_log_of(const std::filesystem::path& report);

struct ReportFiles {
    std::vector<std::filesystem::path> paths;  // the report is the last, because it has the mark
    std::uint64_t bytes = 0;
    std::filesystem::file_time_type written;
};
// The marked reports in the folder, newest first.
[[nodiscard]] std::vector<ReportFiles> marked_reports(const std::filesystem::path& folder);

// Deletes the oldest reports until the rest have at most `bytes`. The newest always stays.
[[nodiscard]] Result<void> trim_reports(const std::filesystem::path& folder, std::uint64_t bytes);
// Stops at the first file that exists and cannot be deleted.
[[nodiscard]] Result<void> delete_files(const std::vector<std::filesystem::path>&);

// One deployment's part of the room for reports. All quotas of the process get equal parts. Any thread.
class ReportQuota {
public:
    explicit ReportQuota(double megabytes_of_all) : megabytes_{megabytes_of_all} { ++count_; }
    ~ReportQuota() { --count_; }
    ReportQuota(const ReportQuota&) = delete;
    ReportQuota& operator=(const ReportQuota&) = delete;

    [[nodiscard]] std::uint64_t bytes() const;

private:
    static inline std::atomic<int> count_{0};
    double megabytes_;
};

}  // namespace dynaplan::app
