#include "runtime/safety_log.hpp"

#include <fmt/format.h>

#include "explain/reason_text.hpp"

namespace dynaplan::runtime {

void SafetyLog::update(RoleName name, const Stages& stages, TimePoint now, std::vector<NewsLine>& lines) {
    if (!stages.safety || stages.safety->limit != logged_) logged_.reset();
    if (!stages.safety || logged_) return;
    const SafetyLimit limit = stages.safety->limit;
    if (const auto last = logged_at_.find(limit);
        last != logged_at_.end() && now < last->second + repeat_after)
        return;
    logged_ = limit;
    logged_at_[limit] = now;
    lines.push_back(
        {true, fmt::format("{}The safety limit {} {} See docs/guides/troubleshooting.md#a-safety-limit-acts",
                           name.prefix(), to_string(limit),
                           explain::safety_change(*stages.safety, stages.limit.replicas))});
}

}  // namespace dynaplan::runtime
