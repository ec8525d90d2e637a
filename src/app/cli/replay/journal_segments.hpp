// The segments of a journal, which a replay reads several times. Each time sees the same bytes, even while
// `serve` writes to the journal.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "app/input/mapped_segment.hpp"
#include "core/event.hpp"
#include "wire/journal/journal_reader.hpp"

namespace dynaplan::app {

struct OpenSegment {
    std::string path;
    MappedSegment file;
};

// In the order in which they were written. A file without a readable header comes last. Appends to `problems`
// for each file that cannot be read.
std::vector<OpenSegment> open_segments(std::vector<InputFile>&, std::vector<std::string>& problems);

// Empty if the segments can be sized together: they have one mode, and each begins after the one before.
std::string mixture_problem(const std::vector<OpenSegment>&);

// The events of a journal, as a replay::EventSource. It skips damage, which the replay has reported.
class JournalEvents {
public:
    explicit JournalEvents(std::vector<OpenSegment>& segments) : segments_{segments} {}

    // The index is 0 to begin again, and else one more than in the last call.
    bool read(std::size_t index, Event& out);

private:
    void leave_segment();

    std::vector<OpenSegment>& segments_;
    std::size_t next_ = 0;  // the segment after that of the reader
    std::optional<wire::JournalReader> reader_;
};

}  // namespace dynaplan::app
