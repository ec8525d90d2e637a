#include "cluster/node_report.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "cluster/movable_nodes.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::cluster {

namespace {

constexpr Seconds usual_wait{1800.0};  // for an empty node; three times the default of Cluster Autoscaler

double amount_of(Gpus gpus) { return static_cast<double>(gpus.count()); }

// As in "a, b, c and 2 more".
std::string names_text(const std::set<std::string_view>& names) {
    constexpr std::size_t most_named = 4;
    const std::size_t named = names.size() > most_named ? most_named - 1 : names.size();
    std::string text;
    auto name = names.begin();
    for (std::size_t i = 0; i < named; ++i)
        text.append(i == 0 ? "" : i + 1 == names.size() ? " and " : ", ").append(*name++);
    return named < names.size() ? text + " and " + std::to_string(names.size() - named) + " more" : text;
}

// The state of the node, and its sentence.
std::pair<std::string_view, std::string> verdict_of(const NodeSurvey& survey, std::size_t position,
                                                    TimePoint now) {
    const SurveyedNode& node = survey.nodes()[position];
    std::set<std::string_view> models;
    std::set<std::string_view> others;
    std::set<std::string_view> guests;
    for (const std::size_t i : node.pods) {
        const SurveyedPod& pod = survey.pods()[i];
        if (pod.is_guest) {
            guests.insert(pod.name);
        } else if (survey.plan().pods[i] == PodFate::stays) {
            (pod.use == GpuUse::other ? others : models).insert(pod.owner);
        }
    }
    if (!others.empty()) return {"needed", "Stays for other pods, in " + names_text(others) + '.'};
    if (!models.empty())
        return {"needed",
                "Stays while " + names_text(models) + (models.size() == 1 ? " needs" : " need") + " it."};
    if (!guests.empty()) return {"needed", "Stays for pods without GPUs: " + names_text(guests) + '.'};
    if (survey.plan().awaited[position]) return {"needed", "Stays for a pod that is about to come."};
    if (node.entry != nullptr && node.entry->facts.is_reserved)
        return {"needed", "Reserved, so it is paid for anyway."};
    if (!node.pods.empty())
        return {"emptying", "Can go once " + pluralized(std::ssize(node.pods), "pod") +
                                (node.pods.size() == 1 ? " has" : " have") + " stopped."};
    const Seconds time = now - node.entry->changed_at;

    return {"empty",
            "Empty for " + wire::rounded_time(time) +
                (time < usual_wait ? ", so it can go." : ". Check the node autoscaler and its minimum.")};
}

std::string movable_note(const NodeSurvey& survey, const PriceOfType& price_of) {
    std::set<std::string_view> names;
    Gpus needed{0};
    std::optional<double> cost = 0.0;
    for (const MovableNode& one : movable_nodes(survey.facts(), survey.plan())) {
        const SurveyedNode& node = survey.nodes()[one.node];
        const std::optional<double> price = price_of ? price_of(node.entry->facts.gpu_type) : std::nullopt;
        names.insert(node.name);
        needed = needed + one.needed;
        cost =
            cost && price ? std::optional{*cost + *price * amount_of(node.entry->facts.gpus)} : std::nullopt;
    }
    if (names.empty()) return {};
    return names_text(names) + ": Kept by replicas with " + pluralized(needed.count(), "GPU") +
           ", which the free and spare GPUs of other nodes would hold. Drain " +
           (names.size() == 1 ? "it" : "them") + " to save " +
           (cost ? wire::brief(*cost) + " an hour." : pluralized(std::ssize(names), "node") + '.');
}

void write_uses(wire::JsonWriter& w, const NodeSurvey& survey, const SurveyedNode& node) {
    std::map<std::tuple<std::string_view, std::string_view>, std::pair<std::int64_t, double>> uses;
    const double share = gpu_share_of(survey, node);
    for (const std::size_t i : node.pods) {
        const SurveyedPod& pod = survey.pods()[i];
        if (pod.is_guest) continue;
        const std::string_view use = survey.facts().pods[i].terminating ? "terminating"
                                     : pod.use == GpuUse::other         ? "other"
                                     : pod.use == GpuUse::spare         ? "spare"
                                                                        : "needed";
        auto& [pods, gpus] = uses[{pod.owner, use}];
        ++pods;
        gpus += share * amount_of(survey.facts().pods[i].gpus);
    }
    w.key("uses").begin_array();
    for (const auto& [key, sum] : uses) {
        w.begin_object().member("owner", std::get<0>(key)).member("use", std::get<1>(key));
        w.member("pods", sum.first).member("gpus", sum.second).end_object();
    }
    w.end_array();
}

}  // namespace

