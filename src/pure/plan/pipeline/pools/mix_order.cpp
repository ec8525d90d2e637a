// What the stage mix orders: the cheapest mixture that has stock, and what it takes to get there safely.
#include <algorithm>
#include <cmath>
#include <numeric>
#include <tuple>

#include "plan/pipeline/pools/mix.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr std::size_t max_probes = 8;          // of pools without stock; each takes room in the budget
constexpr double bridge_wait_share = 0.5;      // a bridge must come this much earlier than the mixture
constexpr double bridged_share = 0.95;         // of the need; the headroom bears a smaller lack for one start
constexpr double stock_out_startups = 2.0;     // the time that it takes to find out that a pool has run out
constexpr double surge_price_share = 1e-3;     // keeps the order of the prices
constexpr double better_mixture_factor = 1.1;  // a smaller gain of capacity is not worth a dip

// Grants replicas in the order in which they are asked for, while they fit.
class Placement {
public:
    // Until the replicas that stay `suffice`, disrupted ones keep serving, if the budget still allows them.
    Placement(const Market& market, const MixRoom& room, bool suffice)
        : counts(market.pools.size()), market_{market}, room_{room}, stuck_kept_(counts.size()) {
        for (std::size_t i = 0; i < counts.size(); ++i) {
            const PoolView& pool = market.pools[i];
            const bool serves =
                !suffice && pool.disrupted > 0 && fitting(market.offers[i], room_.limit) >= pool.stuck;
            stuck_kept_[i] = serves ? pool.stuck : std::min(pool.minimum, pool.stuck);
            use(room_.limit, i, stuck_kept_[i] > 0 ? pool.stuck : 0);
            use(room_.free, i, pool.holding() + pool.stuck);
        }
    }
    void raise(std::size_t i, std::int64_t to) {
        if (to <= counts[i]) return;
        const Offer& offer = market_.offers[i];
        const PoolView& pool = market_.pools[i];
        const std::int64_t held = std::max(counts[i], pool.holding());
        const std::int64_t fewest = pool.min_available - pool.stuck;
        to = std::min({std::max(to, fewest),
                       std::max(counts[i], counts[i] + fitting(offer, room_.limit) - stuck_with(i, to)),
                       held + fitting(offer, room_.free)});
        if (to >= fewest) grant(i, to);
    }
    void raise(const Counts& to) {
        for (std::size_t i = 0; i < counts.size(); ++i) raise(i, to[i]);
    }
    // If stuck replicas leave no room for any other, as many as fit stay, since one of those may serve.
    void keep_some(std::size_t i) {
        for (std::size_t other = 0; other < counts.size(); ++other)
            if (with_stuck(other) > 0) return;
        const std::int64_t count = std::min(fitting(market_.offers[i], room_.limit), market_.pools[i].stuck);
        if (count < market_.pools[i].min_available) return;
        stuck_kept_[i] = count;
        use(room_.limit, i, count);
    }
    // Keeps room for the replicas of pools with stock until release(), if that leaves at least half.
    void reserve(const Counts& wanted) {
        Counts more(counts.size());
        for (std::size_t i = 0; i < counts.size(); ++i)
            more[i] = !market_.pools[i].is_short && wanted[i] > counts[i] ? wanted[i] - counts[i] : 0;
        const Amounts amounts = amounts_of(market_.offers, more);
        if (!std::ranges::equal(amounts, room_.limit,
                                [](double a, double limit) { return 2.0 * a <= limit; }))
            return;
        reserved_ = amounts;
        for (std::size_t r = 0; r < resource_count; ++r) room_.limit[r] -= reserved_[r];
    }
    void release() {
        for (std::size_t r = 0; r < resource_count; ++r) room_.limit[r] += std::exchange(reserved_[r], 0.0);
    }
    void grant(std::size_t i, std::int64_t to) {
        use(room_.limit, i, to - counts[i] + stuck_with(i, to));
        use(room_.free, i, std::max<std::int64_t>(0, to - std::max(counts[i], market_.pools[i].holding())));
        counts[i] = to;
    }

    // A scheduler may remove any replica, so each count comes on top of the stuck ones.
    [[nodiscard]] std::int64_t with_stuck(std::size_t i) const {
        return counts[i] > 0 ? counts[i] + market_.pools[i].stuck : stuck_kept_[i];
    }

