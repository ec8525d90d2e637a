// Estimates the KV context of a rank's running requests. The cache holds a prefix that they share only once,
// while each of them attends to all of it.
#pragma once

#include "engines/engine_counters.hpp"

namespace dynaplan::engines {

// Means over the recent requests, in tokens.
struct MeanLengths {
    double input = 0.0;
    double cached = 0.0;  // of the input
    double output = 0.0;
};

class EngineContext {
public:
    void observe(const WindowInput&, const MeanLengths&);
    // Of a running request; 0 until the cache has been seen in use.
    [[nodiscard]] double tokens() const { return tokens_; }
    // The part of them that the requests share.
    [[nodiscard]] double shared() const { return shared_; }

private:
    double tokens_ = 0.0;
    double shared_ = 0.0;
    double saved_ = 0.0;   // decayed sums: the contexts less the cache in use,
    double others_ = 0.0;  // and the running requests less one
};

}  // namespace dynaplan::engines
