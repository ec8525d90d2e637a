#include "explain/batch_text.hpp"

#include <algorithm>
#include <utility>

#include "wire/base/figures.hpp"

namespace dynaplan::explain {

namespace {

std::string fault_text(const DispatcherResult& d) {
    const std::string requests = pluralized(d.in_flight, "request");
    switch (d.fault) {
        case DispatcherFault::none: break;
        case DispatcherFault::expired:
            return "has not renewed its lease, which has ended. It last had " + requests + " in flight.";
        case DispatcherFault::over_lease:
            return "has " + requests + " in flight, and its lease covers " + std::to_string(d.granted) +
                   ". The others count as load.";
        case DispatcherFault::overstates:
            return "has reported more work than the engines did, and gets no lease for a while. "
                   "Check that it sends to this model.";
    }
    return "";
}

std::string deadline_text(const DispatcherResult& d, Seconds left) {
    const std::string out = left > Seconds{0.0}
                                ? "will miss its deadline in " + wire::rounded_time(left) + "."
                                : "has missed its deadline, and gets only spare capacity.";
    return out + (d.ends_in ? " At the present load, its backlog ends in about " +
                                  wire::rounded_time(*d.ends_in) + "."
                            : " Its end cannot be estimated at the present load.");
}

// The warning about a late dispatcher has its end and its deadline.
std::string backlog_text(const DispatcherResult& d) {
    const bool is_gone = d.fault == DispatcherFault::expired;
    std::string text = "The dispatcher '" + d.name + (is_gone ? "' last had" : "' has") + " a backlog of " +
                       pluralized(d.backlog.value_or(0), "request");
    if (d.late || is_gone) return text + '.';
    text += d.ends_in ? ", which ends in about " + wire::rounded_time(*d.ends_in) + '.'
                      : ", whose end is not known yet.";
    return d.deadline_in ? text + " Its deadline is in " + wire::rounded_time(*d.deadline_in) + '.' : text;
}

std::string spare_text(const BatchResult& batch) {
    switch (batch.state) {
        case SpareState::open:
            return "There is room for " + pluralized(batch.spare, "more ordinary request") + ".";
        case SpareState::load_unknown: return "Nothing is spare while the load is not measured.";
        case SpareState::standby: return "Only the leader grants leases.";
        case SpareState::breach: return "Nothing is spare while requests miss a target.";
        case SpareState::scale_down: return "Nothing is spare until a scale-down is done.";
        case SpareState::full: break;
    }
    return "The load leaves nothing spare.";
}

}  // namespace

void UnusedLeases::see(const BatchResult& batch, TimePoint now) {
    const Seconds elapsed = now - std::exchange(seen_at_, now);
    const std::map<std::string, Unused> before = std::exchange(unused_, {});
    for (const DispatcherResult& d : batch.dispatchers) {
        const std::int64_t backlog = d.backlog.value_or(0);
        if (backlog == 0 || d.in_flight > 0 || d.fault != DispatcherFault::none) continue;
        Unused& unused = unused_[d.name];
        unused.backlog = backlog;
        // Short requests begin and end between two ticks, so only the backlog shows them.
        if (const auto last = before.find(d.name); last != before.end() && backlog >= last->second.backlog)
            unused.time = last->second.time + (d.limit > 0 ? elapsed : Seconds{});
    }
}

Seconds UnusedLeases::unused_for(const std::string& dispatcher) const {
    const auto found = unused_.find(dispatcher);
    return found != unused_.end() ? found->second.time : Seconds{};
}

std::vector<std::string> dispatcher_warnings(const DispatcherResult& d, const UnusedLeases& unused) {
    constexpr Seconds tolerated_pause{60.0};  // a dispatcher may wait before it repeats a request
    const std::string subject = "The dispatcher '" + d.name + "' ";
    std::vector<std::string> warnings;
    if (d.fault != DispatcherFault::none) warnings.push_back(subject + fault_text(d));
    if (unused.unused_for(d.name) >= tolerated_pause)
        warnings.push_back(subject + "has a backlog of " + pluralized(d.backlog.value_or(0), "request") +
                           ", but leaves its lease unused. Check that it reaches the planner and the model.");
    if (d.late && d.deadline_in) warnings.push_back(subject + deadline_text(d, *d.deadline_in));
    return warnings;
}

std::vector<std::string> batch_warnings(const BatchResult& batch, const UnusedLeases& unused) {
    constexpr std::size_t most_shown = 5;
    std::vector<std::string> all;
    for (const DispatcherResult& d : batch.dispatchers) {
        for (std::string& warning : dispatcher_warnings(d, unused)) all.push_back(std::move(warning));
    }
    if (all.size() <= most_shown) return all;
    all[most_shown] = "More dispatchers have problems; /v1/status lists them all.";
    all.resize(most_shown + 1);
    return all;
}

std::optional<std::string> batch_note(const BatchResult& batch) {
    if (batch.dispatchers.empty()) return std::nullopt;
    std::int64_t granted = 0;
    for (const DispatcherResult& d : batch.dispatchers) granted += d.granted;
    return "Batch work has " + pluralized(granted, "request") + " in flight within a lease. " +
           spare_text(batch) + (has_batch_requests(batch) ? " The attainment includes batch requests." : "");
}

std::vector<std::string> backlog_notes(const BatchResult& batch) {
    constexpr std::size_t most_shown = 5;
    std::vector<std::string> notes;
    for (const DispatcherResult& d : batch.dispatchers) {
        if (d.backlog.value_or(0) <= 0) continue;
        if (notes.size() == most_shown) {
            notes.emplace_back("More dispatchers have a backlog; /v1/status lists them all.");
            break;
        }
        notes.push_back(backlog_text(d));
    }
    return notes;
}

bool has_batch_requests(const BatchResult& batch) {
    return std::ranges::any_of(batch.dispatchers, [](const DispatcherResult& d) { return d.in_flight > 0; });
}

}  // namespace dynaplan::explain
