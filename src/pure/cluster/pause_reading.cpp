#include "cluster/pause_reading.hpp"

namespace dynaplan::cluster {

namespace {

// The object has had another template since it was stamped, and is back at the stamped one.
bool rolled_back_to_stamp(const wire::PauseSighting& now) {
    return now.stamp->version.digest == now.version.digest &&
           now.stamp->version.revision < now.version.revision;
}

// Whether the ReplicaSet that kept this stamp would have this value beside it.
bool is_copy(const wire::PauseSighting& now) {
    const wire::PauseOrder& stamped = now.stamp->order;
    return now.value == stamped.value || (!stamped.value && now.value == stamped.ended);
}

PauseReading read_beside_stamp(const wire::PauseOrder& last, const wire::PauseSighting& now,
                               const wire::PauseWriters& writers) {
    const wire::PauseStamp& stamp = *now.stamp;
    if (!now.value && stamp.order.value) return PauseReading::ordered;  // no copy lacks the value
    if (stamp.order.serial < last.serial || rolled_back_to_stamp(now))
        return is_copy(now) ? PauseReading::overwritten : PauseReading::doubtful;
    // `helm rollback` restores a manifest, and leaves the stamp.
    if (writers.by_manifest && now.value == last.ended && stamp.version != now.version)
        return PauseReading::doubtful;
    // After several updates, an old ReplicaSet may have got this stamp beside a value that was removed.
    const bool missed_updates = now.version.revision - 1 > stamp.version.revision;
    return missed_updates && !last.value ? PauseReading::doubtful : PauseReading::ordered;
}

PauseReading read_without_stamp(const wire::RememberedPause& known, const wire::PauseSighting& now,
                                const wire::PauseWriters& writers) {
    const bool replaced = !known.seen || known.seen->stamp || known.seen->uid != now.uid;
    if (replaced && (!now.value || now.value == known.order.ended)) return PauseReading::overwritten;
    if (!replaced && writers.by_manifest && now.value != known.order.ended) return PauseReading::ordered;
    if (known.order.serial == 0 && writers.by_manifest) return PauseReading::ordered;
    return PauseReading::doubtful;
}

}  // namespace

PauseReading read_change(const wire::RememberedPause& known, const wire::PauseSighting& now,
                         const wire::PauseWriters& writers) {
    if (writers.by_hand) return PauseReading::ordered;
    if (writers.by_manifest && now.value == known.declared) return PauseReading::overwritten;
    const std::optional<wire::PauseSighting>& seen = known.seen;
    const bool same_stamp = seen && seen->stamp == now.stamp;
    // The manifest has lost a value that was not in force.
    if (same_stamp && !now.value && known.declared && seen->value == known.declared &&
        seen->value != known.order.value)
        return PauseReading::overwritten;
    if (same_stamp && seen->version == now.version && seen->uid == now.uid) return PauseReading::ordered;
    if (writers.by_rollback) return PauseReading::overwritten;
    // A manifest without the value has replaced the one that set it. Only a rollback would look the same, and
    // that changes the template.
    if (!now.value && !now.stamp && known.follows_manifest()) {
        const bool same_template = seen && seen->version.digest == now.version.digest;
        return same_template ? PauseReading::ordered : PauseReading::probably_withdrawn;
    }
    return now.stamp ? read_beside_stamp(known.order, now, writers) : read_without_stamp(known, now, writers);
}

// A rollback may have brought back an order together with its stamp.
PauseReading read_first_sight(const wire::PauseSighting& now, const wire::PauseWriters& writers) {
    if (writers.by_hand || !now.value) return PauseReading::ordered;
    if (!now.stamp) return writers.by_rollback ? PauseReading::doubtful : PauseReading::ordered;
    if (now.value != now.stamp->order.value) return read_change({.order = now.stamp->order}, now, writers);
    if (rolled_back_to_stamp(now)) return PauseReading::doubtful;
    return now.stamp->version == now.version ? PauseReading::ordered : PauseReading::probably_ordered;
}

}  // namespace dynaplan::cluster
