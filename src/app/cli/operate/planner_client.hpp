// Blocking calls of the commands control, status, usage, pause and resume. Internal to .cpp files.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include <nlohmann/json.hpp>

#include "app/cli/decisions/command_decisions_place.hpp"

namespace dynaplan::app {

struct CommandFailure {
    int exit_code = 1;
    std::string message;
    nlohmann::ordered_json body{};  // of the answer, if there was one
    unsigned status = 0;
};
using PlannerAnswer = tl::expected<nlohmann::ordered_json, CommandFailure>;

// The answer is an object. Without a timeout, the client's default applies.
PlannerAnswer send_to_planner(const HttpPlace&, const std::string& method, const std::string& target,
                              const std::string& body, std::optional<std::chrono::milliseconds> timeout = {});

// The planner's address, and the model that the command is for. Without a model, it covers all.
struct ModelOptions {
    PlaceOptions place;
    std::optional<std::string> model;

    void add_to(CLI::App&);
    [[nodiscard]] std::optional<std::string> name() const { return model ? model : place.deployment; }
};

// The answer has the list `deployments`. An unknown model is an error that names the choices.
PlannerAnswer call_planner(const ModelOptions&, const std::string& method, const std::string& target,
                           const std::string& body = {});

}  // namespace dynaplan::app
