#include "replay/verdict.hpp"

#include <algorithm>
#include <utility>

#include "core/plural.hpp"
#include "core/role_name.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::replay {

namespace {

void add_clause(std::string& text, std::string_view separator, const std::string& clause) {
    text.append(text.empty() ? "" : separator).append(clause);
}

Verdict without_count(VerdictKind kind, std::string message) { return {kind, {}, std::move(message)}; }

std::string unreachable_text(const RoleSizing& s, const Sizing& all) {
    std::string text;
    const auto add = [&text](const std::string& name, Millis target, const std::optional<Millis>& best,
                             const std::string& field) {
        if (!best) return;
        add_clause(text, "; ",
                   "no replica count meets the " + name + " target of " + wire::brief(target) +
                       ": an idle replica takes " + wire::brief(*best) + "; raise " + field);
    };
    add("TTFT", all.ttft, s.best_reachable_ttft, "ttft");
    add("ITL", all.itl, s.best_reachable_itl, "itl");
    if (s.long_prompt_share) {
        add_clause(text, "; ",
                   "about " + wire::brief(100.0 * *s.long_prompt_share, 2.0) +
                       "% of the prompts are too long for the TTFT target of " + wire::brief(all.ttft) +
                       " even on an idle replica; raise ttft, or lower ttft_percentile");
    }
    return text;
}

Verdict lack_of(Lack lack) {
    const auto unknown = [](const std::string& cause) {
        return without_count(VerdictKind::unknown_capacity, "the capacity is unknown: " + cause);
    };
    switch (lack) {
        case Lack::reports:
            return without_count(VerdictKind::no_load,
                                 "no engine reports in the recording; check mode, and record while the "
                                 "engines serve requests");
        case Lack::load:
            return without_count(VerdictKind::no_load,
                                 "the recording has no load; record while the engines serve requests");
        case Lack::latency_targets:
            return unknown("this optimization_target has no latency targets; set optimization_target=sla");
        case Lack::default_policy:
            return unknown("only the default policy sizes a fleet; set preset=dynaplan");
        case Lack::time:
            return unknown("requests arrive for less than " + wire::rounded_time(min_sized_span) +
                           " after the warm-up; record for longer");
        case Lack::small_batches:
            return unknown(
                "the engines were only seen with large batches, which miss the ITL target; also record a "
                "lower load");
        case Lack::passes: break;
    }
    return unknown("too few passes show what a request costs; record more load, or for longer");
}

Verdict judge_role(const Sizing& all, Role role) {
    const RoleSizing& s = all.role[role];
    if (s.unreachable()) return without_count(VerdictKind::unreachable, unreachable_text(s, all));
    if (!s.cause.empty()) return without_count(VerdictKind::unknown_capacity, s.cause);
    if (!s.needed || !s.recommended) return lack_of(s.lack.value_or(Lack::passes));
    Verdict verdict;
    verdict.replicas[role] =
        Replicas{static_cast<std::int64_t>(std::max(s.needed->peak, s.recommended->peak))};
    return verdict;
}

// Both roles have a count.
void check_counts(Verdict& verdict, Mode mode, const AllowedReplicas& allowed) {
    std::string counts;
    std::string excess;
    Replicas total{0};
    for (const Role role : roles_in(mode)) {
        const Replicas count = verdict.replicas[role].value_or(Replicas{0});
        const std::string noun = RoleName{mode, role}.with("replica");
        total = total + count;
        add_clause(counts, " and ", pluralized(count.count(), noun));
        if (const std::optional<Replicas>& most = allowed.role[role]; most && count > *most)
            add_clause(excess, " and ", pluralized(most->count(), noun));
    }
    if (allowed.total && total > *allowed.total) {
        add_clause(excess, " and ",
                   pluralized(allowed.total->count(), "replica") + (mode == Mode::disagg ? " in all" : ""));
    }
    verdict.kind = excess.empty() ? VerdictKind::holds : VerdictKind::too_many_replicas;
    verdict.message = excess.empty() ? "the targets hold on " + counts
                                     : "the targets need " + counts + ", but the limit is " + excess;
}

}  // namespace

std::string_view to_string(VerdictKind kind) {
    switch (kind) {
        case VerdictKind::holds: return "holds";
        case VerdictKind::too_many_replicas: return "too_many_replicas";
        case VerdictKind::unknown_capacity: return "unknown_capacity";
        case VerdictKind::no_load: return "no_load";
        case VerdictKind::unreachable: return "unreachable";
        case VerdictKind::incomplete: break;
    }
    return "incomplete";
}

Verdict judge(const Sizing* sizing, const std::vector<std::string>& faults, const AllowedReplicas& allowed) {
    if (!faults.empty()) {
        return without_count(
            VerdictKind::incomplete,
            "the recording is incomplete: " + faults.front() +
                (faults.size() > 1 ? " (and " + std::to_string(faults.size() - 1) + " more)" : ""));
    }
    if (sizing == nullptr) return lack_of(Lack::reports);
    PerRole<Verdict> of;
    for (const Role role : roles_in(sizing->mode)) of[role] = judge_role(*sizing, role);
    Verdict verdict{std::max(of.prefill.kind, of.decode.kind),
                    {of.prefill.replicas.prefill, of.decode.replicas.decode},
                    {}};
    if (verdict.ok()) {
        check_counts(verdict, sizing->mode, allowed);
        return verdict;
    }
    if (sizing->mode != Mode::disagg || of.prefill.message == of.decode.message)
        return of[entry_role(sizing->mode)];
    verdict.replicas = {};
    for (const Role role : all_roles) {
        if (!of[role].ok())
            add_clause(verdict.message, "; ", RoleName{sizing->mode, role}.prefix() + of[role].message);
    }
    return verdict;
}

}  // namespace dynaplan::replay
