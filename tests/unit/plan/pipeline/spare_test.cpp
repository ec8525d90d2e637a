#include "plan/pipeline/limits/spare.hpp"

#include <doctest/doctest.h>

namespace dynaplan::plan::pipeline::spare_test {

TEST_CASE("spare stage: a scale-down stops at the kept replicas, within the maximum and the present count") {
    const auto outcome = [](std::int64_t kept, std::int64_t most) {
        return SpareStage{}.run({Replicas{6}, Replicas{3}, Replicas{3}, Replicas{most}}, {Replicas{kept}},
                                {});
    };
    CHECK(outcome(5, 10).changed.value().replicas == Replicas{5});
    CHECK(outcome(5, 10).ask == NodeAsk{Replicas{3}, Replicas{3}, Replicas{2}});
    CHECK(outcome(5, 4).changed.value().replicas == Replicas{4});
    CHECK(outcome(9, 10).changed.value().replicas == Replicas{6});
    CHECK_FALSE(outcome(1, 10).changed);
    CHECK(outcome(0, 10).ask.spare == Replicas{0});
}

TEST_CASE("spare stage: a hold does not make it forget which replicas are spare") {
    SpareStage stage;
    (void)stage.run({Replicas{4}, Replicas{1}, Replicas{1}, Replicas{9}}, {Replicas{4}}, {});
    (void)stage.run({Replicas{4}, Replicas{4}, Replicas{4}, Replicas{9}, true}, {}, {});
    CHECK(stage.without_spare() == Replicas{1});
    (void)stage.run({Replicas{4}, Replicas{4}, Replicas{4}, Replicas{9}}, {}, {});
    CHECK_FALSE(stage.without_spare());
}

TEST_CASE("spare stage: an order waits for GPUs for at most 3 minutes") {
    SpareStage stage;
    const auto at = [&stage](double now_s) {
        return stage.run({Replicas{2}, Replicas{5}, Replicas{5}, Replicas{9}}, {Replicas{2}, Replicas{3}},
                         at_seconds(now_s));
    };
    CHECK(at(10.0).changed.value().replicas == Replicas{3});
    CHECK(at(180.0).changed.value().reason == Reason::awaiting_gpus);
    CHECK(at(180.0).wait.value().deadline == at_seconds(190.0));
    CHECK(at(185.0).ask.wanted == Replicas{5});
    CHECK_FALSE(at(191.0).changed);
}

TEST_CASE("spare stage: while requests miss, an order waits for less than 30 s") {
    SpareStage stage;
    const NodeChoice choice{Replicas{2}, Replicas{5}, Replicas{5}, Replicas{9}, false, true};
    CHECK(stage.run(choice, {Replicas{2}, Replicas{2}}, at_seconds(10.0)).changed);
    CHECK_FALSE(stage.run(choice, {Replicas{2}, Replicas{2}}, at_seconds(35.0)).changed);
}

TEST_CASE("spare stage: only the replicas beyond those that are due at once wait") {
    const NodeChoice choice{Replicas{0}, Replicas{3}, Replicas{3}, Replicas{9}, false, false, Replicas{1}};
    CHECK(SpareStage{}.run(choice, {Replicas{0}, Replicas{0}}, {}).changed.value().replicas == Replicas{1});
}

}  // namespace dynaplan::plan::pipeline::spare_test
