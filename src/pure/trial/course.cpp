#include "trial/course.hpp"

#include <algorithm>
#include <cstddef>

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
            const std::size_t i = course.place(at);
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
        for (; next < counts.size() && counts[next].at < course.begin_of(0); ++next) {
            if (counts[next].role != role) continue;
            target = counts[next].target.count();
            serving = counts[next].serving.count();
        }
        for (std::size_t i = 0; i < course.stretches.size(); ++i) {
            const TimePoint end = course.begin_of(i + 1);
            std::int64_t fewest = course.first + i == 0 ? sim_most : serving;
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
    std::vector<Lists> lists(count);
    const sim::FleetConfig& c = fleet.config();
    for (const sim::Scorebook::Done& d : done) {
        const std::size_t i = course.place(d.arrived);
        if (i >= count) continue;
        lists[i].ttft.push_back(d.ttft);
        lists[i].itl.push_back(d.itl);
        ++course.stretches[i].known;
        course.stretches[i].missed += d.ttft > c.ttft || d.itl > c.itl;
    }
    for (std::size_t i = 0; i < count; ++i) {
        Stretch& s = course.stretches[i];
        s.ttft = mean(lists[i].ttft);
        s.itl = mean(lists[i].itl);
        s.ttft_p95 = sim::quantile(lists[i].ttft, 0.95);
        s.itl_p95 = sim::quantile(lists[i].itl, 0.95);
    }
}

Course course_of(const sim::Fleet& fleet, TimePoint end, Seconds stretch) {
    Course course{fleet.config().start, stretch, {}};
    course.stretches.resize(course.count_until(end));
    add_finished(course, fleet, fleet.book().done());
    complete(course, fleet);
    return course;
}

void complete(Course& course, const sim::Fleet& fleet) {
    add_unanswered(course, fleet);
    add_replicas(course, fleet);
}

}  // namespace dynaplan::trial
