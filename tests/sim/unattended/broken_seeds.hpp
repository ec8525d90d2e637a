// A few seeds break a bound under any policy. Only many seeds can show that there are too many.
#pragma once

#include <cstdint>
#include <iostream>

#include <doctest/doctest.h>

#include "setting.hpp"

namespace dynaplan::unattended {

// The suite long sets UNATTENDED_MOST_BROKEN_PER_1000. tools/test repeats the printed line.
inline void check_broken_seeds(std::uint64_t broken, std::uint64_t seeds) {
    constexpr std::uint64_t all = 1000;
    const std::uint64_t most = (seeds * setting("UNATTENDED_MOST_BROKEN_PER_1000", all) + all - 1) / all;
    if (most >= seeds) return;
    std::cout << "counted: " << broken << " of " << seeds << " seeds broke a bound; at most " << most
              << " may\n";
    CHECK(broken <= most);
}

}  // namespace dynaplan::unattended
