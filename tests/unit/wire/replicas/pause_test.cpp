#include "wire/replicas/pause.hpp"

#include <doctest/doctest.h>

namespace dynaplan::wire {
namespace {

TEST_CASE("pause: only false and a time that has passed do not pause") {
    WorkerGraph graph;
    graph.name = "g";
    graph.pools.resize(2);
    const auto found = [&graph](const char* value) {
        graph.pools[1].pause = value;
        return find_pause(graph, at_seconds(3600));
    };
    CHECK(!find_pause(graph, at_seconds(0)));
    for (const char* value : {"false", "False", "1970-01-01T01:00:00Z", "1970-01-01T02:30:00+02:00"})
        CHECK(!found(value));
    for (const char* value : {"true", "TRUE", "1970-01-01T01:00:01Z"})
        CHECK(!found(value).value().unreadable);
    for (const char* value : {"", "no", "2h", "1970-02-30T00:00:00Z"}) CHECK(found(value).value().unreadable);
    CHECK(found("true").value().message == "Scaling is paused by the annotation dynaplan/pause of g.");
}

}  // namespace
}  // namespace dynaplan::wire
