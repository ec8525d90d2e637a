// Finds the mean batch from which the engines fall behind by themselves.
//
// Some engines get much slower beyond one batch size, such as the largest that has a CUDA graph. Slow passes
// make the batches larger still, so a batch that passes this size by chance stays there. No smooth curve
// shows that, and the mean batch must keep well below it.
#pragma once

#include <cstdint>

#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

class Cliff {
public:
    // Takes one interval of so many engines.
    void observe(const Work&, std::int64_t engines);
    // The mean batch that an engine with these slots keeps up. 0 means unknown.
    [[nodiscard]] double limit(double slots) const {
        return age_s_ < valid_s_ && (slots <= 0.0 || batch_ < slots) ? batch_ : slots;
    }

    template <class Archive>
    void archive(Archive& a) {
        a(calm_, fall_, batch_, age_s_, valid_s_, beyond_s_);
    }

private:
    // Sums of intervals.
    struct Passes {
        double elapsed = 0.0;
        double count = 0.0;
        double decodes = 0.0;
        double decode_time = 0.0;
        double kv = 0.0;
        double tokens = 0.0;

        void add(const Work&, double kept);
        [[nodiscard]] double batch() const { return ratio(decodes, count); }
        [[nodiscard]] double pass_s() const { return ratio(decode_time, decodes); }
        [[nodiscard]] double busy_s() const { return count * pass_s(); }
        // By the kind of work of which there is most.
        [[nodiscard]] double amount_over(const Passes& other) const;
        template <class Archive>
        void archive(Archive& a) {
            a(elapsed, count, decodes, decode_time, kv, tokens);
        }
    };
    // The time since requests became late.
    struct Fall {
        Passes passes;
        std::int64_t engines = 0;  // when it began
        double slow_s = 0.0;       // with slow passes at the earlier batch
        bool did_less = false;
        template <class Archive>
        void archive(Archive& a) {
            a(passes, engines, slow_s, did_less);
        }
    };
    [[nodiscard]] bool was_at_a_cliff(std::int64_t engines) const;
    void learn();

    Passes calm_;  // the last minute in time
    Fall fall_;
    double batch_ = 0.0;
    double age_s_ = 0.0;
    double valid_s_ = 0.0;
    double beyond_s_ = 0.0;  // in time at a clearly larger batch
};

}  // namespace dynaplan::plan::pipeline
