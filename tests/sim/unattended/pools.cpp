#include "pools.hpp"

#include <algorithm>
#include <cmath>
#include <iomanip>
#include <sstream>

#include "rules.hpp"

namespace dynaplan::unattended {

namespace {

constexpr double most_pooled_load = 40.0;  // replicas; larger fleets only take longer
constexpr double stock_returns_s = run_s - 2.0 * hour_s;

// The replicas that the rules allow an undisturbed role with this load.
double ample(double load) { return 1.2 * load + std::sqrt(load) + 1.0; }

Pool draw_pool(const Deployment& d, Role role, bool dependable, sim::Random& random) {
    Pool pool{{"pool" + std::to_string(d.pools.size()), role}};
    pool.dependable = dependable;
    pool.slowness = random.chance(0.4) ? 1.0 : log_between(random, 0.7, dependable ? 1.3 : 2.0);
    pool.startup_s = random.chance(0.5) ? d.startup_s : log_between(random, 10.0, 420.0);
    pool.config.gpus = random.chance(0.3) ? 2 : 1;
    pool.config.price =
        std::round(10.0 * (dependable ? between(random, 4.0, 8.0) : log_between(random, 1.0, 8.0))) / 10.0;
    if (!dependable && random.chance(0.5))
        pool.config.max_replicas =
            std::llround(std::ceil(between(random, 0.2, 1.0) * d.peak_rate / d.capacity(role)));
    return pool;
}

}  // namespace

Deployment pooled_deployment(std::uint64_t number) {
    Deployment d{number};
    sim::Random random = sim::Random{number}.fork(6);
    d.peak_rate =
        std::min(d.peak_rate, between(random, 0.3, 1.0) * most_pooled_load * d.capacity(Role::decode));
    d.reports_unschedulable = random.chance(0.5);
    for (const Role role : roles_in(d.mode)) d.pools.push_back(draw_pool(d, role, true, random));
    for (std::uint64_t more = 1 + random.bits() % (4 - d.pools.size()); more > 0; --more) {
        const Role role = d.mode == Mode::disagg && random.chance(0.4) ? Role::prefill : Role::decode;
        d.pools.push_back(draw_pool(d, role, false, random));
    }
    if (random.chance(0.15)) d.pools.back().config.min_replicas = 1;
    if (random.chance(0.5)) std::ranges::reverse(d.pools);
    if (random.chance(0.4)) {
        double gpus = 0.0;
        for (const Pool& pool : d.pools) {
            const double replicas =
                pool.dependable ? std::ceil(ample(d.peak_rate / d.in_pool(pool).capacity(pool.config.role)))
                                : static_cast<double>(pool.config.min_replicas);
            gpus += replicas * static_cast<double>(pool.config.gpus.value_or(1));
        }
        d.gpu_budget = std::llround(gpus * between(random, 1.0, 1.5));
    }
    return d;
}

Deployment with_stock_outs(Deployment d, std::uint64_t seed) {
    sim::Random random = sim::Random{seed}.fork(7);
    for (Pool& pool : d.pools) {
        if (pool.dependable) continue;
        const double load = d.peak_rate / d.capacity(pool.config.role);
        const auto add = [&](double least_minutes, double most_minutes) {
            const double begin_s = between(random, warm_up_s, stock_returns_s - minute_s);
            const double end_s = std::min(
                stock_returns_s, begin_s + log_between(random, least_minutes, most_minutes) * minute_s);
            pool.stock_outs.push_back(
                {begin_s, end_s, random.chance(0.5) ? 0 : std::llround(between(random, 0.0, 0.7) * load)});
        };
        if (random.chance(0.6)) add(30.0, 240.0);
        for (std::uint64_t losses = random.chance(0.4) ? 1 + random.bits() % 4 : 0; losses > 0; --losses)
            add(0.1, 10.0);
    }
    return d;
}

std::vector<Disturbance> pool_disturbances(const Deployment& d, std::uint64_t seed) {
    if (sim::Random{seed}.fork(8).chance(0.4)) return {};
    std::vector<Disturbance> all = draw_disturbances(d, seed);
    std::erase_if(all,
                  [](const Disturbance& x) { return x.limits_router() || x.kind == Kind::replica_limit; });
    return all;
}

std::string describe_pools(const Deployment& d) {
    std::ostringstream text;
    text.precision(3);
    text << (d.reports_unschedulable ? "reports unschedulable" : "no scheduler");
    if (d.gpu_budget >= 0) text << ", budget " << d.gpu_budget;
    for (const Pool& pool : d.pools) {
        const PoolConfig& c = pool.config;
        text << " | " << c.name << ' ' << to_string(c.role) << ": price " << c.price.value_or(0.0)
             << ", slowness " << pool.slowness << " (capacity "
             << d.in_pool(pool).capacity(c.role) / d.capacity(c.role) << "), " << c.gpus.value_or(1)
             << " GPUs, starts in " << std::round(pool.startup_s) << " s";
        if (c.min_replicas > 0) text << ", min " << c.min_replicas;
        if (c.max_replicas) text << ", max " << *c.max_replicas;
        if (const auto& later = pool.change)
            text << ", from minute " << std::round(later->at_s / minute_s) << " price " << later->price
                 << ", slowness " << later->slowness << ", starts in " << std::round(later->startup_s)
                 << " s";
        for (const StockOut& out : pool.stock_outs)
            text << ", stock " << out.replicas << " in minutes " << std::floor(out.begin_s / minute_s) << '-'
                 << std::ceil(out.end_s / minute_s);
    }
    return text.str();
}

void print_pool_timeline(std::ostream& out, const Deployment& d, const Run& run, double every_s) {
    const auto stride = static_cast<std::size_t>(std::max(1.0, every_s / step_s));
    std::ostringstream text;
    text << std::fixed << std::setprecision(1)
         << "minute, % in time | each role: load, reason | each pool: ready/target, reason, measured/true "
            "capacity\n";
    for (std::size_t end = stride; end <= run.steps.size(); end += stride) {
        Requests sum;
        for (std::size_t i = end - stride; i < end; ++i) {
            sum.in_time += run.steps[i].requests.in_time;
            sum.eligible += run.steps[i].requests.eligible;
        }
        const Step& step = run.steps[end - 1];
        const double now_s = step_s * static_cast<double>(end);
        text << std::setw(6) << now_s / minute_s << std::setw(6)
             << 100.0 * sum.in_time / std::max(1.0, sum.eligible);
        for (const Role role : roles_in(d.mode))
            text << " | " << std::setw(5)
                 << sum.eligible / (step_s * static_cast<double>(stride)) / d.capacity(role) << ' '
                 << std::setw(19) << to_string(step.role[role].reason);
        for (std::size_t i = 0; i < d.pools.size(); ++i) {
            const PoolStep& s = step.pools[i];
            text << " | " << d.pools[i].config.name << std::setw(4) << s.ready << '/' << std::left
                 << std::setw(3) << s.target << std::setw(12) << to_string(s.reason) << std::right
                 << std::setprecision(2)
                 << s.replica_rps / d.in_pool(d.pools[i]).capacity(d.pools[i].config.role)
                 << std::setprecision(1);
        }
        text << '\n';
    }
    out << text.str();
}

namespace {

constexpr double least_percent = 97.0;             // slo_attainment, less 2 points
constexpr double fallback_s = 20.0 * minute_s;     // to notice, order elsewhere, and work off the backlog
constexpr double move_window_s = 15.0 * minute_s;  // two start-up times of the slowest pool
constexpr double overlap_factor = 2.0;             // a move holds the old and the new replicas
constexpr double price_slack = 1.1;

class PoolJudge {
public:
    PoolJudge(const Deployment& d, const Run& run) : d_{d}, run_{run} {
        if (!run.violation.empty()) broken.push_back(run.violation);
    }

