#include "bus/message_losses.hpp"

#include <cstdint>

#include <doctest/doctest.h>

namespace message_losses_test {

TEST_CASE("message losses: only reports that were sent can be lost") {
    dynaplan::bus::MessageLosses losses;
    const auto lost = [&](std::uint64_t skipped, std::uint64_t sequence, std::uint64_t publisher = 1) {
        return losses.among(skipped, {publisher, sequence, 0, "", ""});
    };
    CHECK(lost(0, 40) == 0);
    SUBCASE("a publisher that samples") {
        CHECK(lost(24, 41) == 0);
        CHECK(lost(70, 44) == 2);
        CHECK(lost(24, 45) == 0);
    }
    SUBCASE("ranks that share a sequence") {
        CHECK(lost(0, 44) == 0);
        CHECK(lost(3, 45) == 3);
    }
    SUBCASE("another publisher") { CHECK(lost(24, 900, 2) == 0); }
    SUBCASE("ranks that share an id, each with its own sequence") {
        CHECK(lost(0, 7) == 0);
        CHECK(lost(0, 41) == 0);
        CHECK(lost(2, 10) == 2);
    }
}

}  // namespace message_losses_test
