#include "estimate/estimate.hpp"

#include <algorithm>
#include <cmath>

#include "core/config.hpp"
#include "core/text.hpp"
#include "estimate/advised_role.hpp"

namespace dynaplan::estimate {

namespace {

constexpr double seconds_per_hour = 3600.0;

double error_budget_of(const EstimateSettings& settings) { return 1.0 - settings.slo_attainment / 100.0; }

// Of each latency that gives a target. Both together leave half of the budget for rises of the load.
double usual_late_of(const EstimateSettings& settings) { return error_budget_of(settings) / 4.0; }

// The history of one model, and the steps in which all of its roles were scraped.
class MeasuredModel {
public:
    MeasuredModel(const engines::EngineHistory& history, const EstimateSettings& settings)
        : history_{history},
          settings_{settings},
          roles_{roles_in(history.role.prefill.steps.empty() ? Mode::agg : Mode::disagg)},
          ttft_{history, history.ttft, roles_.front(), settings.ttft_s, usual_late_of(settings)},
          itl_{history, history.itl, Role::decode, settings.itl_s, usual_late_of(settings)} {
        for (std::size_t i = 0; i < history.role.decode.steps.size(); ++i) {
            if (std::ranges::all_of(roles_, [&](Role role) { return step(role, i).replicas > 0.0; }))
                known_.push_back(i);
        }
    }

    // What the fleet did, and the doubts that follow from that alone.
    [[nodiscard]] Estimate measured() const {
        Estimate e{.replica_label = history_.replica_label,
                   .has_copies = history_.has_copies,
                   .warnings = history_.warnings,
                   .hours = static_cast<double>(known_.size()) * step_s() / seconds_per_hour,
                   .ttft_s = ttft_.target_s(),
                   .itl_s = itl_.target_s(),
                   .startup_s = startup_s()};
        if (known_.empty()) {
            e.doubts = {Doubt::no_engines};
            return e;
        }
        double gpu_s = 0.0;
        for (const Role role : roles_) {
            e.counted[role] = counted(role);
            gpu_s += gpus(role) * replica_s(role);
        }
        for (const std::size_t i : known_) e.requests += step(Role::decode, i).requests * step_s();
        e.actual = {gpu_s / seconds_per_hour, attainment()};
        if (attainment())
            e.actual_attainment = {std::max(0.0, 1.0 - ttft_.late().max - itl_.late().max),
                                   1.0 - std::max(ttft_.late().min, itl_.late().min)};
        e.attainment_overlap =
            std::min({ttft_.late().min, itl_.late().min, 1.0 - ttft_.late().min, 1.0 - itl_.late().min});
        e.doubts = doubts_of(e);
        return e;
    }

    // Returns false if the engines were late at any load.
    bool learn() {
        constexpr double hopeless_late = 0.5;
        for (const Role role : roles_) {
            const engines::RoleHistory& own = history_.role[role];
            RoleModel& model = models_[role];
            model.load = load_of(own, step_s(), kind_of(role),
                                 {ttft_.target_s(), itl_.target_s(), ttft_.usual_mean_s()});
            if (role == roles_.front()) model.late.add(ttft_, own, model.load, history_.window_steps);
            if (role == Role::decode) model.late.add(itl_, own, model.load, history_.window_steps);
            if (model.incurable() > hopeless_late) return false;
        }
        return true;
    }

    [[nodiscard]] PerRole<AdvisedRole> advised(const WhatIf& what_if) const {
        PerRole<AdvisedRole> all;
        for (const Role role : roles_)
            all[role] = advise_role(models_[role], known_, terms_of(role, what_if));
        return all;
    }

    [[nodiscard]] FleetFigures figures_of(const PerRole<AdvisedRole>& all) const {
        double gpu_steps = 0.0;
        for (const Role role : roles_) gpu_steps += gpus(role) * all[role].replica_steps();
        return {gpu_steps * step_s() / seconds_per_hour,
                attainment() ? std::optional{all.prefill.attainment * all.decode.attainment} : std::nullopt};
    }

    [[nodiscard]] double least_gpu_hours() const {
        double sum = 0.0;
        for (const Role role : roles_) sum += settings_.min_replicas * gpus(role);
        return sum * static_cast<double>(known_.size()) * step_s() / seconds_per_hour;
    }

