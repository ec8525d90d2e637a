#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "wire/kube/pause.hpp"
#include "wire/kube/pause_annotations.hpp"

namespace dynaplan::fuzz {

std::string try_pause(std::string_view text) {
    if (wire::misspelt_pause_names({std::string{text}}).size() > 1) return "more names than were given";
    const auto read = [](std::string_view value) {
        return wire::read_pause(value, Role::decode, "a test", TimePoint{});
    };
    const auto pause = read(text);
    if (!pause) return "";
    if (pause->unreadable) return pause->pins() ? "an unreadable pin" : one_line_problem(pause->message);
    const auto again = read(wire::pause_text(*pause));
    return again && (again->unreadable || again->pinned == pause->pinned) ? "" : "does not read back";
}

}  // namespace dynaplan::fuzz
