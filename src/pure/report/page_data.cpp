#include "report/page_data.hpp"

#include <algorithm>
#include <cmath>

#include "wire/base/cell_text.hpp"
#include "wire/base/json_units.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/base/pool_counts.hpp"

namespace dynaplan::report {

namespace {

using wire::JsonWriter;

// As many stretches as a wide screen has pairs of columns; a panel has four points in each at most.
constexpr double stretches = 800.0;
// All engines of a panel together, so that it is drawn at once.
constexpr double engine_stretches = 12'000.0;
constexpr std::size_t engines_most = 64;

class PageData {
public:
    PageData(const RunPicture& run, std::string& out) : run_{run}, c_{run.collector}, w_{out} {}

    void write() {
        w_.begin_object().member("schema", "dynaplan-report/1");
        write_run();
        write_totals();
        write_lines();
        write_engines();
        write_pools();
        write_decisions();
        write_spans();
        write_models();
        w_.key("notes").begin_array();
        for (const std::string& note : run_.notes) w_.value(std::string_view{note});
        w_.end_array().end_object();
    }

private:
    void write_run() {
        const RunSettings& s = c_.settings();
        w_.key("run").begin_object();
        w_.member("from", seconds_of(c_.first())).member("to", seconds_of(c_.last()));
        w_.member_or_null("unix_offset", run_.unix_offset);
        w_.member("program", std::string_view{run_.program_version});
        w_.member("preset", std::string_view{s.preset});
        w_.member("model", std::string_view{s.model.empty() ? run_.served_model : s.model});
        w_.member("namespace", std::string_view{s.name_space}).member("scraped", s.scraped);
        w_.member_or_null("mode", s.mode ? std::optional{to_string(*s.mode)} : std::nullopt);
        w_.member("advisory", s.advisory);
        w_.member_or_null("target_ttft_ms", wire::count_of(s.ttft));
        w_.member_or_null("target_itl_ms", wire::count_of(s.itl));
        w_.member_or_null("slo_attainment", s.slo_attainment);
        w_.member_or_null("gpu_budget", wire::count_of(s.budget));
        w_.member_or_null("forecast_quantile", s.forecast_quantile);
        w_.member("throughput_interval_s", s.throughput_interval.count());
        w_.member("stretch_s", sampled_width().count());
        w_.end_object();
    }

    void write_totals() {
        const Totals& t = c_.totals();
        std::int64_t holds = 0;
        Seconds held{0.0};
        for (const SpanRow& row : c_.spans().rows()) {
            if (row.speaker != Speaker::guard || row.warm_up) continue;
            for (const Span& span : row.spans) holds += span.joined;
            held += row.total;
        }
        const bool gpus_known = !c_.curve(Measure::gpu_hours).empty();
        w_.key("totals").begin_object();
        w_.member("reports", t.reports).member("events", t.events).member("ticks", t.ticks);
        w_.member_or_null("gpu_hours_prefill",
                          gpus_known ? std::optional{t.gpu_hours.prefill} : std::nullopt);
        w_.member_or_null("gpu_hours_decode", gpus_known ? std::optional{t.gpu_hours.decode} : std::nullopt);
        w_.member("gpus_unknown_s", t.gpus_unknown.count()).member("gpus_most", t.gpus_most);
        w_.member("estimated_s", t.estimated.count()).member("within_s", t.within.count());
        w_.member("attainment_unknown_s", t.attainment_unknown.count());
        w_.member("measured_requests", t.measured_requests).member("measured_met", t.measured_met);
        w_.member("proposed", c_.decisions().proposed()).member("published", c_.decisions().published());
        w_.member("decisions_not_kept", c_.decisions().not_kept());
        w_.member("holds", holds).member("held_s", held.count());
        w_.end_object();
    }

    // What is the longest stretch of which only the extremes are shown; 0: every sample is.
    [[nodiscard]] Seconds sampled_width() const {
        Seconds widest{0.0};
        const Seconds least = width_for(stretches);
        each_line(c_, [&](const MeasureInfo&, std::optional<Role>, const Curve& curve) {
            if (curve.thinned(least)) widest = std::max(widest, curve.width(least));
        });
        return widest;
    }
    [[nodiscard]] Seconds width_for(double count) const { return (c_.last() - c_.first()) / count; }

