#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "app/config/annotations.hpp"
#include "app/config/config_describe.hpp"
#include "app/config/config_pools.hpp"
#include "config_reference.hpp"
#include "core/algorithm_choice.hpp"

namespace dynaplan::app {
namespace {

std::string code(const std::string& text) { return "`" + text + "`"; }

// A bar would end the cell.
std::string cell(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (c == '|') out += '\\';
        out += c;
    }
    return out;
}

// The values of an enumeration, or the unit and range of a number. The schema has the exact types.
std::string values_text(const FieldInfo& f) {
    std::string out;
    const auto add = [&out](const std::string& part) { out += (out.empty() ? "" : ", ") + part; };
    for (const auto value : f.values) add(code(std::string{value}));
    if (f.type != FieldType::enumeration) add(std::string{f.unit.empty() ? to_string(f.type) : f.unit});
    if (f.minimum && *f.minimum > -1e6) {
        const std::string least = (f.above_minimum ? ">" : "") + text_of(*f.minimum);
        if (f.maximum && *f.maximum < 1e6)
            add(least + "..." + text_of(*f.maximum));
        else
            add((f.above_minimum ? "" : "≥") + least);
    }
    if (!f.zero_word.empty()) add(code(std::string{f.zero_word}));
    return out;
}

std::string default_text(const FieldInfo& f, const FieldValue& v) {
    const FieldValue written = written_form(f, v);
    const auto* text = std::get_if<std::string>(&written);
    if ((text != nullptr && text->empty()) || text_of(written) == "null") return "";
    return code(text_of(written));
}

// The defaults that depend on more than the preset.
std::string planner_default(const Field& f, Preset preset) {
    if (f.section.empty() && f.name == "enable_throughput_scaling" && preset == Preset::dynaplan) {
        return "`true` with a traffic source, otherwise `false`";
    }
    if (f.section.empty() && f.name == "preset") return code("dynaplan");
    return default_text(f, f.get(config_of(preset)));
}

std::string names_text(const Row& row) {
    std::string out = code(row.path());
    if (const FieldInfo* info = row.info()) {
        for (const auto alias : info->aliases) out += "<br>" + code(std::string{alias});
    }
    if (!row.environment().empty()) out += "<br>" + code("$" + std::string{row.environment()});
    return out + (row.planner != nullptr && row.planner->while_running ? " (runtime)" : "");
}

std::string list_kind(const ListField& f) {
    if (f.pairs != nullptr) return "map of strings";
    if (f.workers != nullptr) return "list of {worker_id, role, ...}";
    if (f.targets != nullptr) return "list of URLs, {url}, {file}, {service}, {workload} or {workers}";
    if (f.schedules != nullptr) return "list of {name, cron, duration_s, ...}";
    if (f.is_pools) return "list of {name, price, ...}";
    if (f.pools != nullptr) return "list of {graph, role, replicas, gpus}";
    return f.texts != nullptr ? "list of strings" : "list of {url, role}";
}

std::string default_text(const Row& row) {
    if (row.list != nullptr) return code(list_text(*row.list, AppConfig{}));
    if (row.app != nullptr) return default_text(*row.app, row.app->get(AppConfig{}));
    const std::string ours = planner_default(*row.planner, Preset::dynaplan);
    const std::string theirs = planner_default(*row.planner, Preset::dynamo);
    const auto shown = [](const std::string& text) { return text.empty() ? code("null") : text; };
    return ours == theirs ? ours : shown(ours) + " (" + shown(theirs) + ")";
}

std::string row_cells(const Row& row) {
    const bool list = row.list != nullptr;
    return (list ? list_kind(*row.list) : values_text(*row.info())) + " | " + default_text(row) + " | " +
           cell(list ? row.list->help : row.info()->help) + " |\n";
}

// Fields of one type and default that one description covers.
struct SharedRow {
    std::vector<std::string> names;
    std::string_view help;
};

const std::vector<SharedRow>& shared_rows() {
    static const std::vector<SharedRow> shared{
        {{"prefill_engine_num_gpu", "decode_engine_num_gpu"},
         "GPUs per replica, if the deployment does not specify them."},
        {{"capabilities.decode.max_num_seqs", "capabilities.prefill.max_num_seqs"},
         "Maximum requests per forward pass."},
        {{"capabilities.decode.max_num_batched_tokens", "capabilities.prefill.max_num_batched_tokens"},
         "Maximum tokens per forward pass."},
        {{"capabilities.prefill.context_length", "capabilities.decode.context_length"},
         "Maximum input plus output length of a request."},
        {{"capabilities.prefill.max_kv_tokens", "capabilities.decode.max_kv_tokens"},
         "KV cache capacity of one engine."},
        {{"prefill_min_endpoint", "decode_min_endpoint"},
         "Overrides min_endpoint for one role. Not allowed in mode agg."},
        {{"prefill_max_endpoint", "decode_max_endpoint"},
         "Overrides max_endpoint for one role. Not allowed in mode agg."},
        {{"ttft_percentile", "itl_percentile"},
         "The percentile that must meet the target. null: slo_attainment. Not allowed under preset dynamo, "
         "which meets the mean."},
        {{"pause_prefill", "pause_decode"}, "Pause all scaling of that role. Metrics are still collected."},
        {{"bus.username", "bus.password", "bus.token", "bus.nkey", "bus.credentials_file"},
         "NATS login. The first that is set applies. Without any, the username and password are `user`."},
        {{"bus.tls_client_cert", "bus.tls_client_key"}, "Files for a NATS server that verifies clients."},
        {{"traffic.username", "traffic.password"},
         "Basic authentication to Prometheus or traffic.scrape_urls."},
        {{"gateway.waiting_query", "gateway.rejected_rate_query", "gateway.request_rate_query"},
         "PromQL for the waiting requests, and for the rejected and all requests per second. Each query must "
         "return one series."},
        {{"warmup.columns", "warmup.time_unit", "warmup.separator", "warmup.decimal", "warmup.date_order",
          "warmup.header_line", "warmup.row_seconds"},
         "Override the [detected layout](traces.md#options) of load_predictor_warmup_trace."},
        {{"kubernetes.decode_workload", "kubernetes.prefill_workload"},
         "The workload to scale instead of a graph, as KIND/NAME. Aggregated engines count as decode. The "
         "kind must have a scale subresource."},
        {{"discovery.components.prefill", "discovery.components.decode"},
         "COMPONENT or COMPONENT/ENDPOINT of that role's workers. null: the backend's default component and "
         "the endpoint generate."},
        {{"gateway.rejected", "gateway.requests"},
         "Counters of the requests that were rejected for lack of capacity, and of all requests, in the form "
         "of gateway.waiting."},
        {{"scale_requests.max_total_gpus", "scale_requests.min_total_gpus"},
         "Bounds on the total GPUs of all graphs. -1: none."},
        {{"etcd.username", "etcd.password"}, "Login for etcd."},
        {{"etcd.client_cert", "etcd.client_key"}, "Files for an etcd that verifies clients."}};
    return shared;
}

// Empty for a field that stands in the row of another.
std::string table_row(const Row& row) {
    for (const auto& [names, help] : shared_rows()) {
        if (std::ranges::count(names, row.path()) == 0) continue;
        if (names.front() != row.path()) return "";
        std::string listed;
        std::string values = values_text(*row.info());
        for (const std::string& name : names) {
            listed += (listed.empty() ? "" : "<br>") + names_text(find_row(name));
            if (values_text(*find_row(name).info()) != values) values.clear();
        }
        return "| " + listed + " | " + values + " | " + default_text(row) + " | " + std::string{help} +
               " |\n";
    }
    return "| " + names_text(row) + " | " + row_cells(row);
}

// The settings that most users need, which it removes from `rows`.
std::string take_common_table(std::vector<Row>& rows) {
    constexpr std::array<std::pair<const char*, const char*>, 10> annotation_of{
        {{"ttft", "dynaplan/ttft"},
         {"itl", "dynaplan/itl"},
         {"min_endpoint", "dynaplan/min_replicas"},
         {"max_endpoint", "dynaplan/max_replicas"},
         {"slo_attainment", "dynaplan/slo_attainment"},
         {"gpu_price", nullptr},
         {"advisory", "dynaplan/advisory"},
         {"max_gpu_budget", nullptr},
         {"mode", nullptr},
         {"scrape.targets", nullptr}}};
    std::string out = "| Field | Annotation | Values | Default | Description |\n|---|---|---|---|---|\n";
    for (const auto& [name, annotation] : annotation_of) {
        const auto row = std::ranges::find(rows, std::string{name}, &Row::path);
        out += "| " + names_text(*row) + " | " + (annotation != nullptr ? code(annotation) : "") + " | " +
               row_cells(*row);
        rows.erase(row);
    }
    return out;
}

// The table of the named fields, in that order, which it removes from `rows`. A name that ends in a dot
// stands for the remaining fields of that section, and an empty name for all remaining fields.
std::string take_table(std::vector<Row>& rows, const std::vector<std::string>& names) {
    std::string out = "| Field | Values | Default | Description |\n|---|---|---|---|\n";
    for (const std::string& name : names) {
        const auto named = [&name](const Row& row) {
            return name.empty() || name.ends_with('.') ? row.path().starts_with(name) : row.path() == name;
        };
        for (const Row& row : rows) {
            if (named(row)) out += table_row(row);
        }
        std::erase_if(rows, named);
    }
    return out;
}

// The fields of a list's entries.
std::string entry_table(std::string_view list) {
    const ListField& field = *find_row(list).list;
    std::string out = "| Field | Values | Description |\n|---|---|---|\n";
    for (const FieldInfo& f : entry_shape(field).fields) {
        out += "| " + code(f.path()) + (field.is_pools && f.while_running ? " (runtime)" : "") + " | " +
               values_text(f) + " | " + std::string{f.help} + " |\n";
    }
    return out;
}

std::string annotation_table() {
    std::string out =
        "The settings of a [labelled workload](../guides/teams.md). A change applies within seconds.\n\n"
        "| Annotation | Description |\n|---|---|\n";
    std::string like_fields;
    std::string others;
    for (const AnnotationRow& row : annotation_rows()) {
        const Row field = find_row(row.name.substr(row.name.find('/') + 1));
        if (field.found() && row.help == (field.list != nullptr ? field.list->help : field.info()->help)) {
            like_fields += (like_fields.empty() ? "" : ", ") + code(row.name);
        } else {
            others += "| " + code(row.name) + " | " + cell(row.help) + " |\n";
        }
    }
    return out + "| " + like_fields + " | The field of that name. |\n" + others;
}

std::string default_policy_table() {
    std::string refused;
    std::string warned;
    for (const DefaultPolicySetting& setting : default_policy_settings()) {
        std::string& names = setting.kind == UnderClassic::warned ? warned : refused;
        names += (names.empty() ? "" : ", ") + code(std::string{setting.name});
    }
    return "| Fields | With the classic policy |\n|---|---|\n| " + refused + " | An error |\n| " + warned +
           " | A warning |\n";
}

std::string later_result(const LaterField& f) {
    if (f.missing.empty()) return std::string{f.info.help};
    if (!f.switches.empty()) return "Refused if turned on: " + std::string{f.missing} + ".";
    return (f.harmless ? "Ignored with a warning: " : "Refused: ") + std::string{f.missing} + ".";
}

// Consecutive fields with the same result share a row.
std::string later_table() {
    std::string out =
        "A field at Dynamo's default is accepted without a warning.\n\n| Fields | Result |\n|---|---|\n";
    const auto fields = later_fields();
    std::string names;
    for (std::size_t i = 0; i < fields.size(); ++i) {
        names += (names.empty() ? "" : ", ") + code(fields[i].path());
        if (i + 1 < fields.size() && later_result(fields[i + 1]) == later_result(fields[i])) continue;
        out += "| " + std::exchange(names, "") + " | " + later_result(fields[i]) + " |\n";
    }
    return out;
}

}  // namespace

