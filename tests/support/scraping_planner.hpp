// A planner for closed loops that sees no FPMs, only one /metrics page per engine and second.
#pragma once

#include <algorithm>
#include <cmath>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/assert.hpp"
#include "engines/engine_reader.hpp"
#include "plan/planner.hpp"
#include "support/conclude.hpp"
#include "support/scraped_engine.hpp"
#include "trial/trial.hpp"

namespace dynaplan::support {

class ScrapingPlanner {
public:
    ScrapingPlanner(const trial::Setup& setup, PageStyle style)
        : planner_{setup.planner}, fleet_{setup.fleet}, style_{style} {}

    std::vector<Effect> step(const Event& event) {
        if (const auto* fpm = std::get_if<FpmArrived>(&event.body)) {
            scrape_due(event.at);
            const auto found = targets_.find({fpm->fpm.worker_id, fpm->fpm.dp_rank});
            if (found != targets_.end()) count(found->second, *fpm, event.at);
        } else if (const auto* joined = std::get_if<EngineJoined>(&event.body)) {
            join(*joined, event.at);
        } else {
            if (const auto* left = std::get_if<EngineLeft>(&event.body))
                std::erase_if(targets_,
                              [&](const auto& t) { return t.first.first == left->engine.worker_id; });
            feed(event);
        }
        return std::exchange(effects_, {});
    }

private:
    struct Target {
        ScrapedEngine engine;
        engines::EngineReader reader;
        TimePoint due;
        ScheduledRequests last{};
    };

    void count(Target& target, const FpmArrived& e, TimePoint now) const {
        const ScheduledRequests& s = e.fpm.pass.scheduled;
        const ScheduledRequests last = std::exchange(target.last, s);
        std::int64_t started = finished_prompts(s, fleet_.role[e.role].engine.max_num_batched_tokens);
        if (fleet_.mode != Mode::agg && e.role == Role::decode) {
            const std::int64_t growth = s.num_decode_requests - last.num_decode_requests;
            const bool swapped = s.sum_decode_kv_tokens != last.sum_decode_kv_tokens + s.num_decode_requests;
            started = growth == 0 && swapped ? 1 : std::max<std::int64_t>(growth, 0);
        }
        target.engine.add(e.fpm.pass, seconds_of(now), started);
    }

    // A page has the KV capacity, but no batch limits.
    void join(EngineJoined joined, TimePoint now) {
        const sim::EngineConfig& config = fleet_.role[joined.role].engine;
        constexpr double golden = 0.618;
        const Seconds phase{std::fmod(golden * ++joins_, 1.0)};
        targets_.try_emplace(
            {joined.engine.worker_id, joined.engine.dp_rank},
            Target{{style_, config.max_kv_tokens},
                   engines::EngineReader{{joined.engine.worker_id, joined.role, fleet_.mode == Mode::agg}},
                   now + phase});
        joined.capabilities = {};
        joined.capabilities.max_kv_tokens = config.max_kv_tokens;
        feed({now, std::move(joined)});
    }
    void scrape_due(TimePoint now) {
        if (now < next_) return;
        next_ = now + Seconds{1.0};
        for (auto& [key, target] : targets_) {
            if (target.due <= now) {
                const double at = seconds_of(target.due);
                const auto scrape = target.reader.read(target.engine.page(at, key.second), Seconds{at});
                DYNAPLAN_ASSERT(scrape.has_value());
                for (const FpmArrived& report : scrape->reports) feed({now, report});
                while (target.due <= now) target.due += Seconds{1.0};
            }
            next_ = std::min(next_, target.due);
        }
    }
    void feed(const Event& event) {
        for (const Effect& effect : planner_.step(event)) effects_.push_back(effect);
    }

    plan::Planner planner_;
    sim::FleetConfig fleet_;
    PageStyle style_;
    std::map<std::pair<std::string, std::int64_t>, Target> targets_;
    std::vector<Effect> effects_;
    TimePoint next_{};
    int joins_ = 0;
};

// Like trial::run. The fleet's FPMs stand for its true passes, so its dialect must be exact.
inline trial::Outcome run_scraped(const trial::Setup& setup, PageStyle style, std::uint64_t seed) {
    ScrapingPlanner planner{setup, style};
    sim::Fleet fleet{setup.fleet, seed};
    trial::ClosedLoop loop{planner, fleet, {}};
    const TimePoint end = setup.fleet.start + setup.length;
    loop.run_until(end);
    trial::Outcome outcome = trial::conclude(fleet, end, loop.notes());
    outcome.violations = loop.violations();
    return outcome;
}

}  // namespace dynaplan::support
