#include "app/adapters/live_scrape.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include <spdlog/spdlog.h>
#include <boost/asio/post.hpp>

#include "app/adapters/engine_pools.hpp"
#include "app/adapters/kube_service.hpp"
#include "app/adapters/own_pods.hpp"
#include "app/adapters/router_workers.hpp"
#include "app/adapters/scrape_parts.hpp"
#include "app/adapters/source_parts.hpp"
#include "app/adapters/watched_file.hpp"
#include "app/config/target_file.hpp"
#include "core/plural.hpp"
#include "traffic/replica_scraper.hpp"
#include "traffic/scrape_fleet.hpp"

namespace dynaplan::app {
namespace {

void log_notice_once(const std::string& notice) {
    constexpr std::size_t max_notices = 100;
    static std::set<std::string> logged;  // by all deployments, on the loop's thread
    if (logged.size() < max_notices && logged.insert(notice).second) spdlog::warn("scrape: {}", notice);
}

traffic::ScrapeFleetOptions scrape_fleet_options(const AppConfig& config, const SourceOptions& source) {
    const PlannerConfig& planner = config.planner;
    traffic::ScrapeFleetOptions options;
    options.reader.aggregated = planner.mode == Mode::agg;
    options.reader.capabilities = planner.capabilities;
    for (const Role role : all_roles) {
        for (const auto limit : {&Capabilities::max_num_seqs, &Capabilities::max_num_batched_tokens}) {
            if (config.scrape.implied_limits[role].*limit) (options.reader.capabilities[role].*limit).reset();
        }
    }
    options.reader.input_length = config.scrape.input_length;
    options.engine_silent = planner.policy.engine_silent;
    options.scales_to_zero = std::ranges::all_of(all_roles, [&](Role role) {
        return !has_role(planner.mode, role) || planner.minimum(role) == Replicas{0};
    });
    options.log = [](bool warning, const std::string& text) {
        spdlog::log(warning ? spdlog::level::warn : spdlog::level::info, "scrape: {}", text);
    };
    options.on_notice = log_notice_once;
    options.on_states = source.on_engine_states;
    return options;
}

traffic::TargetOrigin target_origin(const ScrapeEntry& entry) {
    if (entry.url) return traffic::TargetOrigin::url;
    return entry.service || entry.workload ? traffic::TargetOrigin::service : traffic::TargetOrigin::file;
}

// Whoever can register a worker with a router chooses the addresses in its list.
bool gets_scrape_token(const ScrapeEntry& entry) {
    return !entry.workers || entry.trust_workers.value_or(false);
}

Seconds scrape_clock() { return std::chrono::steady_clock::now().time_since_epoch(); }

class ScrapedEngines final : public LiveSources {
public:
    ScrapedEngines(boost::asio::io_context& io, const AppConfig& config, port::EventSink& sink,
                   port::BusCounts& counts, const SourceOptions& source)
        : io_{io},
          config_{config},
          sink_{config, sink},
          fleet_{scrape_fleet_options(config, source), sink_, counts},
          gets_pods_{source.gets_pods},
          pods_{config.kubernetes.poll_interval + Seconds{1.0}} {
        const auto is_shared_router = [](const ScrapeEntry& entry) {
            return entry.workers && entry.pool.empty();
        };
        const bool routed = std::ranges::any_of(config.scrape.targets, is_shared_router);
        for (const ScrapeEntry& entry : config.scrape.targets)
            lists_.push_back({entry, routed && !entry.pool.empty()});
    }

    Result<void> open() {
        const ScrapeConfig& c = config_.scrape;
        auto options = scrape_options(io_, {"scrape", c.tls_ca, c.token_file, "scrape.tls_ca"});
        if (!options) return tl::unexpected{options.error()};
        options_ = std::move(*options);
        options_.interval = std::chrono::round<std::chrono::milliseconds>(c.interval);
        options_.timeout = std::chrono::round<std::chrono::milliseconds>(c.timeout);
        options_without_token_ = options_;
        options_without_token_.token = nullptr;
        for (List& list : lists_) {
            if (const auto opened = open_list(list); !opened)
                return failure("scrape.targets: " + opened.error().message);
        }
        reconcile();
        return {};
    }