    Counts counts;

private:
    // A pool's stuck replicas stay, and take room, as long as it keeps any replica.
    [[nodiscard]] std::int64_t stuck_with(std::size_t i, std::int64_t count) const {
        return counts[i] == 0 && count > 0 && stuck_kept_[i] == 0 ? market_.pools[i].stuck : 0;
    }
    void use(Amounts& room, std::size_t i, std::int64_t count) const {
        for (std::size_t r = 0; r < resource_count; ++r)
            room[r] -= market_.offers[i].takes[r] * static_cast<double>(count);
    }
    const Market& market_;
    MixRoom room_;
    Counts stuck_kept_;  // by a pool without other replicas
    Amounts reserved_{};
};

// A probe stays whatever the plan is, and holds the others down only for a minute. So it counts for nothing.
bool is_probe(const Market& market, const Counts& plan, std::size_t i) {
    return market.pools[i].hoped && market.pools[i].desired <= 1 && plan[i] == 0;
}

// The ready replicas that stay until the plan's are ready. The dearest go first.
Counts kept_ready(const Market& market, const Counts& plan, const Wanted& wanted, double load) {
    const Offers offers = market.offers;
    Counts kept(plan.size());
    std::vector<std::size_t> leaving;
    for (std::size_t i = 0; i < plan.size(); ++i) {
        kept[i] = std::min(market.pools[i].serving(), market.pools[i].most);
        if (is_probe(market, plan, i)) kept[i] = 0;
        if (kept[i] > plan[i]) leaving.push_back(i);
    }
    if (leaving.empty() || market.keeps_all) return kept;
    // The mixture may look different in its own unit, which the next tick has.
    const PoolIndex unit = MixStage::next_reference(market, plan, market.reference);
    if (unit && offers[*unit].level * offers[*unit].pace != 1.0) return kept;
    std::ranges::stable_sort(leaving, std::greater{},
                             [&](std::size_t i) { return offers[i].kept_price / offers[i].pace; });
    // The plan can lag behind a jump of the load.
    const double planned = std::min(wanted.unrounded - replica_rounding, capacity_of(offers, plan));
    const double need = std::max(std::min(planned, capacity_of(offers, kept)), load - replica_rounding);
    const double fewest =
        std::min(wanted.least[replica_resource], amounts_of(offers, kept)[replica_resource]);
    for (const std::size_t i : leaving) {
        const std::int64_t all = std::exchange(kept[i], plan[i]);
        const auto suffices = [&] {
            return capacity_of(offers, kept) >= need && amounts_of(offers, kept)[replica_resource] >= fewest;
        };
        if (suffices()) continue;
        // The capacity rises with each replica after the first. Most pools have none to give up.
        std::int64_t too_few = plan[i];
        std::int64_t enough = all;
        while (enough - too_few > 1) {
            kept[i] = enough == all ? all - 1 : std::midpoint(too_few, enough);
            (suffices() ? enough : too_few) = kept[i];
        }
        kept[i] = enough;
    }
    return kept;
}

// A role whose budget is full of the wrong replicas gives them up one at a time, or half of them at a time if
// it cannot serve its load anyway.
void make_way(const Market& market, const Counts& plan, const Wanted& wanted, double load, Counts& target) {
    Counts ready(plan.size());
    PoolIndex leaving;
    for (std::size_t i = 0; i < plan.size(); ++i) {
        const PoolView& pool = market.pools[i];
        ready[i] = is_probe(market, plan, i) ? 0 : std::min(target[i], pool.ready);
        if (target[i] < pool.ready || ((!pool.is_short || pool.may_come) && pool.desired != pool.ready))
            return;
        if (ready[i] > plan[i]) leaving = i;
    }
    const double serving = capacity_of(market.offers, ready);
    const double planned = capacity_of(market.offers, plan);
    if (!leaving || serving >= std::min(planned, wanted.unrounded) - replica_rounding) return;
    // While the others can carry the load, a step costs no request. Later it does.
    Counts others = ready;
    double gpus = HUGE_VAL;  // of the smallest replica that waits for room
    for (std::size_t i = 0; i < plan.size(); ++i) {
        if (plan[i] > ready[i]) gpus = std::min(gpus, market.offers[i].takes[gpu_resource]);
    }
    --others[*leaving];
    const bool makes_room = market.offers[*leaving].takes[gpu_resource] >= gpus;
    if ((!makes_room || capacity_of(market.offers, others) < load) &&
        (serving >= wanted.capacity - 1.0 || planned < better_mixture_factor * serving))
        return;
    const auto surplus = static_cast<std::int64_t>(amounts_of(market.offers, ready)[replica_resource] -
                                                   std::max(1.0, wanted.least[replica_resource]));
    const std::int64_t step = serving < load ? (ready[*leaving] - plan[*leaving] + 1) / 2 : 1;
    target[*leaving] -= std::max<std::int64_t>(0, std::min(step, surplus));
}

