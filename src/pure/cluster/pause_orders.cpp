#include "cluster/pause_orders.hpp"

#include <algorithm>
#include <cmath>

#include "cluster/pause_reading.hpp"
#include "wire/base/json_nearest.hpp"

namespace dynaplan::cluster {

namespace {

constexpr Seconds doubt_shown_for{86'400.0};  // unless a pause is in force, or an order follows

wire::PauseOrder next_order(const wire::PauseOrder& last, std::optional<std::string> value, TimePoint now) {
    const std::int64_t unix_ms = std::llround(Millis{Seconds{seconds_of(now)}}.count());
    const bool ends_one = last.value && last.value != value && (!value || last.value != "false");
    return {std::max(last.serial + 1, unix_ms), std::move(value), ends_one ? last.value : last.ended};
}

// A graph's component may be known only by a configured name. Then all workers count.
PerRole<std::int64_t> wanted_counts(const wire::WorkerGraph& graph) {
    PerRole<std::int64_t> counts{};
    for (const Role role : all_roles) {
        const wire::PoolsFound found = wire::find_pools(graph, role, "");
        for (const wire::GraphPool& pool : graph.pools) {
            const bool counted = found.empty() ? !pool.scale && wire::is_worker_class(pool)
                                               : std::ranges::count(found, &pool) > 0;
            if (counted) counts[role] += pool.replicas;
        }
    }
    return counts;
}

// The replicas that a pause would remove. Without one, the planner may remove those that it does not need:
// that ranks between removing none and removing one by force.
double replicas_lost(const std::optional<wire::Pause>& pause, const PerRole<std::int64_t>& counts) {
    constexpr double by_scaling = 0.5;
    if (!pause) return counts.prefill > 0 || counts.decode > 0 ? by_scaling : 0.0;
    double lost = 0.0;
    for (const Role role : all_roles) {
        if (const std::optional<Replicas>& pin = pause->pinned[role])
            lost += static_cast<double>(std::max<std::int64_t>(0, counts[role] - pin->count()));
    }
    return lost;
}

bool keeps_at_zero(const std::optional<wire::Pause>& pause, const PerRole<std::int64_t>& counts) {
    if (!pause) return false;
    if (!pause->pins()) return counts.prefill == 0 && counts.decode == 0;
    return pause->pinned.prefill == Replicas{0} || pause->pinned.decode == Replicas{0};
}

std::string annotation_of(const std::string& object) {
    return "annotation " + std::string{wire::pause_annotation} + " of " + object;
}

std::string change_text(const std::string& object, const std::optional<std::string>& value) {
    return "The " + annotation_of(object) + (value ? " became " + wire::in_quotes(*value) : " was removed");
}

}  // namespace

const std::string& pause_object(const wire::WorkerGraph& graph, const wire::GraphPool& pool) {
    return pool.scale ? pool.name : graph.name;
}

std::optional<wire::Pause> PauseOrders::Object::pause_of(const std::optional<std::string>& value,
                                                         TimePoint now) const {
    return value ? wire::read_pause(*value, role, "", now) : std::nullopt;
}

bool PauseOrders::Object::overrides_manifest() const {
    return marks && marks->writers.by_manifest && marks->value != order.value;
}

PausePatch PauseOrders::Object::patch(const wire::PauseOrder& wanted) const {
    PausePatch result{object, role, wanted};
    result.annotations[std::string{wire::stamp_annotation}] =
        wire::stamp_text({wanted, marks ? marks->version : wire::PodVersion{}});
    return result;
}

std::optional<PausePatch> PauseOrders::Object::repair(TimePoint now) const {
    if (!marks || order.serial == 0) return std::nullopt;
    const std::optional<wire::PauseStamp> stamp = wire::read_stamp(marks->stamp);
    if (!stamp && !pause_of(order.value, now) && !pause_of(marks->value, now)) return std::nullopt;
    PausePatch result = patch(order);
    // A tool that syncs a manifest would undo the write at once.
    if (marks->value != order.value && !overrides_manifest()) {
        result.annotations[std::string{wire::pause_annotation}] = order.value;
        return result;
    }
    if (!stamp || stamp->order != order || (stamp->version != marks->version && !marks->revision_lags))
        return result;
    const std::optional<wire::Pause> pause = pause_of(order.value, now);
    if (!marks->writers.only_kubectl || marks->writers.by_manifest || !pause || pause->unreadable)
        return std::nullopt;
    return PausePatch{object, role, order, {{std::string{wire::pause_annotation}, order.value}}, true};
}

PauseOrders::Object& PauseOrders::object_named(const std::string& name) {
    const auto found = std::ranges::find(objects_, name, &Object::object);
    return found != objects_.end() ? *found : objects_.emplace_back(Object{{name}});
}

void PauseOrders::recall(std::string_view record) {
    for (wire::RememberedPause& stored : wire::read_pause_record(record)) {
        if (std::ranges::count(names_, stored.object.substr(stored.object.find('/') + 1)) == 0) continue;
        wire::RememberedPause& own = object_named(stored.object);
        if (stored.order.serial >= own.order.serial) own = std::move(stored);
    }
}

std::string PauseOrders::record() const {
    std::vector<wire::RememberedPause> ordered;
    for (const wire::RememberedPause& object : objects_) {
        if (object.order.serial > 0) ordered.push_back(object);
    }
    return wire::pause_record_text(ordered);
}

std::vector<PauseNotice> PauseOrders::observe(const wire::WorkerGraph& graph, TimePoint now) {
    const Counts counts = wanted_counts(graph);
    std::vector<PauseNotice> notices;
    for (Object& object : objects_) object.marks.reset();
    for (const wire::GraphPool& pool : graph.pools) {
        Object& object = object_named(pause_object(graph, pool));
        object.role = pool.scale ? role_from(pool.role).value_or(Role::decode) : Role::decode;
        object.marks = pool.pause;
        if (auto notice = judge(object, counts, now)) notices.push_back(std::move(*notice));
    }
    // A workload that was replaced by one of another kind and the same name will not return.
    const auto name_of = [](const Object& one) { return one.object.substr(one.object.find('/') + 1); };
    std::vector<std::string> spare = names_;
    for (const Object& object : objects_) {
        const auto found = std::ranges::find(spare, name_of(object));
        if (object.marks && found != spare.end()) spare.erase(found);
    }
    std::erase_if(objects_, [&](const Object& one) {
        return !one.marks && std::ranges::count(spare, name_of(one)) == 0;
    });
    return notices;
}

std::optional<PauseNotice> PauseOrders::judge(Object& object, const Counts& counts, TimePoint now) {
    const wire::PauseMarks marks = object.marks.value_or(wire::PauseMarks{});
    const wire::PauseSighting sighting{marks.value, wire::read_stamp(marks.stamp), marks.version, marks.uid};
    const bool is_judged =
        object.seen && object.seen->value == sighting.value && object.seen->stamp == sighting.stamp;
    const wire::PauseOrder before = object.order;
    // Another process has written it, or the record of it was lost.
    const bool has_newer_stamp = sighting.stamp && sighting.stamp->order.serial > before.serial;
    const bool is_unknown = has_newer_stamp ? !object.seen || object.seen->version != sighting.stamp->version
                                            : !object.seen && before.serial == 0;
    if (has_newer_stamp) {
        object.order = sighting.stamp->order;
        object.by_operator = !is_unknown;
        object.doubt.clear();
    }
    PauseReading reading = PauseReading::ordered;
    if (is_unknown) {
        reading = read_first_sight(sighting, marks.writers);
    } else if (sighting.value != object.order.value && !is_judged) {
        reading = read_change(object, sighting, marks.writers);
    }
    object.seen = sighting;
    const std::optional<wire::Pause> written = object.pause_of(sighting.value, now);
    if (reading == PauseReading::probably_ordered)
        reading = replicas_lost(written, counts) >= 1.0 ? PauseReading::doubtful : PauseReading::ordered;
    if (marks.writers.by_manifest || !sighting.value) object.declared = sighting.value;
    if (is_judged) return std::nullopt;
    if (reading == PauseReading::ordered) {
        if (sighting.value == object.order.value) return std::nullopt;
        object.order = next_order(object.order, sighting.value, now);
        object.by_operator = marks.writers.by_hand || !marks.writers.by_manifest;
        object.doubt.clear();
        return std::nullopt;
    }
    if (!written && !object.pause_of(object.order.value, now)) return std::nullopt;
    if (sighting.value == object.order.value) object.order.value = before.value;  // the stamp is in doubt too
    if (reading == PauseReading::probably_withdrawn &&
        keeps_at_zero(object.pause_of(object.order.value, now), counts))
        return withdraw(object, now);
    if (reading != PauseReading::overwritten) return settle_doubt(object, counts, now);
    if (!object.order.value)
        object.order = next_order({object.order.serial, sighting.value}, std::nullopt, now);
    return PauseNotice{
        false,
        change_text(object.object, sighting.value) +
            " through a rollback, a replacement or a sync. The last pause or resume still applies: " +
            (object.pause_of(object.order.value, now) ? wire::in_quotes(object.order.value.value_or("")) + '.'
                                                      : "no pause.")};
}

PauseNotice PauseOrders::withdraw(Object& object, TimePoint now) {
    object.order = next_order(object.order, std::nullopt, now);
    object.doubt = change_text(object.object, std::nullopt) +
                   " during an update, a rollback or a replacement. Only a manifest had set it, and it kept "
                   "the model at 0 replicas, so the pause has ended. To restore it, run dynaplan pause; to "
                   "confirm, run dynaplan resume.";
    return {true, object.doubt};
}

// Takes the reading that removes fewer replicas.
PauseNotice PauseOrders::settle_doubt(Object& object, const Counts& counts, TimePoint now) {
    const std::optional<std::string> value = object.marks.value_or(wire::PauseMarks{}).value;
    const std::optional<wire::Pause> written = object.pause_of(value, now);
    const double lost_if_taken = replicas_lost(written, counts);
    const double lost_if_not = replicas_lost(object.pause_of(object.order.value, now), counts);
    const bool taken = lost_if_taken < lost_if_not || (lost_if_taken == lost_if_not && written);
    object.order = next_order(object.order, taken ? value : object.order.value, now);
    if (!object.order.value) object.order.ended = value;
    if (taken) object.by_operator = false;
    object.doubt = change_text(object.object, value) + " during an update, a rollback or a replacement, so ";
    if (taken) {
        object.doubt +=
            "it may be an old value. It is applied. Confirm it with dynaplan pause, or run dynaplan resume.";
    } else {
        object.doubt +=
            "that may not be intended. It is ignored, because it could remove replicas. If you meant it, run "
            "dynaplan ";
        object.doubt += written ? "pause." : "resume.";
    }
    return {true, object.doubt};
}

std::optional<wire::Pause> PauseOrders::in_force(TimePoint now) const {
    wire::WorkerGraph ordered;
    for (const Object& object : objects_) {
        wire::GraphPool& pool = ordered.pools.emplace_back();
        pool.name = object.object;
        pool.role = to_string(object.role);
        pool.scale.emplace();
        pool.pause.value = object.order.value;
        if (object.marks) pool.pause.misspelt = object.marks->misspelt;
    }
    return wire::find_pause(ordered, now);
}

std::vector<std::string> PauseOrders::warnings(TimePoint now) const {
    std::vector<std::string> texts;
    for (const Object& object : objects_) {
        const bool paused = object.pause_of(object.order.value, now).has_value();
        const Seconds age = now - TimePoint{Millis{static_cast<double>(object.order.serial)}};
        if (!object.doubt.empty() && (paused || age < doubt_shown_for)) texts.push_back(object.doubt);
        if (object.marks && object.overrides_manifest() &&
            (paused || object.pause_of(object.marks->value, now))) {
            texts.push_back(
                "A manifest sets the " + annotation_of(object.object) + " to " +
                wire::in_quotes(object.marks->value.value_or("")) +
                ", which differs from the last pause or resume. Remove the annotation from the manifest.");
        }
    }
    return texts;
}

std::vector<PausePatch> PauseOrders::repairs(TimePoint now) const {
    std::vector<PausePatch> patches;
    for (const Object& object : objects_) {
        if (auto patch = object.repair(now)) patches.push_back(std::move(*patch));
    }
    return patches;
}

// A resume writes `false`, which overwrites the copy in the ReplicaSet.
std::vector<PausePatch> PauseOrders::command(const std::optional<wire::Pause>& pause, TimePoint now) const {
    std::vector<PausePatch> patches;
    for (const Object& object : objects_) {
        const wire::PauseMarks marks = object.marks.value_or(wire::PauseMarks{});
        const bool has_nothing_to_end = !object.order.value && !marks.value && marks.misspelt.empty();
        if (!pause && has_nothing_to_end && object.doubt.empty()) continue;
        const wire::PauseOrder order =
            next_order(object.order, pause ? wire::pause_text(*pause) : "false", now);
        PausePatch& patch = patches.emplace_back(object.patch(order));
        patch.annotations[std::string{wire::pause_annotation}] = order.value;
        for (const std::string& name : marks.misspelt) patch.annotations[name] = std::nullopt;
    }
    return patches;
}

void PauseOrders::accept(const PausePatch& patch) {
    Object& object = object_named(patch.object);
    if (patch.order.serial < object.order.serial) return;
    object.role = patch.role;
    object.order = patch.order;
    object.by_operator = true;
    object.doubt.clear();
}

bool PauseOrders::only_remembers(const std::string& name) const {
    const auto found = std::ranges::find(objects_, name, &Object::object);
    return found != objects_.end() && (!found->marks || found->marks->value != found->order.value);
}

}  // namespace dynaplan::cluster
