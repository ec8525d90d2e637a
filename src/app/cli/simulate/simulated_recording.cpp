#include "app/cli/simulate/simulated_recording.hpp"

#include <nlohmann/json.hpp>

#include <cstddef>
#include <variant>

#include "app/input/files.hpp"
#include "app/input/journal_files.hpp"
#include "wire/journal/journal_reader.hpp"
#include "wire/step/json_effect_reader.hpp"

namespace dynaplan::app {

namespace {

constexpr std::size_t records_between_looks = 65'536;

void take_startups(const DiagnosticsReport& report, trial::Recording& to) {
    if (report.startup) to.take_startup(*report.startup);
    for (const Role role : all_roles) {
        const auto& why = report.why.role[role];
        if (!why || !why->stages) continue;
        for (const PoolResult& pool : why->stages->pools) {
            if (pool.startup) to.take_startup(*pool.startup, pool.name);
        }
    }
}

Result<void> read_segment(const JournalSegment& segment, bool first, ReadRecording& to, Progress& progress) {
    auto input = InputFile::open(segment.path);
    if (!input) return tl::unexpected{input.error()};
    const auto bytes = input->read_all(journal_segment_bytes_max);
    if (!bytes) return tl::unexpected{bytes.error()};
    auto reader = wire::JournalReader::open(*bytes);
    if (!reader) return failure(segment.path + ": " + reader.error().message);
    if (first) to.config_json = reader->header().config_json;
    if (const std::int64_t ms = reader->header().started_unix_ms; first && ms > 0)
        to.start = TimePoint{Millis{static_cast<double>(ms)}};
    Event event;
    wire::EffectLineReader effects;
    for (std::size_t i = 0;; ++i) {
        if (i % records_between_looks == 0) {
            if (interrupted()) return failure(segment.path + ": interrupted");
            progress.show("reading " + segment.path, reader->offset(), bytes->size());
        }
        const auto item = reader->next(event);
        if (!item) return failure(segment.path + ": " + item.error().message);
        switch (item->kind) {
            case wire::JournalItemKind::event: to.learnt.take(event); break;
            case wire::JournalItemKind::checkpoint:
                // Of another version perhaps: the events tell most of it too.
                if (const auto planner = plan::Planner::load(item->planner_state); first && planner)
                    to.learnt.begin_with(*planner);
                break;
            case wire::JournalItemKind::effect:
                if (const auto effect = effects.read(item->text)) {
                    const auto* report = std::get_if<DiagnosticsReport>(&effect->body);
                    if (report != nullptr) take_startups(*report, to.learnt);
                }
                break;
            case wire::JournalItemKind::note: break;
            case wire::JournalItemKind::torn_tail:
            case wire::JournalItemKind::end: return {};
        }
    }
}

}  // namespace

Result<ReadRecording> read_recording(const std::string& source) {
    const auto segments = find_journal({source});
    if (!segments) return tl::unexpected{segments.error()};
    ReadRecording recording;
    recording.source = source;
    Progress progress;
    for (const JournalSegment& segment : *segments) {
        const bool first = &segment == &segments->front();
        if (auto read = read_segment(segment, first, recording, progress); !read)
            return tl::unexpected{read.error()};
    }
    const auto config = nlohmann::json::parse(recording.config_json, nullptr, false);
    for (const Mode mode : {Mode::prefill, Mode::decode, Mode::agg}) {
        if (config.contains("mode") && config["mode"] == std::string{to_string(mode)}) recording.mode = mode;
    }
    return recording;
}

}  // namespace dynaplan::app
