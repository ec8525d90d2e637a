// Writes the journal of a planner that scales a simulated fleet for hours or days: something for reports to
// show, with decisions, holds, an hour without traffic readings, a decision that fails and a change of a
// target. One seed gives one file, to the byte.
#include <array>
#include <cmath>
#include <cstdio>
#include <deque>
#include <string>

#include <CLI/CLI.hpp>

#include "core/fields/config_field.hpp"
#include "plan/planner.hpp"
#include "support/journal_source.hpp"
#include "unit/profile/sweeps.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/journal/journal_writer.hpp"

namespace {

using namespace dynaplan;

// The date of the recordings, 2026-01-01 00:00 UTC: fixed, so that a seed gives the same bytes on every day.
constexpr std::int64_t start_unix_ms = 1'767'225'600'000;

struct Options {
    std::string out;
    double hours = 24.0;
    std::string model = "example/model-8b";
    support::JournalSource::Options fleet;
    std::int64_t budget = 96;
    bool profile = false;
};

// Enough for the night's traffic: a fifth of midday's.
PerRole<Replicas> at_start(const Options& o) {
    constexpr double requests_an_engine = 40.0;
    const auto n = Replicas{1 + static_cast<std::int64_t>(o.fleet.rate / requests_an_engine)};
    return {n, n};
}

PlannerConfig config_for(const Options& o) {
    // The engines report one pass of many, from which the default policy could not measure the load.
    PlannerConfig c = config_of(Preset::dynamo);
    c.optimization_target = OptimizationTarget::sla;
    c.enable_load_scaling = true;
    c.max_gpu_budget = o.budget;
    c.prefill_engine_num_gpu = c.decode_engine_num_gpu = 1;
    c.load_predictor = LoadPredictor::kalman;
    for (const Role role : all_roles) {
        c.capabilities[role].max_num_batched_tokens = 8192;
        c.capabilities[role].max_num_seqs = 256;
        c.capabilities[role].context_length = 32'768;
        c.capabilities[role].max_kv_tokens = 400'000;
    }
    return c;
}

std::string json_of(const PlannerConfig& config, const std::string& model) {
    std::string out;
    wire::JsonWriter w{out};
    w.begin_object().member("model_name", std::string_view{model});
    for (const auto& [name, value] : values_of(config)) {
        w.key(name);
        const auto write = [&w](const auto& v) {
            using T = std::decay_t<decltype(v)>;
            if constexpr (std::is_same_v<T, std::monostate>) {
                w.null();
            } else if constexpr (std::is_same_v<T, std::string>) {
                w.value(std::string_view{v});
            } else {
                w.value(v);
            }
        };
        std::visit(write, value);
    }
    w.end_object();
    return out;
}

class Recording {
public:
    Recording(const Options& o, std::FILE* file)
        : options_{o}, file_{file}, planner_{config_for(o)}, fleet_{o.fleet, at_start(o)} {
        if (o.profile && !planner_.use_profile(profile::six_prompts(), profile::sixteen_loads()))
            std::fprintf(stderr, "make_journal: the planner takes no profile\n");
        wire::JournalHeader header;
        header.started_unix_ms = start_unix_ms;
        header.program_version = "0.1.0";
        header.config_json = json_of(planner_.config(), o.model);
        writer_.append_header(bytes_, header);
        writer_.append_checkpoint(bytes_, TimePoint{}, planner_.save(), {});
    }

    void run() {
        const double end = 3600.0 * options_.hours;
        for (double t = unattended::step_s; t <= end; t += unattended::step_s) {
            now_ = at_seconds(t);
            for (const Event& event : fleet_.step(now_)) feed(event);
            if (acknowledge_at_ && now_ >= *acknowledge_at_) answer();
            if (std::abs(t - end / 2.0) < 1.0) feed({now_, ConfigChanged{{{"itl", 45.0}}}});
            feed({now_, TickDue{}});
            if (bytes_.size() > flush_bytes) flush();
        }
        flush();
    }
    [[nodiscard]] std::int64_t reports() const { return reports_; }
    [[nodiscard]] DecisionId decisions() const { return next_id_; }

private:
    static constexpr std::size_t flush_bytes = 1U << 20U;