// What the pools without stock are asked for. A fallback adds to an order, which stays until one of the two
// is ready. Then one replica shows when a pool that is worth a move has stock again.
Counts asks_of(const Market& market, const Wanted& wanted, const Counts& plan, const Counts& kept) {
    const Offers offers = market.offers;
    const double unplanned = wanted.capacity - capacity_of(offers, plan);
    const double unserved = wanted.capacity - capacity_of(offers, kept);
    double dearest = 0.0;
    for (std::size_t i = 0; i < plan.size(); ++i) {
        if (plan[i] > offers[i].least) dearest = std::max(dearest, offers[i].kept_price / offers[i].pace);
    }
    const bool arrived = std::ranges::equal(plan, kept, std::less_equal{});
    const bool suffices = capacity_of(offers, plan) >= wanted.unrounded - replica_rounding;
    Counts asks(plan.size());
    for (std::size_t i = 0; i < plan.size(); ++i) {
        const PoolView& pool = market.pools[i];
        if (!pool.is_short || pool.too_slow) continue;
        const auto with = [&](double capacity) {
            const double more = std::ceil(capacity / (offers[i].level * offers[i].pace) - replica_rounding);
            return pool.serving() + static_cast<std::int64_t>(std::clamp(more, 0.0, most_replicas));
        };
        if (!arrived) asks[i] = std::min(pool.desired, with(unserved));
        if (!suffices) asks[i] = std::max(asks[i], with(unplanned));
        if (pool.known && offers[i].kept_price / offers[i].pace < dearest)
            asks[i] = std::max(asks[i], pool.serving() + 1);
        if (market.keeps_all) asks[i] = std::max(asks[i], pool.desired);
        asks[i] = std::min(asks[i], pool.most);
    }
    return asks;
}

// The mixture if every pool had stock.
Counts with_all_stock(const Market& market, const Wanted& wanted, const Amounts& room) {
    std::vector<Offer> offers = market.offers;
    for (std::size_t i = 0; i < offers.size(); ++i) {
        if (!market.pools[i].too_slow) offers[i].most = market.pools[i].most;
    }
    return cheapest_mixture(offers, wanted, room).counts;
}

}  // namespace

// Under a short budget, replicas that are only late must not be cancelled for a pool that has long had no
// stock.
std::vector<std::size_t> MixStage::likeliest_stock_first(const Market& market) const {
    std::vector<std::size_t> order(market.pools.size());
    std::iota(order.begin(), order.end(), 0);
    if (std::ranges::any_of(market.pools, &PoolView::is_short)) {
        std::ranges::stable_sort(order, std::greater{}, [&](std::size_t i) {
            const PoolView& pool = market.pools[i];
            return std::tuple{pool.desired > pool.ready, pool.ready > 0,
                              record(pool).short_since.value_or(*now_)};
        });
    }
    return order;
}

// The pool whose new replicas would be ready well before those of the plan.
PoolIndex MixStage::bridge_of(const Market& market, const Counts& plan, bool overloaded) const {
    const auto rank = [&](std::size_t i) { return market.offers[i].price / market.offers[i].pace; };
    // Cheap pools often run out together. An overload does not wait to find that out.
    double sure_rank = 0.0;
    if (overloaded && std::ranges::any_of(market.pools, &PoolView::is_short)) {
        for (std::size_t i = 0; i < plan.size(); ++i) {
            if (market.pools[i].known && market.offers[i].most > market.pools[i].serving())
                sure_rank = std::max(sure_rank, rank(i));
        }
    }
    const auto wait_s = [&](std::size_t i) {
        const PoolView& pool = market.pools[i];
        const PoolRecord& record = records_[pool.index];
        const double left = std::max(0.0, pool.startup_s - (*now_ - record.starting_since).count());
        return left + (record.runs_out() || rank(i) < sure_rank ? stock_out_startups * pool.startup_s : 0.0);
    };
    double planned_s = 0.0;
    for (std::size_t i = 0; i < plan.size(); ++i) {
        if (plan[i] > market.pools[i].serving()) planned_s = std::max(planned_s, wait_s(i));
    }
    PoolIndex best;
    for (std::size_t i = 0; planned_s > 0.0 && i < plan.size(); ++i) {
        const bool helps = market.offers[i].most > plan[i] && wait_s(i) <= bridge_wait_share * planned_s;
        if (helps && (!best || rank(i) < rank(*best))) best = i;
    }
    return best;
}

