#include "wire/kube/gpu_node.hpp"

#include <string>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "wire/kube/pod_list.hpp"

namespace dynaplan::wire::gpu_node_test {
namespace {

nlohmann::json h100_node() {
    return nlohmann::json::parse(R"({
        "metadata": {"name": "n1", "labels": {"zone": "a", "memory": "80", "nvidia.com/gpu.product": "NVIDIA-H100"}},
        "spec": {"taints": [{"key": "gpu", "value": "yes", "effect": "NoSchedule"}, {"key": "old", "effect": "PreferNoSchedule"}]},
        "status": {"capacity": {"cpu": "64", "nvidia.com/gpu": "8"}, "allocatable": {"nvidia.com/gpu": "7"}}})");
}

bool admits_pod(const std::string& patch) {
    nlohmann::json spec = nlohmann::json::parse(R"({"tolerations": [{"key": "gpu", "operator": "Exists"}],
        "containers": [{"resources": {"limits": {"nvidia.com/gpu": "1"}}}]})");
    spec.merge_patch(nlohmann::json::parse(patch));
    const Pod pod = parse_pod(nlohmann::json{{"metadata", {{"name", "p"}}}, {"spec", spec}}.dump()).value();
    return admits(parse_placement(parse_gpu_node(h100_node().dump()).value().traits),
                  parse_placement(pod.placement));
}

bool admits_terms(const std::string& terms) {
    return admits_pod(
        R"({"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [)" +
        terms + "]}}}}");
}

bool admits_match(const std::string& match) {
    return admits_terms(R"({"matchExpressions": [)" + match + "]}");
}

}  // namespace

TEST_CASE("GPU node: whole GPUs, slices and dynamic allocation") {
    nlohmann::json object = h100_node();
    const auto parsed = [&object] { return parse_gpu_node(object.dump()).value(); };
    CHECK(parsed().gpus == Gpus{8});
    CHECK(parsed().allocatable == Gpus{7});
    CHECK(parsed().has_whole_gpus());
    CHECK_FALSE(parsed().is_cordoned);

    object["spec"]["unschedulable"] = true;
    CHECK(parsed().is_cordoned);

    object["status"]["capacity"] = {{"cpu", "64"}};
    CHECK_FALSE(parse_gpu_node(object.dump()));
    object["metadata"]["labels"]["nvidia.com/gpu.count"] = "8";
    CHECK_FALSE(parsed().has_whole_gpus());
    object["status"]["capacity"]["nvidia.com/mig-1g.10gb"] = "56";
    CHECK(parsed().gpus == Gpus{8});
    CHECK_FALSE(parsed().has_whole_gpus());
}

TEST_CASE("GPU node: slices and shares of 8 GPUs are 8 GPUs") {
    const auto installed = [](int units, const nlohmann::json& labels,
                              const char* resource = "nvidia.com/gpu") {
        nlohmann::json object = h100_node();
        object["metadata"]["labels"] = labels;
        object["status"]["capacity"] = {{resource, std::to_string(units)}};
        return parse_gpu_node(object.dump()).value().gpus.count();
    };
    const auto discovered = [](int count, const std::string& product) {
        return nlohmann::json{{"nvidia.com/mig.strategy", "single"},
                              {"nvidia.com/gpu.count", std::to_string(count)},
                              {"nvidia.com/gpu.product", "NVIDIA-" + product}};
    };
    for (const auto& [count, product] : {std::pair{8, "H100-80GB-HBM3"},
                                         {56, "H100-80GB-HBM3-MIG-1g.10gb"},
                                         {32, "A100-SXM4-40GB-MIG-1g.10gb"},
                                         {8, "H100-80GB-HBM3-MIG-1g.10gb.me"},
                                         {24, "H200-MIG-2g.35gb"},
                                         {16, "RTX-PRO-6000-MIG-2g.48gb"},
                                         {16, "B200-MIG-3g.90gb"},
                                         {8, "H100-80GB-HBM3-MIG-4g.40gb"}}) {
        CHECK(installed(count, discovered(count, product)) == 8);
        CHECK(installed(4 * count, discovered(count, product + std::string{"-SHARED"})) == 8);
    }
    const nlohmann::json clients{"cloud.google.com/gke-max-shared-clients-per-gpu", "4"};
    const nlohmann::json partition{"cloud.google.com/gke-gpu-partition-size", "1g.5gb"};
    CHECK(installed(32, nlohmann::json::object({clients})) == 8);
    CHECK(installed(56, nlohmann::json::object({partition})) == 8);
    CHECK(installed(224, nlohmann::json::object({clients, partition})) == 8);
    CHECK(installed(80, {{"karpenter.k8s.aws/instance-gpu-count", "8"}}) == 8);
    CHECK(installed(16, nlohmann::json::object(), "nvidia.com/mig-3g.40gb") == 8);
}

TEST_CASE("GPU node: it admits a pod by resources, selector and tolerations") {
    CHECK(admits_pod("{}"));
    CHECK(admits_pod(R"({"nodeSelector": {"zone": "a"}})"));
    CHECK_FALSE(admits_pod(R"({"nodeSelector": {"zone": "b"}})"));
    CHECK_FALSE(admits_pod(R"({"containers": [{"resources": {"limits": {"amd.com/gpu": "1"}}}]})"));
    CHECK_FALSE(admits_pod(R"({"tolerations": null})"));
    CHECK_FALSE(admits_pod(R"({"tolerations": [{"key": "gpu", "value": "no"}]})"));
    CHECK(admits_pod(R"({"tolerations": [{"operator": "Exists"}]})"));
}

TEST_CASE("GPU node: it admits a pod by node affinity") {
    CHECK(admits_match(R"({"key": "zone", "operator": "In", "values": ["b", "a"]})"));
    CHECK_FALSE(admits_match(R"({"key": "zone", "operator": "NotIn", "values": ["a"]})"));
    CHECK(admits_match(R"({"key": "rack", "operator": "NotIn", "values": ["a"]})"));
    CHECK(admits_match(R"({"key": "rack", "operator": "DoesNotExist"})"));
    CHECK(admits_match(R"({"key": "memory", "operator": "Gt", "values": ["40"]})"));
    CHECK_FALSE(admits_match(
        R"({"key": "zone", "operator": "Exists"}, {"key": "memory", "operator": "Lt", "values": ["40"]})"));
    CHECK(admits_terms(R"({"matchExpressions": [{"key": "rack", "operator": "Exists"}]},
                          {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["n1"]}]})"));
}

}  // namespace dynaplan::wire::gpu_node_test
