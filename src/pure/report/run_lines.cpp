#include "report/run_lines.hpp"

#include <utility>

#include "wire/base/json_units.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/base/pool_counts.hpp"

namespace dynaplan::report {

namespace {

using wire::JsonWriter;

// f(name, engine, curve)
template <class F>
void each_engine_line(const Collector& c, F f) {
    for (const EngineCurves& engine : c.engines().engines()) {
        f("prompt_tokens", engine, engine.prompt_tokens);
        if (engine.role == Role::decode) f("kv_tokens", engine, engine.kv_tokens);
    }
}

// f(name, unit, pool, curve)
template <class F>
void each_pool_line(const Collector& c, F f) {
    for (const PoolCurves& pool : c.pools()) {
        f("ready", "replicas", pool, pool.ready);
        if (!pool.cost_per_hour.empty()) f("cost_per_hour", "", pool, pool.cost_per_hour);
    }
}

void write_points(JsonWriter& w, const Curve& curve) {
    w.key("points").begin_array();
    for (const Point& p : curve.points()) {
        w.begin_array().value(p.t);
        p.value ? w.value(*p.value) : w.null();
        w.end_array();
    }
    w.end_array().end_object();
}

void write_decision(JsonWriter& w, const DecisionEntry& d) {
    w.begin_object().member("kind", "decision").member("t", seconds_of(d.at));
    for (const Role role : all_roles) {
        const std::string name{to_string(role)};
        w.member_or_null("ready_" + name, wire::count_of(d.ready[role]));
        w.member_or_null("target_" + name, wire::count_of(d.target[role]));
    }
    wire::write_pools(w, d.pools);
    w.member("reason", to_string(d.reason)).member("advised", d.advised).member("times", d.times);
    w.member_or_null("decision_id", d.decision_id);
    w.member_or_null("refused", d.refused ? std::optional{to_string(*d.refused)} : std::nullopt);
    w.member_or_null("outcome", d.outcome ? std::optional{to_string(*d.outcome)} : std::nullopt);
    const auto seconds = [](const std::optional<TimePoint>& t) {
        return t ? std::optional{seconds_of(*t)} : std::nullopt;
    };
    w.member_or_null("outcome_t", seconds(d.outcome_at)).member_or_null("reached_t", seconds(d.reached_at));
    w.key("why");
    d.why.empty() ? w.null() : w.raw(d.why);
    w.end_object();
}

// One table, row by row.
class Csv {
public:
    Csv(const RunPicture& run, std::string_view names)
        : unix_offset_{run.unix_offset}, text_{std::string{names} + "\r\n"} {}