    // Sets the range of the cost, and the doubts about the capacity.
    void add_range(const PerRole<AdvisedRole>& all, Estimate& e) const {
        constexpr double far_factor = 1.25;
        constexpr double noticed_factor = 1.1;
        constexpr double changed_factor = 1.12;
        for (const Role role : roles_) {
            const HistoryLoad& load = models_[role].load;
            const Range own = replica_range(role, all[role]);
            e.advised_gpu_hours.least += own.least * gpus(role) * step_s() / seconds_per_hour;
            e.advised_gpu_hours.most += own.most * gpus(role) * step_s() / seconds_per_hour;
            e.over_seen = std::max(e.over_seen, 1.0 / load.carried);
            if (!load.is_bound && load.cost.least_capacity * noticed_factor < load.cost.most_capacity)
                e.capacity = {load.cost.least_capacity, load.cost.most_capacity};
            if (load.is_bound) e.doubts.insert(Doubt::capacity_bound);
            if (load.speed_spread > changed_factor) e.doubts.insert(Doubt::speed_changed);
        }
        if (e.over_seen > noticed_factor)
            e.doubts.insert(e.over_seen > far_factor ? Doubt::far_beyond_seen : Doubt::beyond_seen);
    }

    void draw(const PerRole<AdvisedRole>& all, Estimate& e) const {
        constexpr std::size_t most_points = 700;
        const std::size_t merged = (known_.back() - known_.front()) / most_points + 1;
        e.chart_start = history_.start + static_cast<std::int64_t>(known_.front()) * history_.step_s;
        e.chart_step_s = static_cast<std::int64_t>(merged) * history_.step_s;
        e.chart.resize((known_.back() - known_.front()) / merged + 1);
        for (std::size_t i = 0; i < known_.size(); ++i) {
            ChartPoint sum;
            for (const Role role : roles_)
                sum = {sum.load + models_[role].load.load[known_[i]],
                       sum.replicas + step(role, known_[i]).replicas, sum.advised + all[role].replicas[i]};
            std::optional<ChartPoint>& point = e.chart[(known_[i] - known_.front()) / merged];
            const ChartPoint most = point.value_or(sum);
            point = {std::max(most.load, sum.load), std::max(most.replicas, sum.replicas),
                     std::max(most.advised, sum.advised)};
        }
    }

private:
    [[nodiscard]] const engines::EngineStep& step(Role role, std::size_t i) const {
        return history_.role[role].steps[i];
    }
    [[nodiscard]] double step_s() const { return static_cast<double>(history_.step_s); }
    [[nodiscard]] double gpus(Role role) const {
        return settings_.replica_gpus.value_or(history_.role[role].replica_gpus.value_or(1.0));
    }
    [[nodiscard]] double startup_s() const {
        return settings_.startup_s.value_or(
            history_.startup_s.value_or(PlannerConfig{}.startup_time.count()));
    }
    // Engines that never decode serve embeddings or a classifier.
    [[nodiscard]] plan::EngineKind kind_of(Role role) const {
        const bool decodes =
            std::ranges::any_of(history_.role.decode.steps, [](const auto& s) { return s.decodes > 0.0; });
        if (role == Role::prefill || (!decodes && roles_.size() == 1)) return plan::EngineKind::prefill;
        return roles_.size() > 1 ? plan::EngineKind::decode : plan::EngineKind::aggregated;
    }
    [[nodiscard]] std::optional<double> attainment() const {
        if (!ttft_.is_known() && !itl_.is_known()) return std::nullopt;
        // In an overload, the same requests miss both targets.
        double late = 0.0;
        double requests = 0.0;
        for (std::size_t i = 0; i < std::max(ttft_.windows().size(), itl_.windows().size()); ++i) {
            const auto window_of = [i](const Latency& l) {
                return i < l.windows().size() ? l.windows()[i] : Latency::Window{};
            };
            const double own = std::max(window_of(ttft_).requests, window_of(itl_).requests);
            late += own * (1.0 - (1.0 - window_of(ttft_).late) * (1.0 - window_of(itl_).late));
            requests += own;
        }
        return 1.0 - std::min(std::max({late / requests, ttft_.late().min, itl_.late().min}),
                              ttft_.late().max + itl_.late().max);
    }

    [[nodiscard]] bool reached_setting() const { return attainment() >= settings_.slo_attainment / 100.0; }

