#include "runtime/drain_tracker.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>
#include <utility>

namespace dynaplan::runtime {
namespace {

constexpr std::int64_t max_reported = 1'000'000'000;  // keeps sums from overflowing
constexpr Seconds expiry_check_interval{1.0};

template <class Requests>
std::int64_t requests_in(const Requests& r) {
    return std::min(r.num_prefill_requests, max_reported) + std::min(r.num_decode_requests, max_reported);
}

template <class Requests>
std::int64_t tokens_in(const Requests& r) {
    return std::min(r.sum_prefill_tokens, max_reported) + std::min(r.sum_decode_kv_tokens, max_reported);
}

std::int64_t running_in(const PassTotals& totals) {
    return static_cast<std::int64_t>(std::ceil(std::fmin(totals.running, static_cast<double>(max_reported))));
}

bool scales_down(const ScaleTo& scale, Role role) {
    const auto& target = role == Role::prefill ? scale.prefill : scale.decode;
    const auto& why = scale.why.role[role];
    return target && (target < scale.observed[role] || (why && *target < why->expected.value_or(why->ready)));
}

// What a proposal asks of one pool. Without pools, a role is one pool that has no name.
struct PoolTarget {
    std::string pool;
    Replicas replicas{};
    bool down = false;
    std::optional<Replicas> ready{};
};

std::vector<PoolTarget> pool_targets(const ScaleTo& scale, Role role, const PlannerConfig& config) {
    std::vector<PoolTarget> targets;
    for (const PoolConfig& pool : config.pools) {
        const std::optional<Replicas> replicas = count_of(scale.pools, pool.name);
        if (pool.role != role || !replicas) continue;
        // If its count is not known, a pool shrinks when it has more workers than it should.
        const std::optional<Replicas> observed = count_of(scale.observed_pools, pool.name);
        targets.push_back({pool.name, *replicas, !config.paused[role] && (!observed || replicas < observed)});
        if (const auto& why = scale.why.role[role]; why && why->stages) {
            const auto result = std::ranges::find(why->stages->pools, pool.name, &PoolResult::name);
            if (result != why->stages->pools.end()) targets.back().ready = result->ready;
        }
    }
    return targets;
}

// The pool of a worker that names none. Empty unless the role has exactly one.
std::string only_pool(const PlannerConfig& config, Role role) {
    if (std::ranges::count(config.pools, role, &PoolConfig::role) != 1) return {};
    return std::ranges::find(config.pools, role, &PoolConfig::role)->name;
}

}  // namespace

struct DrainTracker::Candidate {
    std::string id;
    std::string pool;
    bool draining = false;
    bool acknowledged = false;
    bool unknown = false;
    bool stuck = false;  // a rank holds waiting requests and makes no progress
    std::size_t ranks_heard = 0;
    std::int64_t requests = 0;
    std::int64_t tokens = 0;