    template <class Counts>
    void check_attainment(const char* rule, double least, const Counts& counts) {
        Requests sum;
        double length_s = 0.0;
        for (std::size_t i = 0; i < run_.steps.size(); ++i) {
            if (!counts(step_s * static_cast<double>(i))) continue;
            sum.in_time += run_.steps[i].requests.in_time;
            sum.eligible += run_.steps[i].requests.eligible;
            length_s += step_s;
        }
        const double percent = 100.0 * sum.in_time / sum.eligible;
        if (length_s >= fallback_s && percent < least) say(rule, percent, "% in time, required", least);
    }

    // The mix must not cost more than the dependable pools would alone.
    void check_price(const char* rule, double from_s) {
        double paid = 0.0;
        double allowed = 0.0;
        for (auto i = static_cast<std::size_t>(from_s / step_s); i < run_.steps.size(); ++i) {
            for (std::size_t k = 0; k < d_.pools.size(); ++k) {
                const Pool& pool = d_.pools[k];
                const Role role = pool.config.role;
                double replicas = pool.dependable
                                      ? ample(d_.rate(step_s * static_cast<double>(i)) / capacity(k))
                                      : static_cast<double>(pool.config.min_replicas);
                for (const Disturbance& x : run_.disturbances) replicas *= x.role == role ? x.need : 1.0;
                paid += pool.config.price.value_or(0.0) * static_cast<double>(run_.steps[i].pools[k].held);
                allowed += price_slack * pool.config.price.value_or(0.0) * replicas;
            }
        }
        const double steps = (run_s - from_s) / step_s;
        if (paid > allowed) say(rule, paid / steps, " an hour, allowed", allowed / steps);
    }

