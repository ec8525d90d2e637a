#include "trial/course.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <map>

namespace dynaplan::trial {

namespace {

Millis mean(const std::vector<Millis>& values) {
    Millis sum{0.0};
    for (const Millis v : values) sum += v;
    return values.empty() ? sum : sum / static_cast<double>(values.size());
}

class Writer {
public:
    Writer(const sim::Fleet& fleet, TimePoint end, Seconds stretch)
        : fleet_{fleet}, course_{fleet.config().start, stretch, {}} {
        const double n = std::ceil((end - course_.start) / stretch);
        course_.stretches.resize(static_cast<std::size_t>(std::max(n, 0.0)));
    }

    void latencies() {
        struct Lists {
            std::vector<Millis> ttft;
            std::vector<Millis> itl;
        };
        const std::size_t count = course_.stretches.size();
        for (const sim::Scorebook::Done& d : fleet_.book().done()) {
            if (const std::size_t i = index(d.arrived); i < count) ++course_.stretches[i].known;
        }
        std::map<std::size_t, Lists> incomplete;
        const sim::FleetConfig& c = fleet_.config();
        for (const sim::Scorebook::Done& d : fleet_.book().done()) {
            const std::size_t i = index(d.arrived);
            if (i >= count) continue;
            Stretch& s = course_.stretches[i];
            Lists& lists = incomplete[i];
            lists.ttft.push_back(d.ttft);
            lists.itl.push_back(d.itl);
            s.missed += d.ttft > c.ttft || d.itl > c.itl;
            if (std::ssize(lists.ttft) < s.known) continue;
            s.ttft = mean(lists.ttft);
            s.itl = mean(lists.itl);
            s.ttft_p95 = sim::quantile(lists.ttft, 0.95);
            s.itl_p95 = sim::quantile(lists.itl, 0.95);
            incomplete.erase(i);
        }
        const std::vector<TimePoint> overdue = fleet_.overdue();
        for (const auto* unanswered : {&fleet_.book().refusals(), &fleet_.book().losses(), &overdue}) {
            for (const TimePoint at : *unanswered) {
                const std::size_t i = index(at);
                if (i >= count) continue;
                ++course_.stretches[i].known;
                ++course_.stretches[i].missed;
            }
        }
    }

    void replicas() {
        const std::vector<sim::ReplicaCount>& counts = fleet_.book().counts();
        for (const Role role : all_roles) {
            if (!has_role(fleet_.config().mode, role)) continue;
            std::size_t next = 0;
            std::int64_t target = 0;
            std::int64_t serving = 0;
            for (std::size_t i = 0; i < course_.stretches.size(); ++i) {
                const TimePoint end = course_.start + static_cast<double>(i + 1) * course_.stretch;
                std::int64_t fewest = i == 0 ? sim_most : serving;
                for (; next < counts.size() && counts[next].at < end; ++next) {
                    if (counts[next].role != role) continue;
                    target = counts[next].target.count();
                    serving = counts[next].serving.count();
                    fewest = std::min(fewest, serving);
                }
                course_.stretches[i].target[role] = target;
                course_.stretches[i].serving[role] = fewest;
            }
        }
    }

    Course finish() { return std::move(course_); }

private:
    static constexpr std::int64_t sim_most = 1'000'000;

    [[nodiscard]] std::size_t index(TimePoint at) const {
        return static_cast<std::size_t>(std::max((at - course_.start) / course_.stretch, 0.0));
    }

    const sim::Fleet& fleet_;
    Course course_;
};

}  // namespace

Course course_of(const sim::Fleet& fleet, TimePoint end, Seconds stretch) {
    Writer writer{fleet, end, stretch};
    writer.latencies();
    writer.replicas();
    return writer.finish();
}

}  // namespace dynaplan::trial
