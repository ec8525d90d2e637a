#include "traffic/models/history_engines.hpp"

#include <algorithm>
#include <utility>

#include "traffic/history_table.hpp"
#include "traffic/models/history_checks.hpp"
#include "traffic/models/history_latency.hpp"
#include "traffic/models/history_models.hpp"
#include "traffic/models/history_pods.hpp"

namespace dynaplan::traffic {

namespace {

using engines::EngineStep;
using ByServer = FleetReader::ByServer;

// Reads the steps of all roles.
class StepReader {
public:
    StepReader(const FleetReader& reader, engines::EngineHistory& history)
        : reader_{reader}, history_{history} {}

    Result<void> read() {
        for (const Role role : roles_in(reader_.model.has_prefill_role ? Mode::disagg : Mode::agg))
            history_.role[role].steps.resize(static_cast<std::size_t>(reader_.grid.points));
        return read_replicas().and_then([this] { return read_work(); }).and_then([this] {
            return read_prefill_time();
        });
    }
    [[nodiscard]] const std::vector<GridValues>& serving() const { return serving_; }

private:
    enum class Kind : std::uint8_t { counter, gauge };

    // A server's counters may appear only with its first request, but its queue is always there.
    Result<void> read_replicas() {
        std::set<std::string> counters;
        for (const HistoryPage& page : reader_.model.pages)
            counters.insert(page.counters.begin(), page.counters.end());
        for (const std::string& counter : counters) {
            if (auto done = reader_.read(reader_.rate_of(counter, reader_.grid.step), requests_); !done)
                return done;
        }
        const auto waiting = values(Kind::gauge, {"num_requests_waiting", "num_queue_reqs"});
        if (!waiting) return tl::unexpected{waiting.error()};
        add(&EngineStep::requests, requests_);
        add(&EngineStep::waiting, *waiting);

        serving_.resize(reader_.model.replicas);
        std::vector<Role> roles(serving_.size());
        std::vector<std::set<std::pair<std::size_t, std::string>>> ranks(serving_.size());
        for (const ByServer* source : {&*waiting, &std::as_const(requests_)}) {
            for (const auto& [server, own] : *source) {
                GridValues& points = serving_[own.page->replica];
                own.sum.for_each([&](std::size_t point, double) { points.raise(point, 1.0); });
                roles[own.page->replica] = own.page->role;
                if (source != &*waiting && waiting->contains(server)) continue;
                for (const std::string& rank : own.ranks) ranks[own.page->replica].emplace(server, rank);
            }
        }
        PerRole<std::vector<std::size_t>> sizes;
        for (std::size_t i = 0; i < serving_.size(); ++i) {
            if (ranks[i].empty()) continue;
            std::vector<EngineStep>& steps = history_.role[roles[i]].steps;
            serving_[i].for_each([&](std::size_t point, double) { steps[point].replicas += 1.0; });
            sizes[roles[i]].push_back(ranks[i].size());
        }
        for (const Role role : all_roles) {
            std::ranges::sort(sizes[role]);
            if (!sizes[role].empty()) history_.role[role].replica_ranks = sizes[role][sizes[role].size() / 2];
        }
        return {};
    }

    Result<void> read_work() {
        struct Column {
            double EngineStep::*member;
            Kind kind;
            std::vector<const char*> names;
        };
        using enum Kind;
        const std::vector<Column> columns{
            {&EngineStep::prompt_tokens, counter, {"prompt_tokens_total", "request_prompt_tokens_sum"}},
            {&EngineStep::cached_tokens, counter, {"prefix_cache_hits_total", "cached_tokens_total"}},
            {&EngineStep::decodes,
             counter,
             {"inter_token_latency_seconds_count", "time_per_output_token_seconds_count"}},
            {&EngineStep::decoding,
             counter,
             {"inter_token_latency_seconds_sum", "time_per_output_token_seconds_sum"}},
            {&EngineStep::kv_share, gauge, {"kv_cache_usage_perc", "gpu_cache_usage_perc", "token_usage"}}};
        for (const auto& [member, kind, names] : columns) {
            if (auto done = add(member, kind, names); !done) return done;
        }
        // Requests that are not streamed may have no ITL.
        return has_any(Role::decode, &EngineStep::decodes)
                   ? Result<void>{}
                   : add(&EngineStep::decodes, counter,
                         {"generation_tokens_total", "request_generation_tokens_sum"});
    }

    // SGLang has no prefill time, but the TTFT and the time in its queue.
    Result<void> read_prefill_time() {
        const Role role = reader_.model.has_prefill_role ? Role::prefill : Role::decode;
        if (role == Role::decode && has_any(role, &EngineStep::decodes)) return {};
        auto done = add(&EngineStep::prefilling, Kind::counter, {"request_prefill_time_seconds_sum"});
        if (!done || has_any(role, &EngineStep::prefilling)) return done;
        const auto queued = values(Kind::counter, {"queue_time_seconds_sum"});
        if (!queued || queued->empty()) return queued.map([](const ByServer&) {});
        add(&EngineStep::prefilling, *queued, -1.0);
        return add(&EngineStep::prefilling, Kind::counter, {"time_to_first_token_seconds_sum"});
    }

