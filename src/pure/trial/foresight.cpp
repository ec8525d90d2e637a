#include "trial/foresight.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

namespace dynaplan::trial {

namespace {

constexpr std::array prefill_uses{0.12, 0.2, 0.3, 0.42, 0.55, 0.67, 0.8, 0.95, 1.1};
constexpr std::array decode_uses{0.6, 0.8, 0.95, 1.1, 1.25, 1.4, 1.6, 1.8};
// Aggregated engines need room for TTFT as well.
constexpr std::array agg_uses{0.3, 0.45, 0.6, 0.8, 0.95, 1.1, 1.25, 1.5};

const auto& decode_uses_in(Mode mode) { return mode == Mode::agg ? agg_uses : decode_uses; }

PerRole<Replicas> least_of(const Setup& s) {
    return {s.planner.minimum(Role::prefill), s.planner.minimum(Role::decode)};
}

PerRole<Replicas> at_most_maximum(const Setup& s, PerRole<Replicas> replicas) {
    for (const Role role : all_roles)
        replicas[role] = std::min(replicas[role], s.planner.maximum(role).value_or(replicas[role]));
    return replicas;
}

Schedule constant(const Setup& s, const Demand& demand, double part) {
    Schedule schedule;
    for (const Role role : all_roles) {
        if (has_role(s.fleet.mode, role))
            schedule.start[role] = demand.quantile(role, part, least_of(s)[role]);
    }
    return schedule;
}

Foresight foresee(const Setup& setup, std::uint64_t seed, Use use) {
    Schedule schedule = schedule_for(demand_of(setup, seed, use), setup.fleet, least_of(setup));
    schedule.start = at_most_maximum(setup, schedule.start);
    for (Schedule::Step& step : schedule.steps) step.target = at_most_maximum(setup, step.target);
    return {use, follow(setup, schedule, seed)};
}

double attainment_of(const Foresight& f) { return f.outcome.card.requests.attainment; }

// What one role's use costs and gives away.
struct Option {
    double use = 0.0;
    double gpu_hours = 0.0;
    double given_away = 0.0;  // attainment
};

// Each role is tried by itself, which takes a fraction of the time: TTFT is prefill's alone, ITL decode's.
// The cheapest pairs that seem to give away no more than allowed are then tried together.
class Search {
public:
    Search(const Setup& setup, std::uint64_t seed, double attainment_least)
        : setup_{setup}, seed_{seed}, least_{attainment_least} {}

    Foresight find() {
        const bool both = setup_.fleet.mode == Mode::disagg;
        const Mode decode_mode = both ? Mode::decode : setup_.fleet.mode;
        const std::vector<Option> none{Option{}};
        const auto prefill = has_prefill(setup_.fleet.mode) ? options(Mode::prefill, prefill_uses) : none;
        const auto decode =
            has_decode(setup_.fleet.mode) ? options(decode_mode, decode_uses_in(decode_mode)) : none;
        struct Pair {
            Use use;
            double gpu_hours = 0.0;
            double given_away = 0.0;
        };
        std::vector<Pair> pairs;
        for (const Option& p : prefill) {
            for (const Option& d : decode)
                pairs.push_back({{p.use, d.use}, p.gpu_hours + d.gpu_hours, p.given_away + d.given_away});
        }
        std::ranges::stable_sort(pairs, {}, &Pair::gpu_hours);
        // Losses of the two roles partly hit the same requests, so a pair may seem to lose a little more.
        constexpr double shared = 0.005;
        constexpr int tries_most = 6;
        int tries = 0;
        std::optional<Foresight> best;
        for (const Pair& pair : pairs) {
            if (pair.given_away > attainment_given_away + shared) continue;
            Foresight found = foresee(setup_, seed_, pair.use);
            const bool enough = attainment_of(found) >= least_;
            if (!best || attainment_of(found) > attainment_of(*best)) best = std::move(found);
            if (enough || ++tries == tries_most) break;
        }
        return std::move(*best);  // the lightest use of each role gives nothing away: there is a pair
    }

private:
    // The lightest use, and those that a search for the hardest one that gives away no more than allowed
    // meets: a harder use gives away more.
    template <std::size_t N>
    std::vector<Option> options(Mode mode, const std::array<double, N>& uses) {
        Setup alone = setup_;
        alone.fleet.mode = mode;
        std::erase_if(alone.fleet.faults, [mode](const sim::Fault& f) { return !has_role(mode, f.role); });
        std::vector<Option> all;
        double most = 0.0;
        const auto serves = [&](double use) {
            const ScoreCard card = foresee(alone, seed_, {use, use}).outcome.card;
            most = std::max(most, card.requests.attainment);
            all.push_back({use, card.gpu_hours, most - card.requests.attainment});
            return all.back().given_away <= attainment_given_away;
        };
        serves(uses.front());
        std::size_t good = 0;
        for (std::size_t bad = N; bad - good > 1;) {
            const std::size_t middle = (good + bad) / 2;
            (serves(uses[middle]) ? good : bad) = middle;
        }
        return all;
    }

