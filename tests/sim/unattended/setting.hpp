// Reads the environment variables that select seeds.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <string>

namespace dynaplan::unattended {

inline std::uint64_t setting(const char* name, std::uint64_t fallback) {
    const char* text = std::getenv(name);
    return text != nullptr ? std::stoull(text) : fallback;
}

}  // namespace dynaplan::unattended
