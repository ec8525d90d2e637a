// The loads of the ablation, in classes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace dynaplan::support {

struct LoadScore {
    double attainment = 0.0;  // percent
    double gpu_hours = 0.0;
    double reversals = 0.0;  // per hour
};

struct RuleLoad {
    std::string name;
    // Runs the default policy without the rules whose bits are set. Several threads may call it at once.
    std::function<LoadScore(std::uint64_t rules_left_out, std::uint64_t seed)> run;
};

struct LoadClass {
    std::string name;
    std::vector<RuleLoad> loads;
};

std::vector<LoadClass> load_classes();

}  // namespace dynaplan::support
