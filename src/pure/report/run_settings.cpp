#include "report/run_settings.hpp"

#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/fields/pool_fields.hpp"

namespace dynaplan::report {

namespace {

std::optional<double> number_of(const FieldValue& v) {
    if (const auto* n = std::get_if<double>(&v)) return *n;
    if (const auto* n = std::get_if<std::int64_t>(&v)) return static_cast<double>(*n);
    return std::nullopt;
}

std::optional<std::int64_t> count_of(const FieldValue& v) {
    const auto* n = std::get_if<std::int64_t>(&v);
    return n != nullptr ? std::optional{*n} : std::nullopt;
}

std::string word_of(const FieldValue& v) {
    const auto* text = std::get_if<std::string>(&v);
    return text != nullptr ? *text : std::string{};
}

void set_one(RunSettings& s, std::string_view name, const FieldValue& v) {
    const std::optional<double> number = number_of(v);
    const auto millis = [&] { return number ? std::optional{Millis{*number}} : std::nullopt; };
    const auto gpus = [&] {
        const auto n = count_of(v);
        return n && *n >= 0 ? std::optional{Gpus{*n}} : std::nullopt;  // negative: unlimited
    };
    if (name == "preset") s.preset = word_of(v);
    if (name == "model_name") s.model = word_of(v);
    if (name == "namespace") s.name_space = word_of(v);
    if (name == "scrape.targets") s.scraped = s.scraped || v == FieldValue{true};
    if (name == "advisory") s.advisory = v == FieldValue{true};
    if (name == "enable_load_scaling") s.load_scaling = v == FieldValue{true};
    if (name == "ttft") s.configured_ttft = millis();
    if (name == "itl") s.configured_itl = millis();
    if (name == "measure_only") s.measure_only = v == FieldValue{true};
    if (name == "ttft" || name == "measure_only") s.ttft = s.measure_only ? std::nullopt : s.configured_ttft;
    if (name == "itl" || name == "measure_only") s.itl = s.measure_only ? std::nullopt : s.configured_itl;
    if (name == "slo_attainment") s.slo_attainment = number;
    if (name == "max_gpu_budget") s.budget = gpus();
    if (name == "forecast_quantile") s.forecast_quantile = number;
    if (name == "load_adjustment_interval" && number) s.load_interval = Seconds{*number};
    if (name == "throughput_adjustment_interval" && number) s.throughput_interval = Seconds{*number};
    if (name == "prefill_engine_num_gpu") s.capabilities.prefill.num_gpu = gpus();
    if (name == "decode_engine_num_gpu") s.capabilities.decode.num_gpu = gpus();
    if (const auto setting = pool_setting(name); setting && name.ends_with(".gpus") && gpus())
        s.pool_gpus[std::string{setting->pool}] = *gpus();
    if (name == "mode") {
        for (const Mode m : {Mode::disagg, Mode::prefill, Mode::decode, Mode::agg}) {
            if (to_string(m) == word_of(v)) s.mode = m;
        }
    }
    for (const Role role : all_roles) {
        if (name == "capabilities." + std::string{to_string(role)} + ".max_kv_tokens")
            s.capabilities[role].max_kv_tokens = count_of(v);
    }
}

void flatten(const nlohmann::json& object, const std::string& prefix, int depth,
             std::vector<NamedValue>& out) {
    constexpr int depth_most = 4;  // the configuration has no deeper sections
    for (const auto& [key, value] : object.items()) {
        const std::string name = prefix + key;
        if (value.is_object() && depth < depth_most) flatten(value, name + ".", depth + 1, out);
        if (value.is_array() && key == "targets")
            out.emplace_back("scrape.targets", !value.empty());  // also of a pool
        if (value.is_array() && name == "pools") {
            for (const nlohmann::json& pool : value) {
                if (pool.contains("name") && pool["name"].is_string())
                    flatten(pool, pool_setting_name(pool["name"].get<std::string>(), ""), depth + 1, out);
            }
        }
        if (value.is_null()) out.emplace_back(name, FieldValue{});
        if (value.is_boolean()) out.emplace_back(name, value.get<bool>());
        if (value.is_number_integer()) out.emplace_back(name, value.get<std::int64_t>());
        if (value.is_number_float()) out.emplace_back(name, value.get<double>());
        if (value.is_string()) out.emplace_back(name, value.get<std::string>());
    }
}

}  // namespace

void RunSettings::set(std::span<const NamedValue> values) {
    for (const auto& [name, value] : values) {
        // A `config` event may use August's names.
        const Field* field = find_field(name);
        set_one(*this, field != nullptr ? field->path() : name, value);
    }
}

std::vector<NamedValue> values_in_json(std::string_view config) {
    std::vector<NamedValue> out;
    const auto document = nlohmann::json::parse(config, nullptr, false);
    if (document.is_object()) flatten(document, "", 0, out);
    return out;
}

}  // namespace dynaplan::report
