#include "estimate/estimate_json.hpp"

#include <algorithm>
#include <cmath>

#include "estimate/monotone.hpp"
#include "estimate/notes.hpp"
#include "wire/base/date_time.hpp"

namespace dynaplan::estimate {

namespace {

void write_fleet(wire::JsonWriter& w, const std::string& prefix, const std::optional<FleetFigures>& fleet) {
    w.member_or_null(prefix + "gpu_hours", fleet ? std::optional{fleet->gpu_hours} : std::nullopt);
    w.member_or_null(prefix + "attainment", fleet ? fleet->attainment : std::nullopt);
}

void write_range(wire::JsonWriter& w, const std::string& name, const std::optional<Range>& range) {
    w.member_or_null(name + "_min", range ? std::optional{range->least} : std::nullopt);
    w.member_or_null(name + "_max", range ? std::optional{range->most} : std::nullopt);
}

void write_counted(wire::JsonWriter& w, const Estimate& e) {
    w.member("counted", counted_text(e)).member("replica_label", e.replica_label).key("roles").begin_object();
    for (const Role role : all_roles) {
        const std::optional<CountedRole>& own = e.counted[role];
        if (!own) continue;
        write_range(w.key(to_string(role)).begin_object(), "replicas", own->replicas);
        w.member("gpus_per_replica", own->gpus).member("pods_per_replica", static_cast<double>(own->pods));
        w.member("ranks_per_replica", static_cast<double>(own->ranks)).end_object();
    }
    w.end_object();
}

void write_figures(wire::JsonWriter& w, const Estimate& e, const EstimateSettings& settings) {
    w.member("requests", std::round(e.requests));
    write_fleet(w, "", e.actual);
    write_fleet(w, "advised_", e.advised);
    const bool compared = e.actual && e.advised && e.actual->gpu_hours > 0.0;
    w.member_or_null(
        "saved_gpu_hours_ratio",
        compared ? std::optional{1.0 - e.advised->gpu_hours / e.actual->gpu_hours} : std::nullopt);
    write_range(w, "attainment", e.actual_attainment);
    write_range(w, "advised_gpu_hours", e.advised ? std::optional{e.advised_gpu_hours} : std::nullopt);
    write_range(w, "saved_gpu_hours_ratio", e.saving());
    w.member("saving_is_bound", e.doubts.contains(Doubt::capacity_bound));
    w.member("saving", saving_text(e)).member("confidence", to_string(e.confidence()));
    w.key("confidence_causes").begin_array();
    for (const std::string_view cause : confidence_causes(e)) w.value(cause);
    w.end_array().key("what_if").begin_array();
    for (std::size_t i = 0; i < settings.what_ifs.size(); ++i) {
        settings.what_ifs[i].write_members(w.begin_object());
        write_fleet(w, "", i < e.what_ifs.size() ? std::optional{e.what_ifs[i]} : std::nullopt);
        w.end_object();
    }
    w.end_array();
}

// Each fleet's attainment counts by its requests. One that is unknown makes that of the sum unknown.
class FleetSum {
public:
    void add(const FleetFigures& fleet, double requests, bool is_idle) {
        gpu_hours_ += fleet.gpu_hours;
        if (fleet.attainment) attainment_.add(*fleet.attainment, requests);
        is_known_ = is_known_ && (fleet.attainment || is_idle);
    }
    [[nodiscard]] FleetFigures figures() const {
        return {gpu_hours_,
                is_known_ && attainment_.weight > 0.0 ? std::optional{attainment_.value} : std::nullopt};
    }

private:
    double gpu_hours_ = 0.0;
    Weighted attainment_;
    bool is_known_ = true;
};

// Of the models that have an estimate.
Estimate total_of(std::span<const Estimate> all, std::size_t what_ifs) {
    Estimate total;
    FleetSum actual;
    FleetSum advised;
    std::vector<FleetSum> others(what_ifs);
    Weighted least;
    Weighted most;
    for (const Estimate& e : all) {
        if (!e.actual || !e.advised) continue;
        const bool is_idle = e.doubts.contains(Doubt::idle);
        total.requests += e.requests;
        total.doubts.insert(e.doubts.begin(), e.doubts.end());
        total.advised_gpu_hours.least += e.advised_gpu_hours.least;
        total.advised_gpu_hours.most += e.advised_gpu_hours.most;
        actual.add(*e.actual, e.requests, is_idle);
        advised.add(*e.advised, e.requests, is_idle);
        for (std::size_t i = 0; i < what_ifs; ++i) others[i].add(e.what_ifs[i], e.requests, is_idle);
        if (!e.actual_attainment) continue;
        least.add(e.actual_attainment->least, e.requests);
        most.add(e.actual_attainment->most, e.requests);
    }
    if (actual.figures().gpu_hours <= 0.0) return {.doubts = {Doubt::no_engines}};
    total.actual = actual.figures();
    total.advised = advised.figures();
    if (actual.figures().attainment) total.actual_attainment = {least.value, most.value};
    for (const FleetSum& other : others) total.what_ifs.push_back(other.figures());
    return total;
}

}  // namespace

std::string estimate_json(std::span<const Estimate> all, const EstimateSettings& settings,
                          const wire::HistoryPeriod& period) {
    const auto in_ms = [](std::optional<double> s) {
        return s ? std::optional{std::round(1e6 * *s) / 1e3} : std::nullopt;
    };
    std::string text;
    wire::JsonWriter w{text};
    w.begin_object().member("from", wire::utc_text(period.start)).member("to", wire::utc_text(period.end));
    w.member("slo_attainment", settings.slo_attainment)
        .member("min_replicas", settings.min_replicas)
        .key("models")
        .begin_array();
    for (const Estimate& e : all) {
        w.begin_object().member("label", label_of(e, all)).member("model", e.model);
        w.member("namespace", e.name_space).member("cluster", e.cluster).member("hours", e.hours);
        w.member_or_null("ttft_ms", in_ms(e.ttft_s)).member_or_null("itl_ms", in_ms(e.itl_s));
        w.member_or_null("startup_time_s", e.advised ? std::optional{e.startup_s} : std::nullopt);
        write_figures(w, e, settings);
        write_counted(w.member("group", e.group), e);
        w.key("marks").begin_array();
        for (const Doubt doubt : e.doubts) w.value(to_string(doubt));
        w.end_array().key("notes").begin_array();
        for (const std::string& note : notes_of(e)) w.value(note);
        w.end_array().key("warnings").begin_array();
        for (const std::string& warning : e.warnings) w.value(warning);
        w.end_array().end_object();
    }
    w.end_array().key("total").begin_object();
    write_figures(w, total_of(all, settings.what_ifs.size()), settings);
    w.end_object().end_object();
    return text;
}

}  // namespace dynaplan::estimate
