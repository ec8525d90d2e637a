// From file, flags and environment to the effective configuration. Precedence: flag, file, environment,
// preset. Every problem is found in one pass and reported with its place: "planner.yaml:3: ttft: must be
// above 0, not -1".
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "app/config/config_app.hpp"
#include "app/config/config_table.hpp"
#include "budget/quotas.hpp"

namespace dynaplan::app {

// The environment, handed in so that tests give their own. A variable that is set but empty counts as not
// set.
using Environment = std::function<std::optional<std::string>(std::string_view)>;
Environment process_environment();
Environment no_environment();

// One setting from the command line. `flag` is how it was written ("--ttft", "--set ttft"), for messages.
struct Override {
    std::string flag;
    std::string field;  // dotted name or alias
    std::string value;
};

struct ConfigRequest {
    std::optional<std::string> config;  // the value of --config: a file or inline JSON
    std::vector<Override> overrides;
    Environment environment = no_environment();
    // Whether traffic reaches the planner in a way that the configuration does not show: step protocol lines,
    // a journal. A metric_pulling_prometheus_endpoint or traffic.scrape_urls that are given count anyway.
    bool traffic_source = false;
    bool allow_unknown = false;  // unknown fields become warnings
    // Which of `deployments` is meant, where the configuration has several.
    std::optional<std::string> deployment = std::nullopt;
    // How many the process runs besides those of the document. They all share the room for journals.
    std::int64_t other_deployments = 0;
};

// What a deployment is among the others of its process (config_deployments.hpp). Counts are GPUs, negative:
// unlimited, or none.
struct DeploymentShare {
    std::string name;
    std::int64_t among = 1;  // deployments
    double weight = 1.0;     // what its lost requests count
    std::optional<std::int64_t> own_most_gpus;
    std::int64_t most_gpus = -1;  // of all together
    std::int64_t least_gpus = -1;
    std::optional<std::string> journal_dir;  // in which each has a folder
    budget::Quotas quotas{};
    bool discovered = false;  // by its label
    // As journal_dir.
    std::string decisions_dir{};
    std::string reports_dir{};
};

struct Origin {
    enum class Kind : std::uint8_t { standard, preset, environment, file, flag };
    Kind kind = Kind::standard;
    std::string place;  // "planner.yaml:3", "--ttft", "PROMETHEUS_ENDPOINT"; empty for a default
    int line = 0;       // of the file
    std::string name;   // as it was written
};

struct LoadedConfig {
    AppConfig config;
    std::optional<DeploymentShare> share;  // only where the configuration has `deployments`
    // The GPUs of a replica as Kubernetes has told them, by pool, or by role without pools.
    std::map<std::string, std::int64_t, std::less<>> workload_gpus;
    std::optional<std::string> unwritable_journal;  // the default folder, if `serve` has had to give it up
    std::vector<std::string> problems;              // not empty: use nothing of the rest, exit 2
    std::vector<std::string> warnings;
    std::map<std::string, Origin>
        origins;  // by canonical name, of the fields that are not at a plain default
    [[nodiscard]] bool ok() const { return problems.empty(); }
};

LoadedConfig load_config(const ConfigRequest&);

}  // namespace dynaplan::app
