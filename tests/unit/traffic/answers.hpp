// Answers of Prometheus as values, for the tests of what is made of them.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "traffic/query_plan.hpp"

namespace dynaplan::traffic::testing {

constexpr double now_s = 1'776'800'000.0;

inline wire::PrometheusSeries series(wire::MetricLabels labels, double value) {
    return {std::move(labels), now_s, value};
}

inline Answered read(Asked what, std::vector<wire::PrometheusSeries> all) {
    Answered out;
    out.what = what;
    out.state = Answered::State::read;
    out.answer.series = std::move(all);
    return out;
}
// A query whose answer is one number, without labels.
inline Answered read(Asked what, double value) { return read(what, {series({}, value)}); }
inline Answered nothing(Asked what) { return read(what, std::vector<wire::PrometheusSeries>{}); }
inline Answered failed(Asked what, std::string trouble = "failed to connect") {
    return {what, Answered::State::failed, {}, std::move(trouble)};
}
inline Answered late(Asked what) { return {what, Answered::State::late, {}, "request timed out"}; }

// The same answers with some of them replaced.
inline std::vector<Answered> with(std::vector<Answered> answers, std::vector<Answered> others) {
    for (Answered& other : others) {
        for (Answered& answer : answers) {
            if (answer.what == other.what) answer = other;
        }
    }
    return answers;
}

}  // namespace dynaplan::traffic::testing
