#pragma once

#include <cstdio>
#include <string>

#include <doctest/doctest.h>

namespace dynaplan::support {

// Call this before a case returns early. doctest counts that case as passed, so summarise_tests.py
// reads this line.
inline void skip_case(const std::string& reason) {
    std::printf("skipped while running: %s (%s)\n", doctest::getContextOptions()->currentTest->m_name,
                reason.c_str());
}

}  // namespace dynaplan::support
