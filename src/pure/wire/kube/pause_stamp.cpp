#include "wire/kube/pause_stamp.hpp"

#include <utility>

#include "wire/base/json_at_path.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::string_view by_operator = "operator";

void write_order(JsonWriter& w, const PauseOrder& order) {
    w.member("serial", order.serial).member_if("value", order.value).member_if("ended", order.ended);
}

void write_version(JsonWriter& w, const PodVersion& version) {
    if (!version.digest.empty()) w.member("template", version.digest);
    if (version.revision > 0) w.member("revision", version.revision);
}

void write_stamp(JsonWriter& w, const PauseStamp& stamp) {
    write_order(w.begin_object(), stamp.order);
    write_version(w, stamp.version);
    w.end_object();
}

std::optional<PauseOrder> order_in(const nlohmann::json& object) {
    constexpr std::int64_t highest_serial = std::int64_t{1} << 62;  // leaves room for later orders
    const std::int64_t serial = count_at(object, {"serial"}).value_or(0);
    if (serial == 0 || serial > highest_serial) return std::nullopt;
    return PauseOrder{serial, text_at(object, {"value"}), text_at(object, {"ended"})};
}

PodVersion version_in(const nlohmann::json& object) {
    return {text_at(object, {"template"}).value_or(""), count_at(object, {"revision"}).value_or(0)};
}

std::optional<PauseStamp> stamp_in(const nlohmann::json& object) {
    const std::optional<PauseOrder> order = order_in(object);
    if (!order) return std::nullopt;
    return PauseStamp{*order, version_in(object)};
}

}  // namespace

std::string stamp_text(const PauseStamp& stamp) {
    std::string text;
    JsonWriter w{text};
    write_stamp(w, stamp);
    return text;
}

std::optional<PauseStamp> read_stamp(std::string_view text) {
    return text.empty() ? std::nullopt : stamp_in(json_of(text));
}

std::string pause_record_text(const std::vector<RememberedPause>& pauses) {
    std::string text;
    if (pauses.empty()) return text;
    JsonWriter w{text};
    w.begin_object().key("objects").begin_array();
    for (const RememberedPause& pause : pauses) {
        w.begin_object().member("name", pause.object).member("role", to_string(pause.role));
        write_order(w, pause.order);
        w.member_if("declared", pause.declared);
        if (!pause.doubt.empty()) w.member("doubt", pause.doubt);
        if (pause.by_operator) w.member("by", by_operator);
        if (const std::optional<PauseSighting>& seen = pause.seen) {
            w.key("seen").begin_object().member("uid", seen->uid).member_if("value", seen->value);
            write_version(w, seen->version);
            if (seen->stamp) write_stamp(w.key("stamp"), *seen->stamp);
            w.end_object();
        }
        w.end_object();
    }
    w.end_array().end_object();
    return text;
}

std::vector<RememberedPause> read_pause_record(std::string_view text) {
    std::vector<RememberedPause> pauses;
    const nlohmann::json record = json_of(text);
    for (const nlohmann::json& item : items_at(record, {"objects"})) {
        const auto name = text_at(item, {"name"});
        const auto role = role_from(text_at(item, {"role"}).value_or(""));
        const auto order = order_in(item);
        if (!name || !role || !order) continue;
        RememberedPause pause{*name, *role, *order, std::nullopt, text_at(item, {"declared"})};
        pause.doubt = text_at(item, {"doubt"}).value_or("");
        pause.by_operator = text_at(item, {"by"}) == by_operator;
        if (const nlohmann::json* seen = at_path(item, {"seen"})) {
            pause.seen = PauseSighting{text_at(*seen, {"value"}), stamp_in(value_at(*seen, {"stamp"})),
                                       version_in(*seen), text_at(*seen, {"uid"}).value_or("")};
        }
        pauses.push_back(std::move(pause));
    }
    return pauses;
}

}  // namespace dynaplan::wire
