#include "wire/step/json_effect_compare.hpp"

#include "wire/base/dom_parser.hpp"

namespace dynaplan::wire {

namespace {

using simdjson::SUCCESS;
using simdjson::dom::element;

bool contained(element recorded, element replayed) {
    if (recorded.type() != replayed.type()) return false;
    if (simdjson::dom::object members; recorded.get(members) == SUCCESS) {
        for (const auto member : members) {
            element other;
            if (replayed[member.key].get(other) != SUCCESS) return false;
            // The wording of an error may change between releases.
            if (member.key != "message" && !contained(member.value, other)) return false;
        }
        return true;
    }
    if (simdjson::dom::array items; recorded.get(items) == SUCCESS) {
        std::size_t i = 0;
        for (const element item : items) {
            element other;
            if (replayed.at(i++).get(other) != SUCCESS || !contained(item, other)) return false;
        }
        return replayed.at(i).error() != SUCCESS;
    }
    return simdjson::minify(recorded) == simdjson::minify(replayed);
}

}  // namespace

bool effect_matches(std::string_view recorded, std::string_view replayed) {
    if (recorded == replayed) return true;
    DomParser recorded_parser;
    DomParser replayed_parser;
    element before;
    element now;
    if (recorded_parser.parse(recorded).get(before) != SUCCESS) return false;
    if (replayed_parser.parse(replayed).get(now) != SUCCESS) return false;
    // These are never additions. `cancels` is written only when true, so its absence is part of a decision.
    for (const char* key : {"t", "effect", "cancels"}) {
        if (before[key].error() != now[key].error()) return false;
    }
    return contained(before, now);
}

}  // namespace dynaplan::wire
