// The log lines of one role's pools: availability, workers in no pool or in two, and advice.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/role_name.hpp"
#include "core/stages.hpp"
#include "runtime/news_line.hpp"

namespace dynaplan::runtime {

class PoolLog {
public:
    // Appends what has changed since the previous tick.
    void update(RoleName, const Stages&, bool advisory, TimePoint now, std::vector<NewsLine>& lines);

private:
    void update_availability(const PoolResult&, TimePoint now, std::vector<NewsLine>& lines);

    std::map<std::string, TimePoint> unavailable_since_;
    bool without_pool_ = false;
    bool in_two_pools_ = false;
    PoolCounts advised_;
};

}  // namespace dynaplan::runtime
