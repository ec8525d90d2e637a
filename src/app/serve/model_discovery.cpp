#include "app/serve/model_discovery.hpp"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <spdlog/spdlog.h>

#include "app/adapters/jitter.hpp"
#include "app/adapters/kube/kube_access.hpp"
#include "app/input/files.hpp"
#include "port/posix_disk.hpp"
#include "wire/base/json_nearest.hpp"

namespace dynaplan::app {
namespace {

constexpr std::chrono::seconds outage_retry{5};
// A model that failed its check may only lack a permission.
constexpr std::chrono::seconds failure_retry{60};
// Enough to list the pods and scrape them a few times.
constexpr std::chrono::seconds engine_search_time{8};
// The API server deletes an Event after an hour, so a warning that still applies is written again.
constexpr std::chrono::minutes warning_repeat{55};
// For each poll, so that a thousand refusals do not flood the API server.
constexpr std::size_t events_at_once = 10;

}  // namespace

// What only the reviewing thread uses.
struct ModelDiscovery::Reviewer {
    ModelDefaults defaults;  // the last valid ones
    std::string home;
    std::optional<std::string> path{};  // of the accepted annotations
    std::string stored{};
    ModelReview models{};
    std::vector<LoadedConfig> file{};  // its entries, when it could last be read
    Clock::time_point failures_expire{};

    DeploymentReview review(ReviewRequest request, std::vector<wire::ManagedWorkload> workloads,
                            bool has_read_all) {
        const auto first_discovered = std::ranges::find_if(request.running, is_discovered);
        const std::vector<LoadedConfig> running{first_discovered, request.running.end()};
        request.running.erase(first_discovered, request.running.end());
        request.config.other_deployments = std::ssize(running);
        request.discovers = true;
        DeploymentReview review = review_deployments(request);
        if (!review.unreadable) file = std::move(review.file);
        if (review.defaults) take_defaults(*review.defaults, review.accepted.problems);
        defaults.loaded.share = review.budget;
        if (Clock::now() >= failures_expire) {
            models.forget_failures();
            failures_expire = Clock::now() + failure_retry;
        }
        std::vector<std::pair<LoadedConfig, GraphFacts>> checked;
        const auto check = [&](LoadedConfig& entry) {
            CheckedEntry found = check_entry(entry, request.config.environment, false);
            if (entry.ok()) checked.emplace_back(entry, std::move(found.facts));
            return found.answered;
        };
        ModelReview::Outcome outcome =
            models.review({request.config, defaults, home, std::move(workloads), has_read_all,
                           review.accepted.list, file, running, check});
        for (auto& [entry, facts] : checked) {
            const LoadedConfig* taken = find_deployment(outcome.list, name_of(entry));
            if (taken != nullptr && changed_settings(*taken, entry).of_deployment.empty())
                review.to_start[name_of(entry)] = std::move(facts);
        }
        review.accepted.list = std::move(outcome.list);
        review.verdicts = std::move(outcome.verdicts);
        if (outcome.needs_retry || models.has_failures())
            review.retry_after = outcome.needs_retry ? outage_retry : failure_retry;
        store();
        return review;
    }

    void take_defaults(const ModelDefaults& next, std::vector<std::string>& problems) {
        const std::vector<std::string> changed = changed_settings(defaults.loaded, next.loaded).of_process;
        if (!changed.empty())
            return problems.push_back("changing " + changed.front() + " requires a restart");
        defaults = next;
    }

