#include "connector/kube/kube_events.hpp"

#include <algorithm>
#include <utility>

#include "core/plural.hpp"
#include "net/http/http_status.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::connector {

namespace {

// The stamp makes the name unique, so that a repeated request creates no second Event.
std::string event_name(const KubeEvent& event, std::chrono::nanoseconds stamp) {
    const std::string& object = event.object.name;
    constexpr std::size_t prefix_max = 230;  // a name has at most 253 characters
    return (object.size() <= prefix_max ? object : "dynaplan") + '.' +
           (event.number ? std::to_string(*event.number) : std::to_string(stamp.count()));
}

wire::KubeCall create_event(const KubeEvent& event, const std::string& instance,
                            std::chrono::nanoseconds stamp) {
    const ObjectReference& object = event.object;
    const std::string time = wire::utc_text(std::chrono::floor<std::chrono::seconds>(stamp).count());
    std::string body;
    wire::JsonWriter w{body};
    w.begin_object().member("apiVersion", "v1").member("kind", "Event");
    w.key("metadata").begin_object().member("name", event_name(event, stamp)).end_object();
    w.key("involvedObject")
        .begin_object()
        .member("apiVersion", object.api_version)
        .member("kind", object.kind);
    w.member("namespace", object.name_space)
        .member("name", object.name)
        .member("uid", object.uid)
        .end_object();
    w.member("type", event.warning ? "Warning" : "Normal").member("reason", event.reason);
    w.member("message", event.message).member("count", std::int64_t{1});
    w.member("firstTimestamp", time).member("lastTimestamp", time);
    w.key("source").begin_object().member("component", "dynaplan").end_object();
    w.member("reportingComponent", "dynaplan").member("reportingInstance", instance).end_object();
    const std::string path = "/api/v1/namespaces/" + wire::path_segment(object.name_space) + "/events";
    return {"POST", path, "application/json", std::move(body), "create", "events"};
}

}  // namespace

KubeEvents::KubeEvents(net::KubeClient& client, std::string instance, Warn warn)
    : client_{client}, instance_{std::move(instance)}, warn_{std::move(warn)} {}

void KubeEvents::record(KubeEvent event, net::TokenBucket::Time now,
                        std::chrono::system_clock::time_point wall) {
    // A bucket that has filled up again is as good as a new one.
    if (now - swept_at_ >= refill_interval) {
        swept_at_ = now;
        std::erase_if(allowances_, [now](const auto& entry) {
            return now - entry.second.used_at >= burst * refill_interval;
        });
    }
    Allowance& allowance = allowances_[event.object.name_space + '/' + event.object.kind + '/' +
                                       event.object.name + '/' + event.reason];
    allowance.used_at = now;
    if (queue_.size() >= queue_max || !allowance.bucket.take(now)) {
        if (event.on_dropped) return event.on_dropped(0);
        ++allowance.omitted;
        return;
    }
    if (const std::int64_t omitted = std::exchange(allowance.omitted, 0); omitted > 0)
        event.message += " The rate limit left out " + pluralized(omitted, "earlier Event") + '.';
    last_stamp_ = std::max<std::chrono::nanoseconds>(wall.time_since_epoch(),
                                                     last_stamp_ + std::chrono::nanoseconds{1});
    queue_.emplace_back(create_event(event, instance_, last_stamp_), event.on_dropped);
    if (queue_.size() == 1) send_first();
}

void KubeEvents::send_first() {
    client_.call(queue_.front().first, [this, alive = std::weak_ptr{alive_}](
                                           const net::KubeResult<std::string>& answer) {
        if (alive.expired()) return;
        // The fleet reports a server that does not answer. A conflict means that an earlier attempt
        // succeeded.
        const unsigned status = answer ? 0 : answer.error().status;
        if (status != 0 && status != net::http_status::conflict && warned_.insert(status).second)
            warn_("cannot write Events, which does not affect scaling: " + answer.error().message);
        if (!answer && status != net::http_status::conflict && queue_.front().second)
            queue_.front().second(status);
        queue_.pop_front();
        if (!queue_.empty()) send_first();
    });
}

}  // namespace dynaplan::connector
