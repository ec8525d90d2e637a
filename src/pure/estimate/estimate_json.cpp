#include "estimate/estimate_json.hpp"

#include <algorithm>
#include <cmath>

#include "wire/base/date_time.hpp"
#include "wire/step/figures.hpp"

namespace dynaplan::estimate {

namespace {

void write_fleet(wire::JsonWriter& w, const std::string& prefix, const std::optional<FleetFigures>& fleet) {
    w.member_or_null(prefix + "gpu_hours", fleet ? std::optional{fleet->gpu_hours} : std::nullopt);
    w.member_or_null(prefix + "attainment", fleet ? fleet->attainment : std::nullopt);
}

void write_figures(wire::JsonWriter& w, const Estimate& e, const EstimateSettings& settings) {
    w.member("requests", std::round(e.requests));
    write_fleet(w, "", e.actual);
    write_fleet(w, "advised_", e.advised);
    const bool compared = e.actual && e.advised && e.actual->gpu_hours > 0.0;
    w.member_or_null(
        "saved_gpu_hours_ratio",
        compared ? std::optional{1.0 - e.advised->gpu_hours / e.actual->gpu_hours} : std::nullopt);
    w.member("confidence", to_string(e.confidence())).key("what_if").begin_array();
    for (std::size_t i = 0; i < settings.what_ifs.size(); ++i) {
        settings.what_ifs[i].write_members(w.begin_object());
        write_fleet(w, "", i < e.what_ifs.size() ? e.what_ifs[i] : std::nullopt);
        w.end_object();
    }
    w.end_array();
}

// `share` is that of this fleet in the requests of the sum.
void add_fleet(std::optional<FleetFigures>& sum, const FleetFigures& fleet, double share) {
    if (!sum) {
        sum = fleet;
        return;
    }
    sum->gpu_hours += fleet.gpu_hours;
    sum->attainment = sum->attainment && fleet.attainment
                          ? std::optional{std::lerp(*sum->attainment, *fleet.attainment, share)}
                          : std::nullopt;
}

// Of the models that have an estimate.
Estimate total_of(std::span<const Estimate> all, std::size_t what_ifs) {
    Estimate total;
    total.what_ifs.resize(what_ifs);
    for (const Estimate& e : all) {
        if (!e.actual || !e.advised) continue;
        total.requests += e.requests;
        total.doubts.insert(e.doubts.begin(), e.doubts.end());
        const double share = e.requests / total.requests;
        add_fleet(total.actual, *e.actual, share);
        add_fleet(total.advised, *e.advised, share);
        for (std::size_t i = 0; i < what_ifs; ++i)
            add_fleet(total.what_ifs[i], e.what_ifs[i].value_or(*e.advised), share);
    }
    if (!total.actual) total.doubts = {Doubt::no_engines};
    return total;
}

}  // namespace

std::string label_of(const Estimate& e, std::span<const Estimate> all) {
    const auto differs_in = [&](std::string Estimate::*part) {
        return std::ranges::any_of(
            all, [&](const Estimate& other) { return other.model == e.model && other.*part != e.*part; });
    };
    std::string label;
    for (const auto part : {&Estimate::cluster, &Estimate::name_space}) {
        if (differs_in(part)) label.append(e.*part).append(":");
    }
    return label + (e.model.empty() ? "(unnamed)" : e.model);
}

std::string note_of(Doubt doubt, const Estimate& e) {
    switch (doubt) {
        case Doubt::unreadable: return "its metrics could not be read; see the warning";
        case Doubt::no_engines:
            return "no engine of this name was scraped; scrape the metrics of its vLLM or SGLang workers";
        case Doubt::idle: return "it served too few requests for an estimate";
        case Doubt::always_late:
            return "it was overloaded or late for most requests, so its real load is unknown; add replicas, "
                   "or loosen the targets";
        case Doubt::too_short: return "less than a day is too short for an estimate";
        case Doubt::latency_unknown: return "a latency histogram is missing, so that target was not checked";
        case Doubt::overloaded: return "its engines had queues, which hide a part of the load";
        case Doubt::speed_changed:
            return "the speed of its engines changed within the period; choose a --period after the change";
        case Doubt::far_beyond_seen:
        case Doubt::beyond_seen:
            return "this assumes that a replica carries " +
                   wire::brief(std::ceil(100.0 * (e.over_seen - 1.0))) + "% more than one ever did";
        case Doubt::below_setting: return "with Dynaplan, the attainment would have been below the setting";
        case Doubt::gaps: return "over a tenth of the time has no data, and counts for neither fleet";
        case Doubt::under_a_week: return "less than a week can miss a weekly peak";
        case Doubt::startup_assumed:
            return "assumed a startup time of " + wire::brief(e.startup_s) + " s; set --startup-time";
        case Doubt::gpus_assumed: return "assumed 1 GPU for each replica; set --gpus-per-replica";
    }
    return {};
}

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
        w.key("marks").begin_array();
        for (const Doubt doubt : e.doubts) w.value(to_string(doubt));
        w.end_array().key("notes").begin_array();
        for (const Doubt doubt : e.doubts) w.value(note_of(doubt, e));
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