    void flush() {
        std::fwrite(bytes_.data(), 1, bytes_.size(), file_);
        bytes_.clear();
    }
    void feed(const Event& first) {
        queue_.push_back(first);
        while (!queue_.empty()) {
            const Event event = std::move(queue_.front());
            queue_.pop_front();
            reports_ += std::holds_alternative<FpmArrived>(event.body) ? 1 : 0;
            writer_.append_event(bytes_, event);
            for (const Effect& effect : planner_.step(event)) {
                writer_.append_effect(bytes_, effect);
                std::visit([this](const auto& body) { carry_out(body); }, effect.body);
            }
        }
    }
    // One in eleven fails, and the fleet stays as it was.
    void answer() {
        const bool failed = next_id_ % 11 == 5;
        if (!failed) fleet_.apply(open_);
        acknowledge_at_.reset();
        feed({now_, DecisionOutcome{next_id_ - 1, failed ? OutcomeKind::failed : OutcomeKind::acknowledged}});
    }

    void carry_out(const ScaleTo& scale) {
        if (acknowledge_at_ && !scale.cancels) {
            queue_.push_back({now_, DecisionRefused{scale.proposal, Refusal::conflict}});
            return;
        }
        if (acknowledge_at_) queue_.push_back({now_, DecisionOutcome{next_id_ - 1, OutcomeKind::superseded}});
        open_ = scale;
        acknowledge_at_ = now_ + Seconds{5.0 + static_cast<double>(next_id_ * 7 % 40)};
        queue_.push_back({now_, DecisionPublished{scale.proposal, next_id_++}});
    }
    void carry_out(const TrafficWanted& wanted) {
        const Traffic traffic = fleet_.traffic(wanted.window);
        // Prometheus is away for a twenty-fourth of the time.
        const double part = seconds_of(now_) / (3600.0 * options_.hours);
        const bool away = part > 0.625 && part < 0.667;
        queue_.push_back({now_, TrafficObserved{wanted.window, away ? Reading<Traffic>::unknown()
                                                                    : Reading<Traffic>::known(traffic)}});
    }
    void carry_out(const StudyWanted& wanted) { queue_.push_back({now_, SeriesStudied{wanted.series}}); }
    void carry_out(const DiagnosticsReport&) {}
    void carry_out(const WakeAt&) {}
    void carry_out(const ConfigRefused& refused) { std::fprintf(stderr, "%s\n", refused.message.c_str()); }

    const Options& options_;
    std::FILE* file_;
    plan::Planner planner_;
    support::JournalSource fleet_;
    wire::JournalWriter writer_;
    std::string bytes_;
    std::deque<Event> queue_;
    TimePoint now_{};
    ScaleTo open_;
    std::optional<TimePoint> acknowledge_at_;
    DecisionId next_id_ = 0;
    std::int64_t reports_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
    Options o;
    CLI::App app{"Writes the journal of a planner that scales a simulated fleet"};
    app.add_option("--out", o.out, "file to write")->required();
    app.add_option("--hours", o.hours, "length")->check(CLI::Range(0.01, 720.0));
    app.add_option("--rate", o.fleet.rate, "requests/s at midday")->check(CLI::Range(0.0, 1e5));
    app.add_option("--budget", o.budget, "GPUs, one for each engine");
    app.add_option("--seed", o.fleet.seed, "one seed gives one file");
    app.add_option("--model", o.model, "name of the model");
    app.add_flag("--profile", o.profile, "the planner has a profile, and corrects it");
    app.add_option("--worker", o.fleet.name, "what names of engines begin with");
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& e) {
        return app.exit(e) == 0 ? 0 : 2;
    }
    std::FILE* file = std::fopen(o.out.c_str(), "wb");
    if (file == nullptr) {
        std::fprintf(stderr, "make_journal: cannot write %s\n", o.out.c_str());
        return 1;
    }
    Recording recording{o, file};
    recording.run();
    if (std::fclose(file) != 0) {
        std::fprintf(stderr, "make_journal: writing %s failed\n", o.out.c_str());
        return 1;
    }
    std::printf("%s: %g hours, %lld reports, %lld decisions\n", o.out.c_str(), o.hours,
                static_cast<long long>(recording.reports()), static_cast<long long>(recording.decisions()));
    return 0;
}
