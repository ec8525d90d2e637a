// What `dynaplan profile` says. Each section writes its text and its JSON, in which units are in the names.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <vector>

#include "app/cli/profile/command_profile_query.hpp"
#include "core/plural.hpp"
#include "profile/need.hpp"

namespace dynaplan::app {

namespace {

using profile::DecodeInterpolator;
using profile::DecodeLoad;
using profile::Need;
using profile::PrefillInterpolator;

// KV usage at the columns of the decode tables.
constexpr std::array<double, 6> shown_usage{0.02, 0.1, 0.25, 0.5, 0.75, 0.95};

// At most so many rows: a long sweep is shown by points evenly apart, ends included.
template <class T>
std::vector<T> thinned(const std::vector<T>& all) {
    constexpr std::size_t rows_max = 20;
    if (all.size() <= rows_max) return all;
    std::vector<T> some;
    for (std::size_t i = 0; i < rows_max; ++i) some.push_back(all[i * (all.size() - 1) / (rows_max - 1)]);
    return some;
}

void show_prefill(ProfileOutput& out, const std::string& file, const PrefillInterpolator& prefill) {
    const auto& points = prefill.sweep().points;
    const auto best =
        std::ranges::max_element(points, {}, [](const auto& p) { return p.throughput_per_gpu; });
    out.text += fmt::format("prefill  {}\n  {}; peak throughput {:.0f} prompt tokens/s/GPU at ISL {:.0f}\n\n",
                            file, pluralized(points.size(), "point"), best->throughput_per_gpu, best->isl);
    out.text += fmt::format("  {:>8}  {:>9}  {:>12}\n", "ISL", "TTFT ms", "tokens/s/GPU");
    for (const auto& p : thinned(points))
        out.text +=
            fmt::format("  {:>8.0f}  {:>9.1f}  {:>12.0f}\n", p.isl, p.ttft.count(), p.throughput_per_gpu);
    out.json.key("prefill").begin_object().member("file", file).key("points").begin_array();
    for (const auto& p : points) {
        out.json.begin_object().member("isl", p.isl).member("ttft_ms", p.ttft.count());
        out.json.member("tokens_per_s_per_gpu", p.throughput_per_gpu).end_object();
    }
    out.json.end_array().end_object();
}

std::vector<double> contexts_of(const DecodeInterpolator& decode) {
    std::vector<double> contexts;
    for (const auto& p : decode.sweep().points) contexts.push_back(p.context_length);
    std::sort(contexts.begin(), contexts.end());
    contexts.erase(std::unique(contexts.begin(), contexts.end()), contexts.end());
    return thinned(contexts);
}

// One table of a value by context length and KV usage. Returns whether a value stands in for a missing one.
template <class Value>
bool append_table(std::string& out, const DecodeInterpolator& decode, std::string_view title,
                  const Value& value) {
    out += fmt::format("\n  {}\n  {:>8}", title, "context");
    for (const double usage : shown_usage) out += fmt::format("  {:>5.0f} % ", usage * 100.0);
    out += '\n';
    bool marked = false;
    for (const double context : contexts_of(decode)) {
        out += fmt::format("  {:>8.0f}", context);
        for (const double usage : shown_usage) {
            const DecodeLoad load = decode.at(usage * decode.sweep().max_kv_tokens / context, context);
            out += fmt::format("  {:>7}{}", value(load), load.measured ? ' ' : '*');
            marked = marked || !load.measured;
        }
        while (out.ends_with(' ')) out.pop_back();
        out += '\n';
    }
    return marked;
}

void show_decode(ProfileOutput& out, const std::string& file, const DecodeInterpolator& decode) {
    const auto& sweep = decode.sweep();
    const auto contexts = contexts_of(decode);
    out.text += fmt::format(
        "decode   {}\n  {} points, context {:.0f} to {:.0f} tokens; KV cache capacity {:.0f} tokens\n", file,
        sweep.points.size(), contexts.front(), contexts.back(), sweep.max_kv_tokens);
    const bool marked = append_table(out.text, decode, "ITL in ms, by KV usage", [](const DecodeLoad& l) {
        return fmt::format("{:.1f}", l.itl.count());
    });
    append_table(out.text, decode, "output tokens/s/GPU, by KV usage",
                 [](const DecodeLoad& l) { return fmt::format("{:.0f}", l.throughput_per_gpu); });
    if (marked) out.text += "  * outside the measured range; using the nearest point\n";
    out.json.key("decode").begin_object().member("file", file).member("max_kv_tokens", sweep.max_kv_tokens);
    out.json.key("points").begin_array();
    for (const auto& p : sweep.points) {
        out.json.begin_object().member("kv_usage", p.kv_usage).member("context_length", p.context_length);
        out.json.member("itl_ms", p.itl.count()).member("tokens_per_s_per_gpu", p.throughput_per_gpu);
        out.json.end_object();
    }
    out.json.end_array().end_object();
}

// The answer to a query, role by role.
class Answer {
public:
    Answer(ProfileOutput& out, const ProfileQuery& q) : out_{out}, q_{q} {}

