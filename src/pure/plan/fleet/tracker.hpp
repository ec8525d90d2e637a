// Which engines there are and what each reported last. Names are interned once; lists keep the order in which
// engines first reported. Finding an engine costs one hash of its worker_id and allocates nothing once it is
// known.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/engine.hpp"
#include "core/fpm.hpp"
#include "core/key_table.hpp"
#include "core/tick.hpp"

namespace dynaplan::plan {

class Tracker {
public:
    // An engine that nobody removed and that said nothing for so long is forgotten: names must not pile up.
    static constexpr Seconds forget_after{3600.0};

    struct Report {
        EngineObservation* engine = nullptr;  // valid until the next change of the list
        bool repeated = false;                // has the counter_id of the last message
        bool first = false;
    };

    // `counts_from`: when its worker is among those that joined, if it has not reported before. Of an engine
    // that joins anew the later time holds.
    void join(Role, const EngineKey&, const Capabilities&, TimePoint counts_from = {});
    // The index of the engine that left, for whoever keeps state under it; empty if it was not known.
    std::optional<EngineIndex> leave(Role, const EngineKey&);
    using Gone = std::function<void(Role, EngineIndex)>;  // called for each that leaves

    // All ranks of a worker, however they became known.
    void leave_worker(Role, const std::string& worker_id, const Gone&);
    Report observe(Role, const Fpm&, TimePoint now);
    // Engines that have been silent for forget_after leave, and those that neither report nor joined; with
    // `joined_stay` nobody else.
    void forget_silent(TimePoint now, bool joined_stay, const Gone&);
    // Who joined is not known any more, until they join anew.
    void forget_joined();
    // All that there are have joined: the engines of other workers leave.
    void keep_joined(const Gone&);
    // Numbers the workers in the order of their engines, whichever have come and gone. Nobody else may keep a
    // WorkerIndex.
    void renumber_workers();

    [[nodiscard]] std::span<const EngineObservation> reported(Role role) const {
        return roles_[role].reported;
    }
    // Null if the engine has not reported.
    [[nodiscard]] const EngineObservation* report_of(Role role, EngineIndex engine) const {
        const RoleEngines& r = roles_[role];
        const std::size_t i = number_of(engine);
        return i < r.entries.size() && r.entries[i].position < r.reported.size()
                   ? &r.reported[r.entries[i].position]
                   : nullptr;
    }
    // Since when the engine has had waiting requests and no pass. A heartbeat does not empty its queue.
    [[nodiscard]] std::optional<TimePoint> stalled_since(Role role, EngineIndex engine) const {
        return roles_[role].entries[number_of(engine)].stalled_since;
    }
    // The most prompt tokens and the most decode requests in one of its passes, since the state was loaded.
    [[nodiscard]] const PerRole<std::int64_t>& largest_batch(Role role, EngineIndex engine) const {
        return roles_[role].entries[number_of(engine)].largest_batch;
    }
    [[nodiscard]] EngineKey key_of(Role, std::size_t position) const;
    // Distinct workers that have reported and not been forgotten.
    [[nodiscard]] std::int64_t workers(Role role) const { return roles_[role].workers; }
    // Distinct workers that joined and did not leave, as they count at `now`.
    [[nodiscard]] std::int64_t workers_joined(Role, TimePoint now) const;
    // Distinct workers heard within `age`.
    [[nodiscard]] std::int64_t workers_heard(Role, TimePoint now, Seconds age) const;
    // The capabilities of the known engine with the lowest instance id that has any.
    [[nodiscard]] Capabilities lowest_card(Role) const;
    [[nodiscard]] std::size_t known(Role role) const { return roles_[role].table.size(); }
    [[nodiscard]] bool knows_worker(const std::string& worker_id) const {
        return workers_.contains(worker_id);
    }
    [[nodiscard]] bool knows(Role role, const Fpm& fpm) const {
        return find(roles_[role], fpm.worker_id, fpm.dp_rank).has_value();
    }

