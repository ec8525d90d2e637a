// `dynaplan decisions`: what an external scheduler does with decisions, from a shell.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "app/cli/decisions/command_decisions_place.hpp"
#include "app/cli/decisions/command_decisions_source.hpp"

namespace dynaplan::app {

// All that the command line can say; each subcommand registers what concerns it.
struct DecisionOptions {
    PlaceOptions place;
    bool json = false;
    std::optional<DecisionId> after;
    std::optional<double> timeout_s;
    std::optional<std::int64_t> count;
    std::string exec;
    std::optional<double> exec_timeout_s;
    std::optional<DecisionId> id;
    bool all = false;
    SchedulerFailure failure;
};

int run_follow(const DecisionOptions&, bool once);
int run_show(const DecisionOptions&);
int run_settle(const DecisionOptions&, bool completed);

}  // namespace dynaplan::app