    // Among equals, the highest id goes first, as in a StatefulSet.
    [[nodiscard]] bool goes_before(const Candidate& other) const {
        const auto load = [](const Candidate& c) {
            return std::tuple{!c.draining, !c.stuck, c.unknown, c.requests, c.tokens};
        };
        if (load(*this) != load(other)) return load(*this) < load(other);
        return id.size() != other.id.size() ? id.size() > other.id.size() : id > other.id;
    }
};

// The workers that have started and are still there.
std::vector<DrainTracker::Candidate> DrainTracker::candidates(Role role, TimePoint now) const {
    const RoleState& state = roles_[role];
    const auto reports = planner_.engines().reported(role);
    std::map<std::string, Candidate> workers;
    for (std::size_t i = 0; i < reports.size(); ++i) {
        const EngineObservation& report = reports[i];
        const std::string id = planner_.engines().key_of(role, i).worker_id;
        Candidate& worker = workers[id];
        if (now - report.heard_at >= silent_after()) {
            worker.unknown = true;
            continue;
        }
        ++worker.ranks_heard;
        if (const auto since = planner_.engines().stalled_since(role, report.engine))
            worker.stuck = worker.stuck || now - *since >= planner_.config().policy.engine_stuck;
        std::optional<std::int64_t> scraped;
        if (const auto listed = state.listed.find(id);
            listed != state.listed.end() && listed->second.contains(report.dp_rank))
            scraped = listed->second.at(report.dp_rank);
        if (!scraped && is_idle_heartbeat(report.pass) && report.heard_at - report.advanced_at < idle_after) {
            // This may be a long pass, so it counts as one large request.
            worker.requests += 1;
            worker.tokens += max_reported;
        }
        worker.requests +=
            scraped.value_or(requests_in(report.pass.scheduled)) + requests_in(report.pass.queued);
        worker.tokens += tokens_in(report.pass.scheduled) + tokens_in(report.pass.queued);
    }
    const std::string default_pool = only_pool(planner_.config(), role);
    std::vector<Candidate> found;
    for (auto& [id, worker] : workers) {
        const auto listed = state.listed.find(id);
        const bool is_listed = listed != state.listed.end();
        if (listing_complete_ ? !is_listed : worker.ranks_heard == 0) continue;
        if (is_listed && worker.ranks_heard < listed->second.size()) worker.unknown = true;
        if (const auto entry = state.entries.find(id); entry != state.entries.end()) {
            worker.draining = !state.reached_at && entry->second.decision_id == decision_id_;
            worker.acknowledged = worker.draining && entry->second.acknowledged;
        }
        worker.id = id;
        const auto pool = state.pool_of.find(id);
        worker.pool = pool != state.pool_of.end() ? pool->second : default_pool;
        found.push_back(std::move(worker));
    }
    return found;
}

WorkerRanking DrainTracker::ranking(Role role, TimePoint now) const {
    std::vector<Candidate> workers = candidates(role, now);
    for (Candidate& worker : workers) worker.draining = false;
    std::ranges::sort(workers, &Candidate::goes_before);
    WorkerRanking ranking;
    for (Candidate& worker : workers) {
        ranking.ids.push_back(std::move(worker.id));
        ranking.stuck += worker.stuck ? 1 : 0;
    }
    for (const auto& [id, entry] : roles_[role].entries) {
        if (entry.decision_id == decision_id_) ranking.named.push_back(id);
    }
    return ranking;
}

Removals DrainTracker::choose(const ScaleTo& scale, TimePoint now) const {
    Removals removals;
    for (const Role role : all_roles) {
        const RoleState& state = roles_[role];
        std::vector<PoolTarget> targets = pool_targets(scale, role, planner_.config());
        if (scale.pools.empty()) {
            // A role that the proposal leaves alone gets the same count as in the coordinator.
            std::optional<Replicas> target = role == Role::prefill ? scale.prefill : scale.decode;
            if (!target) target = scale.observed[role] ? scale.observed[role] : state.target;
            if (target)
                targets.push_back({"", *target, scales_down(scale, role), planner_.ready_at(role, now)});
        }
        if (state.entries.empty() && std::ranges::none_of(targets, &PoolTarget::down)) continue;

        std::vector<Candidate> workers = candidates(role, now);
        // A silent worker may be busy or dead. It is not named, and no healthy worker goes in its place.
        std::erase_if(workers, [](const Candidate& c) { return c.ranks_heard == 0 && !c.draining; });
        std::ranges::sort(workers, &Candidate::goes_before);
        for (const PoolTarget& target : targets) {
            std::int64_t present = std::ranges::count(workers, target.pool, &Candidate::pool);
            // An inventory may already omit the workers that an acknowledged decision removes.
            const auto omitted = [&](const Candidate& c) { return c.acknowledged && c.pool == target.pool; };
            if (target.ready)
                present = std::min(present, target.ready->count() + std::ranges::count_if(workers, omitted));
            for (const Candidate& worker : workers) {
                if (worker.pool != target.pool) continue;
                if (present-- <= target.replicas.count() || !(target.down || worker.draining)) break;
                removals[role].push_back(worker.id);
            }
        }
    }
    return removals;
}

// A scraped worker can stop being a replica long before its process ends.
bool DrainTracker::is_gone(const std::string& worker_id, const Entry& entry, TimePoint now) const {
    return entry.left && now >= entry.gone_at && !source_.live_targets.contains(worker_id);
}

void DrainTracker::observe_discovery(const EventBody& event, TimePoint now) {
    const auto leave = [this, now](Entry& entry) {
        const bool idle = std::ranges::all_of(entry.ranks, [](const auto& rank) {
            return rank.second.running == 0 && rank.second.queued == 0;
        });
        if (!entry.left) entry.gone_at = idle ? now : now + silent_after();
        entry.left = true;
        entry.ranks.clear();
    };
    if (const auto* joined = std::get_if<EngineJoined>(&event)) {
        RoleState& state = roles_[joined->role];
        state.listed[joined->engine.worker_id].try_emplace(joined->engine.dp_rank);
        if (!joined->pool.empty() && !planner_.config().pools.empty())
            state.pool_of.try_emplace(joined->engine.worker_id, joined->pool);
        if (const auto entry = state.entries.find(joined->engine.worker_id); entry != state.entries.end()) {
            entry->second.left = false;
            entry->second.ranks.try_emplace(joined->engine.dp_rank);
        }
    } else if (const auto* left = std::get_if<EngineLeft>(&event)) {
        RoleState& state = roles_[left->role];
        const auto was_last = [left](auto& ranks) {
            if (left->all_ranks || ranks.size() == ranks.count(left->engine.dp_rank)) return true;
            ranks.erase(left->engine.dp_rank);
            return false;
        };
        if (was_last(state.listed[left->engine.worker_id])) {
            state.listed.erase(left->engine.worker_id);
            state.pool_of.erase(left->engine.worker_id);
        }
        const auto entry = state.entries.find(left->engine.worker_id);
        if (entry != state.entries.end() && was_last(entry->second.ranks)) leave(entry->second);
    } else if (const auto* listing = std::get_if<DiscoveryChanged>(&event)) {
        listing_complete_ = listing->complete;
        for (const Role role : all_roles) {
            RoleState& state = roles_[role];
            if (!listing_complete_) state.listed.clear();
            if (listing_complete_)
                std::erase_if(state.pool_of,
                              [&state](const auto& w) { return !state.listed.contains(w.first); });
            for (auto& [id, entry] : state.entries) {
                if (listing_complete_ && !state.listed.contains(id)) leave(entry);
            }
        }
    }
}

void DrainTracker::observe_report(const FpmArrived& report, TimePoint now) {
    RoleState& state = roles_[report.role];
    if (report.totals) {
        if (const auto listed = state.listed.find(report.fpm.worker_id); listed != state.listed.end())
            listed->second[report.fpm.dp_rank] = running_in(*report.totals);
    }
    if (const auto entry = state.entries.find(report.fpm.worker_id); entry != state.entries.end())
        entry->second.ranks[report.fpm.dp_rank].read(report, now, silent_after());
}

void DrainTracker::Rank::read_pass(const ForwardPass& pass) {
    counter = pass.counter_id;
    if (is_idle_heartbeat(pass)) return;  // it says nothing about the queue
    queued = requests_in(pass.queued);
    if (pass.wall_time > 0.0) last_pass = Seconds{pass.wall_time};
}

void DrainTracker::Rank::read(const FpmArrived& report, TimePoint now, Seconds silent_after) {
    const ForwardPass& pass = report.fpm.pass;
    if (!report.totals && pass.counter_id == counter) return;
    const std::optional<TimePoint> previous = std::exchange(heard_at, now);
    running.reset();
    if (report.totals) {
        queued = requests_in(pass.queued);
        // The first scrape may have begun before the decision.
        if (previous || report.totals->running > 0.0) running = running_in(*report.totals);
        return;
    }
    read_pass(pass);
    if (pass.scheduled != ScheduledRequests{} || queued > 0) {
        empty_since.reset();
        if (requests_in(pass.scheduled) > 0) running = requests_in(pass.scheduled);
        return;
    }
    if (!empty_since || !previous || now - *previous >= silent_after) empty_since = now;
    if (now - *empty_since >= std::max(idle_after, 2.0 * last_pass)) running = 0;
}

DrainTracker::Entry DrainTracker::new_entry(Role role, const std::string& worker_id) const {
    Entry entry;
    if (const auto listed = roles_[role].listed.find(worker_id); listed != roles_[role].listed.end()) {
        for (const auto& rank : listed->second) entry.ranks.try_emplace(rank.first);
    }
    const auto reports = planner_.engines().reported(role);
    for (std::size_t i = 0; i < reports.size(); ++i) {
        if (planner_.engines().key_of(role, i).worker_id == worker_id)
            entry.ranks[reports[i].dp_rank].read_pass(reports[i].pass);
    }
    entry.left = listing_complete_ && entry.ranks.empty();
    return entry;
}

void DrainTracker::adopt(const decision::DecisionRecord& record, TimePoint now) {
    const Removals named = removals_of(record);
    pools_ = record.pools;
    for (const Role role : all_roles) {
        RoleState& state = roles_[role];
        auto previous = std::exchange(state.entries, {});
        for (const std::string& id : named[role]) {
            const auto kept = previous.extract(id);
            Entry& entry = state.entries[id] =
                kept && !state.reached_at ? kept.mapped() : new_entry(role, id);
            entry.decision_id = record.decision_id;
            entry.expires_at.reset();
        }
        // A scheduler may still be waiting to see that a worker has left.
        for (auto& [id, entry] : previous) {
            if (!entry.left) continue;
            entry.expires_at = std::min(entry.expires_at.value_or(now + retention), now + retention);
            state.entries.emplace(id, std::move(entry));
        }
        state.target = role == Role::prefill ? record.prefill : record.decode;
        state.reached_at.reset();
    }
}

void DrainTracker::close(const decision::DecisionRecord& record, TimePoint at) {
    for (const Role role : all_roles) {
        for (auto& [id, entry] : roles_[role].entries) {
            if (entry.decision_id != record.decision_id) continue;
            entry.acknowledged = entry.acknowledged || record.state == DecisionState::acknowledged;
            entry.expires_at = entry.acknowledged ? at + planner_.fleet(role).deadline() : at;
        }
    }
}

bool DrainTracker::has_reached_target(Role role, TimePoint now) const {
    const std::vector<Candidate> workers = candidates(role, now);
    if (pools_.empty()) return Replicas{std::ssize(workers)} <= roles_[role].target;
    return std::ranges::all_of(pools_, [&workers](const PoolCount& pool) {
        return std::ranges::count(workers, pool.name, &Candidate::pool) <= pool.replicas.count();
    });
}

void DrainTracker::expire(Role role, TimePoint now) {
    RoleState& state = roles_[role];
    if (state.entries.empty()) return;
    const bool reached = state_ != DecisionState::published && has_reached_target(role, now);
    state.reached_at = reached ? std::optional{state.reached_at.value_or(now)} : std::nullopt;
    if (state.reached_at && now >= *state.reached_at + retention) {
        // A terminating pod is no longer a replica, but stays listed until it is gone.
        std::erase_if(state.entries, [&](const auto& named) {
            return !named.second.left || is_gone(named.first, named.second, now);
        });
    }
    std::erase_if(state.entries, [now](const auto& named) {
        return named.second.expires_at && now >= *named.second.expires_at;
    });
}

void DrainTracker::follow(const decision::DecisionRecord* record, TimePoint now, std::int64_t wall_ms) {
    if (record == nullptr) {
        decision_id_.reset();
        for (const Role role : all_roles) roles_[role].entries.clear();
        return;
    }
    const bool is_new = record->decision_id != decision_id_;
    if (is_new || record->state != state_) {
        decision_id_ = record->decision_id;
        state_ = record->state;
        if (is_new || state_ == DecisionState::published) adopt(*record, now);
        // A stored decision has no time of acknowledgement, so its publication stands in for that.
        const Seconds age = Millis{static_cast<double>(wall_ms) -
                                   static_cast<double>(record->published_wall_ms.value_or(wall_ms))};
        if (state_ != DecisionState::published) close(*record, is_new ? std::min(now, now - age) : now);
    } else if (now < next_expiry_check_) {
        return;
    }
    next_expiry_check_ = now + expiry_check_interval;
    for (const Role role : all_roles) expire(role, now);
}

std::vector<DrainStatus> DrainTracker::status(TimePoint now) const {
    const auto add = [](std::optional<std::int64_t>& sum, const std::optional<std::int64_t>& count) {
        sum = sum && count ? std::optional{*sum + *count} : std::nullopt;
    };
    std::vector<DrainStatus> all;
    for (const Role role : all_roles) {
        for (const auto& [id, entry] : roles_[role].entries) {
            DrainStatus worker{id, role, entry.decision_id, 0, 0};
            std::size_t heard = 0;
            for (const auto& [number, rank] : entry.ranks) {
                if (!rank.heard_at || now - *rank.heard_at >= silent_after()) continue;
                ++heard;
                add(worker.running, rank.running);
                add(worker.queued, rank.queued);
            }
            if (heard == 0 || heard < entry.ranks.size()) worker.running = worker.queued = std::nullopt;
            // A worker can leave discovery first and report its last requests afterwards.
            worker.drained =
                (heard == 0 && is_gone(id, entry, now)) || (worker.running == 0 && worker.queued == 0);
            all.push_back(std::move(worker));
        }
    }
    return all;
}

}  // namespace dynaplan::runtime
