// Sorts the metrics pages in a Prometheus server into fleets and replicas, by their labels and their load. No
// I/O.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/role.hpp"
#include "traffic/models/engine_labels.hpp"

namespace dynaplan::traffic {

// The series of one model on one scraped page.
struct HistoryPage {
    wire::MetricLabels labels{};  // as page_labels() returns them
    std::set<std::string> counters{};
    std::set<std::string> ranks{};
    std::map<std::size_t, double> rates{};  // requests per second, at the points of a coarse grid
    double output_tokens = 0.0;             // the sum of their rates

    // find_fleets() sets the rest.
    std::string cluster{};
    std::string name_space{};
    std::string pod{};
    std::size_t server = 0;  // pages of one server hold its ranks, or are copies
    std::size_t replica = 0;
    Role role = Role::decode;
    double pod_share = 1.0;  // of the pod's GPUs, which other models or replicas may use too
};

// The replicas that share the requests of one model.
struct HistoryModel {
    std::string name{};
    std::string name_space{};
    std::string cluster{};
    NamedLabel group{};                // tells it from other fleets with the same three names
    std::vector<HistoryPage> pages{};  // none if only a Dynamo frontend reports it
    std::size_t replicas = 0;
    std::string replica_label{};  // empty if no label tells engines apart
    bool has_copies = false;
    bool has_prefill_role = false;
    std::string matchers{};    // select its series,
    bool selects_only = true;  // and no others
    std::vector<std::string> warnings{};
};

// In order of their names. The values of `replica_label`, if it is not empty, are the replicas.
[[nodiscard]] std::vector<HistoryModel> find_fleets(std::vector<HistoryPage>,
                                                    const std::string& replica_label);

}  // namespace dynaplan::traffic
