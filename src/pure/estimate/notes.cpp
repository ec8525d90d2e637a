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

std::string capacity_text(const Estimate& e) {
    if (!e.capacity) return {};
    const auto percent = [](double share) { return std::to_string(std::llround(100.0 * share)) + "%"; };
    return "; it can probably carry " + percent(e.capacity->least) + " to " + percent(e.capacity->most) +
           " of that";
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
        case Doubt::two_roles:
            return "with separate prefill engines, the cost is less accurate, and can lie outside its range";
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
                   wire::brief(std::ceil(100.0 * (e.over_seen - 1.0))) + "% more than one ever did" +
                   capacity_text(e);
        case Doubt::below_setting: return "with Dynaplan, the attainment would have been below the setting";
        case Doubt::gaps: return "over a tenth of the time has no data, and counts for neither fleet";
        case Doubt::under_a_week: return "less than a week can miss a weekly peak";
        case Doubt::startup_assumed:
            return "assumed a startup time of " + wire::brief(e.startup_s) + " s; set --startup-time";
        case Doubt::gpus_assumed: return "assumed 1 GPU for each replica; set --gpus-per-replica";
    }
    return {};
}

// Whether something that allows only this confidence is why the estimate's is low or medium.
bool is_cause(Confidence allowed, const Estimate& e) {
    return allowed == e.confidence() && (allowed == Confidence::low || allowed == Confidence::medium);
}

// Rounded down, like the attainments of the table.
std::string share_text(double share) {
    constexpr double per_mille = 1000.0;
    constexpr double rounding = 1e-6;
    return wire::percent(std::floor(per_mille * share + rounding) / per_mille);
}

// Empty if today's attainment is known closely enough.
std::string attainment_note(const Estimate& e) {
    constexpr double noticed_share = 0.005;
    const Range range = e.actual_attainment.value_or(Range{});
    const double width = range.most - range.least;
    if (width < noticed_share) return {};
    std::string causes;
    for (const auto& [part, cause] :
         {std::pair{width - e.attainment_overlap, "a target lies inside a bucket of its histogram"},
          {e.attainment_overlap,
           "the histograms do not show whether the same requests missed both targets"}}) {
        if (part >= noticed_share / 2.0) causes.append(causes.empty() ? "" : ", and ").append(cause);
    }
    return causes + ", so today's attainment may be " + share_text(range.least) + " to " +
           share_text(range.most);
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

// The range is rounded outward. It is a loss only if all of it is.
std::string saving_text(const Estimate& e) {
    constexpr double rounding = 1e-6;
    const std::optional<Range> range = e.saving();
    if (!range || !e.actual || !e.advised) return {};
    const auto percent = [](double value) { return std::to_string(std::llround(value)) + "%"; };
    const double likely = 100.0 * (1.0 - e.advised->gpu_hours / e.actual->gpu_hours);
    const double low = std::floor(100.0 * range->least + rounding);
    const double high = std::ceil(100.0 * range->most - rounding);
    if (range->most - range->least < rounding)
        return std::llround(likely) < 0 ? "loss of " + percent(-likely) : percent(likely);
    if (high < 0.0)
        return "loss of about " + percent(-likely) + " (" + percent(-high) + " to " + percent(-low) + ")";
    const bool is_bound = e.doubts.contains(Doubt::capacity_bound) && low >= 0.0;
    return "about " + percent(likely) + " (" +
           (is_bound ? "at least " + percent(low) : percent(low) + " to " + percent(high)) + ")";
}

std::vector<std::string_view> confidence_causes(const Estimate& e) {
    std::vector<std::string_view> causes;
    for (const Doubt doubt : e.doubts) {
        if (is_cause(confidence_with(doubt), e)) causes.push_back(to_string(doubt));
    }
    if (is_cause(e.confidence_of_range(), e)) causes.emplace_back("wide_range");
    return causes;
}

std::vector<std::string> notes_of(const Estimate& e) {
    const std::string lowered = "the confidence is " + std::string{to_string(e.confidence())} + ": ";
    std::vector<std::string> notes;
    notes.reserve(e.doubts.size());
    for (const Doubt doubt : e.doubts)
        notes.push_back((is_cause(confidence_with(doubt), e) ? lowered : "") + note_of(doubt, e));
    if (is_cause(e.confidence_of_range(), e))
        notes.push_back(lowered + "the range of the saving is over " +
                        wire::brief(100.0 * widest_range_above(e.confidence())) + " points wide");
    if (std::string note = attainment_note(e); !note.empty()) notes.push_back(std::move(note));
    return notes;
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
