#include "wire/step/json_effect_reader.hpp"

#include <optional>
#include <utility>

#include <simdjson.h>

#include "wire/base/dom_parser.hpp"

namespace dynaplan::wire {

namespace {

using simdjson::dom::element;
using simdjson::dom::object;

// The members of an object that are asked for in the order in which they were written: each is found at the
// first look.
class Members {
public:
    explicit Members(object members) : members_{members}, next_{members.begin()} {}

    std::optional<element> find(std::string_view name) {
        const auto from = next_;
        for (; next_ != members_.end(); ++next_) {
            if (next_.key() != name) continue;
            const element found = next_.value();
            ++next_;
            return found;
        }
        for (next_ = members_.begin(); next_ != from; ++next_) {
            if (next_.key() != name) continue;
            const element found = next_.value();
            ++next_;
            return found;
        }
        return std::nullopt;
    }
    template <class T>
    std::optional<T> get(std::string_view name) {
        T value{};
        const auto found = find(name);
        if (!found || found->get(value) != simdjson::SUCCESS) return std::nullopt;
        return value;
    }
    std::optional<Millis> millis(std::string_view name) {
        const auto v = get<double>(name);
        return v ? std::optional{Millis{*v}} : std::nullopt;
    }
    std::optional<Seconds> seconds(std::string_view name) {
        const auto v = get<double>(name);
        return v ? std::optional{Seconds{*v}} : std::nullopt;
    }
    std::optional<Replicas> replicas(std::string_view name) {
        const auto v = get<std::int64_t>(name);
        return v ? std::optional{Replicas{*v}} : std::nullopt;
    }
    std::optional<Reason> reason(std::string_view name) {
        const auto v = get<std::string_view>(name);
        return v ? reason_from(*v) : std::nullopt;
    }
    std::optional<TimePoint> time_at(std::string_view name) {
        const auto v = get<double>(name);
        return v ? std::optional{at_seconds(*v)} : std::nullopt;
    }

private:
    object members_;
    object::iterator next_;
};

ScaleTo read_scale_to(Members& m, std::string& why) {
    ScaleTo e;
    e.proposal = m.get<std::int64_t>("proposal").value_or(0);
    e.prefill = m.replicas("prefill");
    e.decode = m.replicas("decode");
    e.reason = m.reason("reason").value_or(Reason::no_change);
    e.cancels = m.get<bool>("cancels").value_or(false);
    if (const auto given = m.find("why")) why = simdjson::minify(*given);
    return e;
}

void read_holds(Members& m, std::vector<Hold>& out) {
    const auto holds = m.get<simdjson::dom::array>("holds");
    if (!holds) return;
    for (const element each : *holds) {
        object members;
        if (each.get(members) != simdjson::SUCCESS) continue;
        Members h{members};
        const auto role = role_from(h.get<std::string_view>("role").value_or(""));
        const auto reason = h.reason("reason");
        const auto since = h.time_at("since");
        if (role && reason && since) out.push_back({*role, *reason, *since, h.time_at("deadline")});
    }
}

// Leaves `out` alone if no enumerator up to `last` has the name.
template <class Enum>
void read_name(std::optional<std::string_view> name, Enum last, Enum& out) {
    for (int i = 0; i <= static_cast<int>(last); ++i) {
        if (to_string(static_cast<Enum>(i)) == name) out = static_cast<Enum>(i);
    }
}

// Of a tick's explanation, only the request rate, the attainment, their origins and `held` are read.
void read_why(Members& m, Why& out) {
    const auto roles = m.get<object>("why");
    if (!roles) return;
    for (const Role role : all_roles) {
        object of_role;
        object demand;
        object capacity;
        if ((*roles)[to_string(role)].get(of_role) != simdjson::SUCCESS ||
            of_role["stages"]["demand"].get(demand) != simdjson::SUCCESS ||
            of_role["stages"]["capacity"].get(capacity) != simdjson::SUCCESS)
            continue;
        RoleWhy& why = out.role[role].emplace();
        why.demand_rps = Members{of_role}.get<double>("demand_rps");
        why.held = Members{of_role}.reason("held");
        Stages& stages = why.stages.emplace();
        read_name(Members{demand}.get<std::string_view>("basis"), DemandBasis::unserved, stages.demand.basis);
        Members c{capacity};
        stages.capacity.attainment = c.get<double>("attainment");
        read_name(c.get<std::string_view>("attainment_source"), AttainmentSource::unknown,
                  stages.capacity.attainment_source);
        stages.capacity.estimated_attainment = c.get<double>("estimated_attainment");
    }
}

std::optional<MeasuredOutcomes> read_measured(Members& report) {
    const auto members = report.get<object>("measured");
    if (!members) return std::nullopt;
    Members m{*members};
    return MeasuredOutcomes{m.seconds("window_s").value_or(Seconds{0.0}),
                            m.get<double>("requests").value_or(0.0),
                            m.millis("ttft_ms"),
                            m.millis("itl_ms"),
                            m.get<double>("attainment"),
                            m.get<double>("attainment_min"),
                            m.get<double>("attainment_max"),
                            m.get<double>("waiting"),
                            m.get<double>("rejected_rps")};
}

DiagnosticsReport read_diagnostics(Members& m) {
    DiagnosticsReport e;
    Diagnostics& d = e.diagnostics;
    d.estimated_ttft = m.millis("estimated_ttft_ms");
    d.estimated_itl = m.millis("estimated_itl_ms");
    d.predicted_num_req = m.get<double>("predicted_num_req");
    d.predicted_isl = m.get<double>("predicted_isl");
    d.predicted_osl = m.get<double>("predicted_osl");
    d.predicted_kv_hit_rate = m.get<double>("predicted_kv_hit_rate");
    d.engine_rps.prefill = m.get<double>("engine_rps_prefill");
    d.engine_rps.decode = m.get<double>("engine_rps_decode");
    d.throughput_lower_bound.prefill = m.replicas("throughput_lower_bound_prefill").value_or(Replicas{1});
    d.throughput_lower_bound.decode = m.replicas("throughput_lower_bound_decode").value_or(Replicas{1});
    d.load_decision_reason = m.reason("load_decision_reason");
    d.throughput_decision_reason = m.reason("throughput_decision_reason");
    d.load_decision_reason_of.prefill = m.reason("load_decision_reason_prefill");
    d.load_decision_reason_of.decode = m.reason("load_decision_reason_decode");
    d.throughput_decision_reason_of.prefill = m.reason("throughput_decision_reason_prefill");
    d.throughput_decision_reason_of.decode = m.reason("throughput_decision_reason_decode");
    e.ready = {m.replicas("ready_prefill"), m.replicas("ready_decode")};
    e.expected = {m.replicas("expected_prefill"), m.replicas("expected_decode")};
    e.recommended = {m.replicas("recommended_prefill"), m.replicas("recommended_decode")};
    e.best_reachable_ttft = m.millis("best_reachable_ttft_ms");
    e.best_reachable_itl = m.millis("best_reachable_itl_ms");
    e.startup = m.seconds("startup_s");
    e.shrink_after = m.seconds("shrink_after_s");
    e.correction = {m.get<double>("correction_prefill"), m.get<double>("correction_decode")};
    e.predicted_num_req_low = m.get<double>("predicted_num_req_low");
    e.predicted_num_req_high = m.get<double>("predicted_num_req_high");
    e.ttft_over_estimate = m.get<double>("ttft_over_estimate");
    e.itl_over_estimate = m.get<double>("itl_over_estimate");
    e.measured = read_measured(m);
    read_why(m, e.why);
    read_holds(m, e.holds);
    e.ran_load = m.get<bool>("ran_load").value_or(false);
    e.ran_throughput = m.get<bool>("ran_throughput").value_or(false);
    e.fpm_observed = m.get<std::int64_t>("fpm_observed").value_or(0);
    e.fpm_repeated = m.get<std::int64_t>("fpm_repeated").value_or(0);
    e.fpm_outliers = m.get<std::int64_t>("fpm_outliers").value_or(0);
    e.fpm_ignored = m.get<std::int64_t>("fpm_ignored").value_or(0);
    e.engines_stuck = m.get<std::int64_t>("engines_stuck").value_or(0);
    e.engines_silent = m.get<std::int64_t>("engines_silent").value_or(0);
    return e;
}

std::optional<EffectBody> read_body(std::string_view name, Members& m, std::string& why) {
    if (name == "diagnostics") return read_diagnostics(m);
    if (name == "scale_to") return read_scale_to(m, why);
    if (name == "wake_at") return WakeAt{m.time_at("at").value_or(TimePoint{})};
    if (name == "traffic_wanted") return TrafficWanted{Seconds{m.get<double>("window_s").value_or(0.0)}};
    if (name == "error") return ConfigRefused{std::string{m.get<std::string_view>("message").value_or("")}};
    if (name == "study_wanted") {
        const auto series = m.get<std::string_view>("series");
        for (const Series s : all_series) {
            if (series == to_string(s)) return StudyWanted{s};
        }
    }
    return std::nullopt;
}

}  // namespace

struct EffectLineReader::Impl {
    DomParser parser;
    std::string why;
};

EffectLineReader::EffectLineReader() : impl_{std::make_unique<Impl>()} {}
EffectLineReader::~EffectLineReader() = default;
EffectLineReader::EffectLineReader(EffectLineReader&&) noexcept = default;
EffectLineReader& EffectLineReader::operator=(EffectLineReader&&) noexcept = default;

const std::string& EffectLineReader::why() const { return impl_->why; }

Result<Effect> EffectLineReader::read(std::string_view line) {
    impl_->why.clear();
    object root;
    if (impl_->parser.parse(line).get(root) != simdjson::SUCCESS)
        return failure("effect is not a JSON object");
    Members members{root};
    const auto at = members.time_at("t");
    const auto name = members.get<std::string_view>("effect");
    if (!at || !name) return failure("effect has no timestamp or name");
    auto body = read_body(*name, members, impl_->why);
    if (!body) return failure("unknown effect");
    return Effect{*at, std::move(*body)};
}

}  // namespace dynaplan::wire