    Csv& cell(std::string_view text) {
        separate();
        constexpr std::string_view formulas = "=+-@\t\r";
        const bool formula = !text.empty() && formulas.find(text.front()) != std::string_view::npos;
        if (!formula && text.find_first_of(",\"\r\n") == std::string_view::npos) {
            text_ += text;
            return *this;
        }
        text_ += formula ? "\"'" : "\"";
        for (const char c : text) {
            text_ += c;
            if (c == '"') text_ += c;
        }
        text_ += '"';
        return *this;
    }
    Csv& number(auto value) {
        separate();
        wire::append_json_number(text_, value);
        return *this;
    }
    template <class T>
    Csv& number(const std::optional<T>& value) {
        return value ? number(*value) : cell("");
    }
    // Two cells: seconds and the date.
    Csv& time_cells(TimePoint at) {
        const double t = seconds_of(at);
        return number(t).cell(unix_offset_ ? date_text(t + *unix_offset_) : std::string{});
    }
    void end_row() {
        text_ += "\r\n";
        begun_ = false;
    }
    std::string take() { return std::move(text_); }

private:
    void separate() {
        if (std::exchange(begun_, true)) text_ += ',';
    }
    std::optional<double> unix_offset_;
    std::string text_;
    bool begun_ = false;
};

std::string lines_csv(const RunPicture& run) {
    Csv csv{run, "t,utc,name,role,unit,value"};
    each_line(run.collector, [&](const MeasureInfo& m, std::optional<Role> role, const Curve& curve) {
        for (const Point& p : curve.points()) {
            csv.time_cells(at_seconds(p.t)).cell(m.name).cell(role ? to_string(*role) : "");
            csv.cell(m.unit).number(p.value).end_row();
        }
    });
    return csv.take();
}

std::string engine_lines_csv(const RunPicture& run) {
    Csv csv{run, "t,utc,name,role,worker_id,dp_rank,unit,value"};
    each_engine_line(run.collector, [&](std::string_view name, const EngineCurves& e, const Curve& c) {
        for (const Point& p : c.points()) {
            csv.time_cells(at_seconds(p.t)).cell(name).cell(to_string(e.role)).cell(e.engine.worker_id);
            csv.number(e.engine.dp_rank).cell("tokens").number(p.value).end_row();
        }
    });
    return csv.take();
}

std::string pool_lines_csv(const RunPicture& run) {
    Csv csv{run, "t,utc,name,role,pool,unit,value"};
    each_pool_line(
        run.collector, [&](const char* name, const char* unit, const PoolCurves& pool, const Curve& c) {
            for (const Point& p : c.points()) {
                csv.time_cells(at_seconds(p.t)).cell(name).cell(to_string(pool.role)).cell(pool.latest.name);
                csv.cell(unit).number(p.value).end_row();
            }
        });
    return csv.take();
}

std::string decisions_csv(const RunPicture& run) {
    Csv csv{run,
            "t,utc,reason,ready_prefill,target_prefill,ready_decode,target_decode,times,advised,decision_id,"
            "refused,outcome,outcome_t,reached_t,why"};
    for (const DecisionEntry& d : run.collector.decisions().entries()) {
        csv.time_cells(d.at).cell(to_string(d.reason));
        for (const Role role : all_roles)
            csv.number(wire::count_of(d.ready[role])).number(wire::count_of(d.target[role]));
        csv.number(d.times).cell(d.advised ? "true" : "false").number(d.decision_id);
        csv.cell(d.refused ? to_string(*d.refused) : "").cell(d.outcome ? to_string(*d.outcome) : "");
        for (const auto& at : {d.outcome_at, d.reached_at})
            csv.number(at ? std::optional{seconds_of(*at)} : std::nullopt);
        csv.cell(d.why).end_row();
    }
    return csv.take();
}

std::string spans_csv(const RunPicture& run) {
    Csv csv{run, "from,from_utc,to,to_utc,speaker,role,reason,ticks,joined,deadline"};
    for (const SpanRow& row : run.collector.spans().rows()) {
        for (const Span& s : row.spans) {
            csv.time_cells(s.from);
            csv.time_cells(s.to).cell(to_string(row.speaker)).cell(row.role ? to_string(*row.role) : "");
            csv.cell(to_string(row.reason)).number(s.ticks).number(s.joined);
            csv.number(s.deadline ? std::optional{seconds_of(*s.deadline)} : std::nullopt).end_row();
        }
    }
    return csv.take();
}

}  // namespace

std::string json_lines(const RunPicture& run) {
    const Collector& c = run.collector;
    std::string out;
    JsonWriter first{out};
    first.begin_object().member("kind", "run").member("schema", "dynaplan-report-lines/1");
    first.member("from", seconds_of(c.first())).member("to", seconds_of(c.last()));
    first.member_or_null("unix_offset", run.unix_offset)
        .member("program", std::string_view{run.program_version});
    first.end_object();
    out += '\n';
    each_line(c, [&](const MeasureInfo& m, std::optional<Role> role, const Curve& curve) {
        JsonWriter w{out};
        w.begin_object().member("kind", "line").member("name", m.name);
        w.member_or_null("role", role ? std::optional{to_string(*role)} : std::nullopt)
            .member("unit", m.unit);
        write_points(w, curve);
        out += '\n';
    });
    each_engine_line(c, [&](std::string_view name, const EngineCurves& e, const Curve& curve) {
        JsonWriter w{out};
        w.begin_object().member("kind", "engine_line").member("name", name).member("role", to_string(e.role));
        w.member("worker_id", std::string_view{e.engine.worker_id}).member("dp_rank", e.engine.dp_rank);
        w.member("unit", "tokens");
        write_points(w, curve);
        out += '\n';
    });
    each_pool_line(c, [&](const char* name, const char* unit, const PoolCurves& pool, const Curve& curve) {
        JsonWriter w{out};
        w.begin_object()
            .member("kind", "pool_line")
            .member("name", name)
            .member("role", to_string(pool.role));
        w.member("pool", std::string_view{pool.latest.name}).member("unit", unit);
        write_points(w, curve);
        out += '\n';
    });
    for (const DecisionEntry& d : c.decisions().entries()) {
        JsonWriter w{out};
        write_decision(w, d);
        out += '\n';
    }
    for (const SpanRow& row : c.spans().rows()) {
        for (const Span& s : row.spans) {
            JsonWriter w{out};
            w.begin_object().member("kind", "span").member("speaker", to_string(row.speaker));
            w.member_or_null("role", row.role ? std::optional{to_string(*row.role)} : std::nullopt);
            w.member("reason", to_string(row.reason)).member("from", seconds_of(s.from));
            w.member("to", seconds_of(s.to)).member("ticks", s.ticks).member("joined", s.joined);
            w.member_or_null("deadline", s.deadline ? std::optional{seconds_of(*s.deadline)} : std::nullopt);
            w.end_object();
            out += '\n';
        }
    }
    return out;
}

std::vector<Table> csv_tables(const RunPicture& run) {
    std::vector<Table> all;
    all.push_back({"lines", lines_csv(run)});
    all.push_back({"engine_lines", engine_lines_csv(run)});
    all.push_back({"decisions", decisions_csv(run)});
    all.push_back({"spans", spans_csv(run)});
    if (!run.collector.pools().empty()) all.push_back({"pool_lines", pool_lines_csv(run)});
    return all;
}

}  // namespace dynaplan::report
