// What a report has to know of a run's configuration: targets, budget, GPUs. It comes as named values, be
// they from a journal's header, a `config` event or the live configuration; names that say nothing to a
// report are passed over, so that a journal of another version is no obstacle.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/capabilities.hpp"
#include "core/fields/config_field.hpp"
#include "core/role.hpp"
#include "core/units.hpp"

namespace dynaplan::report {

struct RunSettings {
    std::string preset;
    std::string model;  // model_name, where it is given
    std::string name_space;
    std::optional<Mode> mode;
    bool scraped = false;  // the engines are no Dynamo workers, and have no namespace
    bool advisory = false;
    bool load_scaling = true;
    bool measure_only = false;
    std::optional<Millis> ttft;  // targets; empty under measure_only
    std::optional<Millis> itl;
    std::optional<Millis> configured_ttft;
    std::optional<Millis> configured_itl;
    std::optional<double> slo_attainment;  // percent
    std::optional<Gpus> budget;            // empty: unlimited, or not known
    std::optional<double> forecast_quantile;
    Seconds load_interval{5.0};
    Seconds throughput_interval{180.0};
    PerRole<Capabilities> capabilities;     // only max_kv_tokens, and num_gpu from *_engine_num_gpu
    std::map<std::string, Gpus> pool_gpus;  // of one replica, by pool, where it is configured

    void set(std::span<const NamedValue>);
};

// The scalars of a configuration written as JSON, sections as dotted names; lists are left out, but
// scrape.targets gives whether it has entries, and pools give pools.NAME.FIELD. Empty for what is no JSON
// object.
std::vector<NamedValue> values_in_json(std::string_view config);

}  // namespace dynaplan::report
