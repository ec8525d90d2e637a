// Finding rows by name, and the name that a misspelt one most likely meant.
#include <algorithm>
#include <map>

#include "core/edit_distance.hpp"
#include "core/fields/config_field.hpp"
#include "core/fields/config_field_row.hpp"
#include "core/text.hpp"

namespace dynaplan {
namespace {

// No field name is longer than this; a longer text is not a slip, and comparing it would cost.
constexpr std::size_t name_max = 96;

// Skips the comparison, and returns most + 1, if the lengths alone differ by more than `most`.
std::size_t edits(std::string_view a, std::string_view b, std::size_t most) {
    return a.size() > b.size() + most || b.size() > a.size() + most ? most + 1 : edit_distance(a, b);
}

// '-' and upper case are slips of the shift key, not other names.
std::string normalised(std::string_view name) {
    std::string out = ascii_lower(name);
    std::ranges::replace(out, '-', '_');
    return out;
}

std::string_view last_part(std::string_view dotted) {
    const auto dot = dotted.rfind('.');
    return dot == std::string_view::npos ? dotted : dotted.substr(dot + 1);
}

std::vector<Field> all_rows() {
    std::vector<Field> all;
    for (const auto& part : {fields::top_level_rows(), fields::policy_rows(), fields::capability_rows()}) {
        all.insert(all.end(), part.begin(), part.end());
    }
    return all;
}

}  // namespace

std::string FieldInfo::path() const {
    return section.empty() ? std::string{name} : std::string{section} + "." + std::string{name};
}

std::span<const Field> planner_fields() {
    static const std::vector<Field> rows = all_rows();
    return rows;
}

const Field* find_field(std::string_view dotted_name) {
    static const auto by_name = [] {
        std::map<std::string, const Field*, std::less<>> names;
        for (const Field& f : planner_fields()) {
            names.emplace(f.path(), &f);
            for (const auto alias : f.aliases) names.emplace(alias, &f);
        }
        return names;
    }();
    const auto found = by_name.find(dotted_name);
    return found == by_name.end() ? nullptr : found->second;
}

std::string nearest_name(std::string_view wrong, std::span<const std::string> candidates) {
    if (wrong.empty() || wrong.size() > name_max) return {};
    const std::string name = normalised(wrong);
    const auto near_enough = std::max<std::size_t>(1, name.size() / 3);
    const std::string_view own_part = last_part(name);
    std::string best;
    std::size_t best_edits = near_enough + 1;
    for (const std::string& candidate : candidates) {
        std::size_t distance = edits(name, candidate, near_enough);
        // The same last part in another section counts as one edit: the field exists, but not there.
        const std::string_view part = last_part(candidate);
        if (part.size() < candidate.size() || own_part.size() < name.size()) {
            const std::size_t most = own_part.size() / 4;
            const std::size_t parts = edits(own_part, part, most);
            if (parts <= most) distance = std::min(distance, parts + 1);
        }
        if (distance < best_edits) {
            best = candidate;
            best_edits = distance;
        }
    }
    return best;
}

std::string nearest_field(std::string_view wrong) {
    static const auto names = [] {
        std::vector<std::string> all;
        for (const Field& f : planner_fields()) {
            all.push_back(f.path());
            for (const auto alias : f.aliases) all.emplace_back(alias);
        }
        return all;
    }();
    return nearest_name(wrong, names);
}

}  // namespace dynaplan