// Pods keep their units while a device plugin that restarts offers none.
double gpu_share_of(const NodeSurvey& survey, const SurveyedNode& node) {
    if (node.entry == nullptr) return 1.0;
    const wire::GpuNode& facts = node.entry->facts;
    Gpus held{0};
    for (const std::size_t i : node.pods) held = held + survey.facts().pods[i].gpus;
    return amount_of(facts.gpus) / amount_of(std::max({facts.gpus, facts.capacity, held}));
}

NodeGpus gpus_of(const NodeSurvey& survey, const SurveyedNode& node) {
    NodeGpus gpus;
    const double share = gpu_share_of(survey, node);
    for (const std::size_t i : node.pods) {
        const GpuUse use = survey.pods()[i].use;
        (use == GpuUse::model   ? gpus.models
         : use == GpuUse::spare ? gpus.spare
                                : gpus.other) += share * amount_of(survey.facts().pods[i].gpus);
    }
    if (node.entry != nullptr)
        gpus.idle = std::max(0.0, amount_of(node.entry->facts.gpus) - gpus.models - gpus.spare - gpus.other);
    return gpus;
}

bool holds_models(const NodeSurvey& survey, const SurveyedNode& node) {
    return std::ranges::any_of(node.pods,
                               [&](std::size_t i) { return survey.pods()[i].use != GpuUse::other; });
}

void write_nodes(wire::JsonWriter& w, const NodeSurvey& survey, TimePoint unix_time) {
    std::vector<std::tuple<double, std::string_view, std::size_t>> order;
    for (const SurveyedNode& node : survey.nodes()) {
        const NodeGpus gpus = gpus_of(survey, node);
        order.emplace_back(gpus.models + gpus.other, node.name, order.size());
    }
    std::ranges::sort(order);
    w.begin_array();
    for (const auto& [used, name, position] : order) {
        const SurveyedNode& node = survey.nodes()[position];
        auto [state, message] = verdict_of(survey, position, unix_time);
        if (node.entry != nullptr && node.entry->facts.is_cordoned) message.insert(0, "Cordoned. ");
        if (node.entry != nullptr && node.entry->facts.is_down)
            message = "Not ready. Unless it is starting, repair or delete it.";
        w.begin_object().member("name", name);
        w.member_or_null(
            "gpus", node.entry != nullptr ? std::optional{node.entry->facts.gpus.count()} : std::nullopt);
        w.member("gpu_type", node.entry != nullptr ? node.entry->facts.gpu_type : "");
        write_uses(w, survey, node);
        w.member("state", state).member("message", message).end_object();
    }
    w.end_array();
}

std::vector<std::string> node_notes(const NodeSurvey& survey, TimePoint unix_time,
                                    const PriceOfType& price_of) {
    const std::string lost = survey.knows_cluster()
                                 ? "Scale-downs free fewer nodes, and no replica is spare, because "
                                 : "Scale-downs free fewer nodes, because ";
    std::map<std::string, std::set<std::string_view>> models;
    for (std::size_t w = 0; w < survey.workloads().size(); ++w) {
        const SurveyedWorkload& workload = survey.workloads()[w];
        // A replica of several pods has its nodes to itself.
        if (const std::string_view loss = loss_of(workload.choice); !loss.empty() && !workload.has_groups) {
            models[lost + std::string{loss}].insert(workload.model);
        } else if (survey.knows_cluster() && !survey.has_whole_gpus(w)) {
            models["No replica is spare, because its nodes have no whole GPUs that pods request by number"]
                .insert(workload.model);
        } else if (survey.knows_cluster() && !workload.pool.empty() && !workload.ask) {
            models["No replica is spare, because it has a choice of pools"].insert(workload.model);
        } else if (const std::string harm = survey.harm_of_spare(w); !harm.empty() && workload.ask) {
            models["No replica is spare, because " + harm].insert(workload.model);
        }
    }
    std::vector<std::string> notes;
    notes.reserve(models.size() + 1);
    for (const auto& [text, names] : models) notes.push_back(names_text(names) + ": " + text + '.');
    std::set<std::string_view> staying;
    for (const SurveyedNode& node : survey.nodes()) {
        if (node.pods.empty() && !node.entry->facts.is_reserved &&
            unix_time - node.entry->changed_at >= usual_wait)
            staying.insert(node.name);
    }
    if (!staying.empty())
        notes.push_back(names_text(staying) + ": Empty for over " + wire::rounded_time(usual_wait) +
                        ". Check the node autoscaler and its minimum.");
    if (std::string note = movable_note(survey, price_of); !note.empty()) notes.push_back(std::move(note));
    const auto waiting = std::ranges::find_if(
        survey.pods(), [](const SurveyedPod& pod) { return pod.use == GpuUse::other && pod.waits_since; });
    if (waiting != survey.pods().end())
        notes.push_back("The pod " + std::string{waiting->name} + " has waited " +
                        wire::rounded_time(unix_time - waiting->waits_since.value_or(unix_time)) +
                        " for a node. Spare replicas go where that could make room for it.");
    return notes;
}

}  // namespace dynaplan::cluster
