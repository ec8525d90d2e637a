// Online pass-time models: one for each engine, and one for a typical engine of the role.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/engine.hpp"
#include "model/speed_watch.hpp"

namespace dynaplan::model {

struct PassModelSettings {
    std::int64_t samples = 64;  // for each kind of pass
    std::int64_t buckets = 16;
    std::int64_t min_observations = 5;
    double warmup_outlier = 3.0;  // times the prediction; 0 disables
    double error_max = 0.25;      // relative drift at which a model is relearned; 0 disables
};

// Passes with and without prefill have separate samples and fits. Sampling and refitting thin out as the
// model matures, which bounds the cost per pass, and speed up again when the passes drift away from the fit.
class PassModel {
public:
    // `refit_every` is the smallest number of passes between two fits.
    PassModel(const PassModelSettings&, std::uint64_t refit_every);

    // Returns true if a fit changed.
    bool observe(const PassSample&);
    void refit();
    // The fits stay until there are enough new samples.
    void drop_samples();
    // Lets old samples follow a lasting change of speed.
    void elapse(double seconds);

    [[nodiscard]] const PassFit& with_prefill() const { return prefill_.fit; }
    [[nodiscard]] const PassFit& without_prefill() const { return decode_.fit; }
    // The fit that splits a decode pass into fixed cost and work. A busy aggregated engine has too few passes
    // without prefill for that, and the mean passes of a scraped one nearly always have a share of a prompt.
    [[nodiscard]] const PassFit& for_decode() const {
        const bool enough = !prefill_.fit.ready() || 4 * decode_.store.size() >= prefill_.store.size();
        return decode_.fit.ready() && enough && !only_from_quiet_times() ? decode_.fit : prefill_.fit;
    }
    [[nodiscard]] const PassFit& fit_for(const PassShape& s) const {
        return s.has_prefill() ? prefill_.fit : decode_.fit;
    }
    [[nodiscard]] bool ready() const { return prefill_.fit.ready() || decode_.fit.ready(); }
    // Recent pass time over predicted pass time, with stalls clipped.
    [[nodiscard]] double drift() const { return drift_; }
    [[nodiscard]] bool trusted() const { return trusted_; }
    [[nodiscard]] std::uint64_t passes() const { return passes_; }
    [[nodiscard]] std::int64_t size() const { return prefill_.store.size() + decode_.store.size(); }
    [[nodiscard]] std::vector<PassSample> samples() const;

    template <class Archive>
    void archive(Archive& a) {
        a(passes_, drift_, trusted_, decode_, prefill_);
    }

private:
    [[nodiscard]] bool only_from_quiet_times() const;
    struct Kind {
        explicit Kind(const PassModelSettings& s) : store{s.samples, s.buckets} {}
        std::uint64_t seen = 0;  // since the last drift
        std::uint64_t fitted_at = 0;
        bool refilling = false;  // the old fit answers until the cleared store has enough samples
        PassFit fit;
        PassStore store;
        std::optional<SpeedWatch> speed;
        template <class Archive>
        void archive(Archive& a) {
            a(seen, fitted_at, refilling, fit, store);
            a.added(speed);
        }
    };
    void audit(Kind&, const PassSample&);
    bool refit(Kind&);

    std::uint64_t min_observations_;
    std::uint64_t refit_every_;
    double error_max_;
    std::uint64_t passes_ = 0;
    double drift_ = 1.0;
    bool trusted_ = true;
    Kind decode_;
    Kind prefill_;
};

class FleetPassModel {
public:
    struct Engine {
        explicit Engine(const PassModelSettings&);
        std::int64_t warmup_left = 0;
        PassModel model;
        // Recent pass time over that of a typical engine. A tick reads only this, so it comes last, in the
        // cache line of the optional's flag.
        double slowdown = 1.0;
        template <class Archive>
        void archive(Archive& a) {
            a(slowdown, warmup_left, model);
        }
    };
    struct Observed {
        double typical = 0.0;  // seconds predicted for a typical engine; 0 without a fit
        double own = 0.0;      // the same for this engine
        bool outlier = false;  // a warm-up pass that was set aside
        bool refitted = false;
    };

    explicit FleetPassModel(const PassModelSettings&);

    void bootstrap(std::span<const ForwardPass>);
    // Allocates only for the first pass of an engine. `slower` tells how much slower than a typical engine
    // this one is known to be, so that a mix of GPU types does not blur the role's model.
    Observed observe(EngineIndex, const PassSample&, double slower = 1.0);
    void forget(EngineIndex);
    // Of the role's model.
    void drop_samples() { typical_.drop_samples(); }
    // Only the role's model is used far from the present load, so only its old samples matter.
    void elapse(double seconds) { typical_.elapse(seconds); }

    [[nodiscard]] const PassModel& typical() const { return typical_; }
    [[nodiscard]] const Engine* find(EngineIndex engine) const {
        const std::size_t i = number_of(engine);
        return i < engines_.size() && engines_[i] ? &*engines_[i] : nullptr;
    }
    // Seconds by the engine's own fit, or by the role's until it has one; 0 without either.
    [[nodiscard]] double predict(std::optional<EngineIndex>, const PassShape&) const;
    [[nodiscard]] std::int64_t engines_untrusted() const { return untrusted_; }

    template <class Archive>
    void archive(Archive& a) {
        std::uint64_t count = engines_.size();
        a(typical_, untrusted_, count);
        if constexpr (Archive::reading) {
            engines_.clear();
            if (!a.holds(count)) return;
        }
        for (std::size_t i = 0; i < count; ++i) {
            bool present = !Archive::reading && engines_[i];
            a(present);
            if constexpr (Archive::reading) {
                if (!a.ok()) return;
                engines_.emplace_back();
                if (present) engines_.back().emplace(settings_);
            }
            if (present) a(*engines_[i]);
        }
    }

private:
    PassModelSettings settings_;
    PassModel typical_;
    std::vector<std::optional<Engine>> engines_;
    std::int64_t untrusted_ = 0;
};

}  // namespace dynaplan::model
