// The log of the programs that run for long: one line an entry on standard error, UTC, so that standard
// output stays for results. As text for people, or as a JSON object for whoever gathers logs:
//
//     2026-05-04T03:12:45.250Z warning traffic cannot be read: ...
//     {"time":"2026-05-04T03:12:45.250Z","level":"warning","message":"traffic cannot be read: ..."}
//
// Where it belongs to one of several deployments, its name is in `deployment` (as text, before the message);
// an entry about a decision has the whole record in `decision` (JSON format only).
//
// Entries never hold a secret: tokens and passwords are not part of any message.
#pragma once

#include <string>
#include <string_view>

#include <spdlog/common.h>

#include "app/config/config_app.hpp"

namespace dynaplan::app {

void log_to_stderr(const LogConfig&);

// `deployment` may be empty. `decision`: JSON, empty for entries about something else.
void log_of(const std::string& deployment, spdlog::level::level_enum level, std::string_view message,
            const std::string& decision = {});

}  // namespace dynaplan::app