// One replica of the cheapest pool whose speed is unknown or stale, and of those that were tried and had no
// stock.
Counts MixStage::probes_of(const Market& market, const Counts& plan, bool at_any_price) const {
    Counts probes(plan.size());
    const auto rank = [&](std::size_t i, double pace) {
        const std::optional<double>& price = config_[market.pools[i].index].price;
        return price ? *price / pace : static_cast<double>(i);
    };
    std::optional<double> dearest;
    for (std::size_t i = 0; i < plan.size(); ++i) {
        if (plan[i] > 0 && market.pools[i].known)
            dearest = std::max(dearest, std::optional{rank(i, market.offers[i].pace)});
    }
    PoolIndex next;
    std::size_t waiting = 0;
    for (std::size_t i = 0; dearest && i < plan.size(); ++i) {
        const PoolView& pool = market.pools[i];
        if (!pool.hoped || pool.most <= 0) continue;
        if (rank(i, *pool.hoped) >= *dearest && !at_any_price && (pool.desired <= 0 || pool.is_short))
            continue;
        if (pool.is_short || pool.desired > 0) probes[i] = !pool.is_short || waiting++ < max_probes ? 1 : 0;
        if (pool.is_short) continue;
        if (!next || std::pair{pool.desired <= 0, rank(i, 1.0)} <
                         std::pair{market.pools[*next].desired <= 0, rank(*next, 1.0)})
            next = i;
    }
    if (next) probes[*next] = 1;
    return probes;
}

