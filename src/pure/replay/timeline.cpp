#include "replay/timeline.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <queue>
#include <string>
#include <tuple>
#include <utility>
#include <variant>

#include "core/assert.hpp"
#include "wire/journal/journal_fpm.hpp"

namespace dynaplan::replay {

namespace {

constexpr double ms_per_second = 1000.0;
constexpr auto gap_max_ms = static_cast<std::int64_t>(gap_max.count() * ms_per_second);

// A report far ahead of its neighbors would make all later ones late, and one far before all others would
// move the origin. Many of them mean that the engines' clocks differ, and are kept.
// Returns their positions among the FPMs of the file, in ascending order.
std::vector<std::uint64_t> stray_reports(const Recording& recording, const Recording::File& file) {
    constexpr std::int64_t far_ms = 10'000;
    constexpr std::size_t neighbors = 7;
    Spool::Reader reader = recording.read(file);
    std::deque<std::int64_t> ahead;
    std::vector<std::uint64_t> strays;
    std::optional<std::int64_t> first;
    std::int64_t latest = 0;
    for (std::uint64_t i = 0; i < file.passes; ++i) {
        while (const auto record = reader.next()) {
            if (const auto entry = RecordedEntry::decode(*record); entry.is_pass)
                ahead.push_back(entry.observed_ms);
            if (ahead.size() > neighbors) break;
        }
        const std::int64_t at = ahead.front();
        ahead.pop_front();
        bool stray = first && *first - at > far_ms;
        if (at - latest > far_ms && !ahead.empty()) {
            std::vector<std::int64_t> next{ahead.begin(), ahead.end()};
            std::ranges::sort(next);
            const std::int64_t median = next[next.size() / 2];
            stray = at - median > far_ms && latest - median <= far_ms;
        }
        if (stray) {
            strays.push_back(i);
            if (strays.size() > std::max<std::uint64_t>(3, file.passes / 100)) return {};
        } else {
            first = first.value_or(at);
            latest = std::max(latest, at);
        }
    }
    return strays;
}

struct FpmPeriod {
    std::int64_t first_ms = INT64_MAX;
    std::int64_t last_ms = 0;
    std::uint64_t count = 0;

