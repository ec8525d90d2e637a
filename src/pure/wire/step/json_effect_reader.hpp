// Effects out of their JSON lines: what a journal recorded, for whoever wants to show it without running the
// planner again (the report). The writer is json_effect.hpp.
//
// Lenient, unlike the readers of input: a journal may have been written by another version of the program.
// Unknown keys are skipped, and a field that is absent, null or of another type is not known.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "core/effect.hpp"
#include "core/result.hpp"

namespace dynaplan::wire {

class DomParser;

// Reads lines one after the other and keeps its buffers. One thread at a time.
class EffectLineReader {
public:
    EffectLineReader();
    ~EffectLineReader();
    EffectLineReader(EffectLineReader&&) noexcept;
    EffectLineReader& operator=(EffectLineReader&&) noexcept;

    // `why` of a scale_to is left empty: why() has it as it was written, with all that its writer knew. Fails
    // for what is no JSON object, and for an effect without a name that is known here or without a time.
    [[nodiscard]] Result<Effect> read(std::string_view line);
    // JSON of the last scale_to's explanation; empty when the last effect had none.
    [[nodiscard]] const std::string& why() const { return why_; }

private:
    std::unique_ptr<DomParser> parser_;
    std::string why_;
};

}  // namespace dynaplan::wire
