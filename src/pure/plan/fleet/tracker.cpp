#include "plan/fleet/tracker.hpp"

#include <algorithm>
#include <utility>

#include "plan/fleet/roster.hpp"

namespace dynaplan::plan {

namespace {

// Instance ids are decimal texts of any length: shorter is smaller.
bool lower_id(std::string_view a, std::string_view b) {
    return a.size() != b.size() ? a.size() < b.size() : a < b;
}

bool makes_progress(const ForwardPass& pass) {
    return pass.wall_time > 0.0 || pass.scheduled.num_prefill_requests > 0 ||
           pass.scheduled.num_decode_requests > 0;
}

}  // namespace

WorkerIndex Tracker::intern(const std::string& worker_id) {
    const auto [place, fresh] = workers_.try_emplace(worker_id);
    Name& name = place->second;
    if (fresh) {
        if (free_workers_.empty()) {
            name.index = static_cast<std::uint32_t>(worker_names_.size());
            worker_names_.emplace_back();
        } else {
            name.index = free_workers_.extract(free_workers_.begin()).value();
        }
        worker_names_[name.index] = worker_id;
    }
    ++name.engines;
    return static_cast<WorkerIndex>(name.index);
}

void Tracker::release(const std::string& worker_id) {
    const auto place = workers_.find(worker_id);
    if (--place->second.engines > 0) return;
    free_name(place->second.index);
    workers_.erase(place);
}

void Tracker::free_name(std::uint32_t index) {
    worker_names_[index].clear();
    free_workers_.insert(index);
    while (!free_workers_.empty() && *free_workers_.rbegin() + 1 == worker_names_.size()) {
        free_workers_.erase(std::prev(free_workers_.end()));
        worker_names_.pop_back();
    }
}

void Tracker::renumber_workers() {
    workers_.clear();
    worker_names_.clear();
    free_workers_.clear();
    for (const Role role : all_roles) {
        RoleEngines& r = roles_[role];
        r.ranks.clear();
        r.workers = 0;
        for (Entry& e : r.entries) {
            if (!e.known) continue;
            e.worker = intern(e.key.worker_id);
            if (e.position == not_reported) continue;
            r.reported[e.position].worker = e.worker;
            count_rank(r, e.worker);
        }
    }
}

// Earlier releases also stored the names of workers that had left.
bool Tracker::restore_names() {
    workers_.clear();
    free_workers_.clear();
    std::vector<bool> used(worker_names_.size());
    for (const Role role : all_roles) {
        for (const Entry& e : roles_[role].entries) {
            if (!e.known) continue;
            const std::uint32_t index = number_of(e.worker);
            Name& name = workers_.try_emplace(e.key.worker_id, Name{index}).first->second;
            if (name.index != index || worker_names_[index] != e.key.worker_id) return false;
            ++name.engines;
            used[index] = true;
        }
    }
    for (auto index = static_cast<std::uint32_t>(used.size()); index-- > 0;) {
        if (!used[index]) free_name(index);
    }
    return true;
}

std::uint32_t Tracker::index_of(Role role, const std::string& worker_id, std::int64_t dp_rank) {
    RoleEngines& r = roles_[role];
    if (const auto index = find(r, worker_id, dp_rank)) return *index;
    auto index = static_cast<std::uint32_t>(r.entries.size());
    if (r.free.empty()) {
        r.entries.emplace_back();
    } else {
        index = number_of(r.free.back());
        r.free.pop_back();
    }
    Entry& e = r.entries[index];
    e.known = true;
    e.key = EngineKey{worker_id, dp_rank};
    e.worker = intern(worker_id);
    r.table.insert(hash_of(worker_id, dp_rank), index);
    return index;
}

void Tracker::join(Role role, const EngineKey& key, const Capabilities& capabilities, TimePoint counts_from) {
    RoleEngines& r = roles_[role];
    Entry& e = r.entries[index_of(role, key.worker_id, key.dp_rank)];
    if (!std::exchange(e.joined, true)) e.counts_from = std::max(e.counts_from, counts_from);
    e.capabilities = capabilities;
    if (e.position != not_reported) r.reported[e.position].capabilities = capabilities;
}

std::optional<EngineIndex> Tracker::leave(Role role, const EngineKey& key) {
    RoleEngines& r = roles_[role];
    const auto index = find(r, key.worker_id, key.dp_rank);
    if (!index) return std::nullopt;
    r.table.erase(hash_of(key.worker_id, key.dp_rank), *index);
    const Entry gone = std::exchange(r.entries[*index], Entry{});
    const std::uint32_t position = gone.position;
    const auto engine = static_cast<EngineIndex>(*index);
    r.free.push_back(engine);
    release(gone.key.worker_id);
    if (position != not_reported) {
        if (--r.ranks[number_of(gone.worker)] == 0) --r.workers;
        r.reported.erase(r.reported.begin() + position);
        for (Entry& e : r.entries) {
            if (e.position != not_reported && e.position > position) --e.position;
        }
    }
    return engine;
}

void Tracker::leave_if(Role role, const std::function<bool(const Entry&)>& leaves, const Gone& gone) {
    for (const Entry& e : roles_[role].entries) {
        if (!e.known || !leaves(e)) continue;
        if (const auto index = leave(role, EngineKey{e.key})) gone(role, *index);
    }
}

void Tracker::leave_worker(Role role, const std::string& worker_id, const Gone& gone) {
    leave_if(
        role, [&](const Entry& e) { return e.key.worker_id == worker_id; }, gone);
}

void Tracker::count_rank(RoleEngines& r, WorkerIndex worker) {
    const std::size_t i = number_of(worker);
    if (i >= r.ranks.size()) r.ranks.resize(i + 1);
    if (r.ranks[i]++ == 0) ++r.workers;
}

Tracker::Report Tracker::observe(Role role, const Fpm& fpm, TimePoint now) {
    RoleEngines& r = roles_[role];
    const std::uint32_t index = index_of(role, fpm.worker_id, fpm.dp_rank);
    Entry& entry = r.entries[index];
    const bool first = entry.position == not_reported;
    if (first) {
        entry.position = static_cast<std::uint32_t>(r.reported.size());
        EngineObservation& e = r.reported.emplace_back();
        e.engine = static_cast<EngineIndex>(index);
        e.worker = entry.worker;
        e.dp_rank = fpm.dp_rank;
        e.capabilities = entry.capabilities;
        e.advanced_at = now;
        e.pass.counter_id = -1;
        count_rank(r, entry.worker);
    }
    EngineObservation& e = r.reported[entry.position];
    const bool repeated = e.pass.counter_id == fpm.pass.counter_id;
    e.heard_at = now;
    const bool advanced = !repeated && makes_progress(fpm.pass);
    if (advanced) e.advanced_at = now;
    if (has_queued_work(fpm.pass)) {
        if (advanced || !entry.stalled_since) entry.stalled_since = now;
    } else if (advanced) {
        entry.stalled_since.reset();
    }
    PerRole<std::int64_t>& largest = entry.largest_batch;
    largest.prefill = std::max(largest.prefill, fpm.pass.scheduled.sum_prefill_tokens);
    largest.decode = std::max(largest.decode, fpm.pass.scheduled.num_decode_requests);
    e.pass = fpm.pass;
    return {&e, repeated, first};
}

void Tracker::forget_joined() {
    for (const Role role : all_roles) {
        for (Entry& e : roles_[role].entries) e.joined = false;
    }
}

void Tracker::keep_joined(const Gone& gone) {
    std::vector<bool> joined(worker_names_.size());
    for (const Role role : all_roles) {
        std::fill(joined.begin(), joined.end(), false);
        for (const Entry& e : roles_[role].entries) {
            if (e.joined) joined[number_of(e.worker)] = true;
        }
        leave_if(
            role, [&](const Entry& e) { return !joined[number_of(e.worker)]; }, gone);
    }
}

std::int64_t Tracker::workers_joined(Role role, TimePoint now) const {
    const RoleEngines& r = roles_[role];
    std::vector<bool> seen(worker_names_.size());
    std::int64_t n = 0;
    for (const Entry& e : r.entries) {
        const std::size_t worker = number_of(e.worker);
        const bool reported = worker < r.ranks.size() && r.ranks[worker] > 0;  // under any rank
        if (!e.joined || seen[worker] || (!reported && now < e.counts_from)) continue;
        seen[worker] = true;
        ++n;
    }
    return n;
}

void Tracker::forget_silent(TimePoint now, bool joined_stay, const Gone& gone) {
    for (const Role role : all_roles) {
        RoleEngines& r = roles_[role];
        if (now < r.forget_from) continue;
        leave_if(
            role, [](const Entry& e) { return !e.joined && e.position == not_reported; }, gone);
        TimePoint oldest = now;  // of those that stay; times of hearing only grow
        for (std::size_t i = r.reported.size(); i-- > 0;) {
            if (joined_stay && r.entries[number_of(r.reported[i].engine)].joined) continue;
            if (now - r.reported[i].heard_at < forget_after) {
                oldest = std::min(oldest, r.reported[i].heard_at);
                continue;
            }
            const EngineKey key = key_of(role, i);
            if (const auto index = leave(role, key)) gone(role, *index);
        }
        r.forget_from = oldest + forget_after;
    }
}

EngineKey Tracker::key_of(Role role, std::size_t position) const {
    const RoleEngines& r = roles_[role];
    return r.entries[number_of(r.reported[position].engine)].key;
}

std::int64_t Tracker::workers_heard(Role role, TimePoint now, Seconds age) const {
    const RoleEngines& r = roles_[role];
    const auto heard = [=](const EngineObservation& e) { return now - e.heard_at < age; };
    if (r.workers == std::ssize(r.reported))
        return std::ranges::count_if(r.reported, heard);  // one rank each
    std::vector<bool> seen(worker_names_.size());
    std::int64_t n = 0;
    for (const EngineObservation& e : r.reported) {
        const std::size_t worker = number_of(e.worker);
        if (!heard(e) || seen[worker]) continue;
        seen[worker] = true;
        ++n;
    }
    return n;
}

Capabilities Tracker::lowest_card(Role role) const {
    const Entry* lowest = nullptr;
    for (const Entry& e : roles_[role].entries) {
        if (!e.known || e.capabilities == Capabilities{}) continue;
        if (lowest == nullptr || lower_id(e.key.worker_id, lowest->key.worker_id) ||
            (e.key.worker_id == lowest->key.worker_id && e.key.dp_rank < lowest->key.dp_rank)) {
            lowest = &e;
        }
    }
    return lowest == nullptr ? Capabilities{} : lowest->capabilities;
}

bool Tracker::restore_table(RoleEngines& r) const {
    r.table.clear();
    r.ranks.clear();
    r.workers = 0;
    r.forget_from = TimePoint{};
    std::size_t positions = 0;
    for (std::uint32_t i = 0; i < r.entries.size(); ++i) {
        const Entry& e = r.entries[i];
        if (!e.known) continue;
        if (number_of(e.worker) >= worker_names_.size()) return false;
        r.table.insert(hash_of(e.key.worker_id, e.key.dp_rank), i);
        if (e.position == not_reported) continue;
        if (e.position >= r.reported.size()) return false;
        const EngineObservation& report = r.reported[e.position];
        if (number_of(report.engine) != i || report.worker != e.worker) return false;
        count_rank(r, e.worker);
        ++positions;
    }
    return positions == r.reported.size() && r.table.size() + r.free.size() == r.entries.size();
}

}  // namespace dynaplan::plan
