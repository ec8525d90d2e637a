#include "traffic/query_plan.hpp"

#include <algorithm>

namespace dynaplan::traffic {

std::string_view to_string(Asked what) {
    switch (what) {
        case Asked::started: return "requests started";
        case Asked::completed: return "requests completed";
        case Asked::ttft: return "TTFT";
        case Asked::itl: return "ITL";
        case Asked::isl: return "ISL";
        case Asked::osl: return "OSL";
        case Asked::duration: return "request duration";
        case Asked::hit_rate: return "KV hit rate";
        case Asked::accept_length: return "accept length";
        case Asked::labels: return "labels";
        case Asked::phases: return "requests by phase";
        case Asked::outputs: return "outputs";
    }
    return "";
}

Probe absence_probe(MetricsOf of, const std::string& matchers) {
    const std::string series = metric(of, requests_completed) + "{" + matchers + "}";
    const char* causes = of == MetricsOf::frontend
                             ? "the frontend is not scraped, or its labels differ"
                             : "or the router is not scraped (it requires a PodMonitor, DYN_SYSTEM_PORT=9090 "
                               "and the pod label nvidia.com/metrics-enabled=true)";
    return {"absent(" + series + ")",
            "Prometheus has no series " + series + " yet: no requests so far, " + causes};
}

const Answered* find(Answers answers, Asked what) {
    const auto place = std::ranges::find(answers, what, &Answered::what);
    return place == answers.end() ? nullptr : &*place;
}

}  // namespace dynaplan::traffic
