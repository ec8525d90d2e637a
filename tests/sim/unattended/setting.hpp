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

// The bounds are on random runs, so a few of many seeds break one. Each such seed is printed.
inline std::uint64_t tolerated_failures(std::uint64_t seeds, double share) {
    constexpr std::uint64_t many = 500;
    return seeds < many ? 0 : static_cast<std::uint64_t>(share * static_cast<double>(seeds));
}

}  // namespace dynaplan::unattended