    const Setup& setup_;
    std::uint64_t seed_;
    double least_;
};

// Bisects for the fewest replicas of one role with which `best` still attains `least`.
void shrink_role(StaticFleet& best, Role role, const Setup& setup, std::uint64_t seed, double least) {
    std::int64_t low = std::max<std::int64_t>(least_of(setup)[role].count(), 1);
    while (low < best.replicas[role].count()) {
        PerRole<Replicas> replicas = best.replicas;
        replicas[role] = Replicas{(low + replicas[role].count()) / 2};
        StaticFleet fleet = static_fleet(setup, seed, replicas);
        if (fleet.outcome.card.requests.attainment >= least) {
            best = std::move(fleet);
        } else {
            low = replicas[role].count() + 1;
        }
    }
}

}  // namespace

Demand demand_of(const Setup& s, std::uint64_t seed, Use use) {
    sim::Arrivals arrivals = sim::arrivals_of(s.fleet, seed);
    const auto next = [&] {
        const std::optional<sim::Arrival> a = arrivals.next();
        return a && a->at < s.fleet.start + s.length ? a : std::nullopt;
    };
    // A slower pool is like the role's engine with a tighter target and more work.
    sim::FleetConfig fleet = s.fleet;
    for (const sim::Pool& pool : s.fleet.pools) {
        if (pool.role == Role::decode) fleet.itl /= pool.config.variants.front().slowness;
    }
    Demand demand{fleet, next, s.length, use};
    for (const sim::Pool& pool : s.fleet.pools)
        demand.multiply(pool.role, pool.config.variants.front().slowness);
    return demand;
}

Outcome never_short(const Setup& setup, std::uint64_t seed) {
    const Use ample{0.15, decode_uses_in(setup.fleet.mode).front()};
    return follow(setup, constant(setup, demand_of(setup, seed, ample), 1.0), seed);
}

PerRole<Replicas> initial_size(const Setup& setup, std::uint64_t seed) {
    constexpr Seconds settled{300.0};  // long answers take minutes to fill a batch
    const Seconds window = std::min(Seconds{60.0}, setup.length / 4.0);
    std::vector<sim::Arrival> repeated;
    for (sim::Arrival a : sim::arrivals_of(setup.fleet, seed, setup.fleet.start + window)) {
        a.isl = std::min(a.isl, setup.fleet.role.prefill.engine.context_length);  // longer ones are cut
        for (; a.at < setup.fleet.start + settled; a.at += window) repeated.push_back(a);
    }
    const Demand demand{setup.fleet, repeated, settled, Use{}};
    return {demand.quantile(Role::prefill, 0.9, Replicas{1}),
            demand.quantile(Role::decode, 0.9, Replicas{1})};
}

PerRole<Replicas> size_of(const Outcome& outcome) {
    if (outcome.course.stretches.empty()) return {};
    const PerRole<std::int64_t>& target = outcome.course.stretches.front().target;
    return {Replicas{target.prefill}, Replicas{target.decode}};
}

Foresight clairvoyant(const Setup& setup, std::uint64_t seed, double attainment_least,
                      std::optional<Use> like) {
    if (like) {
        // Neither worse than another seed may make it nor better than it has to be.
        constexpr double noise = 0.003;
        constexpr double wasted = 0.015;
        Foresight found = foresee(setup, seed, *like);
        if (attainment_of(found) >= attainment_least - noise &&
            attainment_of(found) <= attainment_least + wasted)
            return found;
    }
    return Search{setup, seed, attainment_least}.find();
}

StaticFleet static_fleet(const Setup& setup, std::uint64_t seed, PerRole<Replicas> replicas) {
    return {replicas, follow(setup, {replicas, {}}, seed)};
}

StaticFleet best_static(const Setup& setup, std::uint64_t seed) {
    const Demand demand = demand_of(setup, seed, Use{});
    StaticFleet best;
    for (const double part : {0.5, 0.6, 0.7, 0.8, 0.9, 0.95, 1.0}) {
        const PerRole<Replicas> replicas = at_most_maximum(setup, constant(setup, demand, part).start);
        const bool first = best.outcome.course.stretches.empty();
        if (!first && replicas == best.replicas) continue;
        StaticFleet fleet = static_fleet(setup, seed, replicas);
        if (first || fleet.outcome.card.goodput_per_gpu > best.outcome.card.goodput_per_gpu)
            best = std::move(fleet);
    }
    return best;
}

StaticFleet smallest_static(const Setup& setup, std::uint64_t seed, const Outcome& ample) {
    return smallest_static(setup, seed, ample, ample.card.requests.attainment - attainment_given_away);
}

StaticFleet smallest_static(const Setup& setup, std::uint64_t seed, const Outcome& ample, double least) {
    StaticFleet best{size_of(ample), ample};
    // Decode goes first: its attainment drops sharply, which leaves most of the allowance to prefill.
    for (const Role role : {Role::decode, Role::prefill}) shrink_role(best, role, setup, seed, least);
    return best;
}

StaticFleet cheapest_static(const Setup& setup, std::uint64_t seed, const Outcome& ample, double least) {
    StaticFleet best = smallest_static(setup, seed, ample, least);
    const auto gpus = [&](Role role) { return setup.fleet.role[role].engine.num_gpu; };
    // The fewest prefill replicas that have more GPUs than one decode replica.
    const Replicas traded{gpus(Role::decode) / gpus(Role::prefill) + 1};
    while (best.replicas.decode < size_of(ample).decode &&
           best.replicas.prefill - traded >= std::max(least_of(setup).prefill, Replicas{1})) {
        StaticFleet other =
            static_fleet(setup, seed, {best.replicas.prefill - traded, best.replicas.decode + Replicas{1}});
        if (other.outcome.card.requests.attainment < least) break;
        best = std::move(other);
        shrink_role(best, Role::prefill, setup, seed, least);
    }
    return best;
}

}  // namespace dynaplan::trial
