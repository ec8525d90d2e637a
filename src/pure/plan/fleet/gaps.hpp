// What an engine did in the passes that its counter skips.
//
// The missing passes were like the last reported one. That is the promise of a publisher that sends only
// changes, as Dynamo does since 1.9. On average it also holds for reports that are lost or sampled, because
// each pass is as likely to come before a gap as to be in one.
//
// A publisher also stays silent for a moment after each report, whatever changes. After a prompt, that hides
// passes that only decode. If all gaps are long, or if that silence hides prompts, the reports say too little
// to measure anything.
#pragma once

namespace dynaplan::plan {

class ReportGaps {
public:
    struct Gap {
        double reports = 0.0;   // that are missing before the newest
        double seconds = 0.0;   // between the last report and the start of the newest pass
        double last_s = 0.0;    // of the last reported pass; 0 if that report had none
        double steady_s = 0.0;  // of a pass without prompts; 0 if there is none
        bool after_prompt = false;
        bool before_prompt = false;
    };
    struct Passes {
        double like_last = 0.0;
        double steady = 0.0;
    };

    // Takes each report that can be compared with the last, also if none is missing.
    [[nodiscard]] Passes fill(const Gap&);
    // The passes that a reported one with prompts stands for, because a short one can fall into a silence.
    [[nodiscard]] double prompt_weight(double seconds, double steady_s) const;

    // Takes each report but the first. `idle`: neither it nor the last one has a pass.
    void judge(const Gap&, bool idle);
    [[nodiscard]] bool too_sparse() const;

    template <class Archive>
    void archive(Archive& a) {
        a(spare_s_, after_prompt_, after_steady_, prompt_follows_, hiding_, long_);
    }

private:
    // Of the last `window` values.
    struct Mean {
        double value = 0.0;
        double count = 0.0;
        void add(double newest, double window);
        template <class Archive>
        void archive(Archive& a) {
            a(value, count);
        }
    };
    [[nodiscard]] bool sends_changes(double steady_s) const;
    [[nodiscard]] double steady_passes(const Gap&) const;

    double spare_s_ = 0.0;  // elapsed, and not taken by any pass
    Mean after_prompt_;     // missing reports, unless they repeat the prompt
    Mean after_steady_;     // missing reports; none lie between two prompts
    Mean prompt_follows_;   // share of the prompts whose next pass is reported
    Mean hiding_;           // the silence after a prompt, over one that could hide a prompt
    Mean long_;             // share of the gaps
};

}  // namespace dynaplan::plan
