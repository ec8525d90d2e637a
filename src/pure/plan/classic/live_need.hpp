// How many replicas the arrivals of this moment need by the time that capacity which is ordered now serves
// (policy `demand: reports`). Throughput scaling asks once in a window; this is asked at each load tick.
//
// What a replica carries comes from the models (plan/classic/replica_need), smoothed over the last minute,
// and is never used to the full:
//   prefill  the fewest replicas with which at most 3 % of the prompts wait too long for the TTFT target.
//            Waits: Sakasegawa's approximation of the M/M/n queue, stretched by the burstiness of the
//            arrivals and the spread of the prompts' lengths, as counts, tokens and queues show them. Under
//            load prompts share passes, which short ones gain by.
//   decode   room for 5 % and one deviation of the number of requests in flight, which grows with
//            burstiness.
// What will wait when new replicas serve is worked off beside what arrives.
#pragma once

#include <optional>
#include <vector>

#include "core/config.hpp"
#include "core/tick.hpp"
#include "plan/classic/replica_need.hpp"
#include "plan/demand/arrival_meter.hpp"
#include "plan/sizing/queueing.hpp"

namespace dynaplan::plan {

class LiveNeed {
public:
    explicit LiveNeed(const PlannerConfig&);
    void reconfigure(const PlannerConfig&);

    void passed(Role, const ForwardPass&, const Capabilities&);
    void look(const FpmSnapshot&, const PerRole<RoleFacts>&, TimePoint now);
    // The process has not run since the last look: what came meanwhile is not known.
    void resume();
    void read(const Reading<Traffic>&, Seconds window, TimePoint now);

    [[nodiscard]] bool arriving() const { return arrivals_.arriving(); }

    struct Answer {
        ScalingTarget replicas;
        ScalingTarget with_margin;  // for a tenth more demand: nothing shrinks below it
        PerRole<std::optional<double>> engine_rps;
        double demand_rps = 0.0;
        bool fallen = false;  // the load, by more than chance
    };
    // `load` holds lengths and hit rate of the last known traffic; its requests are left aside. Empty while
    // arrivals or a model are not known.
    [[nodiscard]] std::optional<Answer> operator()(const ReplicaNeed&, EngineLoad load, Seconds startup,
                                                   const PerRole<RoleFacts>&);

    template <class Archive>
    void archive(Archive& a) {
        a(arrivals_, service_, counts_whole_, waited_, looked_at_, found_, queue_burstiness_);
    }

private:
    void learn_service(Role, const ReplicaNeed&, const EngineLoad&, const RoleFacts&);
    void learn_burstiness(double engines, TimePoint now);
    [[nodiscard]] std::optional<double> service_time(Role, const ReplicaNeed&, const EngineLoad&,
                                                     const RoleFacts&) const;
    // Requests per second beside those that arrive, so that what will wait when new capacity serves is gone
    // soon.
    [[nodiscard]] double drain_rps(Seconds startup, Seconds ahead, const RoleFacts&);
    [[nodiscard]] double margin(double rps) const;
    [[nodiscard]] Replicas replicas(Role, double rps, double osl, const RoleFacts&) const;

    Mode mode_;
    Role entry_;  // where requests arrive
    Seconds engine_silent_;
    Seconds ttft_;
    Seconds itl_;
    ArrivalMeter arrivals_;
    PerRole<double> service_{};  // seconds of an engine for each request, smoothed; 0: not known yet
    bool counts_whole_ = false;  // what a pass may take in is known, and with it which prompts it finished
    double waited_ = 0.0;        // seconds of all prompts in queues, since looked_at_
    std::optional<TimePoint> looked_at_;
    std::vector<double> found_;  // burstiness of the latest steps, by their queues
    double queue_burstiness_ = 1.0;
};

}  // namespace dynaplan::plan
