#include "app/models/stored_models.hpp"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "wire/base/json_writer.hpp"

namespace dynaplan::app {
namespace {

constexpr std::int64_t stored_models_version = 2;  // version 1 has no `gpus`
constexpr double most_stored_gpus = 1e9;

void write_texts(wire::JsonWriter& w, std::string_view key, const std::vector<std::string>& texts) {
    w.key(key).begin_array();
    for (const std::string& text : texts) w.value(text);
    w.end_array();
}

std::int64_t unix_seconds(TimePoint at) { return static_cast<std::int64_t>(seconds_of(at)); }

std::optional<TimePoint> stored_time(const nlohmann::json& item, const char* key) {
    constexpr double latest = 1e12;
    if (!item.contains(key)) return std::nullopt;
    return at_seconds(std::clamp(item.at(key).get<double>(), 0.0, latest));
}

// Throws if a member is missing, or has another type.
ModelRecord stored_record(const nlohmann::json& item) {
    using Texts = std::vector<std::string>;
    ModelRecord record{item.at("name").get<std::string>(),
                       item.at("source") == "label" ? ModelSource::label : ModelSource::file,
                       item.at("namespace").get<std::string>(), item.at("workloads").get<Texts>(),
                       item.at("objects").get<Texts>()};
    record.has_run = true;
    record.was_scaled = item.at("was_scaled").get<bool>();
    record.last_held =
        Gpus{static_cast<std::int64_t>(std::clamp(item.value("gpus", 0.0), 0.0, most_stored_gpus))};
    record.stopped_at = stored_time(item, "stopped_at");
    if (const auto at = stored_time(item, "removed_at"))
        record.removal = {*at, item.at("cause").get<std::string>(), item.at("intended").get<bool>(),
                          item.at("certain").get<bool>()};
    return record;
}

}  // namespace

std::string stored_models_json(const ModelTable::Records& records) {
    std::string text;
    wire::JsonWriter w{text};
    w.begin_object().member("version", stored_models_version).key("models").begin_array();
    for (const auto& [name, record] : records) {
        if (!record.has_run) continue;
        w.begin_object().member("name", name).member("source", to_string(record.source));
        w.member("namespace", record.name_space).member("was_scaled", record.was_scaled);
        write_texts(w, "workloads", record.workloads);
        write_texts(w, "objects", record.objects);
        if (record.last_held > Gpus{0}) w.member("gpus", record.last_held.count());
        if (record.stopped_at) w.member("stopped_at", unix_seconds(*record.stopped_at));
        if (record.removal) {
            w.member("removed_at", unix_seconds(record.removal->at)).member("cause", record.removal->cause);
            w.member("intended", record.removal->is_intended).member("certain", record.removal->is_certain);
        }
        w.end_object();
    }
    w.end_array().end_object();
    return text + '\n';
}

std::optional<std::vector<ModelRecord>> parse_stored_models(std::string_view text) {
    try {
        const nlohmann::json root = nlohmann::json::parse(text);
        if (root.at("version") != 1 && root.at("version") != stored_models_version) return std::nullopt;
        std::vector<ModelRecord> records;
        for (const nlohmann::json& item : root.at("models")) records.push_back(stored_record(item));
        return records;
    } catch (const nlohmann::json::exception&) {
        return std::nullopt;
    }
}

std::vector<ModelRecord> records_of(const std::vector<wire::ManagedWorkload>& accepted,
                                    const std::string& home) {
    std::vector<ModelRecord> records;
    for (const LabelledModel& model : models_of(accepted, home)) {
        const DesiredModel named = desired_model_of(model);
        ModelRecord& record = records.emplace_back(ModelRecord{named.name});
        note_desired(record, named);
        record.has_run = true;
    }
    return records;
}

}  // namespace dynaplan::app
