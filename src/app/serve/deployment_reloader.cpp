#include "app/serve/deployment_reloader.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <spdlog/spdlog.h>
#include <boost/algorithm/string/join.hpp>
#include <boost/asio/post.hpp>

#include "app/adapters/watched_file.hpp"
#include "app/config/config_workloads.hpp"
#include "app/serve/serve_folders.hpp"

namespace dynaplan::app {
namespace {

// A refused entry may only wait for its workload, a permission or a mounted file.
constexpr std::chrono::seconds retry_interval{5};
// A stopped deployment writes its last report meanwhile.
constexpr std::chrono::seconds linger_time{2};
// Changes of workloads within this time share one reload.
constexpr std::chrono::milliseconds discovery_interval{500};

auto find_served(std::vector<std::unique_ptr<ServedDeployment>>& deployments, const std::string& name) {
    return std::ranges::find(deployments, name, &ServedDeployment::name);
}

LoadedConfig completed(LoadedConfig loaded, const GraphFacts& facts) {
    if (facts) facts->give_to(loaded);
    drop_unwritable_defaults(loaded);
    return loaded;
}

void warn_of_process_settings(const LoadedConfig& before, const LoadedConfig& after) {
    const std::string names = boost::algorithm::join(changed_settings(before, after).of_process, ", ");
    if (!names.empty()) spdlog::warn("configuration: changing {} requires a restart", names);
}

void warn_of_rename(const LoadedConfig& removed, const std::vector<LoadedConfig>& list) {
    const std::vector<std::string> fleets = scaled_objects(removed.config);
    for (const LoadedConfig& other : list) {
        const std::vector<std::string> taken = scaled_objects(other.config);
        const auto same = std::ranges::find_first_of(taken, fleets);
        const std::optional<std::string>& journal = removed.config.journal.dir;
        if (same == taken.end() || !journal || journal == other.config.journal.dir) continue;
        spdlog::warn(
            "{}: takes over {} from {} with its replicas, but not with what was learned; if it was renamed, "
            "set its journal.dir to {}",
            name_of(other), *same, name_of(removed), *journal);
    }
}

}  // namespace

DeploymentReloader::DeploymentReloader(Parts parts, ConfigRequest request, std::vector<LoadedConfig> listed,
                                       const std::optional<DeploymentShare>& budget)
    : parts_{std::move(parts)},
      request_{std::move(request)},
      listed_{std::move(listed)},
      file_budget_{budget},
      budget_{budget},
      retry_{parts_.io} {}

void DeploymentReloader::watch() {
    if (parts_.discovery != nullptr) {
        discovery_ticker_.emplace(parts_.io, discovery_interval, [this] {
            if (steps_ == 0 && parts_.discovery->poll(parts_.deployments)) reload();
        });
    }
    if (!request_.config || !read_watched_file(*request_.config)) return;  // inline JSON, or a pipe
    watch_ = watch_file(parts_.io, *request_.config, [this](const Result<std::string>&) {
        failed_.clear();
        reload();
    });
}

void DeploymentReloader::reload_all() {
    all_ = true;
    failed_.clear();
    problems_.clear();
    reload();
}

void DeploymentReloader::quiet() {
    stopping_ = true;
    watch_.reset();
    discovery_ticker_.reset();
    retry_.cancel();
}

void DeploymentReloader::reload() {
    again_ = steps_ > 0;
    if (again_ || stopping_) return;
    ++steps_;
    const bool all = std::exchange(all_, false);
    ReviewRequest request{request_, listed_, all ? std::nullopt : file_budget_,
                          failed_,  false,   parts_.last_good};
    const runtime::GpuBudgets in_force = parts_.budget.budgets();
    DeploymentShare& budget = request.budget.emplace(budget_.value_or(DeploymentShare{}));
    budget.most_gpus = in_force.max;
    budget.least_gpus = in_force.min;
    set_budget(request.running, budget);
    std::function<DeploymentReview(ReviewRequest)> run = review_deployments;
    if (parts_.discovery != nullptr) run = parts_.discovery->prepare_review();
    boost::asio::post(worker_, [this, all, run, request = std::move(request)] {
        boost::asio::post(parts_.io, [this, all, review = run(request)]() mutable {
            if (stopping_) return;
            apply(std::move(review), all);
            finish_step();
        });
    });
}

void DeploymentReloader::report(const AcceptedDeployments& accepted) {
    if (std::exchange(problems_, accepted.problems) != accepted.problems) {
        for (const std::string& problem : problems_) spdlog::error("configuration: {}", problem);
    }
    const Refusals before = std::exchange(parts_.refused, accepted.refused);
    for (const auto& [name, cause] : accepted.refused) {
        if (const auto known = before.find(name); known != before.end() && known->second == cause) continue;
        const bool runs = find_deployment(accepted.list, name) != nullptr;
        spdlog::error("configuration: refused {}: {}{}", name, cause,
                      runs ? "; keeping its previous config" : "");
    }
}

void DeploymentReloader::apply(DeploymentReview review, bool all) {
    if (review.unreadable) review.accepted.refused = parts_.refused;
    report(review.accepted);
    if (review.file_budget) file_budget_ = review.file_budget;
    budget_ = review.budget;
    if (parts_.discovery != nullptr) parts_.discovery->take(review);
    const std::vector<LoadedConfig> before = std::exchange(listed_, std::move(review.accepted.list));
    std::vector<std::unique_ptr<ServedDeployment>> stopping;
    for (const LoadedConfig& old : before) {
        if (find_deployment(listed_, name_of(old)) != nullptr) continue;
        spdlog::warn("{}: removed; it keeps its replicas and its stored data, and leaves the shared budget",
                     name_of(old));
        warn_of_rename(old, listed_);
        stop(name_of(old), stopping);
    }
    for (const LoadedConfig& one : listed_) {
        const std::string name = name_of(one);
        const LoadedConfig* old = find_deployment(before, name);
        const auto found = review.to_start.find(name);
        if (found == review.to_start.end()) {
            if (old != nullptr) update(*old, one, all && !parts_.refused.contains(name));
            continue;
        }
        Start& next = starts_.emplace_back(Start{{one, found->second}, {}});
        if (old == nullptr) continue;
        spdlog::info("{}: restarting its planner for {}", name,
                     boost::algorithm::join(changed_settings(*old, one).of_deployment, ", "));
        // The previous workloads of a discovered model may have lost their label.
        if (!is_discovered(one) && !is_discovered(*old))
            next.previous = Version{*old, (*find_served(parts_.deployments, name))->facts()};
        stop(name, stopping);
    }
    if (!before.empty() && !listed_.empty()) warn_of_process_settings(before.front(), listed_.front());
    parts_.budget.reconfigure(listed_);
    if (listed_.empty() && budget_) (void)parts_.budget.change({budget_->least_gpus, budget_->most_gpus});
    for (auto& deployment : stopping) release(std::move(deployment));
}

void DeploymentReloader::update(const LoadedConfig& before, const LoadedConfig& after, bool all) {
    ServedDeployment& deployment = **find_served(parts_.deployments, name_of(after));
    deployment.resize_journal(after.config.journal);
    if (all || !changed_settings(before, after).while_running.empty()) (void)deployment.reload(after);
}

void DeploymentReloader::stop(const std::string& name,
                              std::vector<std::unique_ptr<ServedDeployment>>& stopping) {
    const auto found = find_served(parts_.deployments, name);
    (*found)->on_change = nullptr;
    (*found)->end_sources_in_the_background();
    (*found)->quiet();
    stopping.push_back(std::move(*found));
    parts_.deployments.erase(found);
}

void DeploymentReloader::release(std::unique_ptr<ServedDeployment> deployment) {
    ++steps_;
    const auto stopped =
        stopped_.insert(stopped_.end(), Stopped{std::move(deployment), boost::asio::steady_timer{parts_.io}});
    stopped->deployment->stop_store([this, stopped] {
        stopped->deployment->begin_to_finish();
        stopped->deployment->release_journal();
        destroy_later(stopped);
        finish_step();
    });
}

void DeploymentReloader::destroy_later(std::list<Stopped>::iterator stopped) {
    stopped->linger.expires_after(linger_time);
    stopped->linger.async_wait([this, stopped](const boost::system::error_code& error) {
        if (error) return;
        if (stopped->deployment->store_hangs()) return destroy_later(stopped);
        stopped->deployment->finish_report(std::chrono::steady_clock::now());
        stopped_.erase(stopped);
    });
}

void DeploymentReloader::prepare(Start next) {
    ++steps_;
    boost::asio::post(worker_, [this, next = std::move(next)] {
        const auto made = std::make_shared<Result<Prepared>>(
            prepared(completed(next.wanted.given, next.wanted.facts).config));
        boost::asio::post(parts_.io, [this, next, made] {
            if (stopping_) return;
            start(next, std::move(*made));
            finish_step();
        });
    });
}

Result<DeploymentReloader::Prepared> DeploymentReloader::prepared(const AppConfig& config) {
    auto denial = check_lease(config);
    if (!denial) return tl::unexpected{denial.error()};
    auto planner = prepare_planner(config);
    if (!planner) return tl::unexpected{planner.error()};
    return Prepared{std::move(*planner), std::move(*denial)};
}

void DeploymentReloader::start(const Start& next, Result<Prepared> made) {
    const auto& [given, facts] = next.wanted;
    const std::string name = name_of(given);
    auto opened =
        made ? parts_.open(completed(given, facts), std::move(made->planner), facts, made->lease_denial)
             : tl::unexpected{made.error()};
    if (opened) {
        ServedDeployment& deployment = *parts_.deployments.emplace_back(std::move(*opened));
        deployment.added_late = true;
        again_ = again_ || parts_.last_good.has_value();  // the file may now be in force as a whole
        parts_.budget.follow(listed_);
        std::ranges::sort(parts_.deployments, {},
                          [this](const auto& d) { return parts_.budget.seat_of(d->name()); });
        spdlog::info("{}: started", name);
        return deployment.start();
    }
    if (is_discovered(given)) {
        parts_.discovery->failed_to_start(name, opened.error().message);
    } else {
        spdlog::error("configuration: refused {}: {}", name, opened.error().message);
        parts_.refused[name] = failed_[name] = opened.error().message;
    }
    const auto listed = std::ranges::find(listed_, name, name_of);
    if (next.previous) *listed = next.previous->given;
    // Another entry may have taken its workload or its store in the same reload.
    const std::string conflict = next.previous ? conflict_under(listed_, DeploymentShare{}) : "";
    if (!conflict.empty())
        spdlog::error("{}: stopped, because its previous config cannot run either: {}", name, conflict);
    if (next.previous && conflict.empty()) {
        prepare({*next.previous, {}});
    } else {
        listed_.erase(listed);
    }
    parts_.budget.follow(listed_);
}

void DeploymentReloader::finish_step() {
    if (--steps_ > 0 || stopping_) return;
    for (Start& next : std::exchange(starts_, {})) prepare(std::move(next));
    if (steps_ > 0) return;
    if (again_) return reload();
    if (parts_.refused.size() <= failed_.size()) return;
    retry_.expires_after(retry_interval);
    retry_.async_wait([this](const boost::system::error_code& error) {
        if (!error) reload();
    });
}

}  // namespace dynaplan::app
