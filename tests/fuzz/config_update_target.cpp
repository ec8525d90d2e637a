#include <string>
#include <variant>

#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/step/config_update.hpp"

namespace dynaplan::fuzz {

namespace {

std::string written(const wire::ConfigUpdate& update) {
    std::string out;
    wire::JsonWriter w{out};
    w.begin_object().member("instance_id", update.instance_id).member("request_id", update.request_id);
    w.member("expected_revision", update.expected_revision).member("cold_start", update.cold_start);
    w.member_or_null("warmup_trace", update.warmup_trace).key("config").begin_object();
    for (const auto& [name, value] : update.config) {
        if (const auto* text = std::get_if<std::string>(&value)) {
            w.member(name, *text);
        } else {
            w.key(name).raw(text_of(value));
        }
    }
    w.end_object().end_object();
    return out;
}

}  // namespace

std::string try_config_update(std::string_view body) {
    const auto update = wire::parse_config_update(body);
    if (!update) return one_line_problem(update.error().message);
    for (const NamedValue& setting : update->config) {
        if (!find_field(setting.first)->while_running) return setting.first + " cannot change at run time";
    }
    const auto again = wire::parse_config_update(written(*update));
    return again && *again == *update ? "" : "does not read back: " + written(*update);
}

}  // namespace dynaplan::fuzz
