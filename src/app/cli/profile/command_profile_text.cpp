// What `dynaplan profile` says to people.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <vector>

#include "app/cli/profile/command_profile_query.hpp"
#include "core/plural.hpp"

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

void append_prefill(std::string& out, const std::string& file, const PrefillInterpolator& prefill) {
    const auto& points = prefill.sweep().points;
    const auto best = std::max_element(points.begin(), points.end(), [](const auto& a, const auto& b) {
        return a.throughput_per_gpu < b.throughput_per_gpu;
    });
    out += fmt::format("prefill  {}\n  {}; peak throughput {:.0f} prompt tokens/s/GPU at ISL {:.0f}\n\n",
                       file, pluralized(points.size(), "point"), best->throughput_per_gpu, best->isl);
    out += fmt::format("  {:>8}  {:>9}  {:>12}\n", "ISL", "TTFT ms", "tokens/s/GPU");
    for (const auto& p : thinned(points))
        out += fmt::format("  {:>8.0f}  {:>9.1f}  {:>12.0f}\n", p.isl, p.ttft.count(), p.throughput_per_gpu);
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

void append_decode(std::string& out, const std::string& file, const DecodeInterpolator& decode) {
    const auto& sweep = decode.sweep();
    const auto contexts = contexts_of(decode);
    out += fmt::format(
        "decode   {}\n  {} points, context {:.0f} to {:.0f} tokens; KV cache capacity {:.0f} tokens\n", file,
        sweep.points.size(), contexts.front(), contexts.back(), sweep.max_kv_tokens);
    const bool marked = append_table(out, decode, "ITL in ms, by KV usage", [](const DecodeLoad& l) {
        return fmt::format("{:.1f}", l.itl.count());
    });
    append_table(out, decode, "output tokens/s/GPU, by KV usage",
                 [](const DecodeLoad& l) { return fmt::format("{:.0f}", l.throughput_per_gpu); });
    if (marked) out += "  * outside the measured range; using the nearest point\n";
}

std::string met_text(Millis target, bool met) {
    return fmt::format("target {:g} ms {}", target.count(), met ? "met" : "missed");
}

void append_rate(std::string& out, double tokens_per_gpu, std::string_view kind, const Need& need,
                 Gpus gpus) {
    out += fmt::format("  throughput   {:.0f} {} tokens/s/GPU: {:.3g} requests/s on a replica of {} GPU{}\n",
                       tokens_per_gpu, kind, need.engine_rps, gpus.count(), gpus.count() == 1 ? "" : "s");
}

void append_prefill_answer(std::string& out, const PrefillInterpolator& prefill, const ProfileQuery& q,
                           const std::optional<Need>& need) {
    out += fmt::format("prefill, ISL {:g}\n", q.isl);
    if (!need) {
        out += "  no estimate: the profile has no throughput at this length\n";
        return;
    }
    out += fmt::format("  TTFT         {:.1f} ms, {}\n", need->latency.count(),
                       met_text(q.ttft_target, need->target_met));
    append_rate(out, prefill.throughput_per_gpu(q.isl), "prompt", *need, q.gpus.prefill);
    if (!need->measured) {
        const auto& points = prefill.sweep().points;
        out += fmt::format(
            "  clamped      outside the measured range of {:.0f} to {:.0f} tokens; using the nearest point\n",
            points.front().isl, points.back().isl);
    }
}

void append_decode_answer(std::string& out, const ProfileQuery& q, const ProfileAnswer& a) {
    out += fmt::format("\ndecode, context {:g} (ISL + OSL/2)\n", a.context_length);
    if (!a.decode) {
        out += "  no estimate: the profile has no throughput at this length\n";
        return;
    }
    out += fmt::format("  ITL          {:.1f} ms, {}\n", a.load.itl.count(),
                       met_text(q.itl_target, a.decode->target_met));
    out += fmt::format("  load         KV usage {:.0f}%, concurrency {:.0f}\n", a.load.kv_usage * 100.0,
                       a.concurrency);
    append_rate(out, a.load.throughput_per_gpu, "output", *a.decode, q.gpus.decode);
    if (!a.decode->target_met)
        out += "  unreachable  even an idle engine misses the target; more replicas do not help\n";
    if (!a.decode->measured) out += "  clamped      outside the measured range; using the nearest point\n";
}

}  // namespace

ProfileAnswer answer(const ReadyProfile& ready, const ProfileQuery& q) {
    const profile::Demand demand{q.rate.value_or(0.0), q.isl, q.osl, Seconds{1.0}};
    const auto terms = [&](Role role, Millis target) {
        return profile::Terms{q.gpus[role], Replicas{1}, target};
    };
    ProfileAnswer a;
    if (ready.prefill)
        a.prefill = profile::prefill_need(*ready.prefill, 1.0, demand, terms(Role::prefill, q.ttft_target));
    a.context_length = q.isl + q.osl / 2.0;
    if (!ready.decode) return a;
    a.decode =
        profile::decode_need(*ready.decode, 1.0, q.best_load, demand, terms(Role::decode, q.itl_target));
    a.load = ready.decode->best(q.itl_target, a.context_length, q.best_load);
    a.concurrency = a.load.kv_usage * ready.decode->sweep().max_kv_tokens / a.context_length;
    return a;
}

std::string profile_text(const ReadyProfile& ready) {
    std::string out;
    if (ready.prefill) append_prefill(out, ready.loaded.prefill.file, *ready.prefill);
    if (ready.prefill && ready.decode) out += '\n';
    if (ready.decode) append_decode(out, ready.loaded.decode.file, *ready.decode);
    return out;
}

std::string answer_text(const ReadyProfile& ready, const ProfileQuery& q) {
    const ProfileAnswer a = answer(ready, q);
    std::string out;
    if (ready.prefill) append_prefill_answer(out, *ready.prefill, q, a.prefill);
    if (ready.decode) append_decode_answer(out, q, a);
    if (!q.rate) return out;
    out += fmt::format("\n{:g} requests/s need\n", *q.rate);
    for (const Role role : all_roles) {
        const auto& need = role == Role::prefill ? a.prefill : a.decode;
        if (!need) continue;
        out +=
            fmt::format("  {:<12} {}, {}\n", to_string(role), pluralized(need->replicas.count(), "replica"),
                        pluralized((need->replicas * q.gpus[role]).count(), "GPU"));
    }
    return out;
}

}  // namespace dynaplan::app
