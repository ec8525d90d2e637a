#include "plan/classic/vote.hpp"

#include <vector>

#include <doctest/doctest.h>

#include "model/role_model.hpp"

namespace vote_test {

using namespace dynaplan;
using namespace dynaplan::plan;

namespace {

// Decode engines whose passes take 10 ms + 1e-4 ms x KV, whatever the number of requests.
class Fleet {
public:
    explicit Fleet(std::vector<std::int64_t> kv,
                   PlannerConfig c = config(Preset::dynamo, OptimizationTarget::sla))
        : config_{std::move(c)} {
        settings_.model.kind = model::ModelKind::decode;
        settings_.warmup_outlier = 0.0;
        models_.emplace(settings_);
        for (std::uint32_t i = 0; i < kv.size(); ++i) {
            for (const std::int64_t x : {50'000, 100'000, 150'000, 200'000, 250'000, 300'000}) observe(i, x);
            observe(i, kv[i]);
            EngineObservation e;
            e.engine = static_cast<EngineIndex>(i);
            e.worker = static_cast<WorkerIndex>(i);
            e.pass = pass(kv[i]);
            engines_.push_back(e);
        }
        for (const EngineObservation& e : engines_) roster_.engines.push_back(&e);
        roster_.workers = static_cast<std::int64_t>(kv.size());
        who_.role = Role::decode;
        who_.ready = who_.base = Replicas{roster_.workers};
        who_.minimum = Replicas{1};
        who_.roster = &roster_;
        who_.input.model = &models_->fleet();
        who_.input.capabilities = &capabilities_;
    }
    Fleet(const Fleet&) = delete;
    Fleet& operator=(const Fleet&) = delete;

    static PlannerConfig config(Preset preset, OptimizationTarget target) {
        PlannerConfig c = config_of(preset);
        c.optimization_target = target;
        c.mode = Mode::decode;
        c.itl = Millis{40.0};
        return c;
    }
    [[nodiscard]] Vote vote() const {
        return config_.easy() ? Voting{config_}.easy(who_) : Voting{config_}.sla(decode_itl, who_);
    }
    void queue(std::int64_t kv) { engines_.front().pass.queued.sum_decode_kv_tokens = kv; }
    Electorate& who() { return who_; }
    Capabilities& capabilities() { return capabilities_; }

private:
    static ForwardPass pass(std::int64_t kv) {
        ForwardPass p;
        p.scheduled.num_decode_requests = kv / 1000;
        p.scheduled.sum_decode_kv_tokens = kv;
        p.wall_time = 0.010 + 1e-7 * static_cast<double>(kv);
        return p;
    }
    void observe(std::uint32_t engine, std::int64_t kv) {
        models_->observe(static_cast<EngineIndex>(engine), pass(kv));
    }

    PlannerConfig config_;
    model::RoleModelSettings settings_;
    std::optional<model::RoleModel> models_;
    std::vector<EngineObservation> engines_;
    Roster roster_;
    Capabilities capabilities_;
    Electorate who_;
};

}  // namespace

TEST_SUITE("unit") {
    TEST_CASE("vote: all above the target grows, one below holds") {
        const Vote all = Fleet{{310'000, 320'000}}.vote();
        CHECK(all.reason == Reason::scale_up);
        CHECK(all.desired == Replicas{3});
        CHECK(all.engines == 2);
        CHECK(all.target == Millis{40.0});
        CHECK(all.threshold == Millis{32.0});
        const Vote one = Fleet{{310'000, 250'000}}.vote();
        CHECK(one.reason == Reason::no_change);
        CHECK_FALSE(one.desired.has_value());
    }

    TEST_CASE("vote: growth adds to what was already decided, not to what is ready") {
        Fleet fleet{{310'000, 320'000}};
        fleet.who().base = Replicas{5};
        CHECK(fleet.vote().desired == Replicas{6});
    }

    TEST_CASE("vote: all below the threshold shrinks, whatever the survivors would carry") {
        CHECK(Fleet{{120'000, 120'000}}.vote().desired == Replicas{1});
    }

    TEST_CASE("vote: at a threshold target, the survivors have no room, room, or ample room") {
        Fleet fleet{{50'000, 50'000}, Fleet::config(Preset::dynaplan, OptimizationTarget::throughput)};
        fleet.capabilities().max_kv_tokens = 125'000;
        CHECK(fleet.vote().room == Room::ample);
        fleet.capabilities().max_kv_tokens = 100'000;  // 100,000 fit, a quarter more does not
        CHECK(fleet.vote().room == Room::enough);
        fleet.capabilities().max_kv_tokens = 99'000;
        CHECK(fleet.vote().room == Room::none);
        CHECK(fleet.vote().reason == Reason::scale_down_refused_consolidation);
    }

    TEST_CASE("vote: preset dynamo does not ask what the survivors would carry") {
        Fleet fleet{{50'000, 50'000}, Fleet::config(Preset::dynamo, OptimizationTarget::throughput)};
        fleet.capabilities().max_kv_tokens = 99'000;
        CHECK(fleet.vote().reason == Reason::scale_down);
        CHECK_FALSE(fleet.vote().room.has_value());
    }

    TEST_CASE("vote: one replica never shrinks, and none below the minimum") {
        CHECK(Fleet{{50'000}}.vote().reason == Reason::no_change);
        Fleet fleet{{50'000, 50'000, 50'000}};
        fleet.who().minimum = Replicas{3};
        CHECK(fleet.vote().desired == Replicas{3});
    }

    TEST_CASE("vote: nothing is known without samples, without a ready replica, without engines") {
        CHECK(Fleet{{}}.vote().reason == Reason::insufficient_data);
        Fleet fleet{{310'000}};
        fleet.who().ready = Replicas{0};
        CHECK(fleet.vote().reason == Reason::insufficient_data);
    }

    TEST_CASE("vote: a target that an empty engine misses too is a reason to grow") {
        PlannerConfig c = Fleet::config(Preset::dynamo, OptimizationTarget::sla);
        c.itl = Millis{8.0};  // an empty engine takes 10
        CHECK(Fleet{{50'000, 50'000}, c}.vote().reason == Reason::scale_up);
    }

    TEST_CASE("vote: a threshold target grows by what the queue fills, and by one under preset dynamo") {
        for (const Preset preset : {Preset::dynaplan, Preset::dynamo}) {
            Fleet fleet{{310'000, 310'000}, Fleet::config(preset, OptimizationTarget::latency)};
            fleet.capabilities().max_kv_tokens = 400'000;
            CHECK(fleet.vote().desired == Replicas{3});
            fleet.queue(1'000'000);
            CHECK(fleet.vote().desired == Replicas{preset == Preset::dynamo ? 3 : 5});
        }
    }
}

}  // namespace vote_test
