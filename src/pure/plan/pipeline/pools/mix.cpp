// What the stage mix knows of the pools, and what the earlier stages get to see of them.
#include "plan/pipeline/pools/mix.hpp"

#include <algorithm>
#include <cmath>

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double same_speed_factor = 1.05;   // like engines differ this much by measurement
constexpr double useless_pace = 0.01;        // of a pool that is too slow
constexpr double least_saving_share = 0.05;  // of the price; errors of the speeds must not cause a move
constexpr double payback_s = 3600.0;         // a move must earn its overlap back within this time
constexpr double max_discount_share = 0.45;  // twice the price always empties a pool
// After a move, the next one needs the highest saving for this long. That then falls over the same time.
constexpr double settling_s = 3600.0;
constexpr double preference_factor =
    4.0;  // between neighbours in a list without prices; outweighs any discount
constexpr double last_resort_factor = 1e3;  // times the highest price
constexpr double ready_rounding = 0.25;     // of a replica, for a count that no order has rounded
constexpr double loss_startups = 3.0;      // to notice a loss, replace the replicas, and work off the backlog
constexpr double probe_factor = 3.0;       // a pool that was hardly seen may be this much faster for each GPU
constexpr double need_memory_s = 21600.0;  // a move follows the peaks of the load, and not each dip
constexpr double warm_startup_share = 0.5;  // of the usual start-up time
constexpr double warm_room_share = 0.25;    // of the role; a smaller reserve covers no jump

double snapped(double factor) {
    return factor < same_speed_factor && factor > 1.0 / same_speed_factor ? 1.0 : factor;
}

double level_of(Offers offers, const Counts& counts) {
    double paces = 0.0;
    for (std::size_t i = 0; i < counts.size(); ++i)
        paces += offers[i].pace * static_cast<double>(std::max<std::int64_t>(0, counts[i]));
    return ratio(capacity_of(offers, counts), paces, 1.0);
}

Replicas counted(Offers offers, const Counts& counts, double rounding) {
    const double capacity = capacity_of(offers, counts);
    return Replicas{
        capacity > 0.0 ? static_cast<std::int64_t>(std::clamp(capacity + rounding, 1.0, most_replicas)) : 0};
}

}  // namespace

void MixStage::configure(const PlannerConfig& config, Role role) {
    role_ = role;
    rules_ = {config.rules_left_out};
    config_ = config.pools;
    match_pools(records_, config_);
}

Market MixStage::observe(RoleTick& tick, const TickInput& in, PoolSpeeds& speeds, std::optional<Gpus> gpus,
                         const PlannerConfig& config) {
    // A restart leaves a gap in which nothing was seen.
    elapsed_ = std::min((in.now - now_.value_or(in.now)).count(), config.load_adjustment_interval.count());
    now_ = in.now;
    for (std::size_t i = 0; i < config_.size(); ++i) {
        if (config_[i].role != role_) continue;
        PoolSpeed& speed = speeds.all()[i];
        if (speed.reporting > 0)
            speed.ranks = ratio(static_cast<double>(speed.reporting),
                                static_cast<double>(in.pools[i].workers.count()), 1.0);
        records_[i].observe(in.pools[i], Replicas{speed.stuck} + in.pools[i].disrupted, speed.known(),
                            elapsed_, in.now);
    }
    Market market = market_of(in, speeds, gpus, config);
    const PoolIndex reference = speeds.reference();
    if (reference && speeds.all()[*reference].ranks > 0.0) tick.ranks = speeds.all()[*reference].ranks;
    double heard = 0.0;
    double weights = 0.0;
    for (std::size_t i = 0; i < market.pools.size(); ++i) {
        const PoolSpeed& speed = speeds.all()[market.pools[i].index];
        heard += static_cast<double>(speed.heard);
        weights += static_cast<double>(speed.heard) * ratio(market.offers[i].pace * tick.ranks, speed.ranks);
    }
    tick.engine_weight = std::max(useless_pace, ratio(weights, heard, 1.0));
    tick.engine_level =
        level_of(market.offers,
                 counts_of(market, [](const PoolView& pool) { return pool.serving() + pool.disrupted; }));
    count_as_reference(tick, market, in);
    // A pool that returns, or that is measured for the first time, is a new reason to move.
    if (std::ranges::any_of(market.pools,
                            [](const PoolView& p) { return p.is_short || (!p.known && p.desired > 0); }))
        moved_at_.reset();
    set_prices(market);
    set_startup(tick, market);
    market.elapsed = elapsed_;
    market.after_loss = std::ranges::any_of(market.pools, [&](const PoolView& pool) {
        return record(pool).at_risk() > 0.0 && in.now - record(pool).steady_since < loss_startups * tick.lead;
    });
    return market;
}