    void add(const FpmPeriod& other) {
        first_ms = std::min(first_ms, other.first_ms);
        last_ms = std::max(last_ms, other.last_ms);
        count += other.count;
    }
};

template <class T>
using MinHeap = std::priority_queue<T, std::vector<T>, std::greater<>>;

}  // namespace

// A file during the merge.
struct Timeline::Source {
    const Recording::File* file = nullptr;
    std::unique_ptr<Spool::Reader> reader{};
    std::vector<std::uint64_t> strays{};
    std::uint64_t passes_read = 0;
    double earliest = -2 * gap_max.count();  // no unread entry is placed before this time
};

Timeline::Timeline(Recording& recording, const RoleTable& table, Mode mode, Spool merged)
    : recording_{recording}, merged_{std::move(merged)} {
    for (const RecordedEngine& engine : recording.engines()) {
        std::optional<Role>& role = roles_.emplace_back(table.role_of(engine.component));
        if (!role) {
            recording_.refusals().add("unknown_role: component '" + engine.component + "'", engine.reports);
        } else if (!has_role(mode, *role)) {
            recording_.refusals().add(
                "other_role: " + std::string{to_string(*role)} + " in mode " + std::string{to_string(mode)},
                engine.reports);
            role.reset();
        }
    }
    merge(survey());
}

// Finds the strays and the period with the most FPMs. Returns no sources if no FPM is usable.
std::vector<Timeline::Source> Timeline::survey() {
    std::vector<Source> sources;
    std::map<std::int64_t, FpmPeriod> buckets;  // of length gap_max, so none contains a longer gap
    for (const Recording::File& file : recording_.files()) {
        Spool::Reader reader = recording_.read(file);
        sources.push_back({&file, std::make_unique<Spool::Reader>(reader), stray_reports(recording_, file)});
        for (std::uint64_t i = 0; const auto record = reader.next();) {
            const auto entry = RecordedEntry::decode(*record);
            if (!entry.is_pass || std::ranges::binary_search(sources.back().strays, i++)) continue;
            const std::int64_t ms = entry.observed_ms;
            if (roles_[entry.engine]) buckets[ms / gap_max_ms].add({ms, ms, 1});
        }
    }
    if (buckets.empty()) return {};
    FpmPeriod best;
    FpmPeriod current;
    for (const auto& [index, bucket] : buckets) {
        if (bucket.first_ms - current.last_ms > gap_max_ms) current = {};
        current.add(bucket);
        if (current.count > best.count) best = current;
    }
    origin_ms_ = best.first_ms;
    last_ms_ = best.last_ms;
    return sources;
}

// The time at which the next entry of a file is replayed. Empty if it is skipped.
std::optional<double> Timeline::place(const RecordedEntry& entry, Source& source) {
    const auto seconds = [this](std::int64_t ms) {
        return static_cast<double>(ms - origin_ms_) / ms_per_second;
    };
    double at = entry.at;
    if (entry.is_pass) {
        const bool stray = std::ranges::binary_search(source.strays, source.passes_read++);
        if (!roles_[entry.engine]) return std::nullopt;
        if (stray || entry.observed_ms < origin_ms_ || entry.observed_ms > last_ms_) {
            recording_.refusals().add("time_jump", 1);
            return std::nullopt;
        }
        at = seconds(entry.observed_ms);
        ++passes_;
    } else if (at < -gap_max.count() || at > seconds(last_ms_) + gap_max.count()) {
        recording_.refusals().add("time_jump", source.file->name, entry.line,
                                  "t is more than 7 days from the FPM timestamps");
        return std::nullopt;
    }
    if (at < source.earliest) ++late_;
    source.earliest = std::max(source.earliest, at - disorder_max.count());
    return std::max(at, source.earliest);
}

// Always reads from the file that is furthest behind, so only entries within disorder_max of it are pending.
// Entries with equal times keep the order of their files and lines.
void Timeline::merge(std::vector<Source> sources) {
    using TimeAndFile = std::pair<double, std::size_t>;
    MinHeap<TimeAndFile> unread;
    MinHeap<std::tuple<TimeAndFile, std::size_t, std::string>> pending;
    for (std::size_t file = 0; file < sources.size(); ++file) unread.emplace(sources[file].earliest, file);
    while (!unread.empty()) {
        const std::size_t file = unread.top().second;
        unread.pop();
        Source& source = sources[file];
        if (const auto record = source.reader->next()) {
            if (const auto at = place(RecordedEntry::decode(*record), source)) {
                std::string placed;
                wire::put_f64(placed, *at);
                placed += *record;
                pending.emplace(TimeAndFile{*at, file}, size_++, std::move(placed));
            }
            unread.emplace(source.earliest, file);
        } else {
            source.reader.reset();
        }
        while (!pending.empty() && (unread.empty() || std::get<TimeAndFile>(pending.top()) <= unread.top())) {
            merged_.append(std::get<std::string>(pending.top()));
            pending.pop();
        }
    }
}

std::optional<std::string> Timeline::unit_warning() const {
    for (const auto& [unit, per_second] :
         {std::pair{"seconds", 1.0}, std::pair{"microseconds", 1e6}, std::pair{"nanoseconds", 1e9}}) {
        const double unix_seconds = static_cast<double>(origin_ms_) / per_second;
        if (unix_seconds >= 1e9 && unix_seconds < 4e9)
            return "observed_at_unix_ms " + std::to_string(origin_ms_) + " looks like Unix time in " + unit +
                   ", but the unit must be milliseconds; convert the times";
    }
    return std::nullopt;
}

void Timeline::event(std::size_t i, Event& out) const {
    DYNAPLAN_ASSERT(i < size_);
    if (i < next_) {
        reader_ = merged_.read();
        next_ = 0;
    }
    std::string_view record;
    for (; next_ <= i; ++next_) record = reader_.next().value_or("");
    wire::ByteCursor in{record};
    const TimePoint at = at_seconds(in.f64());
    const auto entry = RecordedEntry::decode(in.rest());
    if (entry.is_pass) {
        auto* arrived = std::get_if<FpmArrived>(&out.body);
        if (arrived == nullptr) arrived = &out.body.emplace<FpmArrived>();
        const RecordedEngine& engine = recording_.engines()[entry.engine];
        wire::ByteCursor packed{entry.body};
        wire::unpack_fpm(packed, arrived->fpm);
        arrived->role = roles_[entry.engine].value_or(Role::decode);
        arrived->fpm.worker_id.assign(engine.worker_id);
        arrived->fpm.dp_rank = engine.dp_rank;
        arrived->totals.reset();
    } else {
        const bool parsed = parser_.parse(entry.body, out).has_value();
        DYNAPLAN_ASSERT(parsed);  // the recording keeps only valid lines
    }
    out.at = at;
}

}  // namespace dynaplan::replay
