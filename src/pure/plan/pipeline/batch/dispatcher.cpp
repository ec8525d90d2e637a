#include "plan/pipeline/batch/dispatcher.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// A gateway restarts within the first wait.
constexpr DoublingWait distrust_wait{.first_s = 60.0, .longest_s = 3600.0};

}  // namespace

// After a limit has fallen, the requests above it have this long to end. Few take four times their mean.
Seconds Dispatcher::grace() const {
    constexpr double longest_s = 1800.0;
    return 2.0 * BatchReported::lease_time + Seconds{std::min(long_request_factor * request_s, longest_s)};
}

void Dispatcher::report(const BatchReported& e, TimePoint now) {
    const double before = granted_at(now);
    const double count = std::min(static_cast<double>(e.in_flight), most_requests);
    excess = std::max(0.0, excess - std::max(0.0, static_cast<double>(in_flight) - count));
    // Within its limit, it replaces each request that ends, so its count does not show that.
    if (count <= static_cast<double>(told))
        excess *= std::exp(-ratio((now - reported_at).count(), request_s));
    const double within = std::max(0.0, count - excess);
    const auto allowed = static_cast<double>(told);
    if (within <= allowed) {
        granted = within;
        within_at = now;
    } else if (now - within_at < grace()) {
        // Requests that really run end at their usual pace.
        constexpr double usual_factor = 1.5;
        const bool overdue = now - within_at > BatchReported::lease_time + Seconds{usual_factor * request_s};
        const double left = overdue ? std::exp(-ratio((now - reported_at).count(), request_s)) : 1.0;
        granted = std::min(within, std::max(allowed, left * granted));
    } else {
        granted = allowed;
        excess = count - allowed;
    }
    // A dispatcher fills a higher limit at once, while its requests end one by one.
    if (!expired(now)) held_s += (now - counted_at).count() * std::max(granted, (before + granted) / 2.0);
    counted_at = reported_at = now;
    told = limit;
    in_flight = std::llround(count);
    lengths = {e.isl, e.cached_isl, e.osl};
    prepaid = e.prepaid;
    backlog = e.backlog;
    deadline = e.deadline_in ? std::optional{now + *e.deadline_in} : std::nullopt;
}

Dispatcher::Held Dispatcher::close(TimePoint now) {
    const double present = granted_at(now);
    held_s += (now - std::exchange(counted_at, now)).count() * present;
    return {std::exchange(held_s, 0.0), present - std::exchange(closed_granted, present)};
}

void Dispatcher::measure(double requests, double seconds_each, double elapsed_s) {
    constexpr double full_share = 0.9;  // of a limit; the rest are between two requests
    request_s = seconds_each;
    measured_s = std::min(usual_window_s, measured_s + elapsed_s);
    if (measured_s > 0.0) rps += (requests - rps * elapsed_s) / std::max(measured_s, elapsed_s);
    unused_s = granted >= full_share * static_cast<double>(told) ? 0.0 : unused_s + elapsed_s;
}

bool Dispatcher::uses_lease() const { return unused_s < usual_window_s / 2.0; }

void Dispatcher::distrust(TimePoint now) {
    const bool again = distrusted_until > now - Seconds{distrust_wait.longest_s};
    distrusted_for = Seconds{distrust_wait.after(again ? distrusted_for.count() : 0.0)};
    distrusted_until = now + distrusted_for;
    granted = closed_granted = 0.0;
    limit = told = 0;
}

DispatcherResult Dispatcher::result(TimePoint now) const {
    // A few long requests outstay any limit.
    constexpr double tolerated_share = 0.1;
    constexpr double tolerated_requests = 2.0;
    const auto count = static_cast<double>(in_flight);
    const bool over = count - granted > std::max(tolerated_requests, tolerated_share * count);
    DispatcherResult out{.name = name,
                         .in_flight = in_flight,
                         .granted = std::llround(granted_at(now)),
                         .limit = limit,
                         .backlog = backlog};
    if (over) out.fault = DispatcherFault::over_lease;
    if (!trusted(now)) out.fault = DispatcherFault::overstates;
    if (expired(now) && (in_flight > 0 || backlog > 0)) out.fault = DispatcherFault::expired;
    if (deadline) out.deadline_in = *deadline - now;
    out.late = deadline && *deadline <= now && backlog > 0;
    return out;
}

}  // namespace dynaplan::plan::pipeline
