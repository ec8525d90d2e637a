// Keeps the planner's ranges in step with the configured schedules and the wall clock, and serves one-off
// events over HTTP. Those live in the planner's state, so the journal carries them across a restart.
// The leader also keeps a copy in the decision store, which standbys and the next leader adopt.
// A pause travels the same way, and so does the record of the orders on Kubernetes.
//
//     GET    /v1/schedules         every schedule with its current or next range
//     PUT    /v1/schedules/NAME    {"begin": "2030-03-01T18:00Z", "duration_s": 3600, "min_endpoint": 8}
//     DELETE /v1/schedules/NAME
//
// The loop's thread. The server has judged the token already (net/http/access).
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "net/http/router.hpp"
#include "runtime/api/control.hpp"
#include "schedule/entry.hpp"
#include "wire/kube/pause.hpp"

namespace dynaplan::runtime {

class Schedules {
public:
    // `told` gets a line for people for each change. It may be empty.
    Schedules(Service& service, const Control& control, std::function<void(const std::string&)> told)
        : service_{service},
          control_{control},
          told_{std::move(told)},
          lasting_offset_{wall() - service.now()} {}

    void add_to(net::Router&);
    // `journaled`: the planner's state survives a restart.
    void configure(std::vector<schedule::Entry>, bool journaled);
    // Call about once a second, so that a step of the wall clock is noticed.
    void refresh();

    // Takes the store's copy of the one-off events, which is empty if there is none. A leader ignores it,
    // unless another process has written it.
    void learn(const std::string& stored, bool is_foreign = false);
    // Writes that copy. refresh() calls it again until learn() has the same text. It may be empty.
    std::function<void(const std::string&)> share;

    // The wall clock, without a step forward that has not lasted yet. Pauses end by it, and one-off events
    // are forgotten by it, so that a clock that is wrong for a moment loses neither.
    [[nodiscard]] TimePoint settled_wall() const;
    [[nodiscard]] std::optional<wire::Pause> pause() const;
    void set_pause(const std::optional<wire::Pause>&);
    // Adds a plain pause that takes over when the present one ends. set_pause() removes it.
    void set_next_pause(std::optional<TimePoint> until);
    // Of cluster::PauseOrders. Empty if there is none.
    [[nodiscard]] std::string order_record() const;
    void set_order_record(const std::string&);
    // Whether this planner's one-off events count, and whether the store has them.
    [[nodiscard]] bool leads() const;
    [[nodiscard]] bool is_stored() const;

    [[nodiscard]] net::HttpResponse list();
    [[nodiscard]] net::HttpResponse put(const std::string& name, const std::string& body);
    [[nodiscard]] net::HttpResponse remove(const std::string& name);

private:
    struct Found {
        std::optional<ScheduleRange> range;
        TimePoint at{};
        TimePoint valid_until{};
    };

    // Searching can take long, so each result is kept.
    [[nodiscard]] const std::optional<ScheduleRange>& next_range(std::size_t entry, TimePoint now);
    [[nodiscard]] TimePoint wall() const;
    [[nodiscard]] bool is_configured(const std::string& name) const;
    [[nodiscard]] Result<ScheduleRange> read_event(const std::string& name, const std::string& body) const;
    // All of the planner's schedule but the configured ranges, which send() adds again.
    [[nodiscard]] ScheduleSet kept() const;
    void send(ScheduleSet);
    void store();
    [[nodiscard]] bool lacks_only_orders() const;
    void replace_pause(std::string text);

    Service& service_;
    const Control& control_;
    std::function<void(const std::string&)> told_;
    std::vector<schedule::Entry> entries_;
    std::vector<Found> found_;  // by entry
    std::vector<ScheduleRange>
        one_offs_;  // as last sent; the planner drops those that the wall clock has passed
    std::string stored_;
    bool journaled_ = false;
    TimePoint refreshed_at_{};
    Seconds clock_offset_{0.0};
    Seconds lasting_offset_;
    std::optional<TimePoint> stepped_at_;  // since when the wall clock has had another offset
};

}  // namespace dynaplan::runtime
