// The verdict of `dynaplan replay`, and the check that --max-replicas asks for.
#pragma once

#include <string>
#include <vector>

#include "app/cli/replay/command_replay_job.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

// Reads the values of --max-replicas. Empty when all is well.
std::string read_allowed_replicas(const std::vector<std::string>& given, replay::AllowedReplicas&);

// Sizes the fleet from the events that `trained` has run over. `total` is their number, or 0 if unknown.
void add_sizing(ReplayJob&, const plan::Planner& trained, const replay::EventSource&, std::size_t total);

// Call this when the run is over. It refuses the job if a limit is for a role that the mode does not have.
void add_verdict(ReplayJob&);

// Writes the member `verdict` of the current object.
void write_verdict(wire::JsonWriter&, const ReplayJob&);

}  // namespace dynaplan::app
