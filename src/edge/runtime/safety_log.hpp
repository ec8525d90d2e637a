// The warnings of one role's safety limits.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/role_name.hpp"
#include "core/stages.hpp"
#include "runtime/news_line.hpp"

namespace dynaplan::runtime {

class SafetyLog {
public:
    // A limit near its threshold can begin to act at every other tick, so each warns at most this often.
    static constexpr Seconds repeat_after{600.0};

    // Appends one warning for a limit that has begun to act.
    void update(RoleName, const Stages&, TimePoint now, std::vector<NewsLine>& lines);

private:
    std::optional<SafetyLimit> logged_;  // and has acted ever since
    std::map<SafetyLimit, TimePoint> logged_at_;
};

}  // namespace dynaplan::runtime
