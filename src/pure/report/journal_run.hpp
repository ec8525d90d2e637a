// A run out of its journal: reads the segments, hands events and recorded effects to a Collector, and finds
// out what the planner's models had learnt at the end.
//
// Nothing is decided again: the report shows what was recorded, also by another version of the program. Only
// the models are made anew, from the state at the last segment's beginning and the reports since; where that
// state cannot be read they stay unknown, and a note says why.
//
// Segments come in order. Damage costs what lies behind it in its segment, and is told.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "plan/planner.hpp"
#include "report/collector.hpp"
#include "report/model_picture.hpp"
#include "wire/journal/journal_reader.hpp"
#include "wire/step/json_effect_reader.hpp"

namespace dynaplan::report {

class JournalRun {
public:
    enum class Status : std::uint8_t {
        more,     // call read() again
        end,      // of the segment; a torn tail is one, with a note
        damaged,  // problem() says where; go on with the next segment
    };

    // Leaves out what lies outside of these Unix times. Call it first, and finish() after the last segment.
    void limit_to(double from, double to);
    void finish();

    // `segment` must outlive the reading of it. `last`: no other follows; only its models are wanted.
    Result<void> open(std::string_view segment, bool last);
    // Reads up to `records` events and effects.
    Status read(std::size_t records);

    [[nodiscard]] std::size_t offset() const { return reader_ ? reader_->offset() : 0; }
    [[nodiscard]] const std::string& problem() const { return problem_; }
    // Things that a reader of the report has to know, one line each.
    [[nodiscard]] const std::vector<std::string>& notes() const { return notes_; }

    // Empty before the first segment was opened.
    [[nodiscard]] const Collector* collector() const { return collector_ ? &*collector_ : nullptr; }
    [[nodiscard]] std::vector<ModelPicture> models() const;
    [[nodiscard]] const std::string& program_version() const { return program_version_; }
    // What to add to the journal's times to get seconds since 1970; empty where the journal does not say.
    [[nodiscard]] std::optional<double> unix_offset() const { return unix_offset_; }

private:
    enum class Place : std::uint8_t { before_period, in_period, after_period };

    // Returns false once the period is over.
    bool advance_to(TimePoint);
    void take_checkpoint(const wire::JournalItem&);
    void take_effect(const wire::JournalItem&);
    void learn(const Event&);
    Status damaged(std::string problem);

    std::optional<wire::JournalReader> reader_;
    wire::EffectLineReader effects_;
    std::optional<Collector> collector_;
    std::optional<plan::Planner> planner_;  // for its models alone
    TimePoint learnt_at_{};
    Place place_ = Place::in_period;
    double from_ = 0.0;
    std::optional<double> to_;
    bool last_segment_ = false;
    Event event_;
    std::string config_json_;  // of the newest header
    std::string program_version_;
    std::optional<double> unix_offset_;
    std::int64_t started_unix_ms_ = 0;
    std::int64_t effects_unread_ = 0;
    std::string problem_;
    std::vector<std::string> notes_;
};

}  // namespace dynaplan::report
