#include "trial/demand.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>

#include "sim/scores.hpp"

namespace dynaplan::trial {

namespace {

// Seconds of an engine that one prompt token takes in passes that are full.
Seconds per_prompt_token(const sim::EngineConfig& engine) {
    const auto full = static_cast<double>(engine.max_num_batched_tokens);
    return engine.pass_time.of({.prefill_tokens = engine.max_num_batched_tokens}) / full;
}

// Seconds that a prompt adds to the passes of an engine that also decodes.
Seconds prompt_time(const sim::EngineConfig& engine, double tokens) {
    const double chunks =
        std::max(std::ceil(tokens / static_cast<double>(engine.max_num_batched_tokens)), 1.0);
    const sim::PassTime& time = engine.pass_time;
    return chunks * (time.of({std::llround(tokens / chunks), 1}) - time.of({0, 1}));
}

// Requests like this one in a batch whose passes use the given part of the ITL target, or of a full batch's
// time if that is shorter. `prefill` is the prefill time per output token on an aggregated engine.
class Batch {
public:
    Batch(const sim::EngineConfig& engine, double context, Seconds prefill)
        : engine_{engine}, context_{context}, prefill_{prefill} {}

    [[nodiscard]] Seconds pass(std::int64_t n) const {
        const auto requests = static_cast<double>(n);
        return engine_.pass_time.of({0, n, std::llround(requests * context_)}) + requests * prefill_;
    }
    [[nodiscard]] Seconds limit(Seconds itl, double use) const {
        const Seconds empty = pass(1);
        const Seconds full = pass(slots());
        const Seconds room = std::min(itl > empty ? itl - empty : empty, full - empty);
        return empty + use * room;
    }
    // Above 1 if even a full batch is faster than `limit`: short peaks then wait in the queue.
    [[nodiscard]] double overbooking(Seconds limit) const { return std::max(limit / pass(slots()), 1.0); }
    [[nodiscard]] double largest(Seconds limit) const {
        std::int64_t most = slots();
        std::int64_t least = 1;
        while (least < most) {
            const std::int64_t middle = (least + most + 1) / 2;
            if (pass(middle) <= limit) {
                least = middle;
            } else {
                most = middle - 1;
            }
        }
        return static_cast<double>(least);
    }

private:
    [[nodiscard]] std::int64_t slots() const {
        const double kv_most = static_cast<double>(engine_.max_kv_tokens) / context_;
        return static_cast<std::int64_t>(std::min(kv_most, static_cast<double>(engine_.max_num_seqs)));
    }

    const sim::EngineConfig& engine_;
    double context_;
    Seconds prefill_;
};

// Adds `amount` for each second of [from, to) to the slots that it covers, as a mean over the slot.
void spread(std::vector<double>& slots, Seconds from, Seconds to, double amount) {
    const double width = Demand::slot.count();
    const auto first = static_cast<std::size_t>(from.count() / width);
    for (std::size_t i = first; i < slots.size(); ++i) {
        const double begin = std::max(from.count(), static_cast<double>(i) * width);
        const double end = std::min(to.count(), static_cast<double>(i + 1) * width);
        if (end <= begin) break;
        slots[i] += amount * (end - begin) / width;
    }
}

// For how long a request is in progress while the gateway holds replicas at `limit` requests.
Seconds time_in_progress(const sim::FleetConfig& config, const sim::Arrival& a, std::int64_t limit) {
    const auto isl = static_cast<double>(a.isl);
    const auto osl = static_cast<double>(a.osl);
    const double computed = isl * (1.0 - config.traffic.kv_hit_rate);
    const Seconds prompt =
        has_prefill(config.mode) ? computed * per_prompt_token(config.role.prefill.engine) : Seconds{0.0};
    if (!has_decode(config.mode)) return prompt;
    const sim::EngineConfig& decode = config.role.decode.engine;
    const Batch batch{decode, isl + osl / 2.0,
                      config.mode == Mode::agg ? prompt_time(decode, computed) / osl : Seconds{0.0}};
    const Seconds pass = batch.pass(std::max<std::int64_t>(1, limit / decode.dp_ranks));
    return prompt + osl * std::min<Seconds>(pass, config.itl);
}

}  // namespace

Demand::Demand(const sim::FleetConfig& config, std::span<const sim::Arrival> arrivals, Seconds length,
               Use use)
    : Demand{config,
             [arrivals, i = std::size_t{0}]() mutable {
                 return i < arrivals.size() ? std::optional{arrivals[i++]} : std::nullopt;
             },
             length, use} {}

Demand::Demand(const sim::FleetConfig& config, const std::function<std::optional<sim::Arrival>()>& next,
               Seconds length, Use use) {
    const auto slots = static_cast<std::size_t>(std::ceil(length / slot));
    for (const Role role : all_roles) {
        if (has_role(config.mode, role)) busy_[role].resize(slots);
    }
    const bool mixed = config.mode == Mode::agg;
    const sim::EngineConfig& prefill = config.role.prefill.engine;
    const sim::EngineConfig& decode = config.role.decode.engine;
    const double computed = 1.0 - config.traffic.kv_hit_rate;
    const Role last = roles_in(config.mode).back();
    std::vector<double> limited(slots);  // the replicas that a limit per replica asks for
    while (const std::optional<sim::Arrival> arrival = next()) {
        const sim::Arrival& a = *arrival;
        ++requests_;
        const Seconds at = a.at - config.start;
        const auto isl = static_cast<double>(a.isl);
        const auto osl = static_cast<double>(a.osl);
        if (has_prefill(config.mode)) {
            const Seconds work = isl * computed * per_prompt_token(prefill);
            const double ranks = static_cast<double>(prefill.dp_ranks) * use.prefill;
            // Long prompts are computed one pass after the other.
            spread(busy_.prefill, at, at + std::max(work, slot), work / std::max(work, slot) / ranks);
        }
        if (has_decode(config.mode)) {
            const double context = std::min(isl + osl / 2.0, static_cast<double>(decode.max_kv_tokens));
            const Batch batch{decode, context,
                              mixed ? prompt_time(decode, isl * computed) / osl : Seconds{0.0}};
            const Seconds limit = batch.limit(config.itl, use.decode);
            const double overbooking = batch.overbooking(limit);
            const Seconds pass = limit / overbooking;
            const double places = batch.largest(limit) * overbooking * static_cast<double>(decode.dp_ranks);
            spread(busy_.decode, at, at + osl * pass, 1.0 / places);
        }
        if (const auto limit = config.gateway.replica_limit) {
            // It rejects every short peak, so only half of the use applies.
            const double usable =
                (last == Role::prefill ? use.prefill : use.decode) * static_cast<double>(*limit);
            spread(limited, at, at + time_in_progress(config, a, *limit), 2.0 / usable);
        }
    }
    for (std::size_t i = 0; i < slots; ++i) busy_[last][i] = std::max(busy_[last][i], limited[i]);
}

Replicas Demand::quantile(Role role, double part, Replicas least) const {
    std::vector<double> values = busy_[role];
    if (values.empty()) return least;
    return std::max(least, Replicas{std::llround(std::ceil(sim::quantile(values, part)))});
}

}  // namespace dynaplan::trial
