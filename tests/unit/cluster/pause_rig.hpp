// A Deployment with the annotation rules of its controller and of kubectl, and a planner that follows it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/pause_orders.hpp"

namespace dynaplan::cluster::pause_rig {

using Annotations = std::map<std::string, std::string>;
inline const std::string pause_key{wire::pause_annotation};

struct Deployment {
    std::string name = "chat";
    std::int64_t replicas = 4;
    Annotations annotations{};
    wire::PodVersion version{"1", 1};
    std::map<std::string, Annotations> replica_sets{{"1", {}}};  // by template
    wire::PauseWriters writers{};
    int uid = 0;
    bool exists = true;

    [[nodiscard]] std::optional<std::string> annotation(std::string_view key = wire::pause_annotation) const {
        const auto found = annotations.find(std::string{key});
        return found == annotations.end() ? std::nullopt : std::optional{found->second};
    }
    // A field has a new manager only if its value changes. The controller never removes a copy.
    void write(Annotations next, wire::PauseWriters writer) {
        const std::optional<std::string> before = annotation();
        annotations = std::move(next);
        if (annotation() != before) writers = annotation() ? writer : wire::PauseWriters{};
        Annotations& copy = replica_sets[version.digest];
        for (const auto& [key, value] : annotations) copy[key] = value;
    }
    void annotate(const std::optional<std::string>& value, wire::PauseWriters writer = {.by_hand = true}) {
        patch({{pause_key, value}}, writer);
    }
    void patch(const std::map<std::string, std::optional<std::string>>& changes,
               wire::PauseWriters writer = {}) {
        Annotations next = annotations;
        for (const auto& [key, value] : changes) {
            next.erase(key);
            if (value) next[key] = *value;
        }
        write(next, writer);
    }
    void set_template(const std::string& digest) {
        if (digest != version.digest) version = {digest, version.revision + 1};
    }
    void update(const std::string& digest) {
        set_template(digest);
        write(annotations, {});
    }
    void undo(const std::string& digest) {
        if (digest == version.digest || !replica_sets.contains(digest)) return;
        set_template(digest);
        write(replica_sets[digest], {.by_rollback = true});
    }
    void replace(const std::string& digest) {
        set_template(digest);
        write({}, {});
    }
    void create_again() { *this = {.name = name, .replicas = replicas, .uid = uid + 1}; }
};

struct Rig {
    std::vector<Deployment> deployments{Deployment{}};
    bool has_managed_fields = false;
    bool has_store = true;
    bool may_patch = true;
    std::string store{};
    std::optional<PauseOrders> planner{};
    std::vector<PauseNotice> notices{};
    TimePoint now = at_seconds(1e9);
    int writes = 0;

    Deployment& chat() { return deployments.front(); }
    [[nodiscard]] wire::WorkerGraph graph() const {
        wire::WorkerGraph result;
        for (const Deployment& one : deployments) {
            if (!one.exists) continue;
            wire::GraphPool& pool = result.pools.emplace_back();
            pool.name = "deployment/" + one.name;
            pool.role = "decode";
            pool.replicas = one.replicas;
            pool.scale.emplace();
            pool.pause = {.value = one.annotation(),
                          .stamp = one.annotation(wire::stamp_annotation).value_or(""),
                          .writers = has_managed_fields ? one.writers : wire::PauseWriters{},
                          .version = one.version,
                          .uid = std::to_string(one.uid)};
        }
        return result;
    }
    void send(const PausePatch& patch) {
        for (Deployment& one : deployments) {
            if (!one.exists || "deployment/" + one.name != patch.object) continue;
            one.patch(patch.annotations);
            ++writes;
        }
    }
    // Starts the planner if it is down. It reads, writes, and reads again. Returns the pause in force.
    std::string look() {
        if (!planner) {
            std::vector<std::string> names;
            for (const Deployment& one : deployments) names.push_back(one.name);
            planner.emplace(names).recall(store);
        }
        PauseOrders& orders = *planner;
        now = now + Seconds{1.0};
        for (int round = 0; round < 2; ++round) {
            for (const PauseNotice& notice : orders.observe(graph(), now)) notices.push_back(notice);
            if (round > 0 || !may_patch) continue;
            for (const PausePatch& patch : orders.repairs(now)) send(patch);
        }
        if (has_store) store = orders.record();
        const std::optional<wire::Pause> pause = orders.in_force(now);
        return pause ? wire::pause_text(*pause) : "false";
    }
    void command(const std::string& text) {
        look();
        for (const PausePatch& patch :
             planner.value().command(wire::read_pause(text, Role::decode, "", now), now)) {
            send(patch);
            planner.value().accept(patch);
        }
        look();
    }
    [[nodiscard]] std::vector<std::string> warnings() const { return planner.value().warnings(now); }
};

}  // namespace dynaplan::cluster::pause_rig
