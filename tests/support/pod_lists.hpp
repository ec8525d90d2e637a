// Pods for tests, as the API server writes them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "wire/kube/pod_list.hpp"

namespace dynaplan::wire {

// The pods of a list that have not ended.
inline std::vector<Pod> parse_pods(std::string_view pod_list) {
    const nlohmann::json list = nlohmann::json::parse(pod_list, nullptr, false);
    std::vector<Pod> pods;
    if (!list.contains("items")) return pods;
    for (const nlohmann::json& item : list.at("items")) {
        if (auto pod = parse_pod(item.dump())) pods.push_back(*pod);
    }
    return pods;
}

// A running pod of a Deployment, on a node of its own.
inline nlohmann::json deployment_pod(const std::string& deployment, const std::string& suffix, int gpus = 1,
                                     bool ready = true) {
    const std::string name = deployment + "-5d8f-" + suffix;
    nlohmann::json pod;
    pod["metadata"] = {{"uid", name}, {"name", name}};
    pod["metadata"]["labels"]["pod-template-hash"] = "5d8f";
    pod["metadata"]["ownerReferences"][0] = {{"kind", "ReplicaSet"}, {"name", deployment + "-5d8f"}};
    pod["spec"]["nodeName"] = "node-" + suffix;
    pod["spec"]["containers"][0]["resources"]["limits"]["nvidia.com/gpu"] = std::to_string(gpus);
    pod["status"]["conditions"][0] = {{"type", "Ready"}, {"status", ready ? "True" : "False"}};
    return pod;
}

}  // namespace dynaplan::wire
