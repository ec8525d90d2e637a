// Warns of HorizontalPodAutoscalers that scale the same objects as the planner.
// Runs on the loop's thread. The client must outlive it. No callback comes after destruction.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/kube/kube_client.hpp"
#include "wire/kube/workload.hpp"

namespace dynaplan::connector {

class AutoscalerCheck {
public:
    using Warn = std::function<void(const std::string&)>;

    AutoscalerCheck(net::KubeClient& client, Warn warn) : client_{client}, warn_{std::move(warn)} {}

    // Call after each read, with objects of one namespace. Only some calls list the autoscalers.
    void check(std::vector<wire::WorkloadAddress> targets);

private:
    net::KubeClient& client_;
    Warn warn_;
    std::uint64_t calls_ = 0;
    std::set<std::string> warnings_;  // that still hold
    std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace dynaplan::connector
