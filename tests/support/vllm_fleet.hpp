// A fixed fleet of modelled engines, its clients, and a planner that scrapes it or gets its FPMs.
#pragma once

#include <random>

#include <doctest/doctest.h>

#include "engines/engine_reader.hpp"
#include "plan/planner.hpp"
#include "support/vllm_model.hpp"

namespace dynaplan::support {

inline constexpr double ttft_target_s = 2.5;
inline constexpr double itl_target_s = 0.24;
inline constexpr std::array vllm_seeds{1U, 2U, 3U, 4U, 5U, 6U};

struct VllmLoad {
    double rate = 3.0;
    double prompt = 400.0;  // both lengths vary evenly by half
    double output = 20.0;
    int samples = 1;
    double patience_s = HUGE_VAL;
    bool proxied = false;
    double stopped_share = 0.0;   // of the clients end their stream at a random token,
    double stopped_within = 1.0;  // in this first share of the output
    double max_held = HUGE_VAL;   // an engine that has this many requests rejects more, and counts them
};

inline PlannerConfig vllm_config(const Capabilities& limits) {
    PlannerConfig c;
    c.mode = Mode::agg;
    c.advisory = true;
    c.enable_throughput_scaling = false;
    c.max_gpu_budget = -1;
    c.ttft = Seconds{ttft_target_s};
    c.itl = Seconds{itl_target_s};
    c.capabilities.decode = limits;
    return c;
}

inline Capabilities batch_limits(std::int64_t sequences, std::int64_t tokens) {
    Capabilities c;
    c.max_num_seqs = sequences;
    c.max_num_batched_tokens = tokens;
    return c;
}

class VllmFleet {
public:
    VllmFleet(std::size_t size, const VllmDevice& device, unsigned seed, const Capabilities& limits = {})
        : VllmFleet{size, device, seed, vllm_config(limits)} {}
    VllmFleet(std::size_t size, const VllmDevice& device, unsigned seed, const PlannerConfig& config)
        : engines(size, VllmModel{device}), device_{device}, planner_{config}, random_{seed} {
        for (std::size_t i = 0; i < size; ++i)
            readers_.emplace_back(engines::EngineReaderOptions{std::to_string(i)});
    }

    void run(int seconds, const VllmLoad& load) {
        const auto uniform = [&] { return (static_cast<double>(random_()) + 0.5) / 4294967296.0; };
        for (int s = 0; s < seconds; ++s) {
            double rejected = 0.0;
            for (double at = now_; (at -= std::log(uniform()) / load.rate) < now_ + 1.0;) {
                VllmModel& engine = round_robin ? engines[sent_.size() % engines.size()]
                                                : *std::ranges::min_element(engines, {}, &VllmModel::held);
                if (static_cast<double>(engine.held()) >= load.max_held) {
                    rejected += 1.0;
                    continue;
                }
                const double prompt = std::round(load.prompt * (0.5 + uniform()));
                const double output = std::round(load.output * (0.5 + uniform()));
                const bool stops = load.stopped_share > 0.0 && uniform() < load.stopped_share;
                engine.send({at, prompt, output, load.samples, load.patience_s, load.proxied,
                             stops ? load.stopped_within * output * uniform() : HUGE_VAL});
                sent_.push_back(at);
            }
            now_ += 1.0;
            if (std::isfinite(load.max_held))
                feed(UnservedObserved{.window = Seconds{1.0}, .rejected = rejected, .from_engines = true});
            if (fpms) publish();
            for (std::size_t i = 0; !fpms && i < engines.size(); ++i) scrape(i);
        }
    }

    [[nodiscard]] const RoleWhy& why() const { return last.why.role.decode.value(); }
    [[nodiscard]] const Stages& stages() const { return why().stages.value(); }
    [[nodiscard]] double capacity() const { return why().engine_rps.value(); }
    [[nodiscard]] double attainment() const { return last.measured.value().attainment.value(); }
    // Of the last minute.
    [[nodiscard]] double sent_rps() const {
        return static_cast<double>(
                   std::ranges::count_if(sent_, [&](double at) { return at > now_ - 60.0; })) /
               60.0;
    }
    [[nodiscard]] double in_time() const {
        double all = 0.0;
        double good = 0.0;
        for (const VllmModel& engine : engines) {
            for (const support::VllmAnswer& a : engine.answers) {
                if (a.sent < now_ - 63.0) continue;
                all += 1.0;
                good += a.ttft_s <= ttft_target_s && a.itl_s <= itl_target_s ? 1.0 : 0.0;
            }
        }
        return good / all;
    }
    // Of the clients that got a first token.
    [[nodiscard]] Millis mean_ttft() const {
        double count = 0.0;
        Seconds sum{0.0};
        for (const VllmModel& engine : engines) {
            for (const support::VllmAnswer& a : engine.answers) {
                if (a.sent < now_ - 63.0 || std::isinf(a.ttft_s)) continue;
                count += 1.0;
                sum += Seconds{a.ttft_s};
            }
        }
        return sum / count;
    }
    // The requests/s at which a linear device reaches the ITL target, or always runs `batch` requests.
    [[nodiscard]] double true_capacity(double output, double batch) const {
        double work = 0.0;
        for (const VllmModel& engine : engines) work += engine.work_s / static_cast<double>(sent_.size());
        return std::min((1.0 - device_.base_s / itl_target_s) / work,
                        1.0 / (work + device_.base_s * output / batch));
    }

    std::vector<VllmModel> engines;
    bool round_robin = false;
    bool fpms = false;
    std::size_t asleep = 0;  // at the last scrape
    DiagnosticsReport last;

private:
    void feed(EventBody body) { feed(now_, std::move(body)); }
    void feed(double at, EventBody body) {
        for (const Effect& effect : planner_.step({at_seconds(at), std::move(body)})) {
            if (const auto* report = std::get_if<DiagnosticsReport>(&effect.body)) last = *report;
        }
    }
    void publish() {
        std::multimap<double, Fpm> by_time;
        for (std::size_t i = 0; i < engines.size(); ++i) {
            if (now_ == 1.0) feed(0.0, EngineJoined{Role::decode, {std::to_string(i), 0}, {}});
            for (const auto& [at, pass] : engines[i].reports(now_))
                by_time.emplace(at, Fpm{1, std::to_string(i), 0, pass});
        }
        for (const auto& [at, fpm] : by_time) feed(at, FpmArrived{Role::decode, fpm});
    }
    void scrape(std::size_t i) {
        auto scrape = readers_[i].read(engines[i].page(now_), Seconds{now_});
        if (!scrape) FAIL(scrape.error().message);
        const std::string id = std::to_string(i);
        if (now_ == 1.0) feed(EngineJoined{Role::decode, {id, 0}, scrape->capabilities});
        asleep = (i == 0 ? 0 : asleep) + (scrape->asleep ? 1 : 0);
        for (const FpmArrived& report : scrape->reports) {
            if (!scrape->asleep) feed(report);
        }
        if (!scrape->outcome) return;
        for (EventBody& event : outcomes_.add(id, Role::decode, *scrape->outcome, Seconds{now_}))
            feed(std::move(event));
    }

    VllmDevice device_;
    plan::Planner planner_;
    std::mt19937 random_;
    std::vector<engines::EngineReader> readers_;
    engines::FleetOutcomes outcomes_;
    std::vector<double> sent_;
    double now_ = 0.0;
};

inline double error_of(double stated, double truth) { return std::abs(stated / truth - 1.0); }

}  // namespace dynaplan::support
