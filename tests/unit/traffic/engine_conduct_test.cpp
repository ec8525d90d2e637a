#include "traffic/engine_conduct.hpp"

#include <doctest/doctest.h>

namespace dynaplan::traffic::engine_conduct_test {

namespace {

port::ScrapeTarget pod(port::PodState state, bool probed) {
    port::ScrapeTarget target{"http://pod", "pod", Role::decode, state};
    target.probed = probed;
    return target;
}

}  // namespace

TEST_CASE("engine conduct: a new pod without a probe starts until it answers, and again after a crash") {
    const port::ScrapeTarget ready = pod(port::PodState::ready, false);
    EngineConduct conduct{false};
    CHECK(conduct.serves(ready, false) == false);
    conduct.note_page(false, Seconds{1.0});
    CHECK_FALSE(conduct.serves(ready, true).has_value());
    conduct.note_failure(ScrapeResult::timeout, Seconds{2.0});
    CHECK_FALSE(conduct.serves(ready, true).has_value());
    conduct.note_failure(ScrapeResult::refused, Seconds{3.0});
    CHECK(conduct.serves(ready, true) == false);
}

TEST_CASE("engine conduct: a refusal contradicts a ready pod only if the address works for another") {
    const port::ScrapeTarget ready = pod(port::PodState::ready, true);
    EngineConduct conduct{true};
    conduct.note_failure(ScrapeResult::refused, Seconds{1.0});
    CHECK_FALSE(conduct.serves(ready, false).has_value());
    CHECK(conduct.serves(ready, true) == false);
    conduct.note_failure(ScrapeResult::unreachable, Seconds{2.0});
    CHECK_FALSE(conduct.serves(ready, true).has_value());
}

TEST_CASE("engine conduct: a pod that has failed its probe serves while it runs requests") {
    const port::ScrapeTarget unready = pod(port::PodState::unready, true);
    EngineConduct conduct{false};
    conduct.note_page(true, Seconds{1.0});
    CHECK_FALSE(conduct.serves(unready, true).has_value());  // it warms up
    conduct.note_ready();
    CHECK(conduct.serves(unready, true) == true);
    port::ScrapeTarget part = unready;
    part.lacks_pods = true;
    CHECK_FALSE(conduct.serves(part, true).has_value());
    conduct.note_failure(ScrapeResult::timeout, Seconds{50.0});
    CHECK(conduct.serves(unready, true) == true);
    conduct.note_page(false, Seconds{51.0});
    CHECK_FALSE(conduct.serves(unready, true).has_value());
    conduct.note_page(true, Seconds{52.0});
    CHECK_FALSE(conduct.serves(pod(port::PodState::terminating, true), true).has_value());
    conduct.note_failure(ScrapeResult::timeout, Seconds{200.0});
    CHECK_FALSE(conduct.serves(unready, true).has_value());
}

}  // namespace dynaplan::traffic::engine_conduct_test
