#include "runtime/api/outcomes_json.hpp"

#include "explain/attainment.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/step/json_effect.hpp"

namespace dynaplan::runtime {

std::string measured_json(const std::optional<DiagnosticsReport>& report) {
    if (!report || !report->measured) return "null";
    std::string out;
    wire::append_measured_json(out, *report->measured);
    return out;
}

std::string attainment_json(const std::optional<DiagnosticsReport>& report) {
    std::string out;
    wire::JsonWriter w{out};
    w.begin_object();
    for (const Role role : all_roles) {
        const auto attainment = report ? explain::attainment_of(*report, role) : std::nullopt;
        if (!attainment) continue;
        w.key(to_string(role)).begin_object().member("source", to_string(attainment->source));
        w.member_or_null("value", attainment->value).member_or_null("estimated", attainment->estimated);
        w.end_object();
    }
    w.end_object();
    return out;
}

std::optional<std::string> stages_json(const std::optional<DiagnosticsReport>& report) {
    std::string out;
    wire::JsonWriter w{out};
    w.begin_object();
    bool any = false;
    for (const Role role : all_roles) {
        if (!report || !report->why.role[role] || !report->why.role[role]->stages) continue;
        std::string stages;
        wire::append_stages_json(stages, *report->why.role[role]->stages);
        w.key(to_string(role)).raw(stages);
        any = true;
    }
    w.end_object();
    return any ? std::optional{out} : std::nullopt;
}

}  // namespace dynaplan::runtime