    void prefill(const PrefillInterpolator& prefill) {
        out_.text += fmt::format("prefill, ISL {:g}\n", q_.isl);
        const auto need =
            profile::prefill_need(prefill, 1.0, demand(), {q_.gpus.prefill, Replicas{1}, q_.ttft_target});
        if (!need) return line("no estimate:", no_throughput);
        begin(Role::prefill, need->latency, q_.ttft_target, *need);
        end(Role::prefill, prefill.throughput_per_gpu(q_.isl), *need);
        const auto& points = prefill.sweep().points;
        if (!need->measured)
            line("clamped",
                 fmt::format("outside the measured range of {:.0f} to {:.0f} tokens; using the nearest point",
                             points.front().isl, points.back().isl));
    }

    void decode(const DecodeInterpolator& decode) {
        const double context = q_.isl + q_.osl / 2.0;
        out_.text += fmt::format("\ndecode, context {:g} (ISL + OSL/2)\n", context);
        const auto need = profile::decode_need(decode, 1.0, q_.best_load, demand(),
                                               {q_.gpus.decode, Replicas{1}, q_.itl_target});
        if (!need) return line("no estimate:", no_throughput);
        const DecodeLoad load = decode.best(q_.itl_target, context, q_.best_load);
        const double concurrency = load.kv_usage * decode.sweep().max_kv_tokens / context;
        begin(Role::decode, load.itl, q_.itl_target, *need);
        line("load", fmt::format("KV usage {:.0f}%, concurrency {:.0f}", load.kv_usage * 100.0, concurrency));
        out_.json.member("context_length", context).member("kv_usage", load.kv_usage);
        out_.json.member("concurrency", concurrency);
        end(Role::decode, load.throughput_per_gpu, *need);
        if (!need->target_met)
            line("unreachable", "even an idle engine misses the target; more replicas do not help");
        if (!need->measured) line("clamped", "outside the measured range; using the nearest point");
    }

    void replicas() {
        if (q_.rate) out_.text += fmt::format("\n{:g} requests/s need\n{}", *q_.rate, replicas_);
    }

private:
    static constexpr const char* no_throughput = "the profile has no throughput at this length";

    [[nodiscard]] profile::Demand demand() const {
        return {q_.rate.value_or(0.0), q_.isl, q_.osl, Seconds{1.0}};
    }
    void line(std::string_view label, std::string_view text) {
        out_.text += fmt::format("  {:<12} {}\n", label, text);
    }

    void begin(Role role, Millis latency, Millis target, const Need& need) {
        const std::string key = role == Role::prefill ? "ttft" : "itl";
        line(role == Role::prefill ? "TTFT" : "ITL",
             fmt::format("{:.1f} ms, target {:g} ms {}", latency.count(), target.count(),
                         need.target_met ? "met" : "missed"));
        out_.json.key(to_string(role)).begin_object().member(key + "_ms", latency.count());
        out_.json.member(key + "_target_ms", target.count());
    }

    void end(Role role, double tokens_per_gpu, const Need& need) {
        const Gpus gpus = q_.gpus[role];
        line("throughput", fmt::format("{:.0f} {} tokens/s/GPU: {:.3g} requests/s on a replica of {}",
                                       tokens_per_gpu, role == Role::prefill ? "prompt" : "output",
                                       need.engine_rps, pluralized(gpus.count(), "GPU")));
        replicas_ +=
            fmt::format("  {:<12} {}, {}\n", to_string(role), pluralized(need.replicas.count(), "replica"),
                        pluralized((need.replicas * gpus).count(), "GPU"));
        out_.json.member("tokens_per_s_per_gpu", tokens_per_gpu).member("target_met", need.target_met);
        out_.json.member("measured", need.measured).member("gpus_per_replica", gpus.count());
        out_.json.member("requests_per_s_per_replica", need.engine_rps);
        if (q_.rate) out_.json.member("replicas", need.replicas.count());
        out_.json.end_object();
    }

    ProfileOutput& out_;
    const ProfileQuery& q_;
    std::string replicas_;  // a line for each role that has an estimate
};

}  // namespace

void show_profile(ProfileOutput& out, const ReadyProfile& ready) {
    if (ready.prefill) show_prefill(out, ready.loaded.prefill.file, *ready.prefill);
    if (ready.prefill && ready.decode) out.text += '\n';
    if (ready.decode) show_decode(out, ready.loaded.decode.file, *ready.decode);
}

void query_profile(ProfileOutput& out, const ReadyProfile& ready, const ProfileQuery& q) {
    out.json.member("isl", q.isl).member("osl", q.osl).member_or_null("requests_per_s", q.rate);
    Answer answer{out, q};
    if (ready.prefill) answer.prefill(*ready.prefill);
    if (ready.decode) answer.decode(*ready.decode);
    answer.replicas();
}

}  // namespace dynaplan::app
