#include "traffic/scrape_fleet.hpp"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "wire/discovery/worker_list.hpp"

namespace dynaplan::traffic {

using port::PodState;

namespace {

bool shows_no_request(const engines::EngineScrape& scrape) {
    const auto is_idle = [](const FpmArrived& report) {
        return report.totals && report.totals->running == 0.0 && report.fpm.pass.queued == QueuedRequests{};
    };
    return std::ranges::count_if(scrape.reports, is_idle) == std::ssize(scrape.ranks);
}

}  // namespace

ScrapeFleet::ScrapeFleet(ScrapeFleetOptions options, port::EventSink& sink, port::BusCounts& counts)
    : options_{std::move(options)}, sink_{sink}, counts_{counts} {
    emit(DiscoveryChanged{false});
}

void ScrapeFleet::emit(EventBody body) {
    Event event{TimePoint{}, std::move(body)};
    sink_.take(event);
}

void ScrapeFleet::add(const port::ScrapeTarget& target, TargetOrigin origin) {
    Engine& engine = engines_.emplace(target.worker_id, Engine{target, origin, !listed_}).first->second;
    if (target.state == PodState::ready) engine.conduct.note_ready();
    counts_.live_targets.insert(target.worker_id);
}

void ScrapeFleet::move(const port::ScrapeTarget& target) {
    Engine& engine = engines_.at(target.worker_id);
    engine.target.url = target.url;
    engine.target.more_urls = target.more_urls;
    engine.round = {};
    engine.readers.clear();
}

std::optional<bool> ScrapeFleet::serves_by_conduct(const Engine& engine) const {
    return engine.origin == TargetOrigin::service ? engine.conduct.serves(engine.target, ever_up_)
                                                  : std::nullopt;
}

bool ScrapeFleet::serves(const Engine& engine) const {
    return serves_by_conduct(engine).value_or(engine.target.state == PodState::ready);
}

void ScrapeFleet::set_state(const std::string& worker_id, PodState state) {
    Engine& engine = engines_.at(worker_id);
    if (std::exchange(engine.target.state, state) == state) return;
    if (state == PodState::ready) engine.conduct.note_ready();
    if (state == PodState::ready && !engine.member) leave(engine);
    if (!serves(engine)) stand_down(engine);
}

// The ranks leave one by one, because all_ranks means that the process is gone.
void ScrapeFleet::stand_down(Engine& engine) {
    if (const auto member = std::exchange(engine.member, std::nullopt)) {
        engine.draining_role = member->role;
        for (const std::int64_t rank : member->ranks)
            emit(EngineLeft{member->role, {engine.target.worker_id, rank}});
    }
}

void ScrapeFleet::set_pools(const std::string& worker_id, std::vector<std::string> pools) {
    // A pool's list may drop an engine before the router does.
    if (!pools.empty()) engines_.at(worker_id).pools = std::move(pools);
}

void ScrapeFleet::remove(const std::string& worker_id) {
    leave(engines_.at(worker_id));
    counts_.live_targets.erase(worker_id);
    engines_.erase(worker_id);
}

void ScrapeFleet::listed(bool complete, bool stale) {
    stale_ = stale;
    listed_ = complete;
    publish();
}

bool ScrapeFleet::take(const std::string& worker_id, ScrapeResult result, const std::string& text,
                       Seconds now, std::size_t page) {
    Engine& engine = engines_.at(worker_id);
    if (engine.target.more_urls.empty())
        return settle(engine, result, text, std::array{TimedPage{text, now}}, now);
    auto round = engine.round.add(engine.target, page, result, text, now, page_owner_);
    if (!round) return result == ScrapeResult::ok;
    std::string whole;
    if (engine.target.partial_pages && round->result == ScrapeResult::ok) {
        for (const TimedPage& part : round->pages) whole += part.text;
        round->pages = {{whole, round->pages.front().at}};
    }
    const bool up = settle(engine, round->result, round->error, round->pages, now);
    engine.round.release();
    return up;
}

bool ScrapeFleet::has_drained(const std::string& worker_id, Seconds now) const {
    const auto found = engines_.find(worker_id);
    return found == engines_.end() || found->second.idle || !counts_.live_targets.contains(worker_id) ||
           now - found->second.read_at >= gone_after;
}

bool ScrapeFleet::settle(Engine& engine, ScrapeResult result, const std::string& error,
                         std::span<const TimedPage> pages, Seconds now) {
    const std::string& worker_id = engine.target.worker_id;
    engine.idle = false;
    engine.stuck.reset();
    const std::tuple before{engine.health, engine.holds, std::exchange(engine.starting, false),
                            serves_by_conduct(engine)};
    // A hold restarts the scale-down window, so in a large fleet single failures would keep it from elapsing.
    const Seconds grace = options_.engine_silent / 2.0;
    if (engine.health == Health::pending) {
        engine.known_at = now - options_.engine_silent;  // no grace without an earlier page
        engine.reached_at = now;
    }
    if (result == ScrapeResult::refused) {
        counts_.live_targets.erase(worker_id);
    } else {
        counts_.live_targets.insert(worker_id);
    }
    if (result == ScrapeResult::ok) {
        read(engine, pages, now);
    } else {
        fail(engine, result, error, now);
    }
    if (engine.health != Health::unknown) engine.known_at = now;
    const Seconds failing = now - engine.known_at;
    engine.holds = engine.health == Health::unknown && failing >= grace && failing < max_hold;
    if (before != std::tuple{engine.health, engine.holds, engine.starting, serves_by_conduct(engine)})
        publish();
    return engine.health == Health::up;
}

Result<std::vector<engines::EngineScrape>> ScrapeFleet::parse(Engine& engine,
                                                              std::span<const TimedPage> pages,
                                                              Seconds now) const {
    // A late page tells what the engine has done meanwhile. After any other gap, it may have been replaced.
    const Seconds longest_gap =
        engine.conduct.is_only_late() ? 2.0 * Seconds{longest_page_wait} : options_.engine_silent;
    if (engine.readers.empty() || now - engine.read_at > longest_gap) {
        engines::EngineReaderOptions options = options_.reader;
        options.worker_id = engine.target.worker_id;
        options.role = engine.target.role;
        engine.readers.assign(pages.size(), engines::EngineReader{std::move(options)});
        engine.reported_at.clear();
    }
    std::vector<engines::EngineScrape> scrapes;
    for (std::size_t i = 0; i < pages.size(); ++i) {
        auto scrape = engine.readers[i].read(pages[i].text, pages[i].at);
        if (!scrape && wire::is_worker_list(pages[i].text))
            return failure("this is a router's list of workers; write the target as {workers: URL}");
        if (!scrape)
            return failure((i == 0 ? "" : engine.target.more_urls[i - 1] + ": ") + scrape.error().message);
        scrapes.push_back(std::move(*scrape));
    }
    join_pages(scrapes);
    if (const auto ranks = std::ssize(scrapes.front().ranks); ranks < engine.target.ranks)
        return failure("its pages show only " + std::to_string(ranks) + " of its " +
                       std::to_string(engine.target.ranks) +
                       " data-parallel ranks; start SGLang on each pod with --enable-metrics and "
                       "--enable-metrics-for-all-schedulers");
    return scrapes;
}

void ScrapeFleet::read(Engine& engine, std::span<const TimedPage> pages, Seconds now) {
    auto scrapes = parse(engine, pages, now);
    if (!scrapes) return fail(engine, ScrapeResult::invalid, scrapes.error().message, now);
    engines::EngineScrape* const scrape = &scrapes->front();
    if (!scrape->role_known)
        return fail(engine, ScrapeResult::invalid,
                    "the page does not show the engine's role; give the target role: prefill or decode, or "
                    "set mode: agg",
                    now);
    // The requests of an outage of all pages would pass for those of its last second.
    if (now - std::exchange(read_at_, now) > options_.engine_silent) resumed_at_ = now;
    if (engine.read_at < resumed_at_ && now - engine.read_at > options_.engine_silent) {
        for (engines::EngineScrape& one : *scrapes) one.outcome.reset();
    }
    engine.read_at = engine.reached_at = now;
    if (!scrape->model.empty()) model_ = std::move(scrape->model);
    engine.idle = shows_no_request(*scrape);
    engine.conduct.note_page(!engine.idle && !scrape->asleep, now);
    if (scrape->asleep) {
        add_outcomes(engine, *scrapes, scrape->role, now);  // a router may go on sending it requests
        return sleep(engine, now);
    }
    for (const std::string& notice : scrape->notices) options_.on_notice(notice);
    for (const FpmArrived& report : scrape->reports) engine.reported_at[report.fpm.dp_rank] = now;
    Seconds oldest_report = now;
    for (const std::int64_t rank : scrape->ranks)
        oldest_report = std::min(oldest_report, engine.reported_at.try_emplace(rank, now).first->second);
    if (!serves(engine)) {
        stand_down(engine);
        engine.draining_role = scrape->role;
    } else {
        join(engine, {scrape->role, std::move(scrape->ranks), scrape->capabilities});
    }
    for (FpmArrived& report : scrape->reports) {
        ++counts_.received;
        ++counts_.decoded;
        emit(std::move(report));
    }
    add_outcomes(engine, *scrapes, scrape->role, now);
    if (scrape->reset) {
        engine.reset_at = now;
        return fail(engine, ScrapeResult::reset,
                    "counters decreased: the engine restarted, or the URL leads to more than one engine",
                    now);
    }
    if (now - oldest_report > options_.engine_silent) {
        if (engine.reset_at >= oldest_report)
            return fail(engine, ScrapeResult::stalled, "its counters keep resetting", now);
        engine.stuck = {scrape->role, engine.target.worker_id, now - oldest_report};
        return fail(engine, ScrapeResult::stalled, "its counters do not advance while requests run", now);
    }
    ++counts_.scrapes["ok"];
    engine.up_at = now;
    engine.health = Health::up;
    engine.error.clear();
    if (std::exchange(engine.log_success, false))
        log(false, engine.target.worker_id + " is up (" + std::string{scrape->engine} + ")", now);
}

void ScrapeFleet::add_outcomes(const Engine& engine, const std::vector<engines::EngineScrape>& scrapes,
                               Role role, Seconds now) {
    for (std::size_t i = 0; i < scrapes.size(); ++i) {
        const auto& outcome = scrapes[i].outcome;
        if (!outcome) continue;
        const std::string& source = i == 0 ? engine.target.worker_id : engine.target.more_urls[i - 1];
        for (EventBody& event : outcomes_.add(source, role, *outcome, now)) emit(std::move(event));
    }
}

void ScrapeFleet::fail(Engine& engine, ScrapeResult result, const std::string& error, Seconds now) {
    ++counts_.scrapes[std::string{result_name(result)}];
    engine.conduct.note_failure(result, now);
    if (!serves(engine)) stand_down(engine);
    if (engine.target.state == PodState::terminating) {
        if (result == ScrapeResult::refused) leave(engine);
        return;
    }
    const bool reached = result != ScrapeResult::refused && result != ScrapeResult::unreachable &&
                         result != ScrapeResult::unavailable;
    if (reached) engine.reached_at = now;
    const bool found_at_start =
        engine.initial && engine.health == Health::pending && result != ScrapeResult::unavailable;
    const bool gone = result == ScrapeResult::refused ||
                      (engine.origin == TargetOrigin::url && now - engine.reached_at >= gone_after);
    const bool ready = serves(engine);
    const bool served = engine.member || engine.draining_role || engine.health == Health::unknown;
    const bool may_serve = (ready && engine.origin == TargetOrigin::service) ||
                           (!gone && (reached || served || (ready && found_at_start)));
    if (!may_serve) {
        leave(engine);
        engine.readers.clear();
    } else if (ready && !engine.member && engine.target.role &&
               (reached || engine.origin != TargetOrigin::url)) {
        // Otherwise a scale-up from the engines that do answer could end below the real fleet size.
        // An unreachable fixed URL is more likely a replica that has not been started.
        join(engine, {*engine.target.role, {0}, {}});
    }
    engine.health = may_serve ? Health::unknown : Health::down;
    // A ready pod whose engine is not found is named, unless it only lacks a probe.
    const bool explained = engine.target.state != PodState::ready || (ever_up_ && !engine.target.probed);
    engine.starting =
        !may_serve && engine.origin == TargetOrigin::service && !engine.conduct.has_answered() && explained;
    if (engine.starting) {
        const std::string remark = engine.target.worker_id + " is starting";
        if (std::exchange(engine.error, remark) != remark) log(false, remark, now);
        return;
    }
    engine.error =
        engine.target.worker_id + (may_serve ? " has an unknown load: " : " is not ready: ") + error;
    log_failure(engine, result, now);
}

void ScrapeFleet::log_failure(Engine& engine, ScrapeResult result, Seconds now) {
    constexpr Seconds repeat_after{600.0};
    const auto last = engine.logged_at.find(result);
    if (last != engine.logged_at.end() && (last->second >= engine.up_at || now - last->second < repeat_after))
        return;
    if (!log(engine.health == Health::unknown || !ever_up_, engine.error, now)) return;
    engine.logged_at[result] = now;
    engine.log_success = true;
}

void ScrapeFleet::sleep(Engine& engine, Seconds now) {
    ++counts_.scrapes["ok"];
    leave(engine);
    engine.reported_at.clear();
    engine.health = Health::down;
    engine.log_success = ever_up_ = true;
    const std::string remark =
        engine.target.worker_id + " is asleep or paused, and counts as a replica again when it wakes up";
    if (std::exchange(engine.error, remark) != remark) log(false, remark, now);
}

void ScrapeFleet::join(Engine& engine, Member member) {
    member.pools = engine.pools;
    if (engine.member == member) return;
    if (engine.member) {
        for (const std::int64_t rank : engine.member->ranks) {
            if (engine.member->role != member.role || !std::ranges::binary_search(member.ranks, rank))
                emit(EngineLeft{engine.member->role, {engine.target.worker_id, rank}});
        }
    }
    for (const std::string& pool : member.pools) {
        for (const std::int64_t rank : member.ranks)
            emit(EngineJoined{member.role, {engine.target.worker_id, rank}, member.capabilities, pool});
    }
    engine.member = std::move(member);
}

void ScrapeFleet::leave(Engine& engine) {
    if (const auto member = std::exchange(engine.member, std::nullopt))
        emit(EngineLeft{member->role, {engine.target.worker_id, 0}, true});
    if (const auto role = std::exchange(engine.draining_role, std::nullopt))
        emit(EngineLeft{*role, {engine.target.worker_id, 0}, true});
}

void ScrapeFleet::publish() {
    std::uint64_t up = 0;
    std::uint64_t unknown = 0;
    bool complete = listed_;
    bool held = false;
    bool starting = false;
    for (const auto& [id, engine] : engines_) {
        if (engine.target.state == PodState::terminating) continue;
        if (engine.health == Health::up && serves(engine)) ++up;
        if (engine.health == Health::unknown) ++unknown;
        if (engine.health == Health::pending && engine.initial) complete = false;
        held = held || engine.holds;
        starting = starting || engine.starting;
    }
    ever_up_ = ever_up_ || up > 0;
    port::EngineStates states;
    for (const auto& [id, engine] : engines_) {
        if (const auto own = serves_by_conduct(engine)) states.emplace(id, *own);
    }
    if (std::exchange(states_, states) != states && options_.on_states) options_.on_states(states_);
    counts_.scrape_targets = {{"up", up}, {"unknown", unknown}, {"down", engines_.size() - up - unknown}};
    counts_.connected = up > 0;
    counts_.trouble.clear();
    if (unknown > 0)
        counts_.trouble = "failed to scrape " + std::to_string(unknown) + " of " +
                          std::to_string(up + unknown) + " engines";
    if (up == 0)
        counts_.trouble =
            starting && unknown == 0 ? "the engines are starting" : "no engine in scrape.targets is up";
    if (complete && !std::exchange(complete_, true)) emit(DiscoveryChanged{true});
    // If no target has ever answered, wrong addresses are more likely than an empty fleet.
    const bool empty_fleet =
        complete && unknown == 0 && (ever_up_ || engines_.empty() || options_.scales_to_zero);
    const bool load_known = !stale_ && (up > 0 ? !held : empty_fleet);
    if (std::exchange(load_known_, load_known) != load_known) emit(BusChanged{load_known});
}

bool ScrapeFleet::log(bool warning, const std::string& text, Seconds now) {
    constexpr int lines_per_minute = 20;
    LogBudget& budget = warning ? warnings_ : infos_;
    if (now - budget.renewed_at >= Seconds{60.0}) budget = {now, 0};
    if (budget.used == lines_per_minute) return false;
    options_.log(warning, text);
    if (++budget.used == lines_per_minute)
        options_.log(warning, "suppressing similar messages for up to a minute; see discovery in /v1/state");
    return true;
}

PerRole<std::int64_t> ScrapeFleet::workers() const {
    PerRole<std::int64_t> count{};
    for (const auto& [id, engine] : engines_) {
        if (engine.member) ++count[engine.member->role];
    }
    return count;
}

std::vector<ScrapeFleet::Stuck> ScrapeFleet::stuck() const {
    std::vector<Stuck> all;
    for (const auto& [id, engine] : engines_) {
        if (engine.stuck && engine.target.state != PodState::terminating) all.push_back(*engine.stuck);
    }
    return all;
}

std::vector<std::string> ScrapeFleet::failures() const {
    constexpr std::size_t max_lines = 50;
    std::vector<std::string> lines;
    for (const Health health : {Health::unknown, Health::down}) {
        for (const auto& [id, engine] : engines_) {
            if (engine.health == health && !engine.starting && lines.size() < max_lines)
                lines.push_back(engine.error);
        }
    }
    return lines;
}

}  // namespace dynaplan::traffic
