// Turns events, effects and state into journal bytes (wire/journal/journal.hpp). Only bytes: files, rotation
// and fsync are edge/observe's.
//
// All functions append to `out`. What they append must reach the segment whole and in order, since an FPM
// refers to an engine named earlier in the segment: whoever cannot keep up drops the event before it comes
// here, and notes the count. One thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/effect.hpp"
#include "core/event.hpp"
#include "core/key_table.hpp"
#include "wire/journal/journal.hpp"

namespace dynaplan::wire {

class JournalWriter {
public:
    // Begins a segment; a checkpoint should follow at once. Forgets the engines named in the last segment.
    void append_header(std::string& out, const JournalHeader&);
    void append_checkpoint(std::string& out, TimePoint, std::string_view planner_state,
                           std::string_view coordinator_state);
    // An FPM of an engine that the segment knows allocates nothing but room in `out`. Numbers of other events
    // must be finite (json_event.hpp).
    void append_event(std::string& out, const Event&);
    void append_effect(std::string& out, const Effect&);
    // One that is a line of JSON already.
    void append_line(std::string& out, std::string_view line);
    void append_note(std::string& out, TimePoint, JournalNote, std::uint64_t count,
                     std::string_view text = {});
    static void append_block(std::string& out, std::string_view compressed);

private:
    struct Engine {
        Role role{};
        EngineKey key;
    };

    std::uint64_t engine_index(std::string& out, const FpmArrived&);

    std::vector<Engine> engines_;  // by their index in this segment
    KeyTable table_;               // of engines_
    std::string body_;             // of the record under construction
};

}  // namespace dynaplan::wire
