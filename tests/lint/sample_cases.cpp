// A small doctest program for skipped_cases_test.py.
#include <doctest/doctest.h>

#include <cstdio>
#include <cstdlib>

TEST_CASE("first") { MESSAGE("ran"); }
TEST_CASE("second") { MESSAGE("ran"); }
TEST_CASE("slow" * doctest::skip()) { MESSAGE("ran"); }

TEST_CASE("server") {
    if (std::getenv("SAMPLE_SERVER") == nullptr)
        std::puts("skipped while running: server (etcd is not installed)");
}