Market MixStage::market_of(const TickInput& in, const PoolSpeeds& speeds, std::optional<Gpus> gpus,
                           const PlannerConfig& config) const {
    const std::span<const PoolSpeed> all = speeds.all();
    const PoolIndex reference = speeds.reference();
    const PoolSpeed* unit = reference && all[*reference].request_load > 0.0 ? &all[*reference] : nullptr;
    // If no pool that has stock can meet the targets, the role does what it can with any of them.
    bool any_usable = false;
    bool any_fast = false;
    for (std::size_t i = 0; i < all.size(); ++i) {
        const bool fast = all[i].known() && !all[i].too_slow;
        any_fast = any_fast || fast;
        any_usable = any_usable || (fast && (!records_[i].is_short() || in.pools[i].ready > Replicas{0}));
    }
    const bool power = config.enable_power_awareness && config.total_gpu_power_limit;
    const auto gpus_of = [&](PoolIndex pool) {
        return (pool && in.pools[*pool].gpus ? in.pools[*pool].gpus : gpus).value_or(Gpus{1});
    };
    const bool alone = std::ranges::count(config_, role_, &PoolConfig::role) == 1;
    Market market;
    market.reference = reference;
    market.advises = config.advisory;
    market.all_too_slow = !any_fast && std::ranges::any_of(all, &PoolSpeed::too_slow);
    market.pools.reserve(config_.size());
    market.offers.reserve(config_.size());
    for (std::size_t i = 0; i < config_.size(); ++i) {
        if (config_[i].role != role_) continue;
        const PoolFacts& facts = in.pools[i];
        const PoolSpeed& speed = all[i];
        PoolView& pool = market.pools.emplace_back();
        Offer& offer = market.offers.emplace_back();
        pool.index = i;
        if (speed.stuck > 0)
            pool.stuck = std::min(std::min(facts.ready, facts.desired).count(),
                                  static_cast<std::int64_t>(
                                      std::llround(ratio(static_cast<double>(speed.stuck), speed.ranks))));
        pool.disrupted =
            std::min(facts.disrupted.count(), std::min(facts.ready, facts.desired).count() - pool.stuck);
        pool.stuck += pool.disrupted;
        pool.ready = facts.ready.count() - pool.stuck;
        pool.desired = facts.desired.count() - pool.stuck;
        pool.unready_kept = facts.unready_kept.count();
        pool.terminating = facts.terminating.count();
        pool.most = std::max<std::int64_t>(
            0, config_[i].max_replicas.value_or(static_cast<std::int64_t>(most_replicas)) - pool.stuck);
        // A rolling update draws power that the counts do not show.
        if (power && (!facts.watts || facts.rolling)) pool.most = std::min(pool.most, pool.desired);
        pool.min_available = facts.min_available.count();
        pool.minimum = std::max(config_[i].min_replicas, facts.min_replicas.count());
        if (pool.minimum > 0) pool.minimum = std::max(pool.minimum + pool.disrupted, pool.min_available);
        pool.is_short = records_[i].is_short();
        pool.may_come = facts.may_come;
        pool.granted = facts.granted;
        pool.known = speed.known() || records_[i].unmeasurable() || config.advisory;
        pool.too_slow = speed.too_slow && any_usable;
        pool.startup_s = facts.startup.value_or(config.startup_time).count();

        offer.least = std::min(pool.most, std::max<std::int64_t>(0, pool.minimum - pool.stuck));
        offer.most = pool.too_slow ? offer.least : pool.most;
        if (pool.is_short) offer.most = std::min(offer.most, pool.serving());
        offer.least = std::min(offer.least, offer.most);
        // A role's only pool has nothing to be covered by.
        offer.at_risk = alone ? 0.0 : records_[i].at_risk();
        offer.takes = {static_cast<double>(gpus_of(i).count()), static_cast<double>(facts.watts.value_or(0)),
                       1.0};
        if (!pool.known || (speed.stale() && !config.advisory)) {
            const double size =
                ratio(offer.takes[gpu_resource], static_cast<double>(gpus_of(reference).count()), 1.0);
            pool.hoped = speed.intervals < PoolSpeed::settled_intervals
                             ? probe_factor * std::max(1.0, size)
                             : ratio(speeds.slowdown(reference), speed.least_slowdown, 1.0);
        }
        if (pool.too_slow) {
            offer.pace = useless_pace;
        } else if (unit != nullptr && speed.request_load > 0.0) {
            const double pace = speeds.pace(i) / speeds.pace(*reference);
            offer.level = snapped(unit->request_load / speed.request_load / pace);
            offer.pace = snapped(pace) * ratio(std::max(1.0, speed.ranks), unit->ranks, 1.0);
        }
    }
    return market;
}

