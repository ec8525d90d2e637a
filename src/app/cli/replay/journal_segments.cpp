#include "app/cli/replay/journal_segments.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "replay/time_gate.hpp"
#include "report/run_settings.hpp"

namespace dynaplan::app {

namespace {

std::optional<FieldValue> recorded_mode(const wire::JournalHeader& header) {
    for (const auto& [name, value] : report::values_in_json(header.config_json)) {
        if (name == "mode") return value;
    }
    return std::nullopt;
}

}  // namespace

std::vector<OpenSegment> open_segments(std::vector<InputFile>& inputs, std::vector<std::string>& problems) {
    std::vector<std::pair<std::uint64_t, InputFile*>> numbered;
    for (InputFile& input : inputs) {
        const auto reader = wire::JournalReader::open(input.head());
        numbered.emplace_back(reader ? reader->header().segment : UINT64_MAX, &input);
    }
    std::ranges::stable_sort(numbered, {}, [](const auto& entry) { return entry.first; });
    std::vector<OpenSegment> segments;
    for (const auto& [number, input] : numbered) {
        if (auto file = MappedSegment::open(*input)) {
            segments.push_back({input->path(), std::move(*file)});
        } else {
            problems.push_back(file.error().message);
        }
    }
    return segments;
}

std::string mixture_problem(const std::vector<OpenSegment>& segments) {
    std::optional<wire::JournalHeader> last;
    for (const OpenSegment& segment : segments) {
        const auto reader = wire::JournalReader::open(segment.file.bytes());
        if (!reader) continue;
        const wire::JournalHeader& header = reader->header();
        if (last && (header.segment == last->segment || header.started_unix_ms < last->started_unix_ms))
            return segment.path + ": does not continue the file before it; replay one journal at a time";
        if (last && header.config_json != last->config_json && recorded_mode(header) != recorded_mode(*last))
            return segment.path +
                   ": has another mode than the segment before it; name the segments of one mode";
        last = header;
    }
    return {};
}

void JournalEvents::leave_segment() {
    if (reader_) segments_[next_ - 1].file.release_all();
    reader_.reset();
}

bool JournalEvents::read(std::size_t index, Event& out) {
    if (index == 0) {
        leave_segment();
        next_ = 0;
    }
    while (reader_ || next_ < segments_.size()) {
        if (!reader_) {
            if (auto opened = wire::JournalReader::open(segments_[next_++].file.bytes()))
                reader_.emplace(std::move(*opened));
            continue;
        }
        const auto item = reader_->next(out);
        if (!item || item->kind == wire::JournalItemKind::end ||
            item->kind == wire::JournalItemKind::torn_tail) {
            leave_segment();
        } else if (item->kind == wire::JournalItemKind::event &&
                   replay::time_problem(out.at, {}, false).empty()) {
            segments_[next_ - 1].file.release(reader_->offset());
            return true;
        }
    }
    return false;
}

}  // namespace dynaplan::app
