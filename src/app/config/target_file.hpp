// Parses a file of scrape targets or FPM endpoints: one URL per line, or a JSON or YAML list in Prometheus'
// file_sd format.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "core/role.hpp"

namespace dynaplan::app {

inline constexpr std::size_t max_scrape_targets = 2000;

struct TargetLine {
    int line = 0;
    std::string url{};  // has a scheme and no credentials; the HTTP client checks the rest
    std::optional<Role> role{};
    std::optional<std::string> worker_id{};
};

// Errors start with the line number. A file without targets is an error, unless it is an explicit empty list.
// `scheme` is that of HOST:PORT.
Result<std::vector<TargetLine>> parse_target_file(std::string_view text, std::string_view scheme = "http");

// Adds the scheme to HOST:PORT. Errors never quote text that may hold a secret.
Result<std::string> target_url(std::string_view text, std::string_view scheme = "http");
Result<void> check_bus_url(const std::string& url);
Result<void> check_worker_id(std::string_view);

}  // namespace dynaplan::app
