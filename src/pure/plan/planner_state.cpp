// Saves and loads the planner. Every stored state version is handled here.
#include "plan/planner_state.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <utility>

#include "core/algorithm_choice.hpp"
#include "core/fields/pool_fields.hpp"
#include "core/fields/removed_settings.hpp"
#include "core/printable.hpp"
#include "plan/classic/rules.hpp"
#include "plan/demand/demand_forecast.hpp"

namespace dynaplan::plan {

namespace {

constexpr std::uint32_t state_version = 10;
constexpr std::uint32_t unsectioned_version = 9;

// Sections are written in Layout::prefixed, whose fields can change without a new version.
struct SectionId {
    std::string_view name;
    std::uint32_t version = 0;
    std::uint32_t positional_version = 0;  // the last one in Layout::positional
};
constexpr SectionId configuration_section{"configuration", 1, 1};  // its fields are named
constexpr SectionId fleet_section{"fleet", 3, 2};
constexpr SectionId fleet_section_1{"fleet", 1, 1};
constexpr SectionId models_section{"models", 2, 1};
constexpr SectionId classic_models_section{"models", 3, 0};  // without models of single engines
constexpr SectionId forecasts_section{"forecasts", 2, 1};
constexpr SectionId policy_section{"policy", 2, 1};
constexpr SectionId schedule_section{"schedule", 2, 0};    // only while it is not empty
constexpr SectionId schedule_section_1{"schedule", 1, 0};  // has its pauses among the ranges
constexpr SectionId limits_section{"limits", 1, 0};        // only while there are any
constexpr SectionId nodes_section{"nodes", 1, 0};          // only while there is a plan
constexpr std::array policy_sections{std::pair{PolicySection::models, models_section},
                                     std::pair{PolicySection::forecasts, forecasts_section},
                                     std::pair{PolicySection::policy, policy_section}};

// Returns `before` followed by a section whose content `write` produces.
template <class Write>
std::string section(const SectionId& id, const Write& write, std::string_view before = {},
                    std::size_t reserved = 0) {
    StateWriter out{reserved, id.version == id.positional_version ? Layout::positional : Layout::prefixed};
    std::uint64_t length = 0;
    out.plain_array(before.data(), before.size());
    out.text(std::string{id.name});
    out.plain(id.version);
    out.plain(length);
    out.record([&] { write(out); });
    std::string bytes = out.take();
    const std::size_t length_at = before.size() + sizeof(std::uint64_t) + id.name.size() + sizeof id.version;
    length = bytes.size() - length_at - sizeof length;
    std::memcpy(&bytes[length_at], &length, sizeof length);
    return bytes;
}

template <Plain T>
bool take(std::string_view& rest, T& value) {
    if (rest.size() < sizeof value) return false;
    std::memcpy(&value, rest.data(), sizeof value);
    rest.remove_prefix(sizeof value);
    return true;
}

bool take(std::string_view& rest, std::string_view& text) {
    std::uint64_t length = 0;
    if (!take(rest, length) || length > rest.size()) return false;
    text = rest.substr(0, length);
    rest.remove_prefix(length);
    return true;
}

constexpr std::size_t stored_text_shown = 160;

struct Section {
    SectionId id;
    std::string_view content;
};

struct Container {
    std::string_view policy;
    std::uint32_t revision = 0;
    std::vector<Section> sections;

