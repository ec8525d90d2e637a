
#include "app/cli/operate/command_control.hpp"

#include <cstdio>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/operate/planner_client.hpp"
#include "app/config/config_value.hpp"
#include "core/fields/config_field.hpp"
#include "core/role_name.hpp"
#include "wire/base/percent.hpp"

namespace dynaplan::app {

namespace {

using nlohmann::ordered_json;

int refuse(int code, const std::string& why) { return tell_failure("control", why, code); }

// A value as JSON where it is some, else as a text: 400, true, null, disagg.
ordered_json value_of(const std::string& text) {
    ordered_json value = ordered_json::parse(text, nullptr, false);
    return value.is_discarded() ? ordered_json(text) : value;
}

std::string explanation_text(const ordered_json& answer, bool stages) {
    std::string out;
    const auto append = [&out](const ordered_json& object, const char* key, const std::string& prefix) {
        for (const std::string& line : object.value(key, std::vector<std::string>{}))
            out += prefix + line + "\n";
    };
    const ordered_json roles = answer.value("roles", ordered_json::object());
    const Mode mode = answer.value("mode", "") == "agg" ? Mode::agg : Mode::disagg;
    for (const Role role : all_roles) {
        const auto found = roles.find(std::string{to_string(role)});
        if (found == roles.end()) continue;
        const ordered_json& about = *found;
        out += RoleName{mode, role}.prefix() + about.value("conclusion", "") + "\n";
        append(about, "findings", "  ");
        append(about, stages ? "lines" : "summary", "  ");
    }
    append(answer, "warnings", "warning: ");
    if (answer.value("advisory", false) && !answer.value("measure_only", false))
        out += "Advisory mode is on: no decisions are published. Set advisory to false to scale.\n";
    return out;
}

std::string settings_text(const ordered_json& answer) {
    std::string out;
    for (const auto& [name, value] : answer.items()) {
        const Field* field = find_field(name);
        const bool as_word = field != nullptr && !field->zero_word.empty() && value == 0;
        out += name + "=" + (as_word ? std::string{field->zero_word} : value.dump()) + "\n";
    }
    return out;
}

std::string schedules_text(const ordered_json& answer) {
    std::string out;
    for (const ordered_json& schedule : answer.value("schedules", ordered_json::array())) {
        out += schedule.value("name", "") + ":";
        for (const auto& [name, value] : schedule.items()) {
            const bool plain = value.is_string() && name != "cron";
            if (name != "name") out += " " + name + "=" + (plain ? value.get<std::string>() : value.dump());
        }
        out += "\n";
    }
    if (out.empty()) out = "no schedules\n";
    for (const std::string& line : answer.value("warnings", std::vector<std::string>{}))
        out += "warning: " + line + "\n";
    return out;
}

void warn_about_unit(const std::string& name, const std::string& value) {
    const Field* field = find_field(name);
    if (field == nullptr) return;
    const std::string warning = unit_warning(*field, value);
    if (!warning.empty()) std::fprintf(stderr, "warning: %s: %s\n", name.c_str(), warning.c_str());
}

}  // namespace

int run_control(const ControlOptions& options) {
    ordered_json changes = ordered_json::object();
    for (const std::string& change : options.changes) {
        const std::size_t equals = change.starts_with("pools.") ? change.rfind('=') : change.find('=');
        if (equals == 0 || equals == std::string::npos)
            return refuse(exit_code::usage, "'" + change + "': expected FIELD=VALUE, for example ttft=400");
        changes[change.substr(0, equals)] = value_of(change.substr(equals + 1));
        warn_about_unit(change.substr(0, equals), change.substr(equals + 1));
    }
    const auto place = planner_place(options.place);
    if (!place) return refuse(exit_code::usage, place.error().message);
    const auto& event = options.add_schedule ? options.add_schedule : options.remove_schedule;
    const bool schedules = event || options.list_schedules;
    std::string target = options.explain ? "/v1/explain" : schedules ? "/v1/schedules" : "/v1/config";
    if (event) target += "/" + wire::percent_encoded(*event, wire::Kept::url_unreserved);
    std::string method = options.remove_schedule ? "DELETE" : "GET";
    std::string body;
    if (options.add_schedule || !changes.empty()) {
        method = event ? "PUT" : "PATCH";
        body = changes.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
    }
    const PlannerAnswer answer = send_to_planner(*place, method, target, body);
    if (!answer) return refuse(answer.error().exit_code, answer.error().message);
    print_output(options.explain ? explanation_text(*answer, options.stages)
                 : schedules     ? schedules_text(*answer)
                                 : settings_text(*answer));
    return exit_code::done;
}

}  // namespace dynaplan::app