    [[nodiscard]] std::string bus() const override { return "scrape"; }
    [[nodiscard]] runtime::DiscoveryView discovery() const override {
        runtime::DiscoveryView view;
        view.backend = "scrape";
        view.workers = fleet_.workers();
        view.model = fleet_.model();
        for (const auto& engine : fleet_.stuck())
            view.stuck.push_back({engine.role, engine.worker_id, engine.still_for});
        for (const List& list : lists_) {
            if (!list.warning.empty()) view.remarks.push_back(list.warning);
        }
        std::ranges::move(fleet_.failures(), std::back_inserter(view.remarks));
        view.remarks.insert(view.remarks.end(), skipped_.begin(), skipped_.end());
        for (const List& list : lists_) {
            view.stale = view.stale || !list.read || !list.error.empty();
            if (view.reason.empty()) view.reason = list.error;
        }
        return view;
    }
    // Targets do not depend on Dynamo namespaces, and no thread has to be joined.
    void set_namespaces(const std::vector<std::string>&) override {}
    void prepare_to_end() override {}

    void set_pods(const port::ModelPods& pods) override {
        const bool changed = pods_.take(pods);
        for (List& list : lists_) {
            if (list.entry.service)
                warn(list, pods_.check_service(*list.entry.service, list.targets, scrape_clock()));
            if (list.entry.workload && changed) take_pods(list);
        }
        if (changed) reconcile();
    }

private:
    using Targets = std::vector<port::ScrapeTarget>;
    struct List {
        ScrapeEntry entry;
        bool only_names_pool = false;  // a router's list says which of its engines serve
        Targets targets{};
        bool read = false;
        std::string error{};
        std::string content{};    // of a file, as last accepted
        std::string warning{};    // about pods that are left out
        bool hides_load = false;  // of a replica that is left out
        traffic::KnownPlace known_place{};
        std::set<std::string> undecided_leaders{};  // as in discovery::PodTargets
        std::set<std::string> ranked_leaders{};
    };
    struct Scraped {
        port::ScrapeTarget target;
        traffic::TargetOrigin origin{};
        bool gets_token = true;
        traffic::KnownPlace* known_place = nullptr;  // of its list
        std::unique_ptr<traffic::ReplicaScraper> scraper{};
    };

    Result<void> open_list(List& list) {
        if (const auto& file = list.entry.file) {
            watches_.push_back(
                watch_file(io_, *file, [this, &list, path = *file](const Result<std::string>& content) {
                    take_list(list, file_targets(path, content, list.content));
                    if (list.error.empty()) list.content = *content;
                }));
        } else if (list.entry.workload) {
            if (!gets_pods_)
                return failure("only serve finds the pods of a workload; name a service or the URLs instead");
        } else if (!list.entry.url) {
            const auto take = [this, &list](const Result<Targets>& targets) { take_list(list, targets); };
            const auto has_drained = [this](const std::string& id) {
                return fleet_.has_drained(id, scrape_clock());
            };
            auto watch = list.entry.service ? watch_service(io_, config_, list.entry, take)
                                            : watch_workers(io_, config_, list.entry, has_drained, take);
            if (!watch) return tl::unexpected{watch.error()};
            watches_.push_back(std::move(*watch));
        } else {
            auto target = fixed_target(list.entry);
            if (!target) return tl::unexpected{target.error()};
            list.targets.push_back(std::move(*target));
            list.read = true;
        }
        return {};
    }

    void take_pods(List& list) {
        const std::vector<wire::Pod>* pods = pods_.of(list.entry);
        if (pods == nullptr)
            return reject_list(
                list,
                "the pods of " + list.entry.workload.value_or("") +
                    " are unknown; if the API server is up, allow list and watch on pods, or name a service");
        discovery::TargetOptions options = target_options(list.entry);
        options.ranked_leaders = list.ranked_leaders;
        const discovery::PodTargets found = discovery::pod_targets(*pods, options);
        list.undecided_leaders = found.undecided_leaders;
        std::erase_if(list.ranked_leaders,
                      [&](const auto& pod) { return !found.undecided_leaders.contains(pod); });
        warn(list, found.problem);
        list.hides_load = found.hides_load;
        take_list(list, found.targets);
    }

