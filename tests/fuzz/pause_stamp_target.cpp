#include "cluster/pause_orders.hpp"
#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "wire/kube/pause_annotations.hpp"

namespace dynaplan::fuzz {

std::string try_pause_stamp(std::string_view text) {
    const auto stamp = wire::read_stamp(text);
    if (stamp && wire::read_stamp(wire::stamp_text(*stamp)) != stamp) return "the stamp does not read back";
    const auto record = wire::read_pause_record(text);
    if (wire::read_pause_record(wire::pause_record_text(record)) != record)
        return "the record does not read back";
    wire::WorkerGraph graph;
    graph.name = "chat";
    wire::PauseMarks& marks = graph.pools.emplace_back().pause = wire::read_pause_marks(text);
    if (stamp) marks.stamp = text;
    cluster::PauseOrders orders{{graph.name}};
    orders.recall(text);
    for (const cluster::PauseNotice& notice : orders.observe(graph, TimePoint{})) {
        if (std::string problem = one_line_problem(notice.text); !problem.empty()) return problem;
    }
    const auto pause = orders.in_force(TimePoint{});
    if (!orders.observe(graph, TimePoint{}).empty() || orders.in_force(TimePoint{}) != pause)
        return "the same graph has changed the pause";
    return "";
}

}  // namespace dynaplan::fuzz