    [[nodiscard]] CountedRole counted(Role role) const {
        CountedRole own{
            {HUGE_VAL, 0.0}, gpus(role), history_.role[role].replica_pods, history_.role[role].replica_ranks};
        for (const std::size_t i : known_)
            own.replicas = {std::min(own.replicas.least, step(role, i).replicas),
                            std::max(own.replicas.most, step(role, i).replicas)};
        return own;
    }
    // With the replicas that were starting, which Dynaplan pays for too.
    [[nodiscard]] double replica_s(Role role) const {
        double sum = static_cast<double>(history_.role[role].unseen_starts) * startup_s();
        for (const std::size_t i : known_)
            sum += (step(role, i).replicas + step(role, i).starting) * step_s();
        return sum;
    }

    // Where a replica is known to carry only what one has carried, a margin on top of that would buy replicas
    // that nothing has asked for. A fleet that reached the setting has shown that its largest size is enough.
    [[nodiscard]] double most_replicas(Role role, bool by_carried_load) const {
        constexpr double no_limit = 1e6;
        return by_carried_load && reached_setting()
                   ? std::max(settings_.min_replicas, counted(role).replicas.most)
                   : no_limit;
    }

    [[nodiscard]] AdviceTerms terms_of(Role role, const WhatIf& what_if) const {
        return {step_s(), what_if.slo_attainment.value_or(settings_.slo_attainment),
                what_if.startup_s.value_or(startup_s()), settings_.min_replicas,
                most_replicas(role, models_[role].load.is_bound)};
    }

    // The sum of the replicas over the steps, if a replica is full as soon as the history allows. 0 if that
    // is no sooner than the likely figure assumes.
    [[nodiscard]] double replicas_at_lowest_limit(Role role) const {
        AdviceTerms terms = terms_of(role, {});
        terms.max_replicas = most_replicas(role, true);
        terms.hidden_limit = models_[role].load.lowest_limit(history_.role[role], settings_.slo_attainment);
        return terms.hidden_limit < 1.0 ? advise_role(models_[role], known_, terms).replica_steps() : 0.0;
    }

    // A doubt about the capacity cannot cost more than a fleet that reached the setting with that capacity.
    [[nodiscard]] Range replica_range(Role role, const AdvisedRole& advised) const {
        constexpr double error_factor =
            1.16;  // of the capacity and the shadow against a closed loop, both ways
        const HistoryLoad& load = models_[role].load;
        const auto scaled = [&](double factor, bool by_carried_load) {
            return scaled_replicas(models_[role], advised, known_, factor, settings_.min_replicas,
                                   most_replicas(role, by_carried_load));
        };
        const double error = error_factor * load.speed_spread;
        const double enough = reached_setting() ? replica_s(role) / step_s() : HUGE_VAL;
        const double dearer = load.is_bound ? std::min(enough, scaled(error, true))
                                            : scaled(std::max(error, 1.0 / load.cost.least_capacity), false);
        const double likely = advised.replica_steps();
        return {std::min(likely,
                         scaled(load.is_bound ? 0.0 : 1.0 / std::max(error, load.cost.most_capacity), false)),
                std::max({likely, dearer, std::min(enough, replicas_at_lowest_limit(role))})};
    }

    [[nodiscard]] std::set<Doubt> doubts_of(const Estimate& e) const {
        constexpr double least_requests = 100.0;
        constexpr double noticed_share = 0.02;  // of the requests
        constexpr double whole_share = 0.9;     // of a time
        constexpr double day_h = 24.0;
        double overloaded = 0.0;
        for (const std::size_t i : known_) {
            if (std::ranges::any_of(roles_, [&](Role role) { return is_overloaded(history_.role[role], i); }))
                overloaded += step(Role::decode, i).requests * step_s();
        }
        const bool idle = e.requests < least_requests;
        if (!idle && overloaded > e.requests / 2.0) return {Doubt::always_late};
        const auto span = static_cast<double>(known_.back() - known_.front() + 1);
        const bool gpus_known = settings_.replica_gpus || std::ranges::all_of(roles_, [&](Role role) {
                                    return history_.role[role].replica_gpus.has_value();
                                });
        const bool has_itl =
            itl_.requests() >= e.requests / 2.0 || kind_of(Role::decode) == plan::EngineKind::prefill;
        std::set<Doubt> doubts;
        for (const auto& [doubt, holds] :
             {std::pair{Doubt::too_short, e.hours < whole_share * day_h},
              {Doubt::data_warning, !e.warnings.empty()},
              {Doubt::idle, idle},
              {Doubt::under_a_week, e.hours >= whole_share * day_h && e.hours < whole_share * 7.0 * day_h},
              {Doubt::latency_unknown, !idle && (ttft_.requests() < e.requests / 2.0 || !has_itl)},
              {Doubt::overloaded, !idle && overloaded > noticed_share * e.requests},
              {Doubt::two_roles, !idle && roles_.size() > 1},
              {Doubt::gaps, static_cast<double>(known_.size()) < whole_share * span},
              {Doubt::startup_assumed, !settings_.startup_s && !history_.startup_s},
              {Doubt::itl_per_token, itl_.is_per_token()},
              {Doubt::gpus_assumed, !gpus_known}}) {
            if (holds) doubts.insert(doubt);
        }
        return doubts;
    }

