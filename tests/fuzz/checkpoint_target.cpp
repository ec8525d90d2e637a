#include <cstring>
#include <vector>

#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "support/trained_planner.hpp"

namespace dynaplan::fuzz {

namespace {

std::string check(std::string_view state) {
    auto planner = plan::Planner::load(state);
    if (!planner) return one_line_problem(planner.error().message);
    const std::string saved = planner->save();
    auto again = plan::Planner::load(saved);
    if (!again) return "a saved state does not load: " + again.error().message;
    return again->save() == saved ? "" : "a state changes when it is loaded and saved";
}

// Byte 0 selects a valid checkpoint of this program. Each further group of 4 bytes is an offset of 3 bytes
// and a mask to flip there. This reaches every section, whatever its current layout.
std::string edited_checkpoint(std::string_view edits) {
    static const std::vector<std::string> valid{trained::planner(Preset::dynaplan, Mode::agg).save(),
                                                trained::planner(Preset::dynaplan, Mode::disagg).save(),
                                                trained::planner(Preset::dynamo, Mode::agg).save(),
                                                trained::planner(Preset::dynamo, Mode::disagg).save()};
    std::string state = valid[static_cast<unsigned char>(edits[0]) % valid.size()];
    for (std::size_t i = 1; i + 4 <= edits.size(); i += 4) {
        std::uint32_t offset = 0;
        std::memcpy(&offset, &edits[i], 3);
        char& byte = state[offset % state.size()];
        byte = static_cast<char>(byte ^ edits[i + 3]);
    }
    return state;
}

}  // namespace

std::string try_checkpoint(std::string_view bytes) {
    if (std::string problem = check(bytes); !problem.empty() || bytes.empty()) return problem;
    return check(edited_checkpoint(bytes));
}

}  // namespace dynaplan::fuzz
