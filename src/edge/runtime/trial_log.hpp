// The log lines of one role's trials and baselines. A symptom that flaps is logged as one episode.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/role_name.hpp"
#include "core/stages.hpp"
#include "runtime/news_line.hpp"

namespace dynaplan::runtime {

class TrialLog {
public:
    // A symptom that returns within this time belongs to the same episode. It spans several reporting
    // windows.
    static constexpr Seconds episode_gap{300.0};

    // Appends what has changed since the previous tick.
    void update(RoleName, const Stages&, TimePoint now, std::vector<NewsLine>& lines);

private:
    void update_trial(const Stages&, TimePoint now, std::vector<NewsLine>& lines);
    void update_baselines(const Stages&, TimePoint now, std::vector<NewsLine>& lines);

    struct Episode {
        TimePoint last_seen{};
        Replicas most_replicas{};
    };

    std::optional<Symptom> logged_trial_;  // its end is still to be logged
    std::optional<double> limit_before_trial_;
    std::map<Symptom, Episode> trials_;
    std::map<Symptom, TimePoint> logged_baselines_;  // when each was last seen
};

}  // namespace dynaplan::runtime
