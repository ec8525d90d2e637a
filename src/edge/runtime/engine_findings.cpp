#include "runtime/engine_findings.hpp"

#include <cmath>
#include <utility>

namespace dynaplan::runtime {

EngineLengths engine_lengths(const std::optional<DiagnosticsReport>& report) {
    EngineLengths lengths;
    if (!report) return lengths;
    for (const Role role : all_roles) {
        const auto& why = report->why.role[role];
        if (!why || !why->stages) continue;
        if (!lengths.isl) lengths.isl = why->stages->demand.isl;
        if (role == Role::decode) lengths.osl = why->stages->demand.osl;
    }
    return lengths;
}

void WrongLimitLog::update(RoleName role, const CapacityResult& capacity, std::vector<NewsLine>& lines) {
    for (const auto& [name, wrong] : {std::pair{"max_num_seqs", capacity.wrong_max_num_seqs},
                                      {"max_num_batched_tokens", capacity.wrong_max_num_batched_tokens}}) {
        if (!wrong) continue;
        const auto whole = [](double n) { return std::to_string(std::llround(n)); };
        const std::string given = role.prefix() + name + " is given as " + whole(wrong->given);
        if (!logged_.insert(given).second) continue;
        std::string text = given;
        text += wrong->seen > wrong->given ? ", but an engine has run at least "
                                           : ", but requests wait beside batches of ";
        text += whole(wrong->seen) + ", so the planner goes by the engines. Correct or remove capabilities." +
                std::string{to_string(role.role)} + "." + name;
        lines.push_back({true, std::move(text)});
    }
}

}  // namespace dynaplan::runtime