    const engines::EngineHistory& history_;
    const EstimateSettings& settings_;
    std::span<const Role> roles_;
    Latency ttft_;
    Latency itl_;
    std::vector<std::size_t> known_;
    PerRole<RoleModel> models_;
};

}  // namespace

std::string_view to_string(Doubt doubt) {
    return enum_name(doubt, {"unreadable", "no_engines", "always_late", "too_short", "data_warning",
                             "latency_unknown", "overloaded", "speed_changed", "capacity_bound", "two_roles",
                             "below_setting", "idle", "gaps", "under_a_week", "startup_assumed",
                             "itl_per_token", "far_beyond_seen", "beyond_seen", "gpus_assumed"});
}

std::string_view to_string(Confidence confidence) {
    return enum_name(confidence, {"none", "low", "medium", "high"});
}

std::optional<Range> Estimate::saving() const {
    if (!actual || !advised || actual->gpu_hours <= 0.0) return std::nullopt;
    return Range{1.0 - advised_gpu_hours.most / actual->gpu_hours,
                 1.0 - advised_gpu_hours.least / actual->gpu_hours};
}

Confidence confidence_with(Doubt doubt) {
    if (doubt <= Doubt::always_late) return Confidence::none;
    if (doubt <= Doubt::below_setting) return Confidence::low;
    return doubt <= Doubt::itl_per_token ? Confidence::medium : Confidence::high;
}

double widest_range_above(Confidence confidence) {
    constexpr double narrow_share = 0.2;
    constexpr double wide_share = 0.35;
    return confidence == Confidence::medium ? narrow_share : wide_share;
}

Confidence Estimate::confidence_of_range() const {
    const std::optional<Range> range = saving();
    if (!range) return Confidence::none;
    for (const Confidence level : {Confidence::low, Confidence::medium}) {
        if (range->most - range->least > widest_range_above(level)) return level;
    }
    return Confidence::high;
}

Confidence Estimate::confidence() const {
    return std::min(confidence_of_range(),
                    doubts.empty() ? Confidence::high : confidence_with(*doubts.begin()));
}

Estimate estimate_of(const engines::EngineHistory& history, const EstimateSettings& settings) {
    constexpr double tolerated_budgets = 2.0;  // the shadow misses more than a closed loop does
    MeasuredModel model{history, settings};
    Estimate e = model.measured();
    if (e.doubts.contains(Doubt::no_engines) || e.doubts.contains(Doubt::always_late)) return e;
    if (e.doubts.contains(Doubt::idle)) {
        const FleetFigures least{model.least_gpu_hours()};
        e.advised = least;
        e.advised_gpu_hours = {least.gpu_hours, least.gpu_hours};
        e.what_ifs.assign(settings.what_ifs.size(), least);
        return e;
    }
    if (!model.learn()) {
        e.doubts = {Doubt::always_late};
        return e;
    }
    const PerRole<AdvisedRole> advised = model.advised({});
    const FleetFigures figures = model.figures_of(advised);
    e.advised = figures;
    if (1.0 - figures.attainment.value_or(1.0) > tolerated_budgets * error_budget_of(settings))
        e.doubts.insert(Doubt::below_setting);
    model.add_range(advised, e);
    model.draw(advised, e);
    for (const WhatIf& what_if : settings.what_ifs)
        e.what_ifs.push_back(model.figures_of(model.advised(what_if)));
    return e;
}

}  // namespace dynaplan::estimate
