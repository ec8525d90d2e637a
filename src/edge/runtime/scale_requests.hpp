// The global planner at work: takes the scale requests of other planners, decides on one at a time, and has
// the graphs scaled (connectors specification 3.2). HTTP in front of it: runtime/api/scale_api.hpp.
//
// While a request is decided and carried out the next ones wait, so that each is judged by what the one
// before has left; waiting for replicas to run (`blocking`) keeps nobody up. A step that fails ends the
// request: what was done before it stays, and the answer says so.
//
// The loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/scale_request.hpp"
#include "global/global_planner.hpp"
#include "port/graph_fleet.hpp"

namespace dynaplan::runtime {

class ScaleRequests {
public:
    static constexpr std::size_t waiting_max = 256;
    using Answered = std::function<void(const ScaleAnswer&)>;

    // The fleet must outlive it.
    ScaleRequests(global::GlobalPlanner planner, port::GraphFleet& fleet, std::function<TimePoint()> now)
        : planner_{std::move(planner)}, fleet_{fleet}, now_{std::move(now)} {}

    // False, and nothing done, when too many wait already. `answered` is called once, within the call or
    // later.
    [[nodiscard]] bool take(ScaleRequest request, Answered answered);

    [[nodiscard]] const global::GlobalPlannerConfig& config() const { return planner_.config(); }
    // Answers by what they were about (global::RulingKind), `not_ready` and `failed` where a graph could not
    // be scaled, `too_many` for those not taken.
    [[nodiscard]] const std::map<std::string, std::uint64_t, std::less<>>& counts() const { return counts_; }

    // A line for each answer, for the log. Empty: none.
    std::function<void(const ScaleRequest&, const ScaleAnswer&)> on_answer;

private:
    struct Work {
        ScaleRequest request;
        Answered answered;
        global::Ruling ruling{};
        std::size_t step = 0;       // the next one
        bool told = false;          // the caller's own graph has been scaled
        port::GraphApplied last{};  // how the last step went
    };
    // A callback that does nothing once this object has gone.
    template <class Function>
    auto while_alive(Function function) {
        return [alive = std::weak_ptr{alive_}, function = std::move(function)](auto&&... given) {
            if (!alive.expired()) function(std::forward<decltype(given)>(given)...);
        };
    }
    void next();
    void rule(const std::vector<GraphReading>& graphs);
    void carry_out();
    void finish();
    void look_back(std::shared_ptr<Work> work);
    void answer(const Work& work, ScaleAnswer answer, std::string_view kind);

    global::GlobalPlanner planner_;
    port::GraphFleet& fleet_;
    std::function<TimePoint()> now_;
    std::deque<Work> waiting_;
    bool under_way_ = false;  // the front one
    std::map<std::string, std::uint64_t, std::less<>> counts_;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace dynaplan::runtime