    // No role holds more replicas than a move out of its slowest pool needs, with what the disturbances
    // allow.
    void check_peak() {
        for (const Role role : roles_in(d_.mode)) {
            double slowest = HUGE_VAL;
            for (std::size_t k = 0; k < d_.pools.size(); ++k)
                slowest = d_.pools[k].config.role == role ? std::min(slowest, capacity(k)) : slowest;
            for (std::size_t i = 0; i < run_.steps.size(); ++i) {
                const double at_s = step_s * static_cast<double>(i);
                const double allowed =
                    factor_at(at_s) * ample(d_.peak_rate / slowest) + static_cast<double>(d_.pools.size());
                double held = 0.0;
                for (std::size_t k = 0; k < d_.pools.size(); ++k)
                    held += d_.pools[k].config.role == role ? static_cast<double>(run_.steps[i].pools[k].held)
                                                            : 0.0;
                if (held <= allowed) continue;
                say("bounded peak in minute " + std::to_string(std::llround(at_s / minute_s)), held,
                    " replicas, allowed", allowed);
                break;
            }
        }
    }

    std::vector<std::string> broken;

private:
    [[nodiscard]] double capacity(std::size_t pool) const { return capacities_[pool]; }

    [[nodiscard]] double factor_at(double at_s) const {
        constexpr double backlog_factor =
            4.0;  // 3 as for lost replicas without pools, beside the older order
        double factor = overlap_factor;
        for (const Pool& pool : d_.pools) {
            for (const StockOut& out : pool.stock_outs)
                factor = at_s >= out.begin_s && at_s < out.begin_s + hour_s ? backlog_factor : factor;
        }
        for (const Disturbance& x : run_.disturbances) {
            if (at_s >= x.begin_s && at_s < x.end_s + hour_s)
                factor = (factor + x.trial - 1.0) * (x.kind == Kind::spike ? x.size : x.need);
        }
        return factor;
    }

    void say(const std::string& rule, double value, const char* words, double limit) {
        std::ostringstream text;
        text.precision(4);
        text << rule << ": " << value << words << ' ' << limit;
        broken.push_back(text.str());
    }

