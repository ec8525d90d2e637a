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
        Pause pause{"Scaling is paused by the annotation ", !end && ascii_lower(value) != "true"};
        pause.message.append(pause_annotation).append(" of ").append(pool.scale ? pool.name : graph.name);
        if (end) pause.message.append(", until ").append(value);
        if (pause.unreadable) {
            pause.message.append(", whose value ").append(in_quotes(value));
            pause.message += " is invalid; write true, false, or an end such as 2030-01-31T18:00:00Z";
        }
        pause.message += '.';
        return pause;
    }
    return std::nullopt;
}

}  // namespace dynaplan::wire
