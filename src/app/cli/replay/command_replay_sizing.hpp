// The sizing answer of `dynaplan replay`, as text and as JSON.
#pragma once

#include <string>

#include "replay/sizing_run.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

// Times count from `start`.
[[nodiscard]] std::string sizing_text(const replay::Sizing&, TimePoint start);
// Writes the member `sizing` of the current object.
void write_sizing(wire::JsonWriter&, const replay::Sizing&);

}  // namespace dynaplan::app
