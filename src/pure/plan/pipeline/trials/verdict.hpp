// Whether the replicas of a trial have helped one role.
#pragma once

#include <cstdint>

#include "core/stages.hpp"

namespace dynaplan::plan::pipeline {

enum class Verdict : std::uint8_t { helped, did_not_help, unknown };

// A role during about a minute.
struct TrialSample {
    double replicas = 0.0;     // ready
    double requests = 0.0;     // served or rejected
    double work = 0.0;         // served per second
    double utilization = 0.0;  // while the symptom was present, if it was
    double level = 0.0;        // of the symptom,
    double peak = 0.0;         // and its highest
    bool gone = false;         // the symptom is within what the targets allow
    bool complete = false;     // long enough for all requests to have been served by these replicas
    bool overloaded = false;   // the measured work explains the symptom
};

struct TrialHistory {
    Symptom symptom{};
    double calm_work = 0.0;      // served per second before the symptom; 0 if unknown
    bool stayed_away = false;    // for as long as a learned limit was kept, and returned in its test
    bool refused = false;        // a maximum or a budget has cut the order
    bool came_and_went = false;  // the engines run far fuller without the symptom than they did with it
};

// The engines are fuller without the symptom than they were with it, so they had no limit.
[[nodiscard]] bool passed_its_limit(const TrialSample& before, const TrialSample& after);

[[nodiscard]] Verdict verdict_of(const TrialSample& before, const TrialSample& after, const TrialHistory&);

}  // namespace dynaplan::plan::pipeline