// The first chapter stands above the text of docs/reference/configuration.md.
// The chapters from "Fields of Dynamo's planner" on are the page docs/reference/configuration-dynamo.md.
std::string config_reference() {
    std::vector<Row> rows = all_rows();
    std::erase_if(rows, [](const Row& row) { return row.later != nullptr; });
    const std::string dynamo = take_table(
        rows,
        {"preset", "optimization_target", "prefill_scale_up_queue_tokens", "prefill_scale_down_queue_tokens",
         "decode_scale_up_kv_rate", "decode_scale_down_kv_rate", "max_throughput_scaling_replicas", "backend",
         "throughput_metrics_source", "global_planner_namespace", "enable_runtime_reconfiguration",
         "runtime_warmup_trace_dir", "log_dir", "load_metric_samples"});

    std::string out;
    const auto chapter = [&out](std::string_view title, const std::string& table) {
        out += "## " + std::string{title} + "\n\n" + table + "\n";
    };
    chapter("Common settings", take_common_table(rows));
    chapter(
        "Replicas and their workloads",
        take_table(rows, {"prefill_engine_num_gpu", "decode_engine_num_gpu", "startup_time_s", "measure_only",
                          "environment", "bus.endpoints", "pools", "capabilities.decode.max_num_seqs",
                          "capabilities.decode.max_num_batched_tokens", "kubernetes.decode_workload",
                          "kubernetes.pod_deletion_cost", "kubernetes.whole_nodes", "price", "gpu_prices"}));
    std::vector<std::string> scaling{"gpu_type", "prefill_gpu_type"};
    for (const Field& f : planner_fields()) {
        if (f.section.empty()) scaling.push_back(f.path());
    }
    chapter("Scaling and forecasts", take_table(rows, scaling));
    chapter("Settings of both policies", take_table(rows, {"policy."}));
    chapter("Engines", take_table(rows, {"capabilities.", "scrape.", "bus.", "discovery."}));
    chapter("Traffic", take_table(rows, {"traffic.", "gateway.", "warmup."}));
    chapter("Decisions",
            take_table(rows, {"decisions.", "kubernetes.", "etcd.", "global_planner.", "scale_requests."}));
    chapter("Listeners, journal and log", take_table(rows, {"http.", "journal.", "retention.", "log."}));
    chapter("Prometheus, profiles and reports", take_table(rows, {""}));
    chapter("pools:", entry_table("pools") +
                          "| `scrape.targets` | list | The pool's engines. If the top-level list has a "
                          "router, only those that it lists count. |\n");
    chapter("schedules:",
            "The fields of each [schedule](../guides/schedules.md).\n\n" + entry_table("schedules"));
    chapter("deployments:",
            "A list of deployments that [share `max_gpu_budget` and "
            "`min_gpu_budget`](../guides/shared-gpus.md) in one process.\n"
            "Each entry overrides the top-level fields.\n\n"
            "| Field | Values | Default | Description |\n"
            "|---|---|---|---|\n"
            "| `name` | text | | Lowercase letters, digits, `-` and `_`. Used in URLs, directory names and "
            "labels. |\n"
            "| `weight` | number, above 0 | `1` | Relative cost of a request that misses its targets. |\n"
            "| any other | | | Any top-level field except `http`, `log`, `retention` and ports. Here, "
            "`max_gpu_budget` "
            "limits this deployment only. |\n");
    chapter("gpu_budgets:",
            "The GPUs of [each type](../guides/shared-gpus.md#budgets-by-gpu-type) that all deployments "
            "share, such as `{H100: 16, L4: 40}`.\n");
    chapter("namespace_budgets:",
            "The [limit and weight](../guides/shared-gpus.md#budgets-by-namespace) of each Kubernetes "
            "namespace, such as `{team-a: {max_gpus: 8, weight: 2}}`.\n");
    chapter("Annotations", annotation_table());
    chapter("Fields of Dynamo's planner", dynamo);
    chapter("Settings that need the default policy", default_policy_table());
    chapter("Unsupported fields", later_table());
    out.pop_back();
    return out;
}

}  // namespace dynaplan::app
