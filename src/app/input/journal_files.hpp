// The segments of a journal that a command line names, in the order in which they were written.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/result.hpp"

namespace dynaplan::app {

// A segment is 256 MB by default; one that is larger than this was not written by us.
inline constexpr std::uint64_t journal_segment_bytes_max = std::uint64_t{8} << 30U;

struct JournalSegment {
    std::string path;
    std::uint64_t number = 0;
};

// The deployments whose journals are in this directory; empty if it is a journal itself.
std::vector<std::string> deployments_in(const std::string& path);

// Returns the segments of a journal directory, or the path itself if it is not a directory.
Result<std::vector<std::string>> expand_journal_directory(const std::string& path);

// Of folders those in them, of globs what they match. An error: a file that is no journal, a folder without
// one, the journals of several deployments.
Result<std::vector<JournalSegment>> find_journal(const std::vector<std::string>& given);

}  // namespace dynaplan::app
