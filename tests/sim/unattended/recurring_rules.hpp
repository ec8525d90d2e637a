// The rules for a run with a disturbance that recurs, measured against its undisturbed twin.
#pragma once

#include <string>
#include <vector>

#include "recurring_case.hpp"
#include "span.hpp"

namespace dynaplan::unattended {

// A figure of a run, the same of its twin, and the most that a rule allows.
struct Figure {
    [[nodiscard]] double share_of_allowed() const { return value / allowed; }
    [[nodiscard]] bool holds() const { return value <= allowed; }
    [[nodiscard]] std::string describe() const;

    double value = 0.0;
    double twin = 0.0;
    double allowed = 1.0;
    std::string what;  // the words after `value`
};

// The most replicas that a role may ever have for this highest load: twice its need, plus a few.
double ceiling_for(double load);

// Judges runs of one case. A run that ended early is judged until then. Of two roles, a figure shows the one
// that is nearer to its bound, or further beyond it.
class RecurringRules {
public:
    // The twin must last for the disturbed time, and outlive the rules.
    RecurringRules(const RecurringCase&, const Run& twin);

    // Runs the case for as long as the twin. It ends early once the mean count is certain to be several times
    // its bound, because such a run only gets slower.
    [[nodiscard]] Run run_case() const;

    // These two are of the disturbed time. Misses are the percent of the eligible requests that are not in
    // time.
    [[nodiscard]] Figure mean(const Run&) const;
    [[nodiscard]] Figure misses(const Run&) const;
    [[nodiscard]] Figure peak(const Run&) const;

    // Each rule that the run or its twin breaks, as "rule: what happened".
    [[nodiscard]] std::vector<std::string> broken(const Run&) const;

private:
    [[nodiscard]] double highest_load(Role) const;
    [[nodiscard]] double allowed_mean(Role, double twin_mean) const;
    [[nodiscard]] Figure peak_of(Role, const Run&, double from_s) const;
    [[nodiscard]] Figure misses_in(const Span&, const Run&) const;
    template <class F>
    [[nodiscard]] Figure worst_role(const F& figure_of) const;

    RecurringCase case_;
    Deployment p_;
    Disturbance trouble_;
    const Run& twin_;
    double highest_rate_ = 0.0;  // offered in any minute until the trouble ends
};

}  // namespace dynaplan::unattended
