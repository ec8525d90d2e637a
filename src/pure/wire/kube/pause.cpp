#include "wire/kube/pause.hpp"

#include <algorithm>
#include <cmath>

#include "core/plural.hpp"
#include "core/text.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/json_nearest.hpp"
#include "wire/kube/graph_pools.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::int64_t most_pinned = 1'000'000;

std::string end_text(TimePoint until) { return utc_text(std::llround(std::ceil(seconds_of(until)))); }

bool take_item(std::string_view item, Role own, Pause& pause) {
    const std::size_t equals = item.find('=');
    if (equals == std::string_view::npos) return false;
    const std::string key = ascii_lower(trim_blanks(item.substr(0, equals)));
    const std::string_view value = trim_blanks(item.substr(equals + 1));
    if (key == "until") return !pause.until && (pause.until = read_date_time(value)).has_value();
    const std::optional<Role> role = key == "replicas" ? own : role_from(key);
    const auto count = parse_exact<std::int64_t>(value);
    if (!role || !count || *count < 0 || *count > most_pinned || pause.pinned[*role]) return false;
    pause.pinned[*role] = Replicas{*count};
    return true;
}

std::optional<Pause> parse_pause(std::string_view text, Role own) {
    Pause pause;
    pause.until = read_date_time(text);
    if (pause.until || ascii_lower(text) == "true") return pause;
    for (std::size_t from = 0; from <= text.size();) {
        const std::size_t comma = std::min(text.find(',', from), text.size());
        if (!take_item(text.substr(from, comma - from), own, pause)) return std::nullopt;
        from = comma + 1;
    }
    return pause;
}

std::string pause_sentence(const Pause& pause, const std::string& source) {
    std::string counts;
    for (const Role role : all_roles) {
        const std::optional<Replicas>& count = pause.pinned[role];
        if (!count) continue;
        const std::string noun = pause.pinned.prefill ? std::string{to_string(role)} + " replica" : "replica";
        counts += (counts.empty() ? " at " : " and ") + pluralized(count->count(), noun);
    }
    return "Scaling is paused" + counts + " by " + source +
           (pause.until ? ", until " + end_text(*pause.until) : "") + '.';
}

Pause unreadable_pause(const std::string& source, const std::string& problem) {
    return {"Scaling is paused by " + source + ", " + problem + '.', true};
}

}  // namespace

std::optional<Pause> read_pause(std::string_view text, Role own, const std::string& source,
                                TimePoint unix_time) {
    text = trim_blanks(text);
    if (ascii_lower(text) == "false") return std::nullopt;
    std::optional<Pause> pause = parse_pause(text, own);
    if (!pause) {
        return unreadable_pause(source, "whose value " + in_quotes(text) +
                                            " is invalid; write true, false, replicas=4, or an end such as "
                                            "2030-01-31T18:00:00Z");
    }
    if (pause->until && *pause->until <= unix_time) return std::nullopt;
    pause->message = pause_sentence(*pause, source);
    return pause;
}

std::string pause_text(const Pause& pause) {
    if (!pause.pins()) return pause.until ? end_text(*pause.until) : "true";
    std::string text;
    for (const Role role : all_roles) {
        if (const std::optional<Replicas>& count = pause.pinned[role])
            text += (text.empty() ? "" : ",") + std::string{to_string(role)} + '=' +
                    std::to_string(count->count());
    }
    return pause.until ? text + ",until=" + end_text(*pause.until) : text;
}

std::optional<Pause> find_pause(const WorkerGraph& graph, TimePoint unix_time) {
    std::optional<Pause> all;
    std::string first_source;
    for (const GraphPool& pool : graph.pools) {
        const std::string of = " of " + (pool.scale ? pool.name : graph.name);
        if (!pool.pause.misspelt.empty()) {
            return unreadable_pause("the annotation " + in_quotes(pool.pause.misspelt.front()) + of,
                                    "whose name should be " + std::string{pause_annotation});
        }
        const std::string source = "the annotation " + std::string{pause_annotation} + of;
        const Role own = pool.scale ? role_from(pool.role).value_or(Role::decode) : Role::decode;
        std::optional<Pause> one = read_pause(pool.pause.value.value_or("false"), own, source, unix_time);
        if (!one) continue;
        if (one->unreadable) return one;
        if (!all) {
            all = one;
            first_source = source;
        }
        for (const Role role : all_roles) {
            if (!one->pinned[role]) continue;
            if (all->pinned[role] && all->pinned[role] != one->pinned[role])
                return unreadable_pause(source, "whose count differs from that of another workload");
            all->pinned[role] = one->pinned[role];
        }
        all->until = all->until && one->until ? std::max(all->until, one->until) : std::nullopt;
        all->message = pause_sentence(*all, first_source);
    }
    return all;
}

}  // namespace dynaplan::wire
