// What the meter measures for each pool.
#include <algorithm>

#include "plan/pipeline/measure/meter.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

void Meter::assign_pool(EngineIndex index, PoolIndex pool) {
    if (number_of(index) >= engines_.size()) engines_.resize(number_of(index) + 1);
    engines_[number_of(index)].pool = pool;
}

double Meter::slowdown_of_pool(std::optional<EngineIndex> index) const {
    return index && number_of(*index) < engines_.size() ? pools_.slowdown(engines_[number_of(*index)].pool)
                                                        : 1.0;
}

double Meter::set_reference(std::size_t pool) {
    const double before = cost_.per_request;
    pools_.set_reference(pool);
    update_cost();
    return ratio(cost_.per_request, before, 1.0);
}

void Meter::close_pools(double elapsed, bool expire) {
    for (PoolSpeed& pool : pools_.all()) {
        if (pool.working > 0.0 || pool.running_s > 0.0) pool.slots.close(elapsed, expire);
        pool.arrivals = pool.working = 0.0;
    }
    for (const Engine& e : engines_) {
        if (!e.pool || !e.working) continue;
        pools_.all()[*e.pool].arrivals += std::max(0.0, e.arrivals);
        pools_.all()[*e.pool].working += 1.0;
    }
    const auto is_anchor = [](const PoolSpeed& pool) { return pool.working > 0.0 && pool.current(); };
    const bool adrift = std::ranges::any_of(pools_.all(), &PoolSpeed::current) &&
                        std::ranges::none_of(pools_.all(), is_anchor);
    const auto best_known = std::ranges::max_element(pools_.all(), {}, &PoolSpeed::intervals);
    const bool present = best_known != pools_.all().end() && best_known->idle_s <= replacement_s;
    pools_.close(elapsed, model_);
    // A pool's speed is measured through the model, so it contains the model's error. Only running beside the
    // pool that gave the earlier samples corrects that. If the pools have never run together, or that pool
    // has left, its samples would not fit the new ones.
    const bool gone = adrift || (present && best_known->idle_s > replacement_s);
    if (gone && std::ranges::any_of(pools_.all(), is_anchor)) model_.drop_samples();
}

// A pool has the lowest limits of its engines. All engines are then priced as those of the reference pool.
void Meter::price_as_reference(std::span<EngineTraits> traits) {
    const std::span<PoolSpeed> pools = pools_.all();
    std::vector<EngineLimits> lowest(pools.size());
    const auto lower = [](double& limit, double other) {
        if (other > 0.0 && (limit <= 0.0 || other < limit)) limit = other;
    };
    auto own = traits.begin();
    for (const Engine& e : engines_) {
        if (!e.working) continue;
        const EngineLimits& limits = (own++)->limits;
        if (!e.pool) continue;
        lower(lowest[*e.pool].sequences, limits.sequences);
        lower(lowest[*e.pool].kv_tokens, limits.kv_tokens);
    }
    for (std::size_t i = 0; i < pools.size(); ++i) {
        for (const auto limit : {&EngineLimits::sequences, &EngineLimits::kv_tokens}) {
            if (lowest[i].*limit > 0.0 || pools[i].running_s > measuring_limit_s)
                pools[i].limits.*limit = lowest[i].*limit;
        }
        pools[i].limits.pass_tokens = cost_.limits.pass_tokens;
    }
    const PoolIndex reference = pools_.reference();
    if (!reference || pools[*reference].intervals <= 0.0) return;
    for (EngineTraits& engine : traits) {
        engine.limits = pools[*reference].limits;
        engine.slowdown *= cost_.pace;
    }
    // Without an engine, nothing else would set these.
    cost_.slowdown = cost_.pace;
    cost_.limits.sequences = pools[*reference].limits.sequences;
    cost_.limits.kv_tokens = pools[*reference].limits.kv_tokens;
}

// A slow engine runs large batches. Until its speed is known, they would look like the cause.
bool Meter::has_known_speed(const Engine& e) const {
    if (e.pool) {
        // Until the speeds of the pools are known, one pool is the measure of the others.
        const auto first_pool = [&] {
            return std::ranges::find_if(engines_, [](const Engine& any) { return any.pool.has_value(); })
                ->pool;
        };
        const bool known = pools_.all()[*e.pool].known() ||
                           e.pool == (pools_.reference() ? pools_.reference() : first_pool());
        if (!known || !pools_.teaches(e.pool)) return false;
    }
    const double factor = e.modelled / (typical_ * e.slowdown);
    return std::max(factor, 1.0 / factor) < distinct_pace_factor;
}

void Meter::price_pools(const Work& mix) {
    if (!cost_.known) return;
    constexpr double usable_again_share = 0.95;  // of a target; keeps noise from switching a pool on and off
    const double per_second = ratio(cost_.per_request, cost_.load(mix));
    for (PoolSpeed& pool : pools_.all()) {
        if (!pool.known()) continue;
        pool.request_load = per_second * cost_.load_on(mix, pool.limits, pool.slowdown);
        const double slower = pool.slowdown / cost_.pace / (pool.too_slow ? usable_again_share : 1.0);
        pool.too_slow =
            slower * cost_.best.pass > cost_.configured.pass ||
            (cost_.prompt_s > 0.0 && slower * cost_.prompt_s + cost_.elsewhere > cost_.configured.ttft);
    }
}

}  // namespace dynaplan::plan::pipeline