MixProposal MixStage::propose(const Market& market, const MixDemand& demand, const MixRoom& room) const {
    std::vector<Offer> offers = market.offers;
    bool covers = false;
    for (std::size_t i = 0; i < offers.size(); ++i) {
        // Replicas for a surge are not ordered twice: it is over before a move could end.
        if (demand.surges) offers[i].kept_price *= surge_price_share;
        // No price decides this, so that a lower price never buys more cover.
        if (*now_ - record(market.pools[i]).steady_since >= demand.cover_time) offers[i].at_risk = 0.0;
        covers = covers || offers[i].at_risk > 0.0;
    }
    MixProposal p;
    Wanted wanted = wanted_of(demand);
    const Mixture open = cheapest_mixture(offers, wanted, room.limit);
    p.plan = open.counts;
    if (covers && wanted.capacity > 0.0 && rules_.has(Rule::loss_cover)) {
        Wanted safe = wanted;
        safe.after_loss = std::min(covered_load_, wanted.capacity);
        if (Mixture covered = cheapest_mixture(offers, safe, room.limit); covered.missing <= 0.0) {
            p.plan = std::move(covered.counts);
            wanted = safe;
        }
    }
    const Counts with_stock = std::ranges::any_of(market.pools, &PoolView::is_short)
                                  ? with_all_stock(market, wanted, room.limit)
                                  : p.plan;
    const Counts kept = kept_ready(market, p.plan, wanted, demand.load);
    Counts asks = asks_of(market, wanted, p.plan, kept);
    // The measured pools cannot serve the load, so another one is tried, and gets room in a full budget.
    const bool stranded =
        market.all_too_slow ||
        (open.missing > 0.0 && demand.load > capacity_of(offers, p.plan) - replica_rounding);
    const Counts probes = demand.load > negligible_load && wanted.capacity > 0.0
                              ? probes_of(market, p.plan, stranded)
                              : Counts(offers.size());

    const double needed = std::max(wanted.unrounded, demand.forecast);
    Placement placement{market, room, capacity_of(offers, kept) >= needed - replica_rounding};
    Counts& target = placement.counts;
    for (std::size_t i = 0; i < offers.size(); ++i) {
        const PoolView& pool = market.pools[i];
        const std::int64_t least = std::min(pool.most, pool.minimum - pool.stuck);
        placement.grant(i, std::clamp<std::int64_t>(least, 0, pool.desired));
        asks[i] = std::max(asks[i], least);
    }
    // A probe that has begun runs to its end.
    for (std::size_t i = 0; i < offers.size(); ++i) {
        if (!market.pools[i].is_short) placement.raise(i, std::min(probes[i], market.pools[i].desired));
    }
    const auto largest = static_cast<std::size_t>(std::ranges::max_element(kept) - kept.begin());
    if (stranded) {  // the probe does not get the room of the last replica that serves
        placement.raise(largest, std::min<std::int64_t>(1, kept[largest]));
        placement.reserve(probes);
    }
    for (std::size_t i = 0; i < offers.size(); ++i) placement.raise(i, std::min(p.plan[i], kept[i]));
    placement.raise(kept);
    if (kept[largest] > 0 && rules_.has(Rule::keep_stuck)) placement.keep_some(largest);
    for (std::size_t i = 0; i < offers.size(); ++i) {
        const PoolView& pool = market.pools[i];
        if (kept[i] > 0) placement.raise(i, std::min({kept[i] + pool.unready_kept, pool.desired, pool.most}));
    }
    const double serving = capacity_of(offers, kept);
    const bool lacks = serving < bridged_share * demand.present;
    // Replicas that are needed and on their way keep their room, since others would start from the beginning.
    for (std::size_t i = 0; i < offers.size(); ++i) {
        const PoolView& pool = market.pools[i];
        placement.raise(i, std::min(pool.desired, pool.may_come ? asks[i] : lacks ? offers[i].most : 0));
    }
    const PoolIndex bridge =
        rules_.has(Rule::bridge) ? bridge_of(market, p.plan, serving < covered_load_) : std::nullopt;
    const Counts staying = target;
    placement.raise(p.plan);
    if (bridge && lacks) {
        const double more = std::ceil((demand.present - serving) / offers[*bridge].pace - replica_rounding);
        const std::int64_t count = kept[*bridge] + static_cast<std::int64_t>(std::min(more, most_replicas));
        placement.raise(*bridge, std::min(offers[*bridge].most, count));
    }
    const Counts bridged = target;
    if (target == staying && rules_.has(Rule::make_way))
        make_way(market, p.plan, wanted, demand.load, target);
    const bool made_way = target != bridged;
    if (!made_way) {
        // One replica for each comes first: it shows when the pool has stock again.
        const std::vector<std::size_t> order = likeliest_stock_first(market);
        for (const std::size_t i : order)
            placement.raise(i, std::min(asks[i], market.pools[i].serving() + 1));
        for (const std::size_t i : order) placement.raise(i, asks[i]);
    }
    Counts asked = p.plan;
    for (std::size_t i = 0; i < offers.size(); ++i)
        asked[i] = std::max(asked[i], std::min(asks[i], target[i]));
    p.capacity = std::max(capacity_of(offers, p.plan), capacity_of(offers, asked));
    // A mixture that does not fit beside the ready replicas is not on its way.
    if (!std::ranges::equal(p.plan, target, std::less_equal{}))
        p.capacity = std::min(p.capacity, capacity_of(offers, target));
    p.lacks_stock = open.missing > 0.0 && asked != p.plan;
    placement.release();
    if (!made_way) placement.raise(probes);
    if (market.advises) target = asked;

    for (std::size_t i = 0; i < offers.size(); ++i) {
        const PoolView& pool = market.pools[i];
        const auto reason = [&] {
            if (pool.is_short && target[i] > pool.ready) return PoolReason::unavailable;
            if (target[i] < std::max({p.plan[i], asks[i], probes[i]})) return PoolReason::budget;
            if (probes[i] > p.plan[i] && target[i] == probes[i]) return PoolReason::probe;
            if (target[i] > p.plan[i]) return bridge == i ? PoolReason::bridge : PoolReason::leaving;
            if (pool.too_slow) return PoolReason::too_slow;
            if (p.plan[i] > with_stock[i]) return PoolReason::fallback;
            if (p.plan[i] != open.counts[i])
                return p.plan[i] > open.counts[i] ? PoolReason::loss_cover : PoolReason::loss_limit;
            if (p.plan[i] >= pool.most) return PoolReason::maximum;
            if (open.missing > 0.0 && !pool.is_short) return PoolReason::budget;
            if (p.plan[i] == 0) return PoolReason::not_needed;
            return p.plan[i] == offers[i].least ? PoolReason::minimum : PoolReason::cheapest;
        };
        p.reasons.push_back(reason());
    }
    for (std::size_t i = 0; i < offers.size(); ++i)
        target[i] = std::min(config_[market.pools[i].index].max_replicas.value_or(INT64_MAX),
                             placement.with_stuck(i));
    p.target = std::move(target);
    return p;
}

}  // namespace dynaplan::plan::pipeline
