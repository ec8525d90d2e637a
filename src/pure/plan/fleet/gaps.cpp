#include "plan/fleet/gaps.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::plan {

namespace {

constexpr double least_silence_s = 0.01;  // Dynamo's default of DYN_FPM_MIN_PUBLISH_INTERVAL_MS
constexpr double usual_silence_s = 1.25 * least_silence_s;  // with the jitter of the publisher's clock
constexpr double most_repeats = 4.0;       // of a short prompt; a longer gap is from a lost report
constexpr double followed_share = 0.25;    // of the prompts; jitter lets fewer through a silence
constexpr double changes_factor = 2.0;     // a publisher of changes has gaps this much longer without them
constexpr double most_hidden_share = 0.5;  // of the short prompts; the estimate is too uncertain beyond it
constexpr double most_spare_s = 10.0;      // covers a run of gaps that hold more than their last pass did
constexpr double clock_jitter_s = 0.05;    // of a report's arrival
constexpr double gap_window = 50.0;        // reports

// Dynamo sends a pass at least every 0.5 s by default.
constexpr double long_gap_s = 0.75;
constexpr double long_gap_reports = 3.0;  // fewer are no sampling, however long a pass is
constexpr double heartbeat_s = 1.0;
constexpr double sparse_share = 0.9;         // of the gaps; losses at random also leave short ones
constexpr double sparse_evidence = 2.0;      // gaps; a single one is a reconnect
constexpr double longest_silence_s = 0.075;  // hides prompts of a usual length
constexpr double never_followed = 0.015;     // of the prompts; losses at random let more through
constexpr double most_hiding = 3.0;          // a few lost reports must not pass for a long silence
constexpr double hiding_evidence = 10.0;     // prompts

}  // namespace

void ReportGaps::Mean::add(double newest, double window) {
    constexpr double negligible = 1e-6;
    count = std::min(count + 1.0, window);
    value += (newest - value) / count;
    if (value < negligible) value = 0.0;
}

// Losses leave gaps of any length after any pass. Such a publisher leaves short ones after a prompt.
bool ReportGaps::sends_changes(double steady_s) const {
    return changes_factor * after_prompt_.value < after_steady_.value ||
           (prompt_follows_.value < followed_share && after_prompt_.value * steady_s < usual_silence_s);
}

// The length of a gap shows how many of its passes had no prompt, unless those are about as long.
double ReportGaps::steady_passes(const Gap& gap) const {
    const double longer_s = gap.last_s - gap.steady_s;
    if (longer_s > usual_silence_s)
        return std::clamp(std::round((gap.reports * gap.last_s - gap.seconds) / longer_s), 0.0, gap.reports);
    const double silent = std::floor(std::max(
        {least_silence_s / gap.steady_s, after_prompt_.value, gap.steady_s < usual_silence_s ? 1.0 : 0.0}));
    return gap.reports > silent + most_repeats ? gap.reports : std::min(gap.reports, silent);
}

ReportGaps::Passes ReportGaps::fill(const Gap& gap) {
    spare_s_ = std::clamp(spare_s_ + gap.seconds, -clock_jitter_s, std::max(most_spare_s, gap.seconds));
    if (gap.last_s <= 0.0) return {};
    Passes passes{.like_last = gap.reports};
    if (!gap.after_prompt) {
        after_steady_.add(gap.reports, gap_window);
    } else if (gap.steady_s > 0.0) {
        if (gap.before_prompt) after_steady_.add(0.0, gap_window);
        const double steady = steady_passes(gap);
        after_prompt_.add(gap.last_s - gap.steady_s > usual_silence_s ? steady : gap.reports, gap_window);
        const double hiding_s = std::clamp(gap.last_s, 2.0 * usual_silence_s, longest_silence_s);
        hiding_.add(std::min(steady * gap.steady_s / hiding_s, most_hiding), gap_window);
        prompt_follows_.add(gap.reports > 0.0 ? 0.0 : 1.0, gap_window);
        if (sends_changes(gap.steady_s)) passes = {gap.reports - steady, steady};
    }
    // Elapsed time bounds what a counter can claim.
    const double seconds = passes.like_last * gap.last_s + passes.steady * gap.steady_s;
    const double share =
        seconds <= std::max(0.0, spare_s_ + clock_jitter_s) ? 1.0 : std::max(0.0, spare_s_) / seconds;
    spare_s_ -= share * seconds;
    return {share * passes.like_last, share * passes.steady};
}

double ReportGaps::prompt_weight(double seconds, double steady_s) const {
    if (steady_s <= 0.0 || !sends_changes(steady_s)) return 1.0;
    // Of the passes after a report, so many begin early enough for this one to end within the silence.
    const double silence_s = std::max(least_silence_s, after_prompt_.value * steady_s);
    const double places = std::min(after_prompt_.value, std::ceil((silence_s - seconds) / steady_s));
    return 1.0 / (1.0 - std::clamp(places / (after_steady_.value + 1.0), 0.0, most_hidden_share));
}

void ReportGaps::judge(const Gap& gap, bool idle) {
    // An idle engine has too few reports to be sampled.
    if (idle && gap.reports <= 0.0) {
        long_ = {};
        return;
    }
    const bool is_long = gap.reports >= long_gap_reports && gap.seconds > long_gap_s &&
                         (gap.last_s <= 0.0 || gap.seconds > long_gap_s + heartbeat_s ||
                          gap.reports * gap.last_s > long_gap_s);
    long_.add(is_long ? 1.0 : 0.0, gap_window);
}

bool ReportGaps::too_sparse() const {
    // Where nearly every pass has prompts, their gaps are no silence.
    const bool hides_prompts = hiding_.count >= hiding_evidence && hiding_.value > 1.0 &&
                               prompt_follows_.value < never_followed &&
                               changes_factor * after_steady_.value > after_prompt_.value;
    return hides_prompts || (long_.count >= sparse_evidence && long_.value > sparse_share);
}

}  // namespace dynaplan::plan
