#include "traffic/frontend_meter.hpp"

#include <algorithm>
#include <utility>

#include "traffic/page_increase.hpp"
#include "wire/base/json_nearest.hpp"

namespace dynaplan::traffic {

using wire::Meaning;

namespace {

// Above 0 if a request of a low priority waits or was turned away.
double low_requests(const wire::FrontendValues& now, const wire::FrontendValues& increases) {
    return now.low_number(Meaning::waiting) + now.low_number(Meaning::waiting_prefill) +
           now.low_number(Meaning::waiting_decode) + increases.low_number(Meaning::rejected) +
           increases.low_number(Meaning::expired) + increases.low_number(Meaning::queue_full);
}

// A request has failed to connect if its last attempt has.
double gateway_rejections(const wire::FrontendValues& increases) {
    const auto increase = [&](Meaning meaning) { return increases.number(meaning).value_or(0.0); };
    const double last_tries = std::max(0.0, increase(Meaning::failed_tries) - increase(Meaning::retries));
    return increase(Meaning::rejected) +
           std::min(last_tries, increases.number(Meaning::answered).value_or(last_tries));
}

// The frontend's own counter has no policy class. Depending on the release, it has the expired requests or
// not.
double frontend_rejections(const wire::FrontendValues& increases) {
    const auto increase = [&](Meaning meaning) { return increases.number(meaning).value_or(0.0); };
    const double all = increase(Meaning::rejected);
    const double low = increases.low_number(Meaning::expired) + increases.low_number(Meaning::queue_full);
    return std::max({all - low, increase(Meaning::expired), std::min(all, increase(Meaning::queue_full))});
}

std::optional<double> pending_requests(const wire::FrontendValues& now) {
    const std::optional<double> all = now.number(Meaning::pending);
    return all ? std::optional{std::max(0.0, *all - low_requests(now, {}))} : std::nullopt;
}

// A gateway does not say which requests found no replica, so each one keeps the fleet awake.
double gateway_requests(const wire::FrontendValues& now, const wire::FrontendValues& increases) {
    return std::max({increases.number(Meaning::requests).value_or(0.0),
                     now.number(Meaning::open).value_or(0.0), low_requests(now, increases)});
}

// For totals that may be old or of another process.
wire::FrontendValues only_waking(const wire::FrontendValues& increase) {
    wire::FrontendValues out;
    out.numbers[Meaning::requests] = gateway_requests({}, increase) + gateway_rejections(increase);
    return out;
}

bool shows_requests(const wire::FrontendValues& now, const wire::FrontendValues& increases) {
    return gateway_requests(now, increases) > 0.0 || now.number(Meaning::waiting) > 0.0 ||
           gateway_rejections(increases) > 0.0;
}

}  // namespace

FrontendMeter::FrontendMeter(FrontendSettings settings, port::EventSink& sink)
    : settings_{std::move(settings)}, selector_{settings_.series}, sink_{sink} {}

void FrontendMeter::expect(const std::string& frontend) {
    frontends_.try_emplace(frontend);
    report_wake();
}

void FrontendMeter::forget(const std::string& frontend) {
    if (frontends_.erase(frontend) > 0) report_wake();
}

void FrontendMeter::add(const std::string& frontend, Seconds at, Result<wire::FrontendPage> page) {
    Frontend& f = frontends_[frontend];
    if (!page) return fail(frontend, f, page.error().message);
    f.failures = 0;
    if (f.totals && at <= f.at) return;
    if (f.windows_ago == 0) close_window();

    const bool gateway = settings_.table.gateway;
    f.model_known = gateway || selector_.knows_model() || page->models().size() <= 1;
    const auto read = [&](const wire::FrontendPage& from) {
        return wire::read_frontend(from, settings_.table, [&](std::string_view model) {
            return f.model_known && selector_.is_served(model);
        });
    };
    const bool lacked_rejections =
        settings_.table.required.contains(Meaning::rejected) && !f.now.number(Meaning::rejected);
    f.now = read(*page);
    if (f.now.number(Meaning::present)) {
        for (const Meaning meaning : settings_.table.absent_is_zero) f.now.numbers.try_emplace(meaning, 0.0);
    }
    const auto increase_since = [&](const wire::MetricsPage& before) {
        return read({increase_between(before, page->totals), {}, "", page->selected});
    };
    check_series(f);
    note_low_priority(f.now);
    note_missing(frontend, f, page->missing);
    if (f.totals) {
        wire::FrontendValues increase = increase_since(*f.totals);
        const bool reset = gateway && has_restarted(*f.totals, page->totals);
        if (reset)
            warn_once(frontend +
                      ": a counter was reset; the gateway restarted, or the URL is a load balancer");
        if (reset || lacked_rejections) increase = only_waking(increase);
        increases_.add_numbers(increase);
        for (const auto& [meaning, histogram] : increase.histograms) increases_.add(meaning, histogram);
        f.windows_ago = 0;
        window_end_ = std::max(window_end_, at);
    } else {
        if (status().read == 0) window_start_ = window_end_ = at;
        // The request that should wake the fleet may have come just after a restart of the gateway.
        if (const auto before = std::exchange(f.before_outage, std::nullopt); before && gateway)
            increases_.add_numbers(only_waking(increase_since(*before)));
        settings_.log(false, "reading " + frontend);
    }
    f.totals = std::move(page->totals);
    f.at = at;
    f.problem.clear();
    const auto has_delivered = [](const auto& entry) {
        return entry.second.windows_ago == 0 || !entry.second.totals || entry.second.failures > 0;
    };
    // The first request must not wait for the pages of the other gateways.
    if (std::ranges::all_of(frontends_, has_delivered) ||
        (gateway && quiet_ && shows_requests(f.now, increases_)))
        close_window();
}

// A frontend that is down loses its baseline, because its next increase would span many windows.
void FrontendMeter::fail(const std::string& name, Frontend& f, const std::string& problem) {
    ++f.failures;
    if (settings_.table.gateway) report_wake();
    if (f.failures != settings_.patience) return;
    if (f.windows_ago == 0) close_window();
    if (f.totals) f.before_outage = std::exchange(f.totals, std::nullopt);
    f.windows_ago.reset();
    f.problem = name + ": " + problem;
    settings_.log(true, f.problem + (settings_.table.gateway ? "; its queue is unknown, and " + risk_at_zero()
                                                             : "; its latency and queue are unknown"));
    report_wake();
}

void FrontendMeter::check_series(const Frontend& f) {
    if (!f.model_known)
        warn_once("it serves several models, so latency, queue and rejections are unknown; set model_name");
    for (const Meaning meaning : {Meaning::ttft, Meaning::itl, Meaning::pending}) {
        if (f.now.number(Meaning::finished) > 0.0 && !f.now.number(meaning) && !f.now.histogram(meaning))
            warn_once("missing metric " + std::string{settings_.table.name_of(meaning)} + "; not measured");
    }
    const auto ttft = f.now.histogram(Meaning::ttft);
    if (!ttft) return;
    // Dynamo's first bound is 0, and the last is infinite.
    const std::vector<double>& bounds = ttft->up_to_ms;
    const double target = settings_.ttft_target().count();
    if (bounds.size() < 2 || target < *std::ranges::upper_bound(bounds, 0.0) ||
        target > bounds[bounds.size() - 2]) {
        warn_once(
            "the TTFT target is outside the buckets of the TTFT histogram, so the measured attainment is "
            "imprecise; set DYN_METRICS_TTFT_MIN, DYN_METRICS_TTFT_MAX and DYN_METRICS_TTFT_COUNT on the "
            "frontend");
    }
    for (const auto& [name, other] : frontends_) {
        const auto theirs = other.now.histograms.find(Meaning::ttft);
        if (other.totals && theirs != other.now.histograms.end() && theirs->second.up_to_ms != bounds)
            warn_once("the frontends have different TTFT buckets; only their common bounds are used");
    }
}

void FrontendMeter::note_missing(const std::string& name, Frontend& f, const std::string& missing) {
    const std::string text = missing.empty() ? "" : name + ": " + missing;
    if (std::exchange(f.missing, text) != text && !text.empty())
        settings_.log(true,
                      text + "; " + (counts_at_zero(f) ? "the other series are still read" : risk_at_zero()));
}

void FrontendMeter::note_low_priority(const wire::FrontendValues& now) {
    if (now.shed_unknown && !now.number(Meaning::waiting))
        warn_once(
            "the gateway sheds requests without showing their priority, so each one, and each retry, counts "
            "as demand; if they have a low priority, set gateway.rejected to the error counter with "
            "{error_code=\"ServiceUnavailable\"}, or enable flow control");
    if (now.low_priority.empty() || std::exchange(told_low_priority_, true)) return;
    settings_.log(
        false, "requests with " + settings_.table.priorities.label + "=" + wire::in_quotes(now.low_priority) +
                   " wake the fleet, but are neither misses nor demand; to count them, list them in " +
                   (settings_.table.gateway ? "gateway.priorities" : "traffic.policy_classes"));
}

std::string FrontendMeter::risk_at_zero() const {
    return settings_.always_scales_to_zero() ? "a request may not wake a fleet at zero"
                                             : "the fleet does not scale to zero";
}

bool FrontendMeter::counts_at_zero(const Frontend& f) const {
    return f.missing.empty() || std::ranges::all_of(settings_.table.enough_to_wake, [&](Meaning meaning) {
               return f.now.number(meaning).has_value();
           });
}

// The requests of the first window arrived at an unknown time.
void FrontendMeter::report_found(std::optional<double> pending) {
    if (std::exchange(reported_pending_, true) || pending.value_or(0.0) <= 0.0) return;
    Event found{TimePoint{}, LatencyObserved{.pending = pending, .from_engines = true}};
    sink_.take(found);
}

void FrontendMeter::close_window() {
    if (std::ranges::none_of(frontends_, [](const auto& entry) { return entry.second.windows_ago == 0; }))
        return;
    wire::FrontendValues now;
    bool model_known = true;
    for (auto& [name, f] : frontends_) {
        // Scrapes are not aligned, so a working frontend can miss one window.
        if (!f.windows_ago || (*f.windows_ago)++ > 1) continue;
        now.add_numbers(f.now);
        model_known = model_known && f.model_known;
    }
    // Samples that arrive late stay for the next window.
    if (window_end_ <= window_start_) return;
    const Seconds window = window_end_ - std::exchange(window_start_, window_end_);
    const wire::FrontendValues increases = std::exchange(increases_, {});
    quiet_ = !shows_requests(now, increases);
    if (settings_.behind_gateway && !settings_.table.gateway) report_found(pending_requests(now));
    if (!settings_.table.gateway) {
        // Behind a gateway, a frontend misses the same wait as the engines do.
        Event latency{TimePoint{}, LatencyObserved{window, increases.histogram(Meaning::ttft),
                                                   increases.histogram(Meaning::itl), pending_requests(now),
                                                   settings_.behind_gateway}};
        sink_.take(latency);
    }
    reported_wake_ = can_wake();
    UnservedObserved e = unserved(window, now, increases, model_known);
    if (!quiet_ || e.unrouted > 0.0 || increases.number(Meaning::finished) > 0.0) request_at_ = window_end_;
    if (settings_.behind_gateway) e = {.window = window, .rejected = e.rejected, .from_engines = true};
    if (e.from_engines && !e.rejected) return;
    Event event{TimePoint{}, e};
    sink_.take(event);
}

UnservedObserved FrontendMeter::unserved(Seconds window, const wire::FrontendValues& now,
                                         const wire::FrontendValues& increases, bool model_known) const {
    UnservedObserved e{.window = window, .can_wake = reported_wake_};
    const auto increase = [&](Meaning meaning) { return increases.number(meaning).value_or(0.0); };
    if (settings_.table.gateway) {
        e.waiting[settings_.entry] = now.number(Meaning::waiting);
        if (now.number(Meaning::rejected) || increases.number(Meaning::rejected))
            e.rejected = gateway_rejections(increases);
        e.unrouted = gateway_requests(now, increases);
        return e;
    }
    e.waiting = {now.number(Meaning::waiting_prefill), now.number(Meaning::waiting_decode)};
    // Dynamo's counters appear with their first request, so an absent one is 0.
    if (model_known) e.rejected = frontend_rejections(increases);
    e.unrouted =
        increase(Meaning::no_such_model) + increase(Meaning::no_worker) + low_requests(now, increases);
    return e;
}

// Without pages no window closes, so the loss of the wake signal needs an event of its own.
void FrontendMeter::report_wake() {
    if (settings_.behind_gateway || reported_wake_ == false || can_wake()) return;
    reported_wake_ = false;
    Event event{TimePoint{}, UnservedObserved{.can_wake = false}};
    sink_.take(event);
}

bool FrontendMeter::can_wake() const {
    return settings_.may_wake && !frontends_.empty() &&
           std::ranges::all_of(frontends_, [this](const auto& entry) {
               const Frontend& f = entry.second;
               if (!f.totals) return false;
               if (settings_.table.gateway) return f.failures == 0 && counts_at_zero(f);
               if (!f.now.number(Meaning::needs_a_model)) return settings_.traffic_is_read;
               // If we do not know our model, one of the ready ones may be ours.
               return f.now.number(Meaning::other_ready) >= (f.model_known ? 1.0 : 2.0);
           });
}

bool FrontendMeter::is_down(const std::string& frontend) const {
    return frontends_.contains(frontend) && !frontends_.at(frontend).problem.empty();
}

FrontendStatus FrontendMeter::status() const {
    FrontendStatus out;
    for (const auto& [name, f] : frontends_) {
        if (f.totals) ++out.read;
        if (out.problem.empty()) out.problem = f.problem.empty() ? f.missing : f.problem;
    }
    if (!settings_.behind_gateway && can_wake()) out.wakes_on = settings_.table.wakes_on;
    if (request_at_) out.quiet_for = window_end_ - *request_at_;
    return out;
}

void FrontendMeter::warn_once(const std::string& text) {
    if (warned_.insert(text).second) settings_.log(true, text);
}

}  // namespace dynaplan::traffic