    // Empty if the section has another version.
    [[nodiscard]] std::optional<StateReader> find(const SectionId& id) const {
        for (const Section& s : sections) {
            if (s.id.name != id.name) continue;
            if (s.id.version == id.positional_version) return StateReader{s.content};
            if (s.id.version == id.version) return StateReader{s.content, Layout::prefixed};
        }
        return std::nullopt;
    }
};

tl::unexpected<Error> bad_section(const SectionId& id, const char* problem) {
    return failure("checkpoint: section " + std::string{id.name} + " " + problem);
}

Result<Container> split(std::string_view rest) {
    Container container;
    bool whole = take(rest, container.policy) && take(rest, container.revision);
    while (whole && !rest.empty()) {
        Section& s = container.sections.emplace_back();
        whole = take(rest, s.id.name) && take(rest, s.id.version) && take(rest, s.content);
    }
    if (!whole) return failure("checkpoint: the state is truncated");
    for (const SectionId& id :
         {configuration_section, fleet_section, models_section, forecasts_section, policy_section}) {
        const auto count = std::count_if(container.sections.begin(), container.sections.end(),
                                         [&](const Section& s) { return s.id.name == id.name; });
        if (count != 1) return bad_section(id, count == 0 ? "is missing" : "is duplicated");
    }
    return container;
}

struct StoredConfig {
    PlannerConfig config;
    bool timed_averages = false;  // in the classic policy's models, before version 3 of their section
    bool mixed_predictor = false;
    std::vector<std::string> differences;
};

Result<StoredConfig> read_config(StateReader& in) {
    std::vector<NamedValue> fields;
    in(fields);
    if (!in.ok()) return failure("checkpoint: the configuration is truncated");
    StoredConfig stored;
    stored.timed_averages =
        std::ranges::count(fields, NamedValue{"policy.averages", std::string{"timed"}}) > 0;
    stored.mixed_predictor = std::ranges::count(fields, mixed_predictor()) > 0;
    // A checkpoint without this setting predates the pipeline.
    if (std::ranges::count(fields, "policy.algorithm", &NamedValue::first) == 0)
        fields.emplace_back("policy.algorithm", std::string{"classic"});
    stored.differences = drop_removed_settings(fields);
    std::erase_if(fields, [&](const NamedValue& field) {
        if (find_field(field.first) != nullptr ||
            pool_setting(field.first).value_or(PoolSetting{}).field != nullptr)
            return false;
        stored.differences.push_back("unknown setting " + printable(field.first, stored_text_shown) +
                                     " is ignored");
        return true;
    });
    const std::vector<std::string> problems = set_fields(stored.config, fields, false);
    if (!problems.empty()) return failure("checkpoint: " + printable(problems.front(), stored_text_shown));
    return stored;
}

void compare_revision(LoadedState& loaded, std::string_view policy, std::uint32_t revision) {
    const std::string own_policy = StoredState::policy_name(loaded.planner);
    const std::uint32_t own_revision = loaded.planner.policy().revision();
    if (policy == own_policy && revision == own_revision) return;
    loaded.differences.push_back("written by policy " + printable(policy, stored_text_shown) + " revision " +
                                 std::to_string(revision) + "; now running " + own_policy + " revision " +
                                 std::to_string(own_revision));
}

}  // namespace

std::string StoredState::policy_name(const Planner& planner) {
    return planner.pipeline_ ? "pipeline" : "classic";
}

std::string StoredState::write(Planner& planner) {
    // Replay compares the classic policy's state with checkpoints of releases that never reused an index.
    if (!planner.pipeline_) planner.tracker_.renumber_workers();
    StateWriter head;
    head.plain(state_version);
    head.text(policy_name(planner));
    head.plain(planner.policy_->revision());
    std::vector<NamedValue> fields = values_of(planner.config());
    const auto from_policy = [&planner](PolicySection part) {
        return [&planner, part](StateWriter& out) { planner.policy_->save(part, out); };
    };
    std::string state = head.take();
    state += section(configuration_section, [&](StateWriter& out) { out(fields); });
    state += section(fleet_section, [&](StateWriter& out) { planner.archive(out); });
    // The models are most of the state, so they are written straight into the final buffer.
    state =
        section(planner.pipeline_ ? models_section : classic_models_section,
                from_policy(PolicySection::models), state, planner.saved_bytes_ + planner.saved_bytes_ / 8);
    state += section(forecasts_section, from_policy(PolicySection::forecasts));
    state += section(policy_section, from_policy(PolicySection::policy));
    if (!planner.schedule_.empty())
        state += section(schedule_section, [&](StateWriter& out) { planner.schedule_.archive(out); });
    if (planner.limits_ != ReplicaLimits{})
        state += section(limits_section, [&](StateWriter& out) { planner.limits_.archive(out); });
    if (planner.nodes_ != NodesPlanned{})
        state +=
            section(nodes_section, [&](StateWriter& out) { out(planner.nodes_.role, planner.node_asks_); });
    planner.saved_bytes_ = state.size();
    return state;
}

Result<LoadedState> StoredState::read(std::string_view state) {
    std::uint32_t version = 0;
    if (!take(state, version)) return failure("checkpoint: the state is truncated");
    if (version == unsectioned_version) return read_version_9(state);
    if (version == state_version) return read_version_10(state);
    return failure("checkpoint: state version " + std::to_string(version) +
                   " is not supported; this program reads versions 9 and 10");
}

void StoredState::read_fleet_version_1(Planner& planner, StateReader& in) {
    in(planner.tracker_);
    planner.guard_.read_version_1(in);
    in(planner.agenda_);
    planner.guard_.read_inventory_version_1(in);
    planner.archive_progress(in);
}

// The rules of release 0.1.0 were the classic policy with latency targets under the default preset. The
// classic policy reads their state, and hands what they learned to the default policy.
void StoredState::leave_removed_rules(LoadedState& loaded) {
    Planner& old = loaded.planner;
    if (old.pipeline_ || !uses_pipeline(old.config())) return;
    Planner next = carry_over(old, old.config()).planner;
    next.agenda_ = old.agenda_;  // the events that follow belong to these ticks
    next.limits_ = old.limits_;
    old = std::move(next);
}

Result<LoadedState> StoredState::read_version_9(std::string_view body) {
    StateReader in{body};
    const Result<StoredConfig> own = read_config(in);
    if (!own) return tl::unexpected{own.error()};
    LoadedState loaded{Planner{own->config, false}, own->differences};
    auto& rules = static_cast<Rules&>(*loaded.planner.policy_);
    rules.read_models_version_2(in, own->timed_averages);
    if (own->mixed_predictor) rules.expect_stored_mix();
    rules.load(PolicySection::forecasts, in);
    rules.load(PolicySection::policy, in);
    read_fleet_version_1(loaded.planner, in);
    if (!in.at_end()) return failure("checkpoint: the state is corrupt or does not match the configuration");
    leave_removed_rules(loaded);
    compare_revision(loaded, "classic", 1);
    return loaded;
}

Result<LoadedState> StoredState::read_version_10(std::string_view body) {
    const Result<Container> stored = split(body);
    if (!stored) return tl::unexpected{stored.error()};
    const auto settings = stored->find(configuration_section);
    const auto old_fleet = stored->find(fleet_section_1);
    const auto fleet = old_fleet ? old_fleet : stored->find(fleet_section);
    if (!settings) return bad_section(configuration_section, "has an unsupported version");
    if (!fleet) return bad_section(fleet_section, "has an unsupported version");

    StateReader in = *settings;
    const Result<StoredConfig> own = read_config(in);
    if (!own) return tl::unexpected{own.error()};
    if (!in.at_end()) return bad_section(configuration_section, "is corrupt");
    const bool pipeline = uses_pipeline(own->config) && stored->policy != "classic";
    LoadedState loaded{Planner{own->config, pipeline}, {}};
    Planner& planner = loaded.planner;
    std::vector<std::string> of_sections;

    in = *fleet;
    if (old_fleet) {
        read_fleet_version_1(planner, in);
    } else {
        in.record([&] { planner.archive(in); });
    }
    if (!in.at_end()) return bad_section(fleet_section, "is corrupt");
    const auto old_schedule = stored->find(schedule_section_1);
    if (auto schedule = old_schedule ? old_schedule : stored->find(schedule_section)) {
        schedule->record([&] { planner.schedule_.archive(*schedule); });
        if (!schedule->at_end()) return bad_section(schedule_section, "is corrupt");
    }
    if (auto limits = stored->find(limits_section)) {
        limits->record([&] { planner.limits_.archive(*limits); });
        if (!limits->at_end()) return bad_section(limits_section, "is corrupt");
    }
    if (auto nodes = stored->find(nodes_section)) {
        nodes->record([&] { (*nodes)(planner.nodes_.role, planner.node_asks_); });
        if (!nodes->at_end()) return bad_section(nodes_section, "is corrupt");
    }
    planner.refresh_capabilities();
    if (own->mixed_predictor && pipeline) planner.policy_->demand().expect_stored_mix(own->config);
    if (own->mixed_predictor && !pipeline) static_cast<Rules&>(*planner.policy_).expect_stored_mix();
    for (const auto& [part, id] : policy_sections) {
        const bool classic_models = !pipeline && part == PolicySection::models;
        const auto newer = classic_models ? stored->find(classic_models_section) : std::nullopt;
        const auto content = newer ? newer : stored->find(id);
        if (!content || stored->policy != policy_name(planner)) {
            of_sections.push_back("section " + std::string{id.name} +
                                  " has an unsupported layout and starts empty");
            continue;
        }
        in = *content;
        if (planner.pipeline_ && part == PolicySection::policy) in.repair_numbers();
        in.record([&, part = part] {
            if (!classic_models || newer) return planner.policy_->load(part, in);
            static_cast<Rules&>(*planner.policy_).read_models_version_2(in, own->timed_averages);
        });
        if (in.repaired() > 0)
            of_sections.push_back("section " + std::string{id.name} +
                                  ": numbers that were not finite start at 0 (" +
                                  std::to_string(in.repaired()) + ")");
        if (!in.at_end()) return bad_section(id, "is corrupt");
    }
    planner.assign_pools();
    leave_removed_rules(loaded);
    loaded.differences = own->differences;
    compare_revision(loaded, stored->policy, stored->revision);
    loaded.differences.insert(loaded.differences.end(), of_sections.begin(), of_sections.end());
    return loaded;
}

void StoredState::make_advisory(Planner& planner) {
    if (planner.config().advisory) return;
    PlannerConfig config = planner.config();
    config.advisory = true;
    planner.policy_->reconfigure(config);
}

void StoredState::adopt(Planner& planner, const ScaleTo& scale) {
    if (scale.proposal < INT64_MAX) planner.next_proposal_ = scale.proposal + 1;
    planner.guard_.proposed(scale.proposal, {scale.prefill, scale.decode}, planner.now_, scale.pools);
}

std::string Planner::save() { return StoredState::write(*this); }

Result<Planner> Planner::load(std::string_view state) {
    Result<LoadedState> loaded = StoredState::read(state);
    if (!loaded) return tl::unexpected{loaded.error()};
    return std::move(loaded->planner);
}

}  // namespace dynaplan::plan