    void write_points(const Curve& curve, Seconds width) {
        const std::vector<Point> points = curve.points(width);
        const double from = seconds_of(c_.first());
        w_.key("t").begin_array();
        for (const Point& p : points) w_.value(std::int64_t{std::llround((p.t - from) * 1000.0)});
        w_.end_array().key("v").begin_array();
        for (const Point& p : points) p.value ? w_.raw(wire::significant_digits(*p.value)) : w_.null();
        w_.end_array();
    }

    void write_lines() {
        w_.key("lines").begin_array();
        each_line(c_, [&](const MeasureInfo& m, std::optional<Role> role, const Curve& curve) {
            w_.begin_object().member("name", m.name).member("unit", m.unit);
            if (role) w_.member("role", to_string(*role));
            write_points(curve, width_for(stretches));
            w_.end_object();
        });
        w_.end_array();
    }

    void write_pools() {
        if (c_.pools().empty()) return;
        const Seconds width =
            width_for(std::min(stretches, engine_stretches / static_cast<double>(c_.pools().size())));
        w_.key("pools").begin_array();
        for (const PoolCurves& pool : c_.pools()) {
            w_.begin_object().member("name", std::string_view{pool.latest.name});
            w_.member("role", to_string(pool.role)).member("replica_hours", pool.replica_hours);
            w_.member_or_null("cost", pool.cost).key("ready").begin_object();
            write_points(pool.ready, width);
            w_.end_object().key("cost_per_hour").begin_object();
            write_points(pool.cost_per_hour, width);
            w_.end_object();
            if (pool.latest_at == c_.last_tick()) write_current(pool.latest);
            w_.end_object();
        }
        w_.end_array();
    }

    void write_current(const PoolResult& pool) {
        w_.key("current").begin_object().member("replicas", pool.replicas.count());
        w_.member("ready", pool.ready.count()).member("unavailable", pool.unavailable.count());
        w_.member("reason", to_string(pool.reason)).member_if("price", pool.price);
        w_.member_if("replica_rps", pool.replica_rps).member_if("startup_s", wire::count_of(pool.startup));
        w_.member_if("price_per_million_tokens", pool.price_per_million_tokens).end_object();
    }

    void write_engines() {
        w_.key("engines").begin_object();
        write_engines_of("prompt_tokens", &EngineCurves::prompt_tokens);
        write_engines_of("kv_tokens", &EngineCurves::kv_tokens);
        w_.end_object();
    }

    void write_engines_of(std::string_view name, Curve EngineCurves::*value) {
        w_.key(name).begin_object();
        for (const Role role : all_roles) {
            const auto all = engines_shown(c_, role, value, SIZE_MAX);
            // Engines that only decode have no prompts, and those that only prefill hold no KV to speak of.
            const bool used = std::any_of(all.begin(), all.end(),
                                          [&](const EngineCurves* e) { return (e->*value).highest() > 0.0; });
            if (!used) continue;
            const auto shown = engines_shown(c_, role, value, engines_most);
            w_.key(to_string(role)).begin_object();
            w_.member("engines", static_cast<std::int64_t>(all.size()));
            w_.member_or_null("kv_capacity", c_.kv_capacity(role));
            const Seconds width =
                width_for(std::min(stretches / 2.0, engine_stretches / static_cast<double>(shown.size())));
            w_.key("lines").begin_array();
            for (const EngineCurves* engine : shown) {
                w_.begin_object().member("worker_id", std::string_view{engine->engine.worker_id});
                w_.member("dp_rank", engine->engine.dp_rank);
                w_.member_if("kv_capacity", engine->kv_capacity);
                write_points(engine->*value, width);
                w_.end_object();
            }
            w_.end_array().end_object();
        }
        w_.end_object();
    }

    [[nodiscard]] std::int64_t ms(TimePoint at) const {
        return std::llround((at - c_.first()).count() * 1000.0);
    }
    void member_ms(std::string_view name, const std::optional<TimePoint>& at) {
        if (at) w_.member(name, ms(*at));
    }

