// Compares runs by a hash of their lines in the step protocol.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <utility>

#include "wire/step/json_effect.hpp"
#include "wire/step/json_event.hpp"

namespace dynaplan::support {

class Digest {
public:
    void add(const Event& event) {
        wire::append_event_json(line_, event);
        mix();
    }
    void add(const Effect& effect) {
        wire::append_effect_json(line_, effect);
        mix();
    }
    [[nodiscard]] std::size_t value() const { return hash_; }

private:
    void mix() {
        hash_ = 31 * hash_ + std::hash<std::string>{}(line_);
        line_.clear();
    }

    std::string line_;
    std::size_t hash_ = 0;
};

// A planner that adds its events and effects to a digest, if it has one.
template <class Planner>
struct Digesting {
    Planner& planner;
    Digest* digest = nullptr;

    Effects step(const Event& event) {
        Effects effects = planner.step(event);
        if (digest == nullptr) return effects;
        digest->add(event);
        for (const Effect& effect : effects) digest->add(effect);
        return effects;
    }
};

}  // namespace dynaplan::support
