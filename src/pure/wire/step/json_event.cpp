#include "wire/step/json_event.hpp"

#include <functional>
#include <limits>
#include <utility>

#include "wire/base/dom_parser.hpp"
#include "wire/fpm/fpm_json_dom.hpp"
#include "wire/step/json_fields.hpp"

namespace dynaplan::wire {

namespace {

using simdjson::dom::element;
using simdjson::dom::element_type;

// {"policy":{"trigger":..}}: the configuration has no deeper sections.
constexpr int set_depth_max = 4;
// Names of fields have up to about 50 bytes. A section's name stands before each of its fields: without this
// bound a line of 1 MB could ask for many GB.
constexpr std::size_t setting_name_max = 200;

std::optional<FieldValue> scalar_of(element e) {
    switch (e.type()) {
        case element_type::NULL_VALUE: return FieldValue{std::monostate{}};
        case element_type::BOOL: return FieldValue{bool{e}};
        case element_type::INT64: return FieldValue{std::int64_t{e}};
        case element_type::DOUBLE: return FieldValue{double{e}};
        case element_type::STRING: return FieldValue{std::string{std::string_view{e}}};
        default: return std::nullopt;
    }
}

// Sections become dotted names, as on the command line: {"policy":{"trigger":"tick"}} sets policy.trigger.
void read_settings(FieldReader& field, simdjson::dom::object object, const std::string& section, int depth,
                   ConfigChanged& out) {
    for (const auto [key, value] : object) {
        const std::string name = section + std::string{key};
        if (name.size() > setting_name_max)
            return field.fail("set", "field name is too long: " + in_quotes(name));
        if (value.is_object() && depth < set_depth_max) {
            read_settings(field, value, name + ".", depth + 1, out);
        } else if (auto scalar = scalar_of(value)) {
            out.set.emplace_back(name, std::move(*scalar));
        } else {
            std::string what = in_quotes(name) + ": expected null, a boolean, a number or a string, got ";
            return field.fail("set", what.append(kind_of(value)));
        }
    }
}

// The counts of a histogram are one more than its bounds if the last bucket has no bound.
void histogram_fields(auto& field, std::string_view bounds_name, auto& bounds, std::string_view counts_name,
                      auto& counts) {
    if constexpr (reading<decltype(field)>) field.require({bounds_name, counts_name});
    field(bounds_name, bounds);
    field(counts_name, counts);
    if constexpr (reading<decltype(field)>) {
        if (std::ranges::adjacent_find(bounds, std::greater_equal{}) != bounds.end())
            field.fail(bounds_name, "bounds must be strictly increasing");
        if (counts.size() == bounds.size() + 1) bounds.push_back(std::numeric_limits<double>::infinity());
        if (counts.size() != bounds.size())
            field.fail(counts_name, "must have one count per bound, plus an optional overflow count");
    }
}

void traffic_details(auto& field, Is<Traffic> auto& t, bool& idle) {
    field("ttft_ms", t.ttft);
    field("itl_ms", t.itl);
    field("kv_hit_rate", t.kv_hit_rate, FieldRule::any_sign);  // the core clamps it
    field("idle", idle, FieldRule::if_set);
    field("request_duration_s", t.request_duration, FieldRule::if_set);
    field("accept_length", t.accept_length, FieldRule::if_set);
}

constexpr std::array warmed_series{std::pair{"num_req", &Traffic::num_req}, std::pair{"isl", &Traffic::isl},
                                   std::pair{"osl", &Traffic::osl}};

}  // namespace

void json_fields(auto& field, Is<Capabilities> auto& c) {
    field("num_gpu", c.num_gpu, FieldRule::if_set);
    field("max_num_batched_tokens", c.max_num_batched_tokens, FieldRule::if_set);
    field("max_num_seqs", c.max_num_seqs, FieldRule::if_set);
    field("context_length", c.context_length, FieldRule::if_set);
    field("max_kv_tokens", c.max_kv_tokens, FieldRule::if_set);
    field("speculative_nextn", c.speculative_nextn, FieldRule::if_set);
}

void json_fields(auto& field, Is<EngineJoined> auto& e) {
    field("role", e.role, FieldRule::required);
    json_fields(field, e.engine);
    field("capabilities", e.capabilities);
    field("pool", e.pool, FieldRule::if_set);
}

void json_fields(auto& field, Is<EngineLeft> auto& e) {
    field("role", e.role, FieldRule::required);
    json_fields(field, e.engine);
    field("all_ranks", e.all_ranks, FieldRule::if_set);
}

void json_fields(auto& field, Is<PassTotals> auto& t) {
    if constexpr (reading<decltype(field)>) field.omit_outer_place();
    field("passes", t.passes, FieldRule::required);
    field("seconds", t.seconds);
    field("requests", t.requests);
    field("prompt_tokens", t.prompt_tokens);
    field("cached_tokens", t.cached_tokens);
    field("decodes", t.decodes);
    field("kv_tokens", t.kv_tokens);
    field("running", t.running);
    if (reading<decltype(field)> || t.accept_length > 1.0) field("accept_length", t.accept_length);
    if (reading<decltype(field)> || t.shared_tokens > 0.0) field("shared_tokens", t.shared_tokens);
    if (reading<decltype(field)> || t.sequences > 1.0) field("sequences", t.sequences);
    if (reading<decltype(field)> || t.pass_tokens > 0.0) field("pass_tokens", t.pass_tokens);
    if (reading<decltype(field)> || t.cut_tokens > 0.0) field("cut_tokens", t.cut_tokens);
    if constexpr (reading<decltype(field)>) {
        t.accept_length = std::max(1.0, t.accept_length);
        t.sequences = std::max(1.0, t.sequences);
    }
}

void json_fields(auto& field, Is<FpmArrived> auto& e) {
    field("role", e.role, FieldRule::required);
    if constexpr (reading<decltype(field)>) {
        field.take("fpm", FieldRule::required);  // StepLineParser reads it, and reports its problems apart
    } else {
        field("fpm", e.fpm);
    }
    field("totals", e.totals, FieldRule::if_set);
}

void json_fields(auto& field, Is<InventoryRead> auto& e) {
    field("role", e.role, FieldRule::required);
    field("ready", e.ready);
    field("expected", e.expected);
    field("rolling", e.rolling);
    field("gpus_per_replica", e.gpus, FieldRule::if_set);
    field("watts_per_replica", e.watts, FieldRule::if_set);
    field("pool", e.pool, FieldRule::if_set);
    field("unschedulable", e.unschedulable, FieldRule::if_set);
    field("unready_removed_first", e.unready_removed_first, FieldRule::if_set);
    field("terminating", e.terminating, FieldRule::if_set);
    field("disrupted", e.disrupted, FieldRule::if_set);
    field("obstacle", e.obstacle, FieldRule::if_set);
    field("min_replicas", e.min_replicas, FieldRule::if_set);
    field("min_available", e.min_available, FieldRule::if_set);
    field("paused", e.paused, FieldRule::if_set);
    field("missing", e.missing, FieldRule::if_set);
    field("expected_gpus", e.expected_gpus, FieldRule::if_set);
    field("terminating_gpus", e.terminating_gpus, FieldRule::if_set);
}

void json_fields(auto& field, Is<LatencyHistogram> auto& h) {
    histogram_fields(field, "up_to_ms", h.up_to_ms, "counts", h.counts);
    field("sum_ms", h.sum_ms, FieldRule::required);
}

void json_fields(auto& field, Is<LatencyObserved> auto& e) {
    field("window_s", e.window, FieldRule::required);
    field("ttft", e.ttft, FieldRule::if_set);
    field("itl", e.itl, FieldRule::if_set);
    field("request_itl", e.request_itl, FieldRule::if_set);
    field("pending", e.pending, FieldRule::if_set);
    field("abandoned", e.abandoned, FieldRule::if_set);
    field("departed", e.departed, FieldRule::if_set);
    field("departed_ms", e.departed_ms, FieldRule::if_set);
    field("preempted", e.preempted, FieldRule::if_set);
    field("from_engines", e.from_engines, FieldRule::if_set);
}

void json_fields(auto& field, Is<UnservedObserved> auto& e) {
    field("window_s", e.window, FieldRule::required);
    field("waiting_prefill", e.waiting.prefill, FieldRule::if_set);
    field("waiting_decode", e.waiting.decode, FieldRule::if_set);
    field("rejected", e.rejected, FieldRule::if_set);
    field("unrouted", e.unrouted, FieldRule::if_set);
    field("can_wake", e.can_wake, FieldRule::if_set);
    field("from_engines", e.from_engines, FieldRule::if_set);
}

// Known needs a count and both lengths; a count of 0 without lengths is a readable zero, hence idle.
void json_fields(FieldReader& field, TrafficObserved& e) {
    Traffic t;
    bool idle = false;
    const bool has_window = field("window_s", t.duration);
    const bool counted = field("num_req", t.num_req);
    const bool has_isl = field("isl", t.isl);
    const bool has_osl = field("osl", t.osl);
    traffic_details(field, t, idle);
    // Recorded steps can have these histograms, which no policy uses.
    field.take("isl_buckets");
    field.take("osl_buckets");
    e = {t.duration, Reading<Traffic>::unknown(), has_isl && has_osl ? 0.0 : t.num_req};
    if (!idle && counted && has_isl && has_osl) {
        if (!has_window) field.fail("window_s", "is required when num_req, isl and osl are set");
        e.traffic = Reading<Traffic>::known(std::move(t));
        return;
    }
    if (idle && t.num_req > 0.0) field.fail("idle", "must not be true when num_req is above 0");
    if (idle || (counted && t.num_req == 0.0 && !has_isl && !has_osl)) e.traffic = Reading<Traffic>::idle();
}

void json_fields(FieldWriter& field, const TrafficObserved& e) {
    bool idle = e.traffic.is_idle();
    field("window_s", e.window);
    if (idle) return field("idle", idle);
    if (e.traffic.is_unknown())
        return field("num_req",
                     e.unmeasured_requests > 0.0 ? std::optional{e.unmeasured_requests} : std::nullopt);
    const Traffic& t = e.traffic.value();
    field("num_req", t.num_req);
    field("isl", t.isl);
    field("osl", t.osl);
    traffic_details(field, t, idle);
}

void json_fields(auto& field, Is<DecisionOutcome> auto& e) {
    field("decision_id", e.decision_id, FieldRule::required);
    field("outcome", e.outcome, FieldRule::required);
}

void json_fields(auto& field, Is<DecisionPublished> auto& e) {
    field("proposal", e.proposal, FieldRule::required);
    field("decision_id", e.decision_id, FieldRule::required);
}

void json_fields(auto& field, Is<DecisionRefused> auto& e) {
    field("proposal", e.proposal, FieldRule::required);
    field("reason", e.reason, FieldRule::required);
}

void json_fields(auto& field, Is<DecisionRestored> auto& e) {
    field("decision_id", e.decision_id, FieldRule::required);
    field("prefill", e.prefill);
    field("decode", e.decode);
    field("state", e.state, FieldRule::required);
    field("age_s", e.age, FieldRule::required);
    field("pools", e.pools, FieldRule::if_set);
}

void json_fields(auto&, Is<TickDue> auto&) {}
void json_fields(auto& field, Is<BusChanged> auto& e) {
    field("connected", e.connected, FieldRule::required);
}
void json_fields(auto& field, Is<LeaderChanged> auto& e) { field("leading", e.leading, FieldRule::required); }
void json_fields(auto& field, Is<DiscoveryChanged> auto& e) {
    field("complete", e.complete, FieldRule::required);
}
void json_fields(auto& field, Is<SeriesStudied> auto& e) { field("series", e.series, FieldRule::required); }

void json_fields(FieldReader& field, ConfigChanged& e) {
    e.set.clear();
    if (simdjson::dom::object set; field("set", set, FieldRule::required))
        read_settings(field, set, "", 1, e);
    std::vector<std::string_view> names(e.set.size());
    std::ranges::transform(e.set, names.begin(),
                           [](const auto& setting) { return std::string_view{setting.first}; });
    std::ranges::sort(names);
    const auto twice = std::ranges::adjacent_find(names);
    if (twice != names.end()) field.fail("set", "sets " + in_quotes(*twice) + " twice");
}

void json_fields(FieldWriter& field, const ConfigChanged& e) {
    const auto write = [&field]<class V>(const V& value) {
        if constexpr (std::same_as<V, std::monostate>) {
            field.null();
        } else if constexpr (std::same_as<V, double>) {
            // A float stays recognisable as one, since a setting of 5.0 is not the setting 5.
            std::string number;
            append_json_float(number, value);
            field.raw(number);
        } else {
            field.value(value);
        }
    };
    field.key("set").begin_object();
    for (const auto& [name, value] : e.set) {
        field.key(name);
        std::visit(write, value);
    }
    field.end_object();
}

void json_fields(FieldReader& field, ForecastWarmed& e) {
    for (const auto& [name, series] : warmed_series) {
        std::vector<double> values;
        field(name, values);
        if (values.size() > ForecastWarmed::max_windows) {
            field.fail(name, "must have at most 4096 values");
            continue;
        }
        if (series == &Traffic::num_req) e.windows.assign(values.size(), Traffic{});
        if (values.size() != e.windows.size()) field.fail(name, "must have the same length as num_req");
        for (std::size_t i = 0; i < std::min(values.size(), e.windows.size()); ++i)
            e.windows[i].*series = values[i];
    }
}

void json_fields(FieldWriter& field, const ForecastWarmed& e) {
    for (const auto& [name, series] : warmed_series) {
        field.key(name).begin_array();
        for (const Traffic& window : e.windows) field.value(window.*series);
        field.end_array();
    }
}

void json_fields(auto& field, Is<ScheduleRange> auto& r) {
    if constexpr (reading<decltype(field)>) field.require({"name", "begin", "end"});
    field("name", r.name);
    field("begin", r.begin);
    field("end", r.end);
    field("prefill", r.minimum.prefill, FieldRule::if_set);
    field("decode", r.minimum.decode, FieldRule::if_set);
    field("prefill_max", r.maximum.prefill, FieldRule::if_set);
    field("decode_max", r.maximum.decode, FieldRule::if_set);
    field("rps", r.rps, FieldRule::if_set);
    field("one_off", r.one_off, FieldRule::if_set);
    if constexpr (reading<decltype(field)>) {
        if (r.end <= r.begin) field.fail("end", "must be after begin");
    }
}

void json_fields(auto& field, Is<ReplicaLimits> auto& e) {
    field("prefill", e.role.prefill, FieldRule::if_set);
    field("decode", e.role.decode, FieldRule::if_set);
    field("pools", e.pools, FieldRule::if_set);
}

void json_fields(auto& field, Is<NodesPlanned> auto& e) {
    field("prefill_kept", e.role.prefill.kept, FieldRule::if_set);
    field("prefill_room", e.role.prefill.room, FieldRule::if_set);
    field("decode_kept", e.role.decode.kept, FieldRule::if_set);
    field("decode_room", e.role.decode.room, FieldRule::if_set);
}

void json_fields(auto& field, Is<LoadForgotten> auto& e) {
    field("from", e.from, FieldRule::if_set);
    field("until", e.until, FieldRule::if_set);
    if constexpr (reading<decltype(field)>) {
        if (e.from || e.until) field.require({"from", "until"});
        if (e.from && e.until && *e.until <= *e.from) field.fail("until", "must be after from");
    }
}

void json_fields(auto& field, Is<BatchReported> auto& e) {
    field("dispatcher", e.dispatcher, FieldRule::required);
    field("in_flight", e.in_flight, FieldRule::required);
    field("isl", e.isl, FieldRule::if_set);
    field("osl", e.osl, FieldRule::if_set);
    field("backlog", e.backlog, FieldRule::if_set);
    if (reading<decltype(field)> || e.deadline_in) field("deadline_in_s", e.deadline_in, FieldRule::any_sign);
    field("cached_isl", e.cached_isl, FieldRule::if_set);
    field("prepaid", e.prepaid, FieldRule::if_set);
    if constexpr (reading<decltype(field)>) {
        if (e.cached_isl > e.isl) field.fail("cached_isl", "needs an isl that is at least as large");
        constexpr Seconds year{366.0 * 86'400.0};
        if (e.dispatcher.empty() || e.dispatcher.size() > BatchReported::max_name_bytes)
            field.fail("dispatcher", "must have 1 to 128 bytes");
        if (e.deadline_in && !e.backlog) field.fail("deadline_in_s", "needs a backlog");
        if (e.deadline_in && std::chrono::abs(*e.deadline_in) > year)
            field.fail("deadline_in_s", "must be within a year; give seconds from now, not a Unix time");
    }
}

void json_fields(auto& field, Is<ScheduleSet> auto& e) {
    field("clock_offset_s", e.clock_offset, FieldRule::any_sign);
    field("pause", e.pause, FieldRule::if_set);
    field("next_pause", e.next_pause, FieldRule::if_set);
    field("orders", e.orders, FieldRule::if_set);
    if constexpr (reading<decltype(field)>) {
        simdjson::dom::array ranges;
        if (field.peek("ranges").get(ranges) == simdjson::SUCCESS && ranges.size() > ScheduleSet::max_ranges)
            field.fail("ranges", "must have at most 4096 ranges");
    }
    field("ranges", e.ranges, FieldRule::required);
}

namespace {

using EventForm = BodyForm<EventBody>;
constexpr std::array event_forms{
    EventForm::of<FpmArrived>("fpm"),
    EventForm::of<EngineJoined>("engine_joined"),
    EventForm::of<EngineLeft>("engine_left"),
    EventForm::of<InventoryRead>("inventory"),
    EventForm::of<TrafficObserved>("traffic"),
    EventForm::of<TickDue>("tick"),
    EventForm::of<DecisionOutcome>("outcome"),
    EventForm::of<DecisionPublished>("published"),
    EventForm::of<DecisionRefused>("refused"),
    EventForm::of<DecisionRestored>("decision_restored"),
    EventForm::of<ConfigChanged>("config"),
    EventForm::of<BusChanged>("bus"),
    EventForm::of<LeaderChanged>("leader"),
    EventForm::of<SeriesStudied>("studied"),
    EventForm::of<DiscoveryChanged>("discovery"),
    EventForm::of<ForecastWarmed>("forecast_warmed"),
    EventForm::of<ScheduleSet>("schedule"),
    EventForm::of<LatencyObserved>("latency"),
    EventForm::of<UnservedObserved>("unserved"),
    EventForm::of<ReplicaLimits>("limits"),
    EventForm::of<LoadForgotten>("forget"),
    EventForm::of<BatchReported>("batch"),
    EventForm::of<NodesPlanned>("nodes"),
};
static_assert(event_forms.size() == std::variant_size_v<EventBody>);

Result<const EventForm*> form_of(simdjson::dom::object object) {
    std::string_view name;
    element e;
    if (object.at_key("event").get(e) != simdjson::SUCCESS) {
        const bool is_effect = object.at_key("effect").error() == simdjson::SUCCESS;
        return failure(is_effect ? "key 'event' is missing; effects are output, not input"
                                 : "key 'event' is missing");
    }
    if (e.get(name) != simdjson::SUCCESS) {
        return failure("event: expected a string, got " + std::string{kind_of(e)});
    }
    for (const EventForm& f : event_forms) {
        if (f.name == name) return &f;
    }
    std::array<std::string_view, event_forms.size()> names;
    std::ranges::transform(event_forms, names.begin(), &EventForm::name);
    return failure(unknown_name("event", name, names));
}

}  // namespace

StepLineParser::StepLineParser() : parser_{std::make_unique<DomParser>()} {}
StepLineParser::~StepLineParser() = default;
StepLineParser::StepLineParser(StepLineParser&&) noexcept = default;
StepLineParser& StepLineParser::operator=(StepLineParser&&) noexcept = default;

Result<StepLine> StepLineParser::parse(std::string_view line, Event& out) {
    if (line.size() > step_line_bytes_max) {
        return failure("the line has " + std::to_string(line.size()) + " bytes, more than " +
                       std::to_string(step_line_bytes_max));
    }
    if (line.find_first_not_of(" \t\r\n") == std::string_view::npos) return failure("the line is empty");
    element root;
    if (const auto error = parser_->parse(line).get(root); error != simdjson::SUCCESS) {
        return failure("invalid JSON: " + std::string{simdjson::error_message(error)});
    }
    simdjson::dom::object object;
    if (root.get(object) != simdjson::SUCCESS) {
        return failure("expected a JSON object, got " + std::string{kind_of(root)});
    }
    const auto form = form_of(object);
    if (!form) return tl::unexpected{form.error()};

    FieldReader field{object, (*form)->name};
    field("t", out.at, FieldRule::required);
    field.take("event");
    (*form)->read(field, out.body);
    if (std::string problem = field.finish(); !problem.empty()) return failure(std::move(problem));

    StepLine result{out.at, std::nullopt};
    if (auto* fpm = std::get_if<FpmArrived>(&out.body)) {
        const auto read = read_fpm_json(object["fpm"].value_unsafe(), fpm->fpm);
        if (!read) result.fpm_refused = read.error();
    }
    return result;
}

Result<BatchReported> read_batch_report(std::string_view body) {
    DomParser parser;
    simdjson::dom::object object;
    if (parser.parse(body).get(object) != simdjson::SUCCESS)
        return failure(R"(expected a JSON object, such as {"dispatcher": "nightly", "in_flight": 0})");
    FieldReader field{object, "lease"};
    BatchReported report;
    json_fields(field, report);
    if (std::string problem = field.finish(); !problem.empty()) return failure(std::move(problem));
    if (report.prepaid) return failure("prepaid: is a setting of the model, not of a dispatcher");
    return report;
}

void append_event_json(std::string& out, const Event& event) {
    FieldWriter field{out};
    field.begin_object().member("t", seconds_of(event.at));
    field("event", form_name(event_forms, event.body));
    std::visit([&field](const auto& body) { json_fields(field, body); }, event.body);
    field.end_object();
}

}  // namespace dynaplan::wire
