#include "search.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace dynaplan::unattended {

namespace {

constexpr double most_load = 12.0;  // a run takes time in proportion to its replicas
constexpr int draws_before_a_climb = 16;
constexpr int patience = 25;  // variations without progress that end a climb
constexpr double progress =
    1.02;  // factor on the figure; a smaller gain is kept, but does not prolong a climb

// Runs cases for the disturbed time only, and reuses the last two twins.
class Evaluator {
public:
    explicit Evaluator(Goal goal) : goal_{goal} {}

    Finding evaluate(const RecurringCase& c) {
        const RecurringRules rules{c, twin_of(c)};
        return {c, figure_for(goal_, c, rules, rules.run_case())};
    }

private:
    struct Twin {
        [[nodiscard]] bool fits(const RecurringCase& c) const {
            return !run.steps.empty() && c.has_twin_of(of);
        }
        RecurringCase of;
        Run run;
    };

    const Run& twin_of(const RecurringCase& c) {
        if (!last_.fits(c)) std::swap(last_, before_);
        if (!last_.fits(c)) {
            Deployment deployment = c.deployment();
            deployment.length_s = recurs_until_s;
            last_ = {c, run(deployment, {})};
        }
        return last_.run;
    }

    Goal goal_;
    Twin last_;
    Twin before_;
};

// The case of a seed, within the space of the search.
RecurringCase start_of(std::uint64_t seed, bool restart_loops) {
    RecurringCase c = RecurringCase::of_seed(seed);
    c.load = std::min(c.load, most_load);
    if (c.trouble == Trouble::bursts) c.trouble = Trouble::quota;
    if (c.restarts == Restarts::loop) c.restarts = Restarts::none;
    if (restart_loops) c.restarts = Restarts::loop;
    return c;
}

// `draw` runs the case of a seed, and `vary` a variation of a case.
template <class Found, class Draw, class Vary>
Found climb(std::uint64_t seed, const std::function<bool(std::uint64_t, const Found&)>& goes_on,
            const Draw& draw, const Vary& vary) {
    sim::Random random = sim::Random{seed}.fork(10);
    std::uint64_t next_seed = seed;
    Found overall;
    Found top;      // of the current climb
    int draws = 0;  // for it
    int stale = 0;
    for (std::uint64_t tried = 0; tried == 0 || goes_on(tried, overall); ++tried) {
        if (stale >= patience) {
            draws = stale = 0;
            next_seed = seeds_per_twin * (random.bits() >> 32U);
        }
        const bool climbs = draws == draws_before_a_climb;
        const Found next = climbs ? vary(top.found, random) : draw(next_seed++);
        const double share = next.figure.share_of_allowed();
        if (climbs) stale = share > progress * top.figure.share_of_allowed() ? 0 : stale + 1;
        if (draws == 0 || share >= top.figure.share_of_allowed()) top = next;
        if (tried == 0 || share > overall.figure.share_of_allowed()) overall = next;
        if (!climbs) ++draws;
    }
    return overall;
}

}  // namespace

Figure figure_for(Goal goal, const RecurringCase& c, const RecurringRules& rules, const Run& r) {
    if (c.restarts == Restarts::loop) return rules.peak(r);
    return goal == Goal::replicas || c.trouble == Trouble::bursts ? rules.mean(r) : rules.misses(r);
}

Finding Search::worst(const std::function<bool(std::uint64_t, const Finding&)>& goes_on) const {
    Evaluator evaluator{goal};
    return climb(
        seed, goes_on,
        [&](std::uint64_t start) { return evaluator.evaluate(start_of(start, restart_loops)); },
        [&](const RecurringCase& c, sim::Random& random) {
            return evaluator.evaluate(c.varied(random, most_load));
        });
}

SharedFinding shortage_of(const SharedCase& c, std::ostream* timeline, double every_s) {
    const SharedOutcome outcome = run_shared(c, timeline, every_s);
    if (!outcome.violation.empty()) throw std::runtime_error{"case " + c.text() + ": " + outcome.violation};
    return {c, outcome.worst};
}

SharedFinding Search::worst_shared(
    const std::function<bool(std::uint64_t, const SharedFinding&)>& goes_on) const {
    return climb(
        seed, goes_on, [](std::uint64_t start) { return shortage_of(SharedCase::of_seed(start)); },
        [](const SharedCase& c, sim::Random& random) { return shortage_of(c.varied(random)); });
}

}  // namespace dynaplan::unattended