void MixStage::set_prices(Market& market) const {
    double highest = 0.0;
    double preference = 1.0;
    bool any_known = false;
    bool measuring = market.keeps_all;
    for (std::size_t i = 0; i < market.pools.size(); ++i) {
        const PoolView& pool = market.pools[i];
        Offer& offer = market.offers[i];
        offer.price = config_[pool.index].price.value_or((preference *= preference_factor) * offer.pace);
        // Replicas that are on their way are kept too, and a plan that got no room is not.
        offer.kept = pool.desired > 0
                         ? std::max(record(pool).planned, pool.desired > pool.ready ? pool.desired : 0)
                         : 0;
        highest = std::max(highest, offer.price);
        any_known = any_known || pool.known;
        measuring = measuring || (!pool.known && record(pool).planned > 0);
    }
    // Needs are rounded to the reference pool, so each of two mixtures can look cheaper from the other.
    const double settling =
        moved_at_ ? max_discount_share * (2.0 - (*now_ - *moved_at_).count() / settling_s) : 0.0;
    const double last_resort = last_resort_factor * std::max(highest, 1.0);
    for (std::size_t i = 0; i < market.pools.size(); ++i) {
        const PoolView& pool = market.pools[i];
        Offer& offer = market.offers[i];
        // Each loss pays for the start of a replacement, and for that of a fallback.
        const double starting_share =
            record(pool).losses_per_day().value_or(0.0) * offer.at_risk * pool.startup_s / day_s;
        if (config_[pool.index].price) offer.price += starting_share * (offer.price + highest);
        const double discount = std::max(settling, least_saving_share + pool.startup_s / payback_s);
        offer.kept_price = offer.price * (1.0 - std::min(max_discount_share, discount));
        // Nothing moves on a speed that is not measured yet.
        if (measuring || !any_known) offer.price += last_resort;
        if (!pool.known && any_known) offer.price += last_resort;
    }
}

void MixStage::count_as_reference(RoleTick& tick, Market& market, const TickInput& in) {
    // Somebody else has set the counts, or the last decision was not applied.
    const auto foreign = [&](const PoolView& pool) {
        return records_[pool.index].ordered != pool.desired + pool.stuck;
    };
    if (!granted_ || std::ranges::any_of(market.pools, foreign)) {
        const Counts coming = counts_of(
            market, [](const PoolView& pool) { return pool.is_short ? pool.serving() : pool.desired; });
        const Counts asked = counts_of(market, [](const PoolView& pool) { return pool.desired; });
        // An order for a pool without stock still stands for a need.
        granted_ = std::max(
            counted(market.offers, coming, ready_rounding),
            std::min(granted_.value_or(Replicas{INT64_MAX}), counted(market.offers, asked, ready_rounding)));
        for (std::size_t i = 0; i < market.pools.size(); ++i) {
            records_[market.pools[i].index].planned = coming[i];
            records_[market.pools[i].index].ordered = market.pools[i].desired + market.pools[i].stuck;
        }
    }
    const Counts serving =
        counts_of(market, [](const PoolView& pool) { return pool.serving() + pool.disrupted; });
    tick.ready = std::min(*granted_, counted(market.offers, serving, replica_rounding));
    tick.counted_replicas = *granted_;
    tick.unavailable = tick.disrupted = Replicas{0};
    Restraint& r = tick.restraint;
    r.lost = r.overdue = r.blocked = r.unready_kept = r.min_replicas = r.min_available = Replicas{0};
    for (std::optional<Replicas>* floor : {&r.growth_at_least, &r.minimum_at_least}) {
        if (*floor) *floor = granted_;
    }
    market.keeps_all = r.shrink_blocked.has_value();
    // A scheduler that acknowledges only what is ready would never let a fallback through.
    market.supersedes =
        r.closed == Reason::decision_pending && std::ranges::any_of(in.pools, [](const PoolFacts& facts) {
            return facts.lost + facts.overdue + facts.disrupted > Replicas{0};
        });
    if (r.frozen && !market.supersedes) return;
    r.frozen = false;
    r.closed = tick.ready < *granted_ ? std::optional{Reason::scaling_in_progress} : std::nullopt;
}

