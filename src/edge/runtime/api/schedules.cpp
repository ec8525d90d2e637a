#include "runtime/api/schedules.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>

#include "core/algorithm_choice.hpp"
#include "net/http/http_status.hpp"
#include "schedule/calendar.hpp"
#include "wire/base/json_units.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/step/json_event.hpp"

namespace dynaplan::runtime {

namespace {

// Releases up to 0.6.0 stored pauses and orders as one-off ranges, with the text after these names.
constexpr std::string_view pause_prefix = "dynaplan/pause:";
constexpr std::string_view orders_prefix = "dynaplan/orders:";

// Enough for a time service to correct a clock that was set wrongly.
constexpr Seconds step_lasts_after{600.0};

void move_out_of_ranges(ScheduleSet& set) {
    std::vector<ScheduleRange> ranges;
    for (ScheduleRange& range : set.ranges) {
        if (range.name.starts_with(pause_prefix)) {
            (range.begin == TimePoint{} ? set.pause : set.next_pause) =
                range.name.substr(pause_prefix.size());
        } else if (range.name.starts_with(orders_prefix)) {
            set.orders = range.name.substr(orders_prefix.size());
        } else {
            ranges.push_back(std::move(range));
        }
    }
    set.ranges = std::move(ranges);
}

std::optional<wire::Pause> pause_at(const std::string& text, TimePoint wall) {
    return text.empty() ? std::nullopt : wire::read_pause(text, Role::decode, "an operator", wall);
}

auto one_off_named(const std::string& name) {
    return [&name](const ScheduleRange& range) { return range.name == name; };
}

// The store's copy is a schedule event of the step protocol.
std::string stored_text(ScheduleSet kept) {
    std::string text;
    wire::append_event_json(text, Event{TimePoint{}, std::move(kept)});
    return text;
}

Result<ScheduleSet> stored_set(const std::string& text) {
    Event event;
    if (const auto read = wire::StepLineParser{}.parse(text, event); !read)
        return tl::unexpected{read.error()};
    auto* set = std::get_if<ScheduleSet>(&event.body);
    if (set != nullptr) move_out_of_ranges(*set);
    if (set == nullptr || set->ranges.size() > schedule::max_entries ||
        !std::ranges::all_of(set->ranges, &ScheduleRange::one_off))
        return failure("not a list of up to 100 one-off events");
    return std::move(*set);
}

// The members of a JSON object, read like those of a config event.
Result<std::vector<NamedValue>> members_of(const std::string& body) {
    Event event;
    const auto read =
        wire::StepLineParser{}.parse(R"({"set":)" + body + R"(,"t":0,"event":"config"})", event);
    auto* changed = std::get_if<ConfigChanged>(&event.body);
    if (!read || changed == nullptr)
        return failure(R"(the body must be a JSON object such as {"duration_s": 3600, "min_endpoint": 8})");
    return std::move(changed->set);
}

void write_range(wire::JsonWriter& w, const ScheduleRange& range, const std::optional<std::string>& zone,
                 Mode mode, TimePoint now) {
    w.member("state", range.begin <= now ? "active" : "upcoming");
    w.member("begin", schedule::format_time(range.begin, zone));
    if (range.end != schedule::unknown_end) w.member("end", schedule::format_time(range.end, zone));
    for (const Role role : all_roles) {
        const std::string prefix = mode == Mode::agg ? "" : std::string{to_string(role)} + "_";
        if (!has_role(mode, role)) continue;
        w.member_if(prefix + "min_endpoint", wire::count_of(range.minimum[role]));
        w.member_if(prefix + "max_endpoint", wire::count_of(range.maximum[role]));
    }
    w.member_if("requests_per_second", range.rps);
}

}  // namespace

void Schedules::add_to(net::Router& router) {
    using net::HttpRequest;
    using net::Reply;
    using net::RouteParameters;
    router.add("GET", "/v1/schedules",
               [this](const HttpRequest&, const RouteParameters&, Reply reply) { reply.answer(list()); });
    router.add("PUT", "/v1/schedules/{name}",
               [this](const HttpRequest& r, const RouteParameters& p, Reply reply) {
                   reply.answer(put(p["name"], r.body));
               });
    router.add("DELETE", "/v1/schedules/{name}",
               [this](const HttpRequest&, const RouteParameters& p, Reply reply) {
                   reply.answer(remove(p["name"]));
               });
}

TimePoint Schedules::wall() const { return TimePoint{Millis{static_cast<double>(service_.wall_ms())}}; }

TimePoint Schedules::settled_wall() const { return std::min(wall(), service_.now() + lasting_offset_); }

bool Schedules::is_configured(const std::string& name) const {
    return std::ranges::count(entries_, name, &schedule::Entry::name) > 0;
}

ScheduleSet Schedules::kept() const {
    const ScheduleSet& all = service_.planner().schedule();
    ScheduleSet set{.ranges = {}, .pause = all.pause, .next_pause = all.next_pause, .orders = all.orders};
    std::ranges::copy_if(all.ranges, std::back_inserter(set.ranges), &ScheduleRange::one_off);
    const TimePoint settled = settled_wall();
    for (const ScheduleRange& range : one_offs_) {
        if (range.end > settled && std::ranges::none_of(set.ranges, one_off_named(range.name)))
            set.ranges.push_back(range);
    }
    move_out_of_ranges(set);
    return set;
}

void Schedules::configure(std::vector<schedule::Entry> entries, bool journaled) {
    entries_ = std::move(entries);
    found_.assign(entries_.size(), {});
    journaled_ = journaled;
    send(kept());
}

void Schedules::refresh() {
    const TimePoint now = service_.now();
    const bool has_stepped = std::chrono::abs(wall() - now - lasting_offset_) >= Seconds{1.0};
    stepped_at_ = has_stepped ? std::optional{stepped_at_.value_or(now)} : std::nullopt;
    if (!stepped_at_ || now - *stepped_at_ >= step_lasts_after) {
        lasting_offset_ = wall() - now;
        stepped_at_.reset();
    }
    if (now - refreshed_at_ >= schedule::refresh_interval ||
        std::chrono::abs(wall() - now - clock_offset_) >= Seconds{1.0})
        send(kept());
    if (!is_stored() || lacks_only_orders()) store();
}

// Until it has read the store, a new leader may lack the last change of the previous one.
bool Schedules::leads() const { return service_.leading() && service_.coordinator().restored(); }

bool Schedules::is_stored() const {
    return stored_.empty() ? kept().ranges.empty() && !pause() : stored_ == stored_text(kept());
}

// This still counts as stored: the annotations have the orders too, and a store in memory keeps nothing.
bool Schedules::lacks_only_orders() const { return stored_.empty() && !order_record().empty(); }

void Schedules::store() {
    if (share && leads()) share(stored_text(kept()));
}

void Schedules::learn(const std::string& stored, bool is_foreign) {
    if (std::exchange(stored_, stored) == stored || stored.empty() || (leads() && !is_foreign) || is_stored())
        return;
    auto set = stored_set(stored);
    if (!set) {
        if (told_) told_("ignoring the stored one-off schedules: " + set.error().message);
        const auto has = [&stored](std::string_view part) { return stored.find(part) != std::string::npos; };
        if ((has("pause\":") || has(pause_prefix)) && !pause()) replace_pause("damaged");
        return;
    }
    send(std::move(*set));  // which adds the configured ranges again
}

std::optional<wire::Pause> Schedules::pause() const {
    const ScheduleSet set = kept();
    const auto first = pause_at(set.pause, settled_wall());
    return first ? first : pause_at(set.next_pause, settled_wall());
}

void Schedules::set_next_pause(std::optional<TimePoint> until) {
    ScheduleSet set = kept();
    for (const std::string& text : {set.pause, set.next_pause}) {
        const auto earlier = pause_at(text, settled_wall());
        if (earlier && (!earlier->until || (until && *earlier->until >= *until))) return;
    }
    set.next_pause = wire::pause_text({.until = until});
    send(std::move(set));
    store();
}

std::string Schedules::order_record() const { return kept().orders; }

void Schedules::set_order_record(const std::string& record) {
    ScheduleSet set = kept();
    set.orders = record;
    send(std::move(set));
    store();
}

void Schedules::set_pause(const std::optional<wire::Pause>& pause) {
    replace_pause(pause ? wire::pause_text(*pause) : "");
    store();
}

void Schedules::replace_pause(std::string text) {
    ScheduleSet set = kept();
    set.pause = std::move(text);
    set.next_pause.clear();
    send(std::move(set));
}

void Schedules::send(ScheduleSet set) {
    refreshed_at_ = service_.now();
    clock_offset_ = Seconds{std::round((wall() - refreshed_at_).count()) + 0.0};  // not -0
    set.clock_offset = clock_offset_;
    one_offs_ = set.ranges;
    set = schedule::refreshed(std::move(set), entries_, refreshed_at_);
    for (std::string* text : {&set.pause, &set.next_pause}) {
        if (!pause_at(*text, settled_wall())) text->clear();
    }
    const ScheduleSet& before = service_.planner().schedule();
    if (set != before && !(set.empty() && before.empty())) service_.take(std::move(set));
}

const std::optional<ScheduleRange>& Schedules::next_range(std::size_t entry, TimePoint now) {
    constexpr Seconds kept_for{86'400.0};  // an unknown end may have come into view by then
    Found& found = found_[entry];
    if (now < found.at || now >= found.valid_until) {
        found = {schedule::next_range(entries_[entry], now), now, now + kept_for};
        if (found.range) found.valid_until = std::min(found.valid_until, found.range->end);
    }
    return found.range;
}

net::HttpResponse Schedules::list() {
    const PlannerConfig& config = service_.planner().config();
    const TimePoint now = wall();
    net::HttpResponse response;
    wire::JsonWriter w{response.body};
    w.begin_object().key("schedules").begin_array();
    for (std::size_t i = 0; i < entries_.size(); ++i) {
        const schedule::Entry& entry = entries_[i];
        w.begin_object().member("name", entry.name).member("source", "config");
        w.member_if("cron", entry.cron).member_if("time_zone", entry.time_zone);
        if (const auto& range = next_range(i, now)) {
            write_range(w, *range, entry.time_zone, config.mode, now);
        } else {
            w.member("state", "ended");
        }
        w.end_object();
    }
    bool one_offs = false;
    for (const ScheduleSet set = kept(); const ScheduleRange& range : set.ranges) {
        if (range.end <= now) continue;
        one_offs = true;
        w.begin_object().member("name", range.name).member("source", "api");
        write_range(w, range, std::nullopt, config.mode, now);
        w.end_object();
    }
    w.end_array().key("warnings").begin_array();
    if (one_offs && !is_stored() && (!journaled_ || service_.journal().state().degraded))
        w.value("the journal is off or failing, so a restart loses one-off events");
    if (!is_stored() && !leads() && one_offs)
        w.value("this planner is not the leader, whose one-off events replace these; change them there");
    if ((one_offs || !entries_.empty()) && !uses_pipeline(config))
        w.value("schedules have no effect under the classic policy; see preset and optimization_target");
    w.end_array().end_object();
    return response;
}

Result<ScheduleRange> Schedules::read_event(const std::string& name, const std::string& body) const {
    const plan::Planner& planner = service_.planner();
    PlannerConfig config = planner.config();
    if (!uses_pipeline(config))
        return failure("the classic policy has no schedules; see preset and optimization_target");
    auto values = members_of(body);
    if (!values) return tl::unexpected{values.error()};
    const auto has = [&](const char* field) {
        return std::ranges::count(*values, field, &NamedValue::first) > 0;
    };
    if (has("cron")) return failure("cron: put recurring schedules in the configuration file");
    if (!has("begin")) values->emplace_back("begin", schedule::format_time(wall()));
    values->emplace_back("name", name);
    // A share of a budget is not a bound: it follows the demand.
    config.max_gpu_budget = control_.most_gpus();
    for (const Role role : all_roles) {
        if (const auto gpus = planner.policy().capabilities()[role].num_gpu)
            (role == Role::prefill ? config.prefill_engine_num_gpu : config.decode_engine_num_gpu) =
                gpus->count();
    }
    const auto entry = schedule::read_entry(*values, config);
    if (!entry) {
        std::string message;
        for (const Problem& p : entry.error())
            message += (message.empty() ? "" : "; ") + (p.field.empty() ? "the event" : p.field + ":") + " " +
                       p.message;
        return failure(message);
    }
    auto range = schedule::next_range(*entry, wall());
    if (!range) return failure(name + ": has already ended; it is now " + schedule::format_time(wall()));
    range->one_off = true;
    return std::move(*range);
}

net::HttpResponse Schedules::put(const std::string& name, const std::string& body) {
    if (is_configured(name))
        return net::error_response(net::http_status::conflict,
                                   name + ": is in the configuration; choose another name");
    const auto range = read_event(name, body);
    if (!range) return net::error_response(net::http_status::unprocessable, range.error().message);
    ScheduleSet set = kept();
    std::erase_if(set.ranges, one_off_named(name));
    if (set.ranges.size() >= schedule::max_entries)
        return net::error_response(net::http_status::unprocessable,
                                   "there are 100 one-off events; remove one first");
    set.ranges.push_back(*range);
    send(std::move(set));
    store();
    if (told_)
        told_("schedule " + name + " set from " + schedule::format_time(range->begin) + " to " +
              schedule::format_time(range->end));
    return list();
}

net::HttpResponse Schedules::remove(const std::string& name) {
    ScheduleSet set = kept();
    if (std::erase_if(set.ranges, one_off_named(name)) == 0) {
        if (is_configured(name))
            return net::error_response(net::http_status::conflict,
                                       name + ": is in the configuration; remove it there");
        return net::error_response(net::http_status::not_found, "no one-off event has this name");
    }
    send(std::move(set));
    store();
    if (told_) told_("schedule " + name + " removed");
    return list();
}

}  // namespace dynaplan::runtime
