#include "report/engine_comparison_json.hpp"

#include <cmath>
#include <string>

#include "core/plural.hpp"
#include "report/engine_comparison.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::report {

namespace {

constexpr double ms_per_second = 1000.0;

double with_three_decimals(double value) {
    constexpr double thousandths = 1000.0;
    return std::round(value * thousandths) / thousandths;
}

void write_figure(wire::JsonWriter& w, const std::optional<Figure>& figure, double factor = 1.0) {
    if (!figure) {
        w.null();
        return;
    }
    w.begin_object().member("value", with_three_decimals(factor * figure->value));
    w.member("measured", figure->measured).end_object();
}

void write_pass_points(wire::JsonWriter& w, const char* name, const std::vector<PassPoint>& points) {
    if (points.empty()) return;
    w.key(name).begin_array();
    for (const auto& [batch, seconds] : points) {
        w.begin_array().value(with_three_decimals(batch));
        w.value(with_three_decimals(ms_per_second * seconds)).end_array();
    }
    w.end_array();
}

// What a pass holds beside its batch.
std::string scale_note(const PassScale& scale, bool averaged) {
    if (scale.batches.empty()) return "No such pass has been measured yet.";
    std::string note;
    if (scale.phase == Role::decode) {
        note = "Each request has a context of " + wire::brief(scale.per_unit.kv) + " tokens";
        note += scale.per_unit.has_prefill()
                    ? ", and adds " + wire::brief(scale.per_unit.tokens, 2) + " prompt tokens to a pass."
                    : ".";
    } else if (const auto decodes = std::llround(scale.beside.batch); decodes > 0) {
        note = "Each pass also decodes " + pluralized(decodes, "request") + '.';
    }
    if (averaged) note += std::string{note.empty() ? "" : " "} + "Batches are means between two scrapes.";
    return note;
}

void write_scale(wire::JsonWriter& w, const PassScale& scale, bool averaged) {
    w.begin_object().member("unit", scale.phase == Role::prefill ? "prompt_tokens" : "requests");
    w.key("batches").begin_array();
    for (const double batch : scale.batches) w.value(batch);
    w.end_array();
    if (!scale.batches.empty()) {
        const model::PassShape usual = scale.shape(scale.usual_batch);
        w.key("usual_pass").begin_object().member("requests", with_three_decimals(usual.batch));
        w.member("kv_tokens", std::round(usual.kv))
            .member("prompt_tokens", with_three_decimals(usual.tokens));
        w.end_object();
    }
    w.member("note", scale_note(scale, averaged)).end_object();
}

void write_compared_engine(wire::JsonWriter& w, const ComparedEngine& engine, const EngineComparison& all) {
    w.begin_object().member("worker_id", engine.key.worker_id).member("dp_rank", engine.key.dp_rank);
    w.member_if("pool", engine.pool).member("silent", engine.silent);
    write_figure(w.key("speed"), engine.speed);
    write_figure(w.key("capacity_rps"), engine.capacity_rps);
    if (const auto& range = engine.capacity_range) {
        w.member("rps_min", with_three_decimals(range->front()));
        w.member("rps_max", with_three_decimals(range->back()));
    }
    if (engine.bottleneck) w.member("bottleneck", to_string(*engine.bottleneck));
    for (std::size_t i = 0; i < all.scales.size(); ++i) {
        const PassTimes& times = engine.times[i];
        w.key(to_string(all.scales[i].phase)).begin_object();
        w.member_or_null("largest_batch", times.largest_batch).key("pass_ms").begin_array();
        for (const std::optional<Figure>& seconds : times.seconds) write_figure(w, seconds, ms_per_second);
        w.end_array();
        write_pass_points(w, "passes", times.passes);
        write_pass_points(w, "curve", times.curve);
        write_pass_points(w, "curve_min", times.fastest);
        write_pass_points(w, "curve_max", times.slowest);
        w.end_object();
    }
    w.end_object();
}

void write_comparison(wire::JsonWriter& w, const RoleSurvey& survey, bool charts) {
    const EngineComparison all = compare_engines(survey, charts);
    w.begin_object().key("scales").begin_object();
    for (const PassScale& scale : all.scales) write_scale(w.key(to_string(scale.phase)), scale, all.averaged);
    w.end_object().key("engines").begin_array();
    for (const ComparedEngine& engine : all.engines) write_compared_engine(w, engine, all);
    w.end_array().member("note", survey.note).end_object();
}

}  // namespace

std::string engine_comparison_json(std::span<const DeploymentSurvey> deployments, bool charts) {
    std::string text;
    wire::JsonWriter w{text};
    w.begin_object().key("deployments").begin_array();
    for (const auto& [name, roles] : deployments) {
        w.begin_object().member("name", name).key("roles").begin_object();
        for (const RoleSurvey& survey : roles)
            write_comparison(w.key(to_string(survey.role)), survey, charts);
        w.end_object().end_object();
    }
    w.end_array().end_object();
    return text;
}

}  // namespace dynaplan::report