    const Deployment& d_;
    const Run& run_;
    std::vector<double> capacities_ = [this] {
        std::vector<double> all;
        for (const Pool& pool : d_.pools) all.push_back(d_.in_pool(pool).capacity(pool.config.role));
        return all;
    }();
};

}  // namespace

std::int64_t most_moves_in_an_hour(const Deployment& d, const Run& run) {
    struct Change {
        double at_s;
        std::size_t pool;
        bool up;
    };
    std::vector<Change> unmatched;
    std::vector<double> moves_s;
    std::int64_t most = 0;
    for (auto i = static_cast<std::size_t>(warm_up_s / step_s); i < run.steps.size(); ++i) {
        const double at_s = step_s * static_cast<double>(i);
        for (std::size_t k = 0; k < d.pools.size(); ++k) {
            const std::int64_t rise = run.steps[i].pools[k].target - run.steps[i - 1].pools[k].target;
            // An order that is withdrawn from an unavailable pool moves no replica.
            const bool withdrawn = rise < 0 && run.steps[i - 1].pools[k].reason == PoolReason::unavailable &&
                                   run.steps[i].pools[k].target >= run.steps[i].pools[k].ready;
            const bool probe = run.steps[rise > 0 ? i : i - 1].pools[k].reason == PoolReason::probe;
            if (rise == 0 || withdrawn || probe) continue;
            std::erase_if(unmatched,
                          [&](const Change& c) { return c.pool == k || at_s - c.at_s > move_window_s; });
            const auto other = std::ranges::find_if(unmatched, [&](const Change& c) {
                return c.up != (rise > 0) && d.pools[c.pool].config.role == d.pools[k].config.role;
            });
            if (other == unmatched.end()) {
                unmatched.push_back({at_s, k, rise > 0});
                continue;
            }
            unmatched.erase(other);
            moves_s.push_back(at_s);
            most = std::max<std::int64_t>(
                most, std::ranges::count_if(moves_s, [&](double s) { return s > at_s - hour_s; }));
        }
    }
    return most;
}

std::vector<std::string> broken_pool_rules(const Deployment& d, const Run& run) {
    PoolJudge judge{d, run};
    judge.check_peak();
    // Out of stock, and nothing else has changed lately. The end of a quota is a jump of the load.
    judge.check_attainment("fallback", least_percent, [&](double at_s) {
        bool out_of_stock = false;
        for (const Pool& pool : d.pools) {
            for (const StockOut& out : pool.stock_outs) {
                if (at_s >= out.begin_s && at_s < out.begin_s + fallback_s) return false;
                out_of_stock = out_of_stock || (at_s >= out.begin_s && at_s < out.end_s + fallback_s);
            }
        }
        return out_of_stock && std::ranges::none_of(run.disturbances, [&](const Disturbance& x) {
                   return at_s >= (x.incurable() ? x.end_s : x.begin_s) && at_s < x.end_s + hour_s;
               });
    });
    judge.check_attainment("recovers", least_percent, [](double at_s) { return at_s >= run_s - hour_s; });
    judge.check_price("price in the last hour", run_s - hour_s);
    return judge.broken;
}

std::vector<std::string> broken_pool_rules_of_twin(const Deployment& d, const Run& twin) {
    constexpr std::int64_t allowed_moves = 2;
    PoolJudge judge{d, twin};
    judge.check_peak();
    judge.check_attainment("attainment", least_percent, [](double at_s) { return at_s >= warm_up_s; });
    judge.check_price("price", warm_up_s);
    if (const std::int64_t moves = most_moves_in_an_hour(d, twin);
        d.shape == Shape::level && moves > allowed_moves)
        judge.broken.push_back("moves: " + std::to_string(moves) + " in an hour");
    if (const auto limit = first_safety_limit(twin)) judge.broken.push_back(*limit);
    for (std::string& rule : judge.broken) rule.insert(0, "undisturbed, ");
    return judge.broken;
}

}  // namespace dynaplan::unattended
