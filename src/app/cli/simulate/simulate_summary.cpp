#include "app/cli/simulate/simulate_summary.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

namespace dynaplan::app {

namespace {

using Cards = std::vector<const trial::ScoreCard*>;

template <class F>
auto mean(const Cards& cards, F value) {
    auto sum = value(*cards.front());
    for (std::size_t i = 1; i < cards.size(); ++i) sum += value(*cards[i]);
    return sum / static_cast<double>(cards.size());
}

SummaryRow row_of(std::string name, const Cards& cards) {
    using Card = trial::ScoreCard;
    SummaryRow row;
    row.name = std::move(name);
    const auto attainment = [](const Card& c) { return c.requests.attainment; };
    const auto [least, most] = std::ranges::minmax(cards, {}, [&](const Card* c) { return attainment(*c); });
    row.attainment = mean(cards, attainment);
    row.attainment_spread = attainment(*most) - attainment(*least);
    row.ttft_attainment = mean(cards, [](const Card& c) { return c.requests.ttft_attainment; });
    row.itl_attainment = mean(cards, [](const Card& c) { return c.requests.itl_attainment; });
    row.ttft_median = mean(cards, [](const Card& c) { return c.requests.ttft_median; });
    row.ttft_p95 = mean(cards, [](const Card& c) { return c.requests.ttft_p95; });
    row.ttft_p99 = mean(cards, [](const Card& c) { return c.requests.ttft_p99; });
    row.itl_median = mean(cards, [](const Card& c) { return c.requests.itl_median; });
    row.itl_p95 = mean(cards, [](const Card& c) { return c.requests.itl_p95; });
    row.itl_p99 = mean(cards, [](const Card& c) { return c.requests.itl_p99; });
    row.goodput = mean(cards, [](const Card& c) { return c.goodput; });
    row.goodput_per_gpu = mean(cards, [](const Card& c) { return c.goodput_per_gpu; });
    row.gpu_hours = mean(cards, [](const Card& c) { return c.gpu_hours; });
    row.actions_per_hour =
        mean(cards, [](const Card& c) { return static_cast<double>(c.actions) * 3600.0 / c.length.count(); });
    row.reversals_per_hour = mean(cards, [](const Card& c) { return c.reversals_per_hour; });
    row.above_target = mean(cards, [](const Card& c) { return c.above_target; });
    for (const Card* c : cards) {
        row.silent_hold = std::max(row.silent_hold, c->silent_hold);
        for (const auto& [reason, time] : c->above_target_by_reason)
            row.above_target_by_reason[reason] += time / static_cast<double>(cards.size());
        row.below_minimum += c->breaches.minimum;
        row.over_budget += c->breaches.budget;
    }
    const sim::Scores& first = cards.front()->requests;
    row.requests = first.arrived;
    row.refused = first.refused;
    row.lost = first.lost;
    row.cut = first.cut;
    return row;
}

Cards cards_of(const Outcomes& outcomes) {
    Cards cards;
    for (const trial::Outcome& o : outcomes) cards.push_back(&o.card);
    return cards;
}

std::string size_text(const PerRole<Replicas>& n) {
    const auto total = n.prefill.count() + n.decode.count();
    if (n.prefill.count() == 0 || n.decode.count() == 0)
        return fmt::format("{} replica{}", total, total == 1 ? "" : "s");
    return fmt::format("{} prefill, {} decode", n.prefill.count(), n.decode.count());
}

SummaryRow hpa_row(const std::vector<trial::HpaRun>& runs) {
    Cards cards;
    for (const trial::HpaRun& run : runs) cards.push_back(&run.outcome.card);
    SummaryRow row = row_of("tuned HPA", cards);
    const trial::HpaSettings& settings = runs.front().settings;
    const PerRole<Replicas> size = trial::size_of(runs.front().outcome);
    for (const Role role : all_roles) {
        if (size[role].count() > 0)
            row.about += fmt::format("{}{:.3g}", row.about.empty() ? "" : " / ", settings.role[role].target);
    }
    row.about += settings.metric == trial::HpaMetric::in_flight ? " in flight" : " requests/s";
    return row;
}

// Row names are values in the JSON output, so the table has its own labels.
std::string label_of(const SummaryRow& row) {
    if (row.policy) return row.name;
    if (row.name == "clairvoyant schedule") return "oracle";
    return row.name == "never short" ? "overprovisioned" : row.name;
}

// What each policy was doing while most requests were late, if that lasted a minute or more.
std::string late_text(const std::vector<SummaryRow>& rows) {
    std::string out;
    for (const SummaryRow& r : rows) {
        if (r.above_target < Seconds{60.0} || r.above_target_by_reason.empty()) continue;
        std::vector<std::pair<Reason, Seconds>> reasons{r.above_target_by_reason.begin(),
                                                        r.above_target_by_reason.end()};
        std::ranges::stable_sort(reasons, std::greater{}, &std::pair<Reason, Seconds>::second);
        out += fmt::format("{} was above target for {:.0f} s", label_of(r), r.above_target.count());
        const char* separator = ":";
        for (const auto& [reason, time] : reasons)
            out +=
                fmt::format("{} {} {:.0f} s", std::exchange(separator, ","), to_string(reason), time.count());
        out += '\n';
    }
    return out.empty() ? out : "\n" + out;
}

}  // namespace

std::vector<SummaryRow> summarise(const Comparison& comparison) {
    std::vector<SummaryRow> rows;
    for (const Comparison::Policy& p : comparison.policies) {
        rows.push_back(row_of(p.name, cards_of(p.outcomes)));
        rows.back().policy = true;
    }
    if (!comparison.baselines) return rows;
    const Comparison::Baselines& b = *comparison.baselines;
    Cards fixed;
    for (const trial::StaticFleet& f : b.best_static) fixed.push_back(&f.outcome.card);
    const SummaryRow best_static = row_of("best static fleet", fixed);
    const SummaryRow clairvoyant = row_of("clairvoyant schedule", cards_of(b.clairvoyant));
    const SummaryRow never_short = row_of("never short", cards_of(b.never_short));
    rows.insert(rows.end(), {hpa_row(b.hpa), best_static, clairvoyant, never_short});
    rows[rows.size() - 3].about = size_text(b.best_static.front().replicas);
    for (SummaryRow& row : rows) {
        row.shortfall = never_short.attainment - row.attainment;
        if (clairvoyant.gpu_hours > 0.0) row.gpu_ratio = row.gpu_hours / clairvoyant.gpu_hours;
        if (best_static.goodput_per_gpu > 0.0)
            row.static_ratio = row.goodput_per_gpu / best_static.goodput_per_gpu;
    }
    return rows;
}

std::optional<ScalingVerdict> verdict_of(const Comparison& comparison) {
    if (!comparison.baselines) return std::nullopt;
    const Comparison::Baselines& b = *comparison.baselines;
    const auto result = [](const SummaryRow& r) {
        return FleetResult{r.name, r.about, r.gpu_hours, r.attainment};
    };
    Cards cards;
    for (const trial::StaticFleet& f : b.comparable_static) cards.push_back(&f.outcome.card);
    SummaryRow fixed = row_of("static fleet", cards);
    fixed.about = size_text(b.comparable_static.front().replicas);
    const Comparison::Policy& policy = comparison.policies.front();
    return judge_scaling(result(row_of(policy.name, cards_of(policy.outcomes))), result(fixed),
                         result(hpa_row(b.hpa)), row_of("", cards_of(b.never_short)).attainment);
}

std::string summary_text(const std::vector<SummaryRow>& rows) {
    std::size_t width = 8;
    for (const SummaryRow& r : rows) width = std::max(width, label_of(r).size());
    std::string out =
        fmt::format("{:<{}} {:>14} {:>7} {:>9} {:>8} {:>9} {:>9} {:>11} {:>9} {:>9} {:>7}\n", "policy", width,
                    "SLO attainment", "spread", "TTFT p95", "ITL p95", "GPU-hours", "vs oracle",
                    "goodput/GPU", "changes/h", "reversals", "silent");
    for (const SummaryRow& r : rows) {
        out += fmt::format(
            "{:<{}} {:>12.1f} % {:>7.1f} {:>6.0f} ms {:>5.1f} ms {:>9.2f} {:>9} {:>11.2f} {:>9.1f} {:>9.1f} "
            "{:>5.0f} s{}\n",
            label_of(r), width, 100.0 * r.attainment, 100.0 * r.attainment_spread, r.ttft_p95.count(),
            r.itl_p95.count(), r.gpu_hours, r.gpu_ratio ? fmt::format("{:.2f}", *r.gpu_ratio) : "-",
            r.goodput_per_gpu, r.actions_per_hour, r.reversals_per_hour, r.silent_hold.count(),
            r.about.empty() ? "" : "  " + r.about);
        if (r.below_minimum + r.over_budget > 0) {
            out += fmt::format("{:<{}} decisions below the minimum: {}, over the budget: {}\n", "", width,
                               r.below_minimum, r.over_budget);
        }
    }
    return out + late_text(rows);
}

}  // namespace dynaplan::app
