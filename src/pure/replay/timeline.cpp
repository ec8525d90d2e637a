#include "replay/timeline.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <variant>

namespace dynaplan::replay {

namespace {

constexpr double ms_per_second = 1000.0;

bool earlier(const Timeline::Item& a, const Timeline::Item& b) { return a.at < b.at; }

// A report far ahead of its neighbors would make all later ones late, and one far before all others would
// move the origin. Many of them mean that the engines' clocks differ, and are kept.
std::vector<const RecordedPass*> stray_reports(const Recording& recording, const Recording::File& file) {
    constexpr std::int64_t far_ms = 10'000;
    constexpr std::size_t neighbors = 7;
    std::vector<const RecordedPass*> all;
    for (const Recording::Entry& entry : file.entries) {
        if (entry.is_pass) all.push_back(&recording.passes()[entry.index]);
    }
    std::vector<const RecordedPass*> strays;
    std::optional<std::int64_t> first;
    std::int64_t latest = 0;
    for (std::size_t i = 0; i < all.size(); ++i) {
        const std::int64_t at = all[i]->observed_ms;
        bool stray = first && *first - at > far_ms;
        if (at - latest > far_ms && i + 1 < all.size()) {
            std::vector<std::int64_t> next(std::min(neighbors, all.size() - i - 1));
            for (std::size_t k = 0; k < next.size(); ++k) next[k] = all[i + 1 + k]->observed_ms;
            std::ranges::sort(next);
            const std::int64_t median = next[next.size() / 2];
            stray = at - median > far_ms && latest - median <= far_ms;
        }
        if (stray) {
            strays.push_back(all[i]);
        } else {
            first = first.value_or(at);
            latest = std::max(latest, at);
        }
    }
    if (strays.size() > std::max<std::size_t>(3, all.size() / 100)) strays.clear();
    return strays;
}

}  // namespace

Timeline::Timeline(Recording& recording, const RoleTable& table, Mode mode) : recording_{recording} {
    std::vector<std::optional<Role>> roles;
    for (const RecordedEngine& engine : recording.engines()) {
        roles.push_back(table.role_of(engine.component));
        roles_.push_back(roles.back().value_or(Role::decode));
        if (!roles.back()) {
            recording_.refusals().add("unknown_role: component '" + engine.component + "'", engine.reports);
        } else if (!has_role(mode, *roles.back())) {
            recording_.refusals().add("other_role: " + std::string{to_string(*roles.back())} + " in mode " +
                                          std::string{to_string(mode)},
                                      engine.reports);
        }
    }
    collect(roles, mode);
    order_within_files();
    if (!std::is_sorted(items_.begin(), items_.end(), earlier))
        std::stable_sort(items_.begin(), items_.end(), earlier);
    for (const Item& item : items_) passes_ += item.is_pass ? 1 : 0;
}

// Reports first, since time counts from the first of them.
void Timeline::collect(const std::vector<std::optional<Role>>& roles, Mode mode) {
    std::set<const RecordedPass*> strays;
    for (const Recording::File& file : recording_.files()) {
        for (const RecordedPass* stray : stray_reports(recording_, file)) strays.insert(stray);
    }
    const auto used = [&](const RecordedPass& p) {
        return roles[p.engine] && has_role(mode, *roles[p.engine]);
    };
    std::vector<std::int64_t> times;
    for (const RecordedPass& p : recording_.passes()) {
        if (used(p) && !strays.contains(&p)) times.push_back(p.observed_ms);
    }
    std::sort(times.begin(), times.end());
    // The stretch with the most reports.
    const auto gap_ms = static_cast<std::int64_t>(gap_max.count() * ms_per_second);
    std::size_t best_begin = 0;
    std::size_t best_end = 0;
    for (std::size_t begin = 0, i = 1; i <= times.size(); ++i) {
        if (i < times.size() && times[i] - times[i - 1] <= gap_ms) continue;
        if (i - begin > best_end - best_begin) {
            best_begin = begin;
            best_end = i;
        }
        begin = i;
    }
    if (best_end == 0) return;
    origin_ms_ = times[best_begin];
    const std::int64_t last_ms = times[best_end - 1];
    const auto seconds = [&](std::int64_t ms) {
        return static_cast<double>(ms - origin_ms_) / ms_per_second;
    };
    const double latest_line = seconds(last_ms) + gap_max.count();

    std::uint64_t jumped = 0;
    for (std::size_t f = 0; f < recording_.files().size(); ++f) {
        const Recording::File& file = recording_.files()[f];
        for (const Recording::Entry& entry : file.entries) {
            Item item{0.0, entry.index, static_cast<std::uint32_t>(f), entry.is_pass};
            if (entry.is_pass) {
                const RecordedPass& p = recording_.passes()[entry.index];
                if (!used(p)) continue;
                if (p.observed_ms < origin_ms_ || p.observed_ms > last_ms || strays.contains(&p)) {
                    ++jumped;
                    continue;
                }
                item.at = seconds(p.observed_ms);
            } else {
                const RecordedLine& line = recording_.lines()[entry.index];
                item.at = seconds_of(line.event.at);
                if (item.at < -gap_max.count() || item.at > latest_line) {
                    recording_.refusals().add("time_jump", file.name, line.line,
                                              "t is more than 7 days from the FPM timestamps");
                    continue;
                }
            }
            items_.push_back(item);
        }
    }
    recording_.refusals().add("time_jump", jumped);
}

void Timeline::order_within_files() {
    std::size_t file = SIZE_MAX;
    double latest = 0.0;
    for (Item& item : items_) {
        if (item.file != file) {
            file = item.file;
            latest = item.at;
        }
        latest = std::max(latest, item.at);
        const double earliest = latest - disorder_max.count();
        if (item.at < earliest) {
            item.at = earliest;
            ++late_;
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
    const Item& item = items_[i];
    if (!item.is_pass) {
        out = recording_.lines()[item.index].event;
        out.at = at_seconds(item.at);
        return;
    }
    auto* arrived = std::get_if<FpmArrived>(&out.body);
    if (arrived == nullptr) arrived = &out.body.emplace<FpmArrived>();
    const RecordedPass& p = recording_.passes()[item.index];
    const RecordedEngine& engine = recording_.engines()[p.engine];
    out.at = at_seconds(item.at);
    arrived->role = roles_[p.engine];
    arrived->fpm.version = 1;
    arrived->fpm.worker_id.assign(engine.worker_id);
    arrived->fpm.dp_rank = engine.dp_rank;
    arrived->fpm.pass = p.pass;
}

}  // namespace dynaplan::replay