    // True if the page is only the first part of its replica's. The workers are then scraped from the loop's
    // next turn on, because a scraper cannot be replaced in its own callback.
    bool reveals_workers(const std::string& pod, const std::string& page) {
        for (List& list : lists_) {
            if (!list.undecided_leaders.contains(pod) || list.ranked_leaders.contains(pod) ||
                !wire::has_sglang_ranks(page))
                continue;
            list.ranked_leaders.insert(pod);
            boost::asio::post(io_, [this, &list, alive = std::weak_ptr{alive_}] {
                if (!alive.expired()) take_pods(list);
            });
            return true;
        }
        return false;
    }

    static void warn(List& list, const std::string& warning) {
        if (std::exchange(list.warning, warning).empty() && !warning.empty())
            spdlog::warn("scrape: {}", warning);
    }

    // The pods of a Service wait until it is known which of them are the model's own.
    [[nodiscard]] bool awaits_pods(const List& list) const {
        return list.entry.service && gets_pods_ && !pods_.told();
    }
    [[nodiscard]] bool is_left_out(const List& list, const port::ScrapeTarget& target) const {
        return awaits_pods(list) || (list.entry.service && pods_.is_foreign(target));
    }

    void take_list(List& list, const Result<Targets>& targets) {
        if (!targets) return reject_list(list, targets.error().message);
        const std::string name =
            list.entry.service
                ? "Service " + *list.entry.service
                : list.entry.file.value_or(list.entry.workers.value_or(list.entry.workload.value_or("")));
        std::size_t total = 0;
        for (const List& other : lists_) {
            if (other.only_names_pool != list.only_names_pool) continue;
            for (const port::ScrapeTarget& target : &other == &list ? *targets : other.targets)
                total += 1 + target.more_urls.size();
        }
        if (total > max_scrape_targets)
            return reject_list(list, name + ": " + std::to_string(total) +
                                         " targets in total exceed the limit of " +
                                         std::to_string(max_scrape_targets));
        if (!list.read || !list.error.empty() || list.targets.size() != targets->size())
            spdlog::info("scrape: {} lists {}", name, pluralized(targets->size(), "target"));
        list.targets = *targets;
        list.read = true;
        list.error.clear();
        reconcile();
    }

    void reject_list(List& list, const std::string& error) {
        if (std::exchange(list.error, error) != error)
            spdlog::warn("scrape: {}; {}", error,
                         list.read ? "keeping the previous targets" : "waiting for a valid list");
        publish_lists();
    }

    void publish_lists() {
        fleet_.listed(
            std::ranges::all_of(lists_, [this](const List& list) { return list.read && !awaits_pods(list); }),
            engine_skipped_ || std::ranges::any_of(lists_, [](const List& list) {
                return !list.error.empty() || list.hides_load;
            }));
    }

    void skip(const port::ScrapeTarget& target, const std::string& reason) {
        constexpr std::size_t max_remarks = 20;
        if (skipped_.size() < max_remarks) skipped_.insert("skipping " + target.url + ": " + reason);
    }

    void skip_engine(const port::ScrapeTarget& target, const std::string& reason) {
        engine_skipped_ = true;
        skip(target, reason + "; scale-down is blocked until then");
    }

    struct Claim {
        std::optional<Role> role;        // of the first pool
        std::vector<std::string> pools;  // in the order of the configuration
    };
    using Claims = std::map<std::string, Claim>;  // by URL

    [[nodiscard]] Claims pool_claims() const {
        Claims claims;
        const auto add = [&claims](const std::string& url, const ScrapeEntry& entry) {
            Claim& claim = claims.try_emplace(url, Claim{entry.role, {}}).first->second;
            if (std::ranges::count(claim.pools, entry.pool) == 0) claim.pools.push_back(entry.pool);
        };
        for (const List& list : lists_) {
            if (list.entry.pool.empty()) continue;
            for (const port::ScrapeTarget& target : list.targets) {
                add(target.url, list.entry);
                for (const port::PagePlace& place : target.places) add(place.urls.front(), list.entry);
            }
        }
        return claims;
    }

