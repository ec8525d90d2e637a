#include "plan/pipeline/pools/mix_search.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double least_level_share = 0.5;  // of the highest level in use; a slower pool gets to miss instead
constexpr double max_own_cover_share = 0.5;  // of a pool; covering a larger loss would more than double it

std::int64_t whole(double count) {
    return count > 0.0 ? static_cast<std::int64_t>(std::min(count, most_replicas)) : 0;
}

struct MixCapacity {
    void add(const Offer& offer, std::int64_t count) {
        if (count <= 0) return;
        lowest = std::min(lowest, offer.level);
        highest = std::max(highest, offer.level);
        paces += offer.pace * static_cast<double>(count);
    }
    [[nodiscard]] double level() const { return std::max(lowest, least_level_share * highest); }
    [[nodiscard]] double total() const { return paces > 0.0 ? level() * paces : 0.0; }

    double lowest = HUGE_VAL;
    double highest = 0.0;
    double paces = 0.0;
};

// Replicas of one offer that have one price.
struct Lot {
    std::size_t offer = 0;
    std::int64_t up_to = 0;
    double price = 0.0;
    double rank = 0.0;
};

std::vector<Lot> lots_of(Offers offers, bool by_gpus) {
    std::vector<Lot> lots;
    lots.reserve(2 * offers.size());
    for (std::size_t i = 0; i < offers.size(); ++i) {
        const Offer& o = offers[i];
        const auto add = [&](std::int64_t up_to, double price) {
            lots.push_back({i, up_to, price, (by_gpus ? o.takes[gpu_resource] : price) / o.pace});
        };
        if (std::min(o.kept, o.most) > o.least) add(std::min(o.kept, o.most), o.kept_price);
        if (o.most > std::max(o.kept, o.least)) add(o.most, o.price);
    }
    // Among equal prices, the load stays together, which exposes it to fewer losses.
    std::ranges::sort(lots, {}, [&](const Lot& lot) {
        return std::tuple{lot.rank, lot.price, -offers[lot.offer].kept, lot.offer, lot.up_to};
    });
    return lots;
}

// Takes the lots in their order. No pool gets more capacity at risk than `exposure`.
Mixture fill(Offers offers, std::span<const Lot> lots, double lowest_level, Wanted wanted, Amounts room,
             double exposure) {
    Mixture m{Counts(offers.size())};
    MixCapacity capacity;
    const auto take = [&](std::size_t i, std::int64_t count, double price) {
        m.counts[i] += count;
        m.price += price * static_cast<double>(count);
        capacity.add(offers[i], count);
        for (std::size_t r = 0; r < resource_count; ++r) {
            room[r] -= offers[i].takes[r] * static_cast<double>(count);
            wanted.least[r] -= offers[i].takes[r] * static_cast<double>(count);
        }
    };
    const auto need = [&](const MixCapacity& c) {
        const double own = c.paces <= 0.0 || c.lowest == 1.0 ? wanted.capacity : wanted.unrounded;
        return wanted.after_loss > 0.0 ? std::max(own, wanted.after_loss + exposure) : own;
    };
    for (std::size_t i = 0; i < offers.size(); ++i) {
        if (offers[i].least > 0) take(i, offers[i].least, offers[i].kept_price);
    }
    for (const Lot& lot : lots) {
        const bool enough = capacity.total() >= need(capacity) - replica_rounding;
        if (enough && std::ranges::all_of(wanted.least, [](double left) { return left <= 0.0; })) break;
        const Offer& o = offers[lot.offer];
        if (o.level < lowest_level) continue;
        MixCapacity with = capacity;
        with.add(o, 1);
        double count =
            enough
                ? 0.0
                : std::max(1.0, ((need(with) - replica_rounding) / with.level() - capacity.paces) / o.pace);
        for (std::size_t r = 0; r < resource_count; ++r) {
            if (o.takes[r] > 0.0) count = std::max(count, wanted.least[r] / o.takes[r]);
        }
        std::int64_t up_to = lot.up_to;
        if (o.at_risk > 0.0)
            up_to = std::min(up_to, whole(exposure / (o.at_risk * with.level() * o.pace) + replica_rounding));
        take(lot.offer,
             std::max<std::int64_t>(
                 0, std::min({whole(std::ceil(count)), up_to - m.counts[lot.offer], fitting(o, room)})),
             lot.price);
    }
    m.missing = std::max(0.0, need(capacity) - replica_rounding - capacity.total());
    // Mixtures that fall short are compared by their capacity alone.
    if (m.missing > 0.0) m.missing = std::max(m.missing, wanted.capacity - capacity.total());
    return m;
}

// The capacity at risk in one pool: what the headroom covers, what two to four pools share, and what a pool
// needs to cover its own partial loss.
std::vector<double> exposures_of(Offers offers, const Wanted& wanted) {
    const double load = wanted.after_loss;
    if (load <= 0.0) return {HUGE_VAL};
    const double share = std::ranges::max(offers, {}, &Offer::at_risk).at_risk;
    std::vector<double> exposures{std::max(0.0, wanted.capacity - load)};
    for (const double others : {3.0, 2.0, 1.0}) exposures.push_back(std::ceil(load / others));
    if (share <= max_own_cover_share) exposures.push_back(std::ceil(load * share / (1.0 - share)));
    return exposures;
}

}  // namespace

double capacity_of(Offers offers, const Counts& counts) {
    MixCapacity capacity;
    for (std::size_t i = 0; i < offers.size(); ++i) capacity.add(offers[i], counts[i]);
    return capacity.total();
}

Amounts amounts_of(Offers offers, const Counts& counts) {
    Amounts sum{};
    for (std::size_t i = 0; i < offers.size(); ++i) {
        for (std::size_t r = 0; r < resource_count; ++r)
            sum[r] += offers[i].takes[r] * static_cast<double>(counts[i]);
    }
    return sum;
}

std::int64_t fitting(const Offer& offer, const Amounts& room) {
    double count = most_replicas;
    for (std::size_t r = 0; r < resource_count; ++r) {
        if (offer.takes[r] > 0.0) count = std::min(count, room[r] / offer.takes[r]);
    }
    return whole(count);
}

Mixture cheapest_mixture(Offers offers, const Wanted& wanted, const Amounts& room) {
    Mixture best{{}, HUGE_VAL, HUGE_VAL};
    // Under a short budget, the capacity of a GPU matters more than its price.
    for (const bool by_gpus : {false, true}) {
        if (by_gpus && (best.missing <= 0.0 || !std::isfinite(room[gpu_resource]))) break;
        const std::vector<Lot> lots = lots_of(offers, by_gpus);
        for (const double exposure : exposures_of(offers, wanted)) {
            // Each round leaves out the pools that held the last mixture down.
            for (double level = 0.0; std::isfinite(level);) {
                Mixture m = fill(offers, lots, level, wanted, room, exposure);
                double lowest = HUGE_VAL;
                for (std::size_t i = 0; i < offers.size(); ++i) {
                    if (m.counts[i] > offers[i].least) lowest = std::min(lowest, offers[i].level);
                }
                level = std::nextafter(lowest, HUGE_VAL);
                if (best.counts.empty() ||
                    std::pair{m.missing, m.price} < std::pair{best.missing, best.price})
                    best = std::move(m);
            }
        }
    }
    return best;
}

}  // namespace dynaplan::plan::pipeline
