#include "estimate/notes.hpp"

#include <algorithm>
#include <cmath>

#include "core/plural.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::estimate {

namespace {

// `kind` is empty, or the name of the role and a space.
std::string role_text(const CountedRole& role, const std::string& kind) {
    std::string text =
        role.replicas.least < role.replicas.most ? wire::brief(role.replicas.least) + " to " : "";
    text += pluralized(std::llround(role.replicas.most), kind + "replica") + " of " + wire::brief(role.gpus) +
            (wire::brief(role.gpus) == "1" ? " GPU" : " GPUs");
    if (role.pods > 1) text += " in " + pluralized(role.pods, "pod");
    if (role.ranks > 1) text += " with " + pluralized(role.ranks, "rank");
    return text;
}

}  // namespace

std::string label_of(const Estimate& e, std::span<const Estimate> all) {
    const auto differs_in = [&](std::string Estimate::*part) {
        return std::ranges::any_of(
            all, [&](const Estimate& other) { return other.model == e.model && other.*part != e.*part; });
    };
    std::string label;
    for (const auto part : {&Estimate::cluster, &Estimate::name_space, &Estimate::group}) {
        if (differs_in(part) && !(e.*part).empty()) label.append(e.*part).append(":");
    }
    return label + (e.model.empty() ? "(unnamed)" : e.model);
}

std::string note_of(Doubt doubt, const Estimate& e) {
    switch (doubt) {
        case Doubt::unreadable: return "its metrics could not be read; see the warning";
        case Doubt::no_engines:
            return "no engine of this name was scraped; scrape the metrics of its vLLM or SGLang workers";
        case Doubt::idle: return "it served almost no requests, so Dynaplan would keep its minimum";
        case Doubt::data_warning: return "its metrics may mislead; see the warning";
        case Doubt::capacity_bound:
            return "the history does not show how much more a replica can carry, so the saving may be larger";
        case Doubt::itl_per_token:
            return "its engines count the ITL of tokens and not of requests, so the attainment is a guess";
        case Doubt::always_late:
            return "it was overloaded or late for most requests, so its real load is unknown; add replicas, "
                   "or loosen the targets";
        case Doubt::too_short: return "less than a day is too short for an estimate";
        case Doubt::latency_unknown: return "a latency histogram is missing, so that target was not checked";
        case Doubt::overloaded: return "its engines had queues, which hide a part of the load";
        case Doubt::speed_changed:
            return "the speed of its engines changed within the period; choose a --period after the change";
        case Doubt::far_beyond_seen:
        case Doubt::beyond_seen:
            return "the likely figure assumes that a replica carries " +
                   wire::brief(std::ceil(100.0 * (e.over_seen - 1.0))) + "% more than one ever did";
        case Doubt::below_setting: return "with Dynaplan, the attainment would have been below the setting";
        case Doubt::gaps: return "over a tenth of the time has no data, and counts for neither fleet";
        case Doubt::under_a_week: return "less than a week can miss a weekly peak";
        case Doubt::startup_assumed:
            return "assumed a startup time of " + wire::brief(e.startup_s) + " s; set --startup-time";
        case Doubt::gpus_assumed: return "assumed 1 GPU for each replica; set --gpus-per-replica";
    }
    return {};
}

std::string counted_text(const Estimate& e) {
    if (!e.counted.decode) return {};
    const std::string roles = e.counted.prefill ? role_text(*e.counted.prefill, "prefill ") + " and " +
                                                      role_text(*e.counted.decode, "decode ")
                                                : role_text(*e.counted.decode, "");
    return "counted " + roles + ", by the label " + e.replica_label +
           (e.has_copies ? "; series that are scraped twice count once" : "");
}

}  // namespace dynaplan::estimate
