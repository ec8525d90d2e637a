// The counts of a decision's pools, as JSON and as text.
#pragma once

#include <string>

#include "core/pools.hpp"
#include "core/printable.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::wire {

// {"spot":3,"reserved":1}
inline std::string pools_json(const PoolCounts& pools) {
    std::string text;
    JsonWriter w{text};
    w.begin_object();
    for (const PoolCount& pool : pools) w.member(pool.name, pool.replicas.count());
    w.end_object();
    return text;
}

// Writes the member `pools`, unless there are none.
inline void write_pools(JsonWriter& w, const PoolCounts& pools) {
    if (!pools.empty()) w.key("pools").raw(pools_json(pools));
}

// The pools that change, as in "pools spot 3 -> 1, reserved 1 -> 3". If none does, all of them are listed.
// Empty without pools.
inline std::string pools_text(const PoolCounts& pools, const PoolCounts& before = {}) {
    std::string changed;
    std::string all;
    for (const PoolCount& pool : pools) {
        const auto from = dynaplan::count_of(before, pool.name);
        std::string item = ", " + printable(pool.name);
        if (from && from != pool.replicas) item += ' ' + std::to_string(from->count()) + " ->";
        item += ' ' + std::to_string(pool.replicas.count());
        all += item;
        if (from != pool.replicas) changed += item;
    }
    return pools.empty() ? "" : "pools" + (changed.empty() ? all : changed).substr(1);
}

}  // namespace dynaplan::wire
