// What Prometheus is asked about a window of traffic, and what its answers mean together. There are two ways:
// the reference planner's, mistakes included (reference_queries.hpp), and ours (weighted_queries.hpp). Which
// one is chosen once, where the source is made.
//
// Text and arithmetic; the asking itself is prometheus_source's.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "port/traffic_source.hpp"
#include "traffic/metric_names.hpp"
#include "wire/metrics/prometheus_answer.hpp"

namespace dynaplan::traffic {

enum class Asked : std::uint8_t {
    started,
    completed,
    ttft,
    itl,
    isl,
    osl,
    duration,
    hit_rate,
    accept_length,
    labels,
    phases,
    outputs,
};
std::string_view to_string(Asked);  // for people

struct Query {
    Asked what{};
    std::string promql;
};

struct Answered {
    enum class State : std::uint8_t {
        read,
        failed,  // nobody there, a refusal, or a body that is no answer
        late,
    };
    Asked what{};
    State state = State::late;
    wire::PrometheusAnswer answer{};  // read
    std::string trouble{};            // else: one line
};
using Answers = std::span<const Answered>;

// One look when the planner starts: a query that has a result only when something is amiss, and what to say
// then.
struct Probe {
    std::string promql;
    std::string warning;
};

// Whether the counter of completed requests has no series with these matchers, and what usually is the cause.
Probe absence_probe(MetricsOf, const std::string& matchers);

class QueryPlan {
public:
    QueryPlan() = default;
    virtual ~QueryPlan() = default;
    QueryPlan(const QueryPlan&) = delete;
    QueryPlan& operator=(const QueryPlan&) = delete;

    [[nodiscard]] virtual std::vector<Query> queries(Seconds window) const = 0;
    // Answers in the order of the queries. `unix_now`: our clock, s.
    [[nodiscard]] virtual port::TrafficAnswer read(Seconds window, Answers, double unix_now) = 0;
    [[nodiscard]] virtual std::optional<Probe> probe() const = 0;
    [[nodiscard]] virtual std::vector<std::string> never_matched() const { return {}; }
};

// Null when it was not asked.
const Answered* find(Answers, Asked);

}  // namespace dynaplan::traffic