    // Each name is that of other versions or engines. Those after the first are read only if they are needed.
    Result<ByServer> values(Kind kind, const std::vector<const char*>& names) const {
        ByServer found;
        for (const char* name : names) {
            for (const std::string& prefix : reader_.prefixes()) {
                const std::string promql = kind == Kind::counter
                                               ? reader_.rate_of(prefix + name, reader_.grid.step)
                                               : reader_.last_of(prefix + name);
                if (auto done = reader_.read(promql, found); !done) return tl::unexpected{done.error()};
                if (is_complete(found)) return found;
            }
        }
        return found;
    }
    [[nodiscard]] bool is_complete(const ByServer& found) const {
        constexpr double whole_share = 0.99;
        double all = 0.0;
        double covered = 0.0;
        for (const auto& [server, requests] : requests_) {
            const auto own = found.find(server);
            requests.sum.for_each([&](std::size_t point, double rate) {
                all += rate;
                covered += own != found.end() && own->second.sum.has(point) ? rate : 0.0;
            });
        }
        return !found.empty() && covered >= whole_share * all;
    }

    void add(double EngineStep::*member, const ByServer& servers, double factor = 1.0) {
        for (const auto& [server, own] : servers) {
            std::vector<EngineStep>& steps = history_.role[own.page->role].steps;
            own.sum.for_each(
                [&](std::size_t point, double value) { steps[point].*member += factor * value; });
        }
    }
    Result<void> add(double EngineStep::*member, Kind kind, const std::vector<const char*>& names) {
        return values(kind, names).map([&](const ByServer& found) { add(member, found); });
    }
    [[nodiscard]] bool has_any(Role role, double EngineStep::*member) const {
        return std::ranges::any_of(history_.role[role].steps,
                                   [&](const EngineStep& s) { return s.*member > 0.0; });
    }

    const FleetReader& reader_;
    engines::EngineHistory& history_;
    ByServer requests_;
    std::vector<GridValues> serving_;  // by replica
};

// The part of the period in which the model has samples.
wire::HistoryPeriod lifetime_of(const HistoryModel& model, const wire::HistoryPeriod& period) {
    const TimeGrid survey = survey_grid(period);
    wire::HistoryPeriod own{period.end, period.start};
    for (const HistoryPage& page : model.pages) {
        own.start =
            std::min(own.start, survey.time(static_cast<std::int64_t>(page.rates.begin()->first) - 1));
        own.end = std::max(own.end, survey.time(static_cast<std::int64_t>(page.rates.rbegin()->first)));
    }
    return own;
}

// One series may be one engine, or the sum that a collector has made of several.
Result<void> check_for_sums(const HistoryModel& model, engines::EngineHistory& history) {
    constexpr double overfull_share = 1.05;
    const engines::RoleHistory& role = history.role.decode;
    const bool overfull = std::ranges::any_of(role.steps, [&](const EngineStep& s) {
        return s.replicas > 0.0 &&
               s.kv_share > overfull_share * s.replicas * static_cast<double>(role.replica_ranks);
    });
    const std::string remedy = "keep the label pod or instance of each engine in the collector";
    if (model.replica_label.empty() || (overfull && !role.replica_gpus))
        return failure(std::string{overfull ? "the use of its KV cache exceeds 100%, so its series are sums"
                                            : "no label tells its engines apart"} +
                       "; " + remedy + ", or name such a label with --replica-label");
    if (model.replicas == 1 && !role.replica_gpus)
        history.warnings.push_back(
            "it has only one series, and no pod with GPUs; if that is a sum of several engines, " + remedy);
    return {};
}

}  // namespace

Result<engines::EngineHistory> read_engine_history(RangeClient& client, const HistoryQuery& query,
                                                   const HistoryModel& model) {
    FleetReader reader{client, model, (query.matchers.empty() ? "" : query.matchers + ",") + model.matchers,
                       survey_grid(query.period)};
    engines::EngineHistory history{
        .replica_label = model.replica_label, .has_copies = model.has_copies, .warnings = model.warnings};
    const auto scrape_s = check_counter_resets(reader, history.warnings).and_then([&] {
        return measure_scrape_interval(reader);
    });
    if (!scrape_s) return tl::unexpected{scrape_s.error()};
    HistoryQuery own = query;
    own.period = lifetime_of(model, query.period);
    auto table = empty_history_table({.counters = {.requests = *model.pages.front().counters.begin()},
                                      .matchers = reader.matchers,
                                      .scrape_interval = *scrape_s},
                                     own);
    if (!table) return tl::unexpected{table.error()};
    reader.grid = table->grid;
    reader.scrape_s = *scrape_s;
    history.start = table->grid.start;
    history.step_s = table->grid.step;
    StepReader steps{reader, history};
    return read_history_startup(client, table->metrics, *table)
        .and_then([&] {
            history.startup_s = table->fleet.startup_s;
            return steps.read();
        })
        .and_then([&] { return read_history_pods(reader, steps.serving(), history); })
        .and_then([&] { return check_for_sums(model, history); })
        .and_then([&] { return read_history_latencies(reader, history); })
        .map([&] { return std::move(history); });
}

}  // namespace dynaplan::traffic