    void store() {
        const std::string text = wire::accepted_workloads_json(models.accepted());
        if (!path || std::exchange(stored, text) == text) return;
        if (const auto written = write_whole(*path, text); !written)
            spdlog::warn("discovery: {}; after a restart, a model with wrong annotations is not scaled",
                         written.error().message);
    }
};

Result<std::unique_ptr<ModelDiscovery>> ModelDiscovery::open(boost::asio::io_context& io,
                                                             const ModelDefaults& defaults,
                                                             const Environment& environment) {
    const AppConfig& config = defaults.loaded.config;
    const auto access = kube_access(config.kubernetes, environment);
    if (!access) return tl::unexpected{access.error()};
    auto client = net::KubeClient::create(io, *access, kube_client_options(config.kubernetes));
    if (!client) return failure("kubernetes: " + client.error().message);
    return std::make_unique<ModelDiscovery>(io, defaults, std::move(*client),
                                            kube_namespace(config, *access));
}

ModelDiscovery::ModelDiscovery(boost::asio::io_context& io, const ModelDefaults& defaults,
                               net::KubeClient client, std::string home)
    : client_{std::move(client)},
      watch_{io, client_, defaults.loaded.config.kubernetes.discover_namespaces, random_part},
      events_{client_, defaults.loaded.config.deployment.pod_name.value_or(""),
              [](const std::string& warning) { spdlog::warn("discovery: {}", warning); }},
      reviewer_{std::make_shared<Reviewer>(Reviewer{defaults, std::move(home)})} {
    constexpr std::size_t stored_bytes_max = std::size_t{64} << 20U;
    const std::optional<std::string> folder = defaults.share().journal_dir;
    if (!folder) return;
    reviewer_->path = *folder + "/_annotations.json";
    if (port::read_file(*reviewer_->path, stored_bytes_max, reviewer_->stored) == ENOENT) return;
    const std::vector<wire::ManagedWorkload> accepted = wire::parse_accepted_workloads(reviewer_->stored);
    if (accepted.empty() && reviewer_->stored != wire::accepted_workloads_json({}))
        spdlog::warn(
            "discovery: {} is unreadable and will be replaced; a model with wrong annotations is not scaled "
            "until you correct them",
            *reviewer_->path);
    reviewer_->models = ModelReview{accepted};
}

std::function<DeploymentReview(ReviewRequest)> ModelDiscovery::prepare_review() {
    std::vector<wire::ManagedWorkload> workloads;
    if (has_snapshot_) workloads = watch_.workloads();
    const std::set<std::string> known = std::exchange(with_engine_, {});
    for (wire::ManagedWorkload& workload : workloads) {
        workload.has_engine = known.contains(workload.uid);
        if (workload.has_engine) with_engine_.insert(workload.uid);
    }
    return [reviewer = reviewer_, workloads = std::move(workloads),
            has_read_all = has_snapshot_ && watch_.has_read_all()](ReviewRequest request) {
        return reviewer->review(std::move(request), workloads, has_read_all);
    };
}

void ModelDiscovery::take(const DeploymentReview& review) {
    verdicts_ = review.verdicts;
    retry_at_ = review.retry_after ? std::optional{Clock::now() + *review.retry_after} : std::nullopt;
    running_.clear();
    for (const LoadedConfig& entry : review.accepted.list) {
        if (is_discovered(entry)) running_.insert(name_of(entry));
    }
    std::erase_if(searching_, [this](const auto& entry) { return !running_.contains(entry.first); });
    std::erase_if(told_, [this](const auto& entry) { return watch_.find(entry.first) == nullptr; });
}

void ModelDiscovery::failed_to_start(const std::string& name, const std::string& cause) {
    ModelVerdict& verdict = verdicts_[name];
    verdict = {verdict.workloads, "Refused",
               "Dynaplan cannot start the model " + name + ", and will retry: " + cause};
    running_.erase(name);
    retry_at_ = Clock::now() + outage_retry;
}

bool ModelDiscovery::find_engines(const Deployments& deployments) {
    bool found = false;
    for (const auto& deployment : deployments) {
        const auto verdict = verdicts_.find(deployment->name());
        if (verdict == verdicts_.end() || !verdict->second.awaits_engine) continue;
        if (!deployment->metric_sources().bus.connected) continue;
        for (const std::string& key : verdict->second.workloads) {
            const auto* object = watch_.find(key);
            if (object != nullptr && with_engine_.insert(object->workload.uid).second) found = true;
        }
    }
    return found;
}

bool ModelDiscovery::poll(const Deployments& deployments) {
    const std::vector<std::string> problems = watch_.problems();
    if (std::exchange(logged_problems_, problems).size() < problems.size()) {
        for (const std::string& problem : problems) spdlog::warn("discovery: {}", problem);
    }
    const bool found_engines = find_engines(deployments);
    // The models that run come first, so that one team's refusals do not delay the answers to another.
    for (const bool runs : {true, false}) {
        for (const auto& [name, verdict] : verdicts_) {
            if (!found_engines && running_.contains(name) == runs) announce(name, verdict);
        }
    }
    const bool changed = watch_.take_change();
    has_snapshot_ = has_snapshot_ || changed;
    return changed || found_engines || (retry_at_ && Clock::now() >= *retry_at_);
}

void ModelDiscovery::announce(const std::string& name, const ModelVerdict& verdict) {
    constexpr std::size_t longest_message = 900;  // an Event's message has at most 1 KiB
    const Clock::time_point now = Clock::now();
    if (verdict.reason == "NoEngine" &&
        now < searching_.emplace(name, now).first->second + engine_search_time)
        return;
    for (const std::string& key : verdict.workloads) {
        const auto* object = watch_.find(key);
        if (object == nullptr || events_.queued() >= events_at_once) continue;
        Told& told = told_[key];
        const bool is_new = told.message != verdict.message;
        if (!is_new && (!verdict.is_warning() || now < told.at + warning_repeat)) continue;
        told = {verdict.message, object->version, told.version == object->version ? told.count + 1 : 0, now};
        const std::string message = wire::printable_ascii(verdict.message.substr(0, longest_message));
        if (is_new)
            spdlog::log(verdict.is_warning() ? spdlog::level::warn : spdlog::level::info, "discovery: {}: {}",
                        key, message);
        // Every replica of the planner arrives at the same number, so the API server keeps one Event.
        const std::size_t number =
            std::hash<std::string>{}(told.version + '/' + std::to_string(told.count) + message);
        events_.record({object->reference, verdict.reason, verdict.is_warning(), message, number}, now,
                       std::chrono::system_clock::now());
    }
}

std::vector<std::string> ModelDiscovery::warnings(const std::string& name) const {
    constexpr std::size_t most_lines = 20;
    if (!name.empty()) {
        const auto found = verdicts_.find(name);
        if (!running_.contains(name) || found == verdicts_.end()) return {};
        const ModelVerdict& verdict = found->second;
        return verdict.is_warning() || verdict.has_autoscaler ? std::vector{verdict.message}
                                                              : std::vector<std::string>{};
    }
    std::vector<std::string> lines = watch_.problems();
    std::size_t refused = 0;
    for (const auto& [model, verdict] : verdicts_) {
        if (verdict.is_warning() && !running_.contains(model) && ++refused <= most_lines)
            lines.push_back(model + ": " + verdict.message);
    }
    if (refused > most_lines)
        lines.push_back(std::to_string(refused) + " labelled models are refused in all; see their Events");
    return lines;
}

}  // namespace dynaplan::app