    // By worker ID. Of conflicting targets, the first one wins.
    std::map<std::string, Scraped> merge_lists(const Claims& claims) {
        const Mode mode = config_.planner.mode;
        std::map<std::string, Scraped> merged;
        std::set<std::string> urls;
        for (List& list : lists_) {
            if (list.only_names_pool) continue;
            for (port::ScrapeTarget target : list.targets) {
                if (is_left_out(list, target)) continue;
                target.probed = !pods_.lacks_probe(target.worker_id);
                const auto claim = claims.find(target.url);
                if (claim != claims.end()) target.role = claim->second.role;
                target.role = role_of(target.role ? target.role : list.entry.role, mode);
                if (target.role && !has_role(mode, *target.role)) {
                    skip(target, "mode " + std::string{to_string(mode)} + " has no role " +
                                     std::string{to_string(*target.role)});
                } else if (target.state == port::PodState::ready && !urls.insert(target.url).second) {
                    skip(target, "it repeats an earlier target");
                } else if (merged
                               .emplace(target.worker_id,
                                        Scraped{target, target_origin(list.entry),
                                                gets_scrape_token(list.entry), &list.known_place})
                               .first->second.target.url != target.url) {
                    skip_engine(target,
                                "another target has the ID " + target.worker_id + "; set a unique worker_id");
                }
            }
        }
        return merged;
    }

    void reconcile() {
        const std::set<std::string> logged = std::exchange(skipped_, {});
        engine_skipped_ = false;
        const Claims claims = pool_claims();
        std::map<std::string, Scraped> wanted = merge_lists(claims);
        std::erase_if(scraped_, [&](const auto& entry) {
            const auto found = wanted.find(entry.first);
            if (found != wanted.end() && found->second.target.url == entry.second.target.url &&
                found->second.target.more_urls == entry.second.target.more_urls &&
                found->second.target.places == entry.second.target.places &&
                found->second.gets_token == entry.second.gets_token &&
                found->second.target.role == entry.second.target.role)
                return false;
            fleet_.remove(entry.first);
            return true;
        });
        for (auto& [id, engine] : wanted) {
            if (const auto running = scraped_.find(id); running != scraped_.end()) {
                running->second.scraper->set_state(engine.target.state);
                fleet_.set_state(id, engine.target.state);
            } else {
                start(std::move(engine));
            }
        }
        for (const auto& [id, engine] : scraped_) {
            if (const auto claim = claims.find(engine.target.url); claim != claims.end())
                fleet_.set_pools(id, claim->second.pools);
        }
        publish_lists();
        for (const std::string& remark : skipped_) {
            if (!logged.contains(remark)) spdlog::warn("scrape: {}", remark);
        }
    }

    void start(Scraped engine) {
        const std::string id = engine.target.worker_id;
        traffic::ReplicaScraper::Callbacks callbacks{
            [this, id](std::size_t page, traffic::ScrapeResult result, const std::string& text) {
                if (result == traffic::ScrapeResult::ok && reveals_workers(id, text)) return true;
                return fleet_.take(id, result, text, scrape_clock(), page);
            },
            [this](const port::ScrapeTarget& target) {
                spdlog::info("scrape: found the metrics of {} at {}", target.worker_id, target.url);
                fleet_.move(target);
            }};
        engine.scraper = std::make_unique<traffic::ReplicaScraper>(
            io_, engine.target, engine.gets_token ? options_ : options_without_token_, *engine.known_place,
            std::move(callbacks));
        if (const auto started = engine.scraper->start(); !started)
            return skip_engine(engine.target, started.error().message + "; correct the target");
        fleet_.add(engine.scraper->target(), engine.origin);
        scraped_.emplace(id, std::move(engine));
    }

    boost::asio::io_context& io_;
    const AppConfig& config_;
    traffic::ScrapeLoopOptions options_;
    traffic::ScrapeLoopOptions options_without_token_;
    PoolLimits sink_;
    traffic::ScrapeFleet fleet_;
    bool gets_pods_;
    OwnPods pods_;
    std::vector<List> lists_;  // never resized: the watches refer to its elements
    std::map<std::string, Scraped> scraped_;
    std::set<std::string> skipped_;
    bool engine_skipped_ = false;  // a listed engine is not scraped, so its load is unknown
    std::vector<std::shared_ptr<void>> watches_;
    std::shared_ptr<int> alive_ = std::make_shared<int>();
};

}  // namespace

Result<std::unique_ptr<LiveSources>> open_scraped_engines(boost::asio::io_context& io,
                                                          const AppConfig& config, port::EventSink& sink,
                                                          port::BusCounts& counts,
                                                          const SourceOptions& source) {
    auto engines = std::make_unique<ScrapedEngines>(io, config, sink, counts, source);
    if (const auto opened = engines->open(); !opened) return tl::unexpected{opened.error()};
    return std::unique_ptr<LiveSources>{std::move(engines)};
}

}  // namespace dynaplan::app
