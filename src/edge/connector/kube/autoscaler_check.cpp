#include "connector/kube/autoscaler_check.hpp"

namespace dynaplan::connector {

void AutoscalerCheck::check(std::vector<wire::WorkloadAddress> targets) {
    constexpr std::uint64_t calls_per_list = 12;
    if (targets.empty() || calls_++ % calls_per_list != 0) return;
    wire::KubeCall call;
    call.verb = "list";
    call.resource = "horizontalpodautoscalers";
    call.path = "/apis/autoscaling/v1/namespaces/" + wire::path_segment(targets.front().name_space) + '/' +
                call.resource;
    client_.call(std::move(call), [this, alive = std::weak_ptr{alive_},
                                   targets = std::move(targets)](const net::KubeResult<std::string>& list) {
        if (alive.expired() || !list) return;  // the permission is optional
        const std::set<std::string> known = std::exchange(warnings_, {});
        for (const wire::WorkloadAddress& target : targets) {
            for (const std::string& name : wire::autoscalers_of(target, *list)) {
                const std::string warning = "the HorizontalPodAutoscaler '" + name + "' also scales " +
                                            target.display_name() +
                                            "; delete it or its ScaledObject, or set advisory: true";
                if (warnings_.insert(warning).second && !known.contains(warning)) warn_(warning);
            }
        }
    });
}

}  // namespace dynaplan::connector