// A role plans as far ahead as its pools take to start, or as a quick pool with enough room does.
void MixStage::set_startup(RoleTick& tick, const Market& market) const {
    double usual = 0.0;
    for (const PoolView& pool : market.pools) {
        if (records_[pool.index].planned > 0) usual = std::max(usual, pool.startup_s);
    }
    if (usual <= 0.0) usual = std::ranges::max(market.pools, {}, &PoolView::startup_s).startup_s;
    tick.lead = Seconds{usual};
    double quickest = usual;
    double room = 0.0;
    for (std::size_t i = 0; i < market.pools.size(); ++i) {
        const PoolView& pool = market.pools[i];
        const PoolRecord& record = records_[pool.index];
        if (pool.startup_s > warm_startup_share * usual || pool.is_short || record.runs_out() || !pool.known)
            continue;
        quickest = std::min(quickest, pool.startup_s);
        room += market.offers[i].pace *
                static_cast<double>(std::max<std::int64_t>(0, market.offers[i].most - record.planned));
    }
    const bool warm = room >= warm_room_share * static_cast<double>(tick.counted_replicas.count());
    tick.startup = Seconds{warm ? quickest : usual};
    tick.warm_engines = room * tick.ranks;
}

void MixStage::follow(const MixDemand& demand) {
    recent_need_ = std::max(demand.forecast, recent_need_ * std::exp(-elapsed_ / need_memory_s));
    // The cover follows the highest load since the count last changed, so that noise does not move replicas.
    if (demand.load > 0.0 && demand.wanted != granted_) covered_load_ = 0.0;
    covered_load_ = std::max(covered_load_, demand.load);
}

Wanted MixStage::wanted_of(const MixDemand& demand) const {
    const auto count = static_cast<double>(demand.wanted.count());
    // The last replica is needed for more than a rounding error.
    const double unrounded = std::min(count, std::max(recent_need_, count - 1.0 + 2.0 * replica_rounding));
    return {count, unrounded, demand.least};
}

Replicas MixStage::commit(const Market& market, const MixDemand& demand, const MixProposal& proposal) {
    bool rises = false;
    bool falls = false;
    for (std::size_t i = 0; i < market.pools.size(); ++i) {
        PoolRecord& record = records_[market.pools[i].index];
        rises = rises || proposal.plan[i] > record.planned;
        falls = falls || proposal.plan[i] < record.planned;
        record.planned = proposal.plan[i];
        record.ordered = proposal.target[i];
    }
    if (rises && falls) moved_at_ = now_;
    granted_ = demand.wanted;
    if (proposal.capacity < wanted_of(demand).unrounded - replica_rounding || proposal.capacity <= 0.0) {
        const auto whole = static_cast<std::int64_t>(proposal.capacity + replica_rounding);
        granted_ =
            std::min(demand.wanted, Replicas{proposal.capacity > 0.0 ? std::max<std::int64_t>(1, whole) : 0});
    }
    return *granted_;
}

// The reference is the pool that sets the level.
PoolIndex MixStage::next_reference(const Market& market, const Counts& plan, PoolIndex present) {
    const auto rank = [&](std::size_t i) {
        const PoolView& pool = market.pools[i];
        return std::tuple{pool.too_slow, !pool.known, market.offers[i].level, pool.index != present,
                          -plan[i]};
    };
    PoolIndex best;
    for (std::size_t i = 0; i < plan.size(); ++i) {
        if (plan[i] > 0 && (!best || rank(i) < rank(*best))) best = i;
    }
    if (!best || market.pools[*best].index == present) return std::nullopt;
    // Loads cannot be converted to a pool of unknown speed, unless no speed is known.
    const bool any_known = std::ranges::any_of(market.pools, &PoolView::known);
    return !market.pools[*best].too_slow && (market.pools[*best].known || !any_known) ? best : std::nullopt;
}

void MixStage::change_unit(double capacity) {
    if (capacity == 1.0) return;
    const double need = wanted_of({*granted_}).unrounded / capacity;
    granted_ = Replicas{static_cast<std::int64_t>(
        std::clamp(std::ceil(need - replica_rounding), need > 0.0 ? 1.0 : 0.0, most_replicas))};
    recent_need_ /= capacity;
    covered_load_ /= capacity;
}

}  // namespace dynaplan::plan::pipeline
