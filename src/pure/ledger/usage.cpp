#include "ledger/usage.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace dynaplan::ledger {

namespace {

void merge_closest(std::vector<NeedLevel>& levels) {
    const auto distance = [&levels](std::size_t i) { return levels[i + 1].replicas - levels[i].replicas; };
    std::size_t closest = 0;
    for (std::size_t i = 1; i + 1 < levels.size(); ++i) {
        if (distance(i) < distance(closest)) closest = i;
    }
    NeedLevel& lower = levels[closest];
    const double seconds = lower.seconds + levels[closest + 1].seconds;
    lower = {lower.replicas + distance(closest) * levels[closest + 1].seconds / seconds, seconds};
    levels.erase(levels.begin() + static_cast<std::ptrdiff_t>(closest) + 1);
}

void add_to_role(RoleUsage& role, const RoleRates& rates, bool compared, double seconds) {
    role.replica_gpu_s += rates.replica_gpus * seconds;
    role.replica_cost += rates.replica_price * seconds / hour_s;
    if (!rates.need || !compared) return;
    role.shortfall += std::max(0.0, *rates.need - rates.ready) * seconds;
    role.need.insert(std::ranges::upper_bound(role.need, *rates.need, {}, &NeedLevel::replicas),
                     {*rates.need, seconds});
}

void limit_levels(Hour& hour) {
    const bool both = !hour.role.prefill.need.empty() && !hour.role.decode.need.empty();
    for (const Role role : all_roles) {
        std::vector<NeedLevel>& levels = hour.role[role].need;
        while (levels.size() > (both ? Hour::max_levels_of_two_roles : Hour::max_levels))
            merge_closest(levels);
    }
}

// Replicas serve no more than they can, however much arrives.
void add_work(Totals& totals, const Rates& rates, double seconds) {
    totals.batch_tokens += rates.batch_tokens * seconds;
    const auto unknown = [&](Role role) {
        return rates.role[role].replica_gpus > 0.0 && !rates.role[role].load;
    };
    if (std::ranges::any_of(all_roles, unknown)) return;
    totals.measured_gpu_s += rates.gpus * seconds;
    for (const Role role : all_roles) {
        const RoleRates& own = rates.role[role];
        const double online = std::min(own.load.value_or(0.0), own.ready);
        const double batch = std::min(own.batch_load, own.ready - online);
        totals.useful_gpu_s += (online + batch) * own.replica_gpus * seconds;
        totals.batch_gpu_s += batch * own.replica_gpus * seconds;
    }
}

void add_span(Hours& hours, double from, double to, const Rates& rates) {
    constexpr double shortest_s = 1e-3;
    for (std::int64_t index = hour_of(from); index <= hour_of(to); ++index) {
        const double begin = static_cast<double>(index) * hour_s;
        const auto known = hours.find(index);
        const double end = std::min(to, begin + hour_s);
        const double seconds =
            end - std::max(from, known != hours.end() ? known->second.counted_until : begin);
        if (seconds < shortest_s) continue;
        Hour& hour = hours[index];
        hour.index = index;
        hour.counted_until = end;
        hour.totals.add(rates, seconds);
        for (const Role role : all_roles)
            add_to_role(hour.role[role], rates.role[role], rates.control == backtest::Control::planner,
                        seconds);
        limit_levels(hour);
    }
}

}  // namespace

void apply_gpu_budget(Rates& rates, double gpus) {
    for (const Role role : all_roles) {
        RoleRates& own = rates.role[role];
        const RoleRates& other = rates.role[role == Role::prefill ? Role::decode : Role::prefill];
        const double taken =
            std::max(other.minimum, std::min(other.ready, std::ceil(other.load.value_or(0.0))));
        if (own.replica_gpus > 0.0)
            own.maximum =
                std::clamp((gpus - taken * other.replica_gpus) / own.replica_gpus, 0.0, own.maximum);
    }
}

Rates in_installed_gpus(Rates rates) {
    rates.gpus *= rates.gpu_share;
    rates.spare_gpus *= std::exchange(rates.gpu_share, 1.0);
    for (const Role role : all_roles)
        rates.role[role].replica_gpus *= std::exchange(rates.role[role].gpu_share, 1.0);
    return rates;
}

void Totals::add(const Rates& rates, double duration_s) {
    seconds += duration_s;
    gpu_s += rates.own_gpus() * duration_s;
    for (const Role role : all_roles)
        need_gpu_s += rates.role[role].need.value_or(0.0) * rates.role[role].replica_gpus * duration_s;
    if (rates.cost_per_hour) {
        priced_s += duration_s;
        cost += *rates.cost_per_hour * duration_s / hour_s;
    }
    requests += rates.requests * duration_s;
    if (rates.attainment) {
        judged_requests += rates.requests * duration_s;
        requests_in_time += *rates.attainment * rates.requests * duration_s;
    }
    tokens += rates.tokens * duration_s;
    add_work(*this, rates, duration_s);
}

void Totals::add(const Totals& other) {
    for (const auto member : totals_members) this->*member += other.*member;
    for (const auto member : work_members) this->*member += other.*member;
}

double RoleUsage::seconds_with_need() const {
    double seconds = 0.0;
    for (const NeedLevel& level : need) seconds += level.seconds;
    return seconds;
}

std::int64_t hour_of(double time) { return static_cast<std::int64_t>(std::floor(time / hour_s)); }

void record(Hours& hours, const Sample& sample) {
    if (sample.follows_restart) {
        double last = 0.0;
        for (const double time : {sample.from - longest_restart_s, sample.from}) {
            if (const auto hour = hours.find(hour_of(time)); hour != hours.end())
                last = std::max(last, hour->second.counted_until);
        }
        Rates held{sample.rates.own_gpus(), sample.rates.cost_per_hour};
        held.role = sample.rates.role;
        held.role.prefill.need = held.role.decode.need = std::nullopt;
        held.role.prefill.load = held.role.decode.load = std::nullopt;
        if (last >= sample.from - longest_restart_s) add_span(hours, last, sample.from, held);
    }
    add_span(hours, sample.from, sample.to, sample.rates);
}

void record(backtest::History& history, const Sample& sample) {
    const Rates& rates = sample.rates;
    backtest::Terms terms{rates.attainment_setting, rates.startup_s};
    backtest::Step step{
        .control = rates.control,
        .missed = rates.attainment ? std::optional{1.0 - *rates.attainment} : std::nullopt,
        .gpus = rates.own_gpus(),
        .cost_per_hour = rates.cost_per_hour ? *rates.cost_per_hour - rates.prepaid_per_hour : 0.0};
    for (const Role role : all_roles) {
        const RoleRates& own = rates.role[role];
        if (own.replica_gpus <= 0.0) continue;
        if (!own.load) return;
        step.role[role] = {*own.load, own.ready};
        terms.role[role] = {own.minimum, own.maximum, own.replica_gpus, own.replica_price, own.headroom};
    }
    backtest::record(history, sample.from, sample.to, step, terms);
}

}  // namespace dynaplan::ledger
