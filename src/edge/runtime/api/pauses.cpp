#include "runtime/api/pauses.hpp"

#include <utility>

#include <fmt/format.h>

namespace dynaplan::runtime {

namespace {

void copy_overridden(const PlannerConfig& from, PlannerConfig& to) {
    to.paused = from.paused;
    to.min_endpoint = from.min_endpoint;
    for (const auto member : {&PlannerConfig::prefill_min_endpoint, &PlannerConfig::decode_min_endpoint,
                              &PlannerConfig::max_endpoint, &PlannerConfig::prefill_max_endpoint,
                              &PlannerConfig::decode_max_endpoint})
        to.*member = from.*member;
}

void pin(PlannerConfig& config, Role role, Replicas count) {
    config.paused[role] = false;
    if (config.mode == Mode::agg) {
        config.max_endpoint = config.min_endpoint = count.count();
        return;
    }
    // Only min_endpoint can be 0.
    if (count == Replicas{0}) config.min_endpoint = 0;
    const bool prefill = role == Role::prefill;
    (prefill ? config.prefill_min_endpoint : config.decode_min_endpoint) =
        count == Replicas{0} ? std::nullopt : std::optional{count.count()};
    (prefill ? config.prefill_max_endpoint : config.decode_max_endpoint) = count.count();
}

PlannerConfig plainly_paused(PlannerConfig config) {
    for (const Role role : roles_in(config.mode)) config.paused[role] = true;
    return config;
}

tl::unexpected<Error> failure_of(const std::vector<std::string>& problems) {
    return failure(fmt::format("{}", fmt::join(problems, "; ")));
}

}  // namespace

Pauses::Pauses(Service& service, const Control& control, const Schedules& schedules)
    : service_{service}, control_{control}, schedules_{schedules} {
    service_.rewrite_change = [this](std::vector<NamedValue>& set) { return rewrite(set); };
}

PlannerConfig Pauses::configured() const {
    PlannerConfig config = service_.planner().config();
    if (before_) copy_overridden(*before_, config);
    return config;
}

Result<std::vector<NamedValue>> Pauses::fitted_changes(const PlannerConfig& wanted) const {
    std::vector<NamedValue> set = changes_between(service_.planner().config(), wanted);
    if (auto fits = service_.fit_to_budget ? service_.fit_to_budget(set) : Result<void>{}; !fits)
        return tl::unexpected{fits.error()};
    return set;
}

Result<PlannerConfig> Pauses::overridden(PlannerConfig config, const wire::Pause& pause) const {
    config = plainly_paused(std::move(config));
    if (!pause.pins()) return config;
    for (const Role role : all_roles) {
        const std::optional<Replicas>& count = pause.pinned[role];
        if (!count) continue;
        if (!has_role(config.mode, role))
            return failure(
                fmt::format("mode {} has no {} replicas", to_string(config.mode), to_string(role)));
        if (const auto most = config.maximum(role); most && *count > *most)
            return failure(fmt::format("{} is above the maximum of {}", count->count(), most->count()));
        pin(config, role, *count);
    }
    const auto set = fitted_changes(config);
    if (!set) return tl::unexpected{set.error()};
    PlannerConfig trial = service_.planner().config();
    if (const auto problems = set_fields(trial, *set, true); !problems.empty()) return failure_of(problems);
    if (const auto problems = problems_of_change(trial); !problems.empty()) return failure_of(problems);
    return config;
}

Result<void> Pauses::check(const wire::Pause& pause) const {
    return overridden(configured(), pause).map([](const PlannerConfig&) {});
}

void Pauses::start(const PlannerConfig& configured, std::optional<wire::Pause> annotated) {
    if (annotated || schedules_.pause()) before_ = configured;
    annotate(std::move(annotated));
}

void Pauses::annotate(std::optional<wire::Pause> pause) {
    annotated_ = std::move(pause);
    refresh();
}

Result<void> Pauses::move_to(const PlannerConfig& wanted) {
    std::vector<NamedValue> set = changes_between(service_.planner().config(), wanted);
    if (set.empty()) return {};
    moving_ = true;
    Result<void> taken = service_.reconfigure(std::move(set));
    moving_ = false;
    return taken;
}

void Pauses::refresh() {
    if (moving_) return;
    std::optional<wire::Pause> wanted = annotated_ ? annotated_ : schedules_.pause();
    if (!wanted && !before_) return;
    const PlannerConfig base = configured();
    if (!wanted) {
        const auto pinned = std::exchange(service_.pinned, {});
        if (!move_to(base)) {  // its minimum does not fit a shared budget yet
            service_.pinned = pinned;
            return;
        }
        before_.reset();
        current_.reset();
        service_.pause_end.reset();
        return;
    }
    before_ = base;
    const Result<PlannerConfig> config = overridden(base, *wanted);
    if (!config) {
        wanted->message += " The count is not applied: " + config.error().message + '.';
        wanted->unreadable = true;
        wanted->pinned = {};
    }
    service_.pinned = wanted->pinned;
    // A role that the configuration pauses stays paused.
    service_.pause_end = base.paused.prefill || base.paused.decode ? std::nullopt : wanted->until;
    current_ = std::move(wanted);
    if (!config || !move_to(*config)) static_cast<void>(move_to(plainly_paused(base)));
}

// Applies the change itself, so that `before_` takes only what the planner has accepted.
// The arbiter's limits pass unchanged: it learns of a pin with the next tick.
Result<void> Pauses::rewrite(std::vector<NamedValue>& set) {
    const bool is_limit =
        control_.budget_shared() && set.size() == 1 && set.front().first == "max_gpu_budget";
    if (moving_ || !current_ || is_limit) return {};
    PlannerConfig base = configured();
    const std::int64_t limit = base.max_gpu_budget;
    if (control_.budget_shared()) base.max_gpu_budget = -1;
    if (const auto problems = set_fields(base, set, true); !problems.empty()) return failure_of(problems);
    if (control_.budget_shared() && base.max_gpu_budget < 0) base.max_gpu_budget = limit;
    // A pin hides a new minimum from the shared budget, which must have room for it when the pause ends.
    PlannerConfig unchanged = base;
    copy_overridden(configured(), unchanged);
    if (const auto fitted = fitted_changes(base); !fitted && !changes_between(unchanged, base).empty())
        return tl::unexpected{fitted.error()};
    if (auto moved = move_to(overridden(base, *current_).value_or(plainly_paused(base))); !moved)
        return moved;
    before_ = base;
    set.clear();
    return {};
}

}  // namespace dynaplan::runtime
