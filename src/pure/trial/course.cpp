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

void add_unanswered(Course& course, const sim::Fleet& fleet) {
    const std::size_t count = course.stretches.size();
    const std::vector<TimePoint> overdue = fleet.overdue();
    for (const auto* unanswered : {&fleet.book().refusals(), &fleet.book().losses(), &overdue}) {
        for (const TimePoint at : *unanswered) {
            const std::size_t i = course.index(at);
            if (i >= count) continue;
            ++course.stretches[i].known;
            ++course.stretches[i].missed;
        }
    }
}

void add_replicas(Course& course, const sim::Fleet& fleet) {
    constexpr std::int64_t sim_most = 1'000'000;
    const std::vector<sim::ReplicaCount>& counts = fleet.book().counts();
    for (const Role role : all_roles) {
        if (!has_role(fleet.config().mode, role)) continue;
        std::size_t next = 0;
        std::int64_t target = 0;
        std::int64_t serving = 0;
        for (std::size_t i = 0; i < course.stretches.size(); ++i) {
            const TimePoint end = course.start + static_cast<double>(i + 1) * course.stretch;
            std::int64_t fewest = i == 0 ? sim_most : serving;
            for (; next < counts.size() && counts[next].at < end; ++next) {
                if (counts[next].role != role) continue;
                target = counts[next].target.count();
                serving = counts[next].serving.count();
                fewest = std::min(fewest, serving);
            }
            course.stretches[i].target[role] = target;
            course.stretches[i].serving[role] = fewest;
        }
    }
}

}  // namespace

void add_finished(Course& course, const sim::Fleet& fleet, const std::deque<sim::Scorebook::Done>& done) {
    struct Lists {
        std::vector<Millis> ttft;
        std::vector<Millis> itl;
    };
    const std::size_t count = course.stretches.size();
    for (const sim::Scorebook::Done& d : done) {
        if (const std::size_t i = course.index(d.arrived); i < count) ++course.stretches[i].known;
    }
    std::map<std::size_t, Lists> incomplete;
    const sim::FleetConfig& c = fleet.config();
    for (const sim::Scorebook::Done& d : done) {
        const std::size_t i = course.index(d.arrived);
        if (i >= count) continue;
        Stretch& s = course.stretches[i];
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
}

Course empty_course(const sim::Fleet& fleet, TimePoint end, Seconds stretch) {
    Course course{fleet.config().start, stretch, {}};
    course.stretches.resize(
        static_cast<std::size_t>(std::max(std::ceil((end - course.start) / stretch), 0.0)));
    return course;
}

void complete(Course& course, const sim::Fleet& fleet) {
    add_unanswered(course, fleet);
    add_replicas(course, fleet);
}

Course course_of(const sim::Fleet& fleet, TimePoint end, Seconds stretch) {
    Course course = empty_course(fleet, end, stretch);
    add_finished(course, fleet, fleet.book().done());
    complete(course, fleet);
    return course;
}

}  // namespace dynaplan::trial