    template <class Archive>
    void archive(Archive& a) {
        a(worker_names_);
        for (const Role role : all_roles) archive_role(a, roles_[role]);
        if constexpr (Archive::reading) {
            if (!a.ok() || !restore_names()) a.fail();
        }
    }

private:
    static constexpr std::uint32_t not_reported = UINT32_MAX;
    struct Entry {  // by engine index
        bool known = false;
        bool joined = false;
        TimePoint counts_from{};
        EngineKey key;
        WorkerIndex worker{};
        std::uint32_t position = not_reported;  // in `reported`
        Capabilities capabilities;
        std::optional<TimePoint> stalled_since;  // not stored, since no step reads it
        PerRole<std::int64_t> largest_batch{};   // likewise
        template <class Archive>
        void archive(Archive& a) {
            a(known, joined, counts_from, key, worker, position, capabilities);
        }
    };
    struct Name {
        std::uint32_t index = 0;
        std::size_t engines = 0;  // of both roles
    };
    struct RoleEngines {
        KeyTable table;  // of the known entries
        std::vector<Entry> entries;
        std::vector<EngineIndex> free;  // indices that can be used again
        std::vector<EngineObservation> reported;
        std::vector<std::uint32_t> ranks;  // of each worker that reported, by worker index
        std::int64_t workers = 0;          // that have any
        TimePoint forget_from{};           // before that nobody has been silent for long enough
    };
    static std::optional<std::uint32_t> find(const RoleEngines& r, std::string_view worker_id,
                                             std::int64_t dp_rank) {
        return r.table.find(hash_of(worker_id, dp_rank), [&](std::uint32_t i) {
            const EngineKey& key = r.entries[i].key;
            return key.dp_rank == dp_rank && key.worker_id == worker_id;
        });
    }
    std::uint32_t index_of(Role, const std::string& worker_id, std::int64_t dp_rank);
    // Each engine holds its worker's name, from intern() to release().
    WorkerIndex intern(const std::string&);
    void release(const std::string&);
    void free_name(std::uint32_t index);
    bool restore_names();
    void leave_if(Role, const std::function<bool(const Entry&)>&, const Gone&);
    static void count_rank(RoleEngines&, WorkerIndex);

    template <class Archive>
    static void archive_pass(Archive& a, ForwardPass& p) {
        a(p.counter_id, p.wall_time);
        auto& s = p.scheduled;
        a(s.num_prefill_requests, s.sum_prefill_tokens, s.var_prefill_length, s.sum_prefill_kv_tokens,
          s.num_decode_requests, s.sum_decode_kv_tokens, s.var_decode_kv_tokens);
        auto& q = p.queued;
        a(q.num_prefill_requests, q.sum_prefill_tokens, q.var_prefill_length, q.num_decode_requests,
          q.sum_decode_kv_tokens, q.var_decode_kv_tokens);
    }
    template <class Archive>
    void archive_role(Archive& a, RoleEngines& r) {
        a(r.entries, r.free);
        std::uint64_t n = r.reported.size();
        a(n);
        if constexpr (Archive::reading) {
            if (!a.holds(n)) return;
            r.reported.assign(static_cast<std::size_t>(n), EngineObservation{});
        }
        for (EngineObservation& e : r.reported) {
            a(e.engine, e.worker, e.dp_rank, e.heard_at, e.advanced_at, e.capabilities);
            archive_pass(a, e.pass);
        }
        if constexpr (Archive::reading) {
            if (!a.ok() || !restore_table(r)) a.fail();
        }
    }
    // False where entries, reports and names do not fit each other.
    bool restore_table(RoleEngines&) const;

    PerRole<RoleEngines> roles_;
    std::unordered_map<std::string, Name> workers_;
    std::set<std::uint32_t> free_workers_;  // the lowest is used first, so that the list of names can shrink
    std::vector<std::string> worker_names_;
};

}  // namespace dynaplan::plan
