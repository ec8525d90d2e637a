// Keeps a copy of the configuration file that was last in force, from which `serve` can start. Calls block.
#pragma once

#include <optional>
#include <string>

#include "app/config/config_load.hpp"
#include "core/result.hpp"

namespace dynaplan::app {

class ConfigCopy {
public:
    // Reads the file. Create it before the file is loaded. Without a path, it does nothing.
    ConfigCopy(const ConfigRequest&, std::optional<std::string> path);

    // Stores what was read, unless the file has changed meanwhile. A failure is logged.
    void keep() const;

private:
    std::optional<std::string> source_;
    std::optional<std::string> path_;
    std::optional<std::string> content_;
};

}  // namespace dynaplan::app