    void write_decisions() {
        w_.key("decisions").begin_array();
        for (const DecisionEntry& d : c_.decisions().entries()) {
            w_.begin_object().member("t", ms(d.at));
            for (const Role role : all_roles) {
                if (!d.target[role] && !d.ready[role]) continue;
                w_.key(to_string(role)).begin_object();
                w_.member_or_null("target", wire::count_of(d.target[role]));
                w_.member_or_null("ready", wire::count_of(d.ready[role]));
                w_.member_or_null("expected", wire::count_of(d.expected[role])).end_object();
            }
            wire::write_pools(w_, d.pools);
            w_.member("reason", to_string(d.reason));
            if (d.advised) w_.member("advised", true);
            w_.member_if("decision_id", d.decision_id);
            if (d.refused) w_.member("refused", to_string(*d.refused));
            if (d.outcome) w_.member("outcome", to_string(*d.outcome));
            member_ms("outcome_t", d.outcome_at);
            member_ms("reached_t", d.reached_at);
            if (d.times > 1) {
                w_.member("times", d.times);
                member_ms("last_t", d.last_at);
            }
            if (!d.why.empty()) w_.key("why").raw(d.why);
            w_.end_object();
        }
        w_.end_array();
    }

    void write_spans() {
        w_.key("spans").begin_array();
        for (const SpanRow& row : c_.spans().rows()) {
            w_.begin_object().member("speaker", to_string(row.speaker));
            if (row.role) w_.member("role", to_string(*row.role));
            w_.member("reason", to_string(row.reason)).member("ticks", row.ticks);
            w_.member("total_s", row.total.count());
            if (row.warm_up) w_.member("warm_up", true);
            w_.key("spans").begin_array();
            for (const Span& s : row.spans) {
                w_.begin_object().member("from", ms(s.from)).member("to", ms(s.to)).member("ticks", s.ticks);
                if (s.joined > 1) w_.member("joined", s.joined);
                member_ms("deadline", s.deadline);
                w_.end_object();
            }
            w_.end_array().end_object();
        }
        w_.end_array();
    }

    void write_fit(const model::Fit& fit) {
        constexpr std::array states{"too_few", "not_finite", "rejected", "accepted"};
        w_.begin_object().member("state", states[static_cast<std::size_t>(fit.state)]);
        if (fit.accepted()) {
            w_.key("s_per_x").begin_array().value(fit.coefficient_0).value(fit.coefficient_1).end_array();
            w_.member("s", fit.intercept).member("s_least", fit.floor);
        }
        w_.end_object();
    }

    void write_models() {
        constexpr std::array kinds{"prefill", "decode", "agg"};
        w_.key("models").begin_array();
        for (const ModelPicture& m : run_.models) {
            w_.begin_object().member("role", to_string(m.role));
            w_.member("kind", kinds[static_cast<std::size_t>(m.kind)]).key("fit");
            write_fit(m.fleet);
            w_.key("samples").begin_array();
            for (const auto& s : m.samples)
                w_.begin_array().value(s.x[0]).value(s.x[1]).value(s.wall).end_array();
            w_.end_array().key("predicted_s").begin_array();
            for (const auto& s : m.samples) s.predicted ? w_.value(s.predicted->count()) : w_.null();
            w_.end_array().key("engines").begin_array();
            for (const EngineFit& e : m.engines) {
                w_.begin_object().member("worker_id", std::string_view{e.engine.worker_id});
                w_.member("dp_rank", e.engine.dp_rank).member("samples", e.samples).key("fit");
                write_fit(e.fit);
                w_.end_object();
            }
            w_.end_array().member("engines_left_out", m.engines_left_out).end_object();
        }
        w_.end_array();
    }

    const RunPicture& run_;
    const Collector& c_;
    JsonWriter w_;
};

}  // namespace

std::string page_data(const RunPicture& run) {
    std::string out;
    PageData{run, out}.write();
    return out;
}

}  // namespace dynaplan::report
