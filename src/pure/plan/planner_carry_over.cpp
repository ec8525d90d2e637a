// Moves what a planner has learned to a planner with other settings or another policy.
#include <algorithm>
#include <cmath>
#include <initializer_list>
#include <span>
#include <utility>

#include "core/fields/config_field.hpp"
#include "core/plural.hpp"
#include "core/role_name.hpp"
#include "plan/planner_state.hpp"

namespace dynaplan::plan {

namespace {

// The parts of the state that mean the same under the old and the new settings.
struct Compatible {
    bool predictors = false;
    bool models = false;
    bool forecasts = false;
    bool policy = false;
};

Compatible compare(const Planner& old, const Planner& next) {
    std::vector<NamedValue> changes = changes_between(old.config(), next.config());
    std::erase_if(changes, [](const NamedValue& change) {
        return change.first == "policy.algorithm" || change.first == "policy.decision_step_max";
    });
    const auto unchanged = [&changes](std::initializer_list<std::string_view> prefixes) {
        for (const NamedValue& change : changes) {
            for (const std::string_view prefix : prefixes) {
                if (change.first.starts_with(prefix)) return false;
            }
        }
        return true;
    };
    Compatible same;
    same.predictors =
        unchanged({"throughput_adjustment_interval", "load_predictor", "kalman_", "prophet_", "preset",
                   "policy.forecast_study", "policy.kalman_warmup", "policy.arima_search"});
    const std::string policy = StoredState::policy_name(old);
    if (policy != StoredState::policy_name(next) || old.config().mode != next.config().mode) return same;
    if (policy == "pipeline") return {same.predictors, true, same.predictors, true};
    same.models =
        unchanged({"max_num_fpm_samples", "fpm_sample_bucket_size", "load_min_observations", "preset"});
    same.policy = unchanged({"enable_", "optimization_target", "preset", "policy."});
    same.forecasts = same.policy && same.predictors;
    return same;
}

// Spreads requests over windows of another length. The last window ends where the history ends. A history
// that is shorter than one window gives one window at its mean rate.
std::vector<Traffic> rebin(std::vector<Traffic> old, Seconds interval) {
    if (old.empty() || old.front().duration == interval) return old;
    constexpr double max_windows = 4096.0;  // more than any predictor looks at
    constexpr double rounding = 1e-9;
    const double width = interval / old.front().duration;  // in old windows
    const auto size = static_cast<double>(old.size());
    std::vector<Traffic> windows(
        static_cast<std::size_t>(std::clamp(size / width + rounding, 1.0, max_windows)));
    for (std::size_t n = 0; n < windows.size(); ++n) {
        const double end = size - static_cast<double>(windows.size() - 1 - n) * width;
        const double begin = std::max(0.0, end - width);
        Traffic& window = windows[n];
        window.duration = interval;
        for (auto i = static_cast<std::size_t>(begin); static_cast<double>(i) < end; ++i) {
            const auto at = static_cast<double>(i);
            const double requests = old[i].num_req * (std::min(end, at + 1.0) - std::max(begin, at));
            window.num_req += requests;
            window.isl += requests * old[i].isl;
            window.osl += requests * old[i].osl;
        }
        if (!(window.num_req > 0.0)) continue;
        window.isl /= window.num_req;
        window.osl /= window.num_req;
        window.num_req *= width / (end - begin);
    }
    return windows;
}

template <class Save, class Load>
bool transfer(const Save& save, const Load& load) {
    StateWriter out{0, Layout::prefixed};
    save(out);
    const std::string bytes = out.take();
    StateReader in{bytes, Layout::prefixed};
    load(in);
    return in.at_end();
}

// Returns false if a part that should be compatible does not load. `to` is then unusable.
bool copy_policy(ScalingPolicy& from, ScalingPolicy& to, const Compatible& same, CarriedState& log) {
    const auto copy = [&](PolicySection section) {
        return transfer([&](StateWriter& out) { from.save(section, out); },
                        [&](StateReader& in) { to.load(section, in); });
    };
    const PlannerConfig& before = from.config();
    const PlannerConfig& after = to.config();
    if (same.models && !copy(PolicySection::models)) return false;
    for (const Role role : roles_in(before.mode)) {
        const std::vector<ForwardPass> samples = from.samples(role);
        if (samples.empty()) continue;
        const std::string name = RoleName{before.mode, role}.with("model");
        const bool same_work =
            has_role(after.mode, role) && (before.mode == Mode::agg) == (after.mode == Mode::agg);
        if (same.models) {
            log.kept.push_back(name);
        } else if (same_work && !after.easy()) {
            to.bootstrap(role, samples);
            log.kept.push_back(name + " (refitted from " + pluralized(samples.size(), "sample") + ")");
            log.lost.push_back("per-engine " + name + "s");
        } else {
            log.lost.push_back(name);
        }
    }

    const std::vector<Traffic> windows =
        rebin(from.demand().past_traffic(before.throughput_adjustment_interval),
              after.throughput_adjustment_interval);
    if (same.forecasts) {
        if (!copy(PolicySection::forecasts)) return false;
    } else if (!windows.empty()) {
        to.warm(windows);
        // Predictors remember more than history() returns.
        if (same.predictors && !transfer([&](StateWriter& out) { from.demand().archive(out); },
                                         [&](StateReader& in) { to.demand().archive(in); }))
            return false;
    }
    if (!windows.empty()) {
        log.kept.push_back(same.predictors
                               ? "forecasts"
                               : "forecasts (rebuilt from " + pluralized(windows.size(), "window") + ")");
    }
    (same.policy ? log.kept : log.lost).emplace_back("policy state");
    return !same.policy || copy(PolicySection::policy);
}

}  // namespace

void StoredState::copy_fleet(Planner& from, Planner& to) {
    // The layout of the fleet does not depend on settings, so this cannot fail.
    transfer([&](StateWriter& out) { from.archive(out); }, [&](StateReader& in) { to.archive(in); });
    // The stored agenda counts ticks of the old intervals.
    to.agenda_ = Agenda{to.config()};
    to.agenda_.start(to.now_);
    to.breach_ = {};
    // The guard dates a pause when it sees the setting change.
    to.guard_.reconfigure(from.config(), to.now_);
    to.guard_.reconfigure(to.config(), to.now_);
    to.refresh_capabilities();
}

CarriedState StoredState::carry_over(Planner& old, const PlannerConfig& config) {
    const auto with_fleet = [&] {
        CarriedState next{Planner{config}, {}, {}};
        next.planner.schedule_ = old.schedule_;
        const bool same_mode = old.config().mode == config.mode;
        if (same_mode) copy_fleet(old, next.planner);
        std::vector<std::string>& log = same_mode ? next.kept : next.lost;
        log.emplace_back("fleet");
        if (old.startup(Role::prefill) || old.startup(Role::decode))
            log.emplace_back("measured startup time");
        return next;
    };
    CarriedState next = with_fleet();
    if (!copy_policy(*old.policy_, *next.planner.policy_, compare(old, next.planner), next)) {
        next = with_fleet();
        copy_policy(*old.policy_, *next.planner.policy_, Compatible{}, next);
    }
    next.planner.refresh_capabilities();  // the policy section holds the old ones
    next.planner.assign_pools();
    for (const PoolCount& pool : old.observed_pools()) {
        if (pool.replicas > Replicas{0} &&
            std::ranges::count(config.pools, pool.name, &PoolConfig::name) == 0)
            next.lost.push_back("pool " + pool.name +
                                " (replicas left running: " + std::to_string(pool.replicas.count()) + ")");
    }
    return next;
}

}  // namespace dynaplan::plan
