// One line for the log of a running planner.
#pragma once

#include <string>

namespace dynaplan::runtime {

struct NewsLine {
    bool warning = false;
    std::string text;
};

}  // namespace dynaplan::runtime
