#include "trial/recording.hpp"

#include <algorithm>
#include <variant>

#include "core/plural.hpp"

namespace dynaplan::trial {

void Recording::take(const Event& event) {
    if (!begun_) first_ = told_until_ = event.at;
    begun_ = true;
    last_ = std::max(last_, event.at);
    if (const auto* fpm = std::get_if<FpmArrived>(&event.body)) {
        Learnt& role = learnt_[fpm->role];
        role.passes.add(fpm->fpm.pass);
        reported_.take(fpm->role, fpm->fpm, role.capabilities.max_num_batched_tokens.value_or(0),
                       event.at - first_, fpm->totals);
    } else if (const auto* joined = std::get_if<EngineJoined>(&event.body)) {
        learnt_[joined->role].capabilities = joined->capabilities;
    } else if (const auto* inventory = std::get_if<InventoryRead>(&event.body)) {
        take(*inventory, event.at);
    } else if (const auto* traffic = std::get_if<TrafficObserved>(&event.body)) {
        take(*traffic, event.at);
    }
}

void Recording::begin_with(const plan::Planner& planner) {
    for (const Role role : all_roles) {
        learnt_[role].capabilities = planner.engines().lowest_card(role);
        if (const auto measured = planner.startup(role)) learnt_[role].startups.push_back(*measured);
    }
}

// A start-up lasts from the first time that more are expected than ready until as many are ready.
void Recording::take(const InventoryRead& read, TimePoint at) {
    if (!read.ready) return;
    Learnt& role = learnt_[read.role];
    if (!role.replicas) role.replicas = read.ready->count();
    const bool growing = read.expected && *read.expected > *read.ready;
    if (growing && !role.growing) role.growing = at;
    if (!growing && role.growing) {
        role.startups.push_back(at - *role.growing);
        role.growing.reset();
    }
}

// Windows can overlap, when traffic was asked for more than once: each moment counts once.
void Recording::take(const TrafficObserved& observed, TimePoint at) {
    const TimePoint from = std::max(at - observed.window, told_until_);
    if (observed.traffic.is_unknown() || from >= at) return;
    told_until_ = at;
    if (!observed.traffic.is_known()) return;
    const Traffic& t = observed.traffic.value();
    const double part = (at - from) / observed.window;
    requests_.push_back({from - first_, at - from, t.num_req * part, t.isl, t.osl});
    if (t.kv_hit_rate) {
        hit_rate_sum_ += *t.kv_hit_rate;
        ++hit_rates_;
    }
}

std::optional<Seconds> Recording::startup(const Learnt& role) {
    if (role.startups.empty()) return std::nullopt;
    std::vector<Seconds> times = role.startups;
    const auto middle = times.begin() + static_cast<std::ptrdiff_t>(times.size() / 2);
    std::nth_element(times.begin(), middle, times.end());
    return *middle;
}

std::vector<std::string> Recording::give_to(sim::FleetConfig& fleet) const {
    std::vector<std::string> missing;
    fleet.traffic.trace.entries = requests_.empty() ? reported_.list(fleet.mode) : requests_;
    if (hit_rates_ > 0) {
        constexpr double hit_rate_most = 0.95;
        fleet.traffic.kv_hit_rate =
            std::clamp(hit_rate_sum_ / static_cast<double>(hit_rates_), 0.0, hit_rate_most);
    }
    for (const Role role : all_roles) {
        if (!has_role(fleet.mode, role)) continue;
        const Learnt& learnt = learnt_[role];
        const std::string name{to_string(role)};
        sim::EngineConfig& engine = fleet.role[role].engine;
        if (const auto fit = learnt.passes.solve()) {
            engine.pass_time = {fit->time, {}, {}};
            engine.noise = std::min(fit->noise, 0.5);
        } else {
            missing.push_back(name + ": too few FPMs to estimate pass times");
        }
        const Capabilities& c = learnt.capabilities;
        engine.max_num_batched_tokens = c.max_num_batched_tokens.value_or(engine.max_num_batched_tokens);
        engine.max_num_seqs = c.max_num_seqs.value_or(engine.max_num_seqs);
        engine.context_length = c.context_length.value_or(engine.context_length);
        engine.max_kv_tokens = c.max_kv_tokens.value_or(engine.max_kv_tokens);
        if (c.num_gpu) engine.num_gpu = c.num_gpu->count();
        if (learnt.replicas) fleet.role[role].replicas = std::max<std::int64_t>(*learnt.replicas, 1);
        if (const auto seen = startup(learnt)) {
            fleet.role[role].startup.typical = *seen;
        } else {
            missing.push_back(name + ": no startup time was recorded");
        }
    }
    return missing;
}

std::vector<std::string> Recording::findings(Mode mode) const {
    std::vector<std::string> lines;
    if (requests_.empty()) {
        lines.push_back("no traffic metrics were recorded: " +
                        pluralized(static_cast<std::int64_t>(reported_.count(mode)), "request") +
                        " counted from FPMs");
    }
    for (const Role role : all_roles) {
        const Learnt& learnt = learnt_[role];
        if (learnt.passes.passes() == 0) continue;
        std::string line = std::string{to_string(role)} + ": " + pluralized(learnt.passes.passes(), "pass");
        if (const auto seen = startup(learnt)) {
            line += ", startup time " + std::to_string(static_cast<std::int64_t>(seen->count())) + " s (" +
                    std::to_string(learnt.startups.size()) + " observed)";
        }
        lines.push_back(line);
    }
    return lines;
}

}  // namespace dynaplan::trial
