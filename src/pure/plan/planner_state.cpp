// Saves and loads the planner. Every stored state version is handled here.
#include "core/config_field.hpp"
#include "plan/planner.hpp"

namespace dynaplan::plan {

namespace {
constexpr std::uint32_t state_version = 9;
constexpr std::array policy_sections{PolicySection::models, PolicySection::forecasts, PolicySection::policy};
}  // namespace

std::string Planner::save() {
    StateWriter out{saved_bytes_ + saved_bytes_ / 8};
    std::uint32_t version = state_version;
    std::vector<NamedValue> fields = values_of(config());
    out(version, fields);
    for (const PolicySection section : policy_sections) policy_->save(section, out);
    archive(out);
    std::string state = out.take();
    saved_bytes_ = state.size();
    return state;
}

Result<Planner> Planner::load(std::string_view state) {
    StateReader in{state};
    std::uint32_t version = 0;
    in(version);
    if (!in.ok() || version != state_version) {
        return failure("checkpoint: state version " + std::to_string(version) + " is not " +
                       std::to_string(state_version) + ", the one that this program reads");
    }
    std::vector<NamedValue> fields;
    in(fields);
    PlannerConfig config;
    config.policy.algorithm = Algorithm::classic;  // a checkpoint without this setting predates the pipeline
    if (!in.ok()) return failure("checkpoint: the configuration is cut short");
    const std::vector<std::string> problems = set_fields(config, fields, false);
    if (!problems.empty()) return failure("checkpoint: " + problems.front());
    Planner planner{config};
    for (const PolicySection section : policy_sections) planner.policy_->load(section, in);
    planner.archive(in);
    if (!in.at_end()) return failure("checkpoint: the state is damaged, or of another configuration");
    return planner;
}

}  // namespace dynaplan::plan
