#include "runtime/trial_log.hpp"

#include <algorithm>
#include <string>

#include "explain/trial_text.hpp"

namespace dynaplan::runtime {

namespace {

bool on_trial(const Stages& stages, Symptom symptom) {
    return stages.trial && stages.trial->symptom == symptom;
}

// A trial also ends without a verdict, for example when its symptom goes, so this claims only what is shown.
std::string trial_end_text(Symptom symptom, const Stages& stages, std::optional<double> limit_before) {
    std::string text = "trial against " + std::string{explain::symptom_noun(symptom)} + " ended";
    if (std::ranges::count(stages.baselines, symptom, &BaselineResult::symptom) > 0)
        return text + ": more replicas did not help, and are given back";
    const double limit = stages.capacity.learned_limit.value_or(1.0);
    if (limit < limit_before.value_or(1.0))
        text += ": it helped, and showed that " + explain::learned_limit_clause(limit);
    return text;
}

}  // namespace

void TrialLog::update(RoleName name, const Stages& stages, TimePoint now, std::vector<NewsLine>& lines) {
    const std::size_t first = lines.size();
    update_trial(stages, now, lines);
    update_baselines(stages, now, lines);
    for (std::size_t i = first; i < lines.size(); ++i) lines[i].text.insert(0, name.prefix());
}

void TrialLog::update_trial(const Stages& stages, TimePoint now, std::vector<NewsLine>& lines) {
    if (logged_trial_ && !on_trial(stages, *logged_trial_)) {
        lines.push_back({false, trial_end_text(*logged_trial_, stages, limit_before_trial_)});
        logged_trial_.reset();
    }
    std::erase_if(trials_, [now](const auto& entry) { return now - entry.second.last_seen > episode_gap; });
    if (!stages.trial) return;
    const TrialResult& trial = *stages.trial;
    const auto [entry, new_episode] = trials_.try_emplace(trial.symptom);
    Episode& episode = entry->second;
    // Within an episode, only a larger trial is news.
    if (!logged_trial_ && (new_episode || trial.replicas > episode.most_replicas)) {
        lines.push_back({false, "trial began: " + explain::trial_clause(trial)});
        logged_trial_ = trial.symptom;
        limit_before_trial_ = stages.capacity.learned_limit;
    }
    episode = {now, std::max(episode.most_replicas, trial.replicas)};
}

void TrialLog::update_baselines(const Stages& stages, TimePoint now, std::vector<NewsLine>& lines) {
    for (const BaselineResult& baseline : stages.baselines) {
        if (logged_baselines_.insert_or_assign(baseline.symptom, now).second)
            lines.push_back(
                {true, explain::baseline_finding(baseline, now, stages.demand) + " (growth_ineffective)"});
    }
    for (auto entry = logged_baselines_.begin(); entry != logged_baselines_.end();) {
        auto& [symptom, last_seen] = *entry;
        if (on_trial(stages, symptom)) last_seen = now;  // it is being tried again, and has not gone
        if (now - last_seen <= episode_gap) {
            ++entry;
            continue;
        }
        lines.push_back({false, "the warning that scaling does not help against " +
                                    std::string{explain::symptom_noun(symptom)} + " no longer applies"});
        entry = logged_baselines_.erase(entry);
    }
}

}  // namespace dynaplan::runtime
