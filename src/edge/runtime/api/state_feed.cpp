#include "runtime/api/state_feed.hpp"

#include <utility>

#include "runtime/decision_json.hpp"
#include "wire/base/json_units.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/step/explanation.hpp"
#include "wire/step/json_effect.hpp"

namespace dynaplan::runtime {

namespace {

// A browser that lost the connection asks again after this.
constexpr std::string_view greeting = "retry: 1000\n\n";

std::string message(const std::string& data) { return "event: state\ndata: " + data + "\n\n"; }

}  // namespace

bool StateFeed::add(net::Reply& reply) {
    if (listeners_.size() >= listeners_most) return false;
    net::HttpResponse head;
    head.content_type = "text/event-stream";
    head.headers.push_back({"Cache-Control", "no-store"});
    head.body = std::string{greeting} + message(summary_json(service_));
    listeners_.push_back(reply.stream(std::move(head)));
    if (listeners_.size() == 1) sent_at_ = service_.now();
    return true;
}

StateFeed::Seen StateFeed::seen() const {
    Seen now{service_.diagnostics_at(), -1, {}, service_.leading()};
    if (const decision::DecisionRecord* current = service_.coordinator().current()) {
        now.decision = current->decision_id;
        now.state = current->state;
    }
    return now;
}

void StateFeed::changed() {
    if (listeners_.empty() || seen() == sent_) return;
    send();
}

void StateFeed::beat() {
    if (const auto next = next_beat(); next && *next <= service_.now()) send();
}

std::optional<TimePoint> StateFeed::next_beat() const {
    return listeners_.empty() ? std::nullopt : std::optional{sent_at_ + pulse};
}

void StateFeed::send() {
    sent_ = seen();
    sent_at_ = service_.now();
    const std::string text = message(summary_json(service_));
    std::erase_if(listeners_, [&text](net::Stream& listener) { return !listener.send(text); });
}

std::string summary_json(const Service& service) {
    const plan::Planner& planner = service.planner();
    const PlannerConfig& config = planner.config();
    const auto& report = service.diagnostics();
    std::string out;
    wire::JsonWriter w{out};
    w.begin_object().member("now", seconds_of(service.now()));
    w.member_or_null("tick_at", report ? std::optional{seconds_of(service.diagnostics_at())} : std::nullopt);
    w.member("tick_every_s", config.load_adjustment_interval.count());
    w.member("mode", to_string(config.mode)).member("advisory", config.advisory);
    w.member("leader", service.leading()).key("missing").begin_array();
    for (const Missing m : service.missing()) w.value(to_string(m));
    w.end_array().key("holds");
    std::string holds;
    wire::append_holds_json(holds, service.holds());
    w.raw(holds).key("roles").begin_object();
    for (const Role role : all_roles) {
        if (!has_role(config.mode, role)) continue;
        w.key(to_string(role)).begin_object();
        w.member("ready", planner.ready_at(role, service.now()).count());
        w.member_or_null("expected", wire::count_of(planner.expected(role)));
        w.member("text", report ? wire::explanation_of(role, *report) : std::string{}).end_object();
    }
    w.end_object().key("decision");
    const decision::DecisionRecord* current = service.coordinator().current();
    w.raw(current != nullptr ? decision_json(*current) : "null").end_object();
    return out;
}

}  // namespace dynaplan::runtime
