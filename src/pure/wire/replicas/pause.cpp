#include "wire/replicas/pause.hpp"

#include "core/text.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/json_nearest.hpp"

namespace dynaplan::wire {

std::optional<Pause> find_pause(const WorkerGraph& graph, TimePoint unix_time) {
    for (const GraphPool& pool : graph.pools) {
        const std::string value = pool.pause.value_or("false");
        const std::optional<TimePoint> end = read_date_time(value);
        if (ascii_lower(value) == "false" || (end && *end <= unix_time)) continue;
        const std::string text = "Scaling is paused by the annotation " + std::string{pause_annotation} +
                                 " of " + (pool.scale ? pool.name : graph.name);
        if (end) return Pause{text + ", until " + value + '.'};
        if (ascii_lower(value) == "true") return Pause{text + '.'};
        return Pause{text + ", whose value " + in_quotes(value) +
                         " is invalid; write true, false, or an end such as 2030-01-31T18:00:00Z.",
                     true};
    }
    return std::nullopt;
}

}  // namespace dynaplan::wire
