// The part of GET /v1/usage about nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "ledger/node_hours.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::estimate {

struct NodeExcerpt {
    ledger::NodeHours hours;
    std::vector<std::string> warnings;
    ledger::Bill bill{};  // of all hours
    std::map<std::int64_t, ledger::Bill> hourly_bills{};
    std::size_t hourly_lines = 0;

    void add_bill(std::int64_t hour, ledger::Bill, bool hourly);
};

// Adds the member `nodes`, unless no node has been seen. `models_s` is the longest time that a model has data
// for.
void write_node_usage(wire::JsonWriter&, const NodeExcerpt&, double models_s);

}  // namespace dynaplan::estimate
