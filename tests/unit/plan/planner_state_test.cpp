#include "plan/planner_state.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "core/fields/config_field.hpp"
#include "support/trained_planner.hpp"

namespace planner_state_test {

using namespace dynaplan;
using namespace dynaplan::plan;

namespace {

constexpr std::array presets{Preset::dynamo, Preset::dynaplan};

std::string stored_text(const std::string& text) {
    StateWriter out;
    out.text(text);
    return out.take();
}

// Increases the version or revision that follows a name.
std::string with_next_version(std::string state, const std::string& name) {
    const std::string text = stored_text(name);
    ++state.at(state.find(text) + text.size());
    return state;
}

double prediction(const Planner& planner) {
    const ScheduledRequests work = trained::report(planner.config().mode, Role::decode, 15).pass.scheduled;
    return planner.policy().predict(Role::decode, std::nullopt, work).value_or(Seconds{0.0}).count();
}

std::vector<double> history(const Planner& planner, Series series = Series::num_req) {
    const auto values = planner.policy().demand().history(series);
    return {values.begin(), values.end()};
}

// The planner ticks, and so does its checkpoint, with the same result.
void check_continues(Planner& planner) {
    planner.resume(at_seconds(130.0));
    auto copy = Planner::load(planner.save());
    REQUIRE(copy);
    CHECK(trained::run(planner, 130, 160) > 0);
    trained::run(*copy, 130, 160);
    CHECK((copy->save() == planner.save()));
}

}  // namespace

TEST_CASE("state: a checkpoint loads to the same bytes, and a truncated one is refused") {
    for (const Preset preset : presets) {
        for (const Mode mode : {Mode::agg, Mode::disagg, Mode::prefill, Mode::decode}) {
            const std::string state = trained::planner(preset, mode).save();
            auto loaded = StoredState::read(state);
            REQUIRE(loaded);
            CHECK(loaded->differences.empty());
            CHECK((loaded->planner.save() == state));
            for (std::size_t size = 0; size < state.size(); size += 97)
                CHECK_FALSE(Planner::load(state.substr(0, size)));
        }
    }
}

TEST_CASE("state: a checkpoint of another program version loads as far as it is understood") {
    Planner planner = trained::planner(Preset::dynaplan);
    const std::string state = planner.save();
    CHECK(Planner::load(state + stored_text("extra") + "1234" + stored_text("content")));
    CHECK_FALSE(Planner::load(state + stored_text("models") + "1234" + stored_text("")));
    CHECK_FALSE(Planner::load(with_next_version(state, "fleet")));
    for (const std::string& name :
         std::vector<std::string>{StoredState::policy_name(planner), "models", "forecasts", "policy"}) {
        CAPTURE(name);
        auto loaded = StoredState::read(with_next_version(state, name));
        REQUIRE(loaded);
        CHECK(loaded->differences.size() == 1);
        CHECK((prediction(loaded->planner) == prediction(planner)) == (name != "models"));
        CHECK(history(loaded->planner).empty() == (name == "forecasts"));
        check_continues(loaded->planner);
    }
}

TEST_CASE("carry over: fleet, start-up time, models and forecasts survive a change of any one setting") {
    for (const Preset preset : presets) {
        Planner old = trained::planner(preset);
        REQUIRE(old.startup(Role::decode));
        REQUIRE(prediction(old) > 0.0);
        REQUIRE_FALSE(history(old).empty());
        std::vector<NamedValue> changes;
        for (const Field& field : planner_fields()) {
            if (field.name == "mode" || field.name == "throughput_adjustment_interval") continue;
            const FieldValue now = field.get(old.config());
            for (const std::string_view value : field.values)
                changes.emplace_back(field.path(), std::string{value});
            if (const auto* flag = std::get_if<bool>(&now)) changes.emplace_back(field.path(), !*flag);
            if (const auto* count = std::get_if<std::int64_t>(&now))
                changes.emplace_back(field.path(), *count / 4);
            if (const auto* number = std::get_if<double>(&now))
                changes.emplace_back(field.path(), *number * 2.0);
        }
        for (const NamedValue& change : changes) {
            PlannerConfig config = old.config();
            if (!set_fields(config, {&change, 1}, false).empty()) continue;
            CAPTURE(change.first);
            CAPTURE(StoredState::policy_name(old));
            Planner next = StoredState::carry_over(old, config).planner;
            CHECK(changes_between(next.config(), config).empty());
            CHECK(next.engines().known(Role::decode) == 1);
            CHECK(next.startup(Role::decode) == old.startup(Role::decode));
            CHECK(history(next) == history(old));
            if (!config.easy()) CHECK(std::abs(prediction(next) / prediction(old) - 1.0) < 0.1);
            check_continues(next);
        }
    }
}

TEST_CASE("carry over: a stored step limit of 8 gives way to the default without a loss") {
    PlannerConfig config = trained::config_for(Preset::dynamo);
    config.policy.decision_step_max = 8;
    Planner old{config};
    config.policy.decision_step_max.reset();
    CHECK(StoredState::carry_over(old, config).lost.empty());
}

TEST_CASE("carry over: another interval keeps the request rate") {
    Planner old = trained::planner(Preset::dynamo);
    for (const double interval : {10.0, 30.0, 600.0}) {
        PlannerConfig config = trained::config_for(Preset::dynaplan);
        config.throughput_adjustment_interval = Seconds{interval};
        Planner next = StoredState::carry_over(old, config).planner;
        CHECK(history(next).size() ==
              static_cast<std::size_t>(std::max(1.0, trained::duration_s / interval)));
        for (const double requests : history(next)) CHECK(requests / interval == doctest::Approx(5.0));
        for (const double isl : history(next, Series::isl)) CHECK(isl == doctest::Approx(1000.0));
        check_continues(next);
    }
}

TEST_CASE("carry over: another mode keeps only the models of roles that do the same work") {
    Planner old = trained::planner(Preset::dynaplan, Mode::disagg);
    for (const Mode mode : {Mode::decode, Mode::agg}) {
        CarriedState next = StoredState::carry_over(old, trained::config_for(Preset::dynaplan, mode));
        CHECK((prediction(next.planner) > 0.0) == (mode == Mode::decode));
        CHECK(history(next.planner) == history(old));
        CHECK(std::ranges::count(next.lost, "fleet") == 1);
        check_continues(next.planner);
    }
}

}  // namespace planner_state_test
