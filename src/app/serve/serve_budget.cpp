#include "app/serve/serve_budget.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <spdlog/spdlog.h>
#include <boost/asio/post.hpp>

#include "app/version.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

namespace {

constexpr std::chrono::milliseconds journal_stop_bound{500};

// A journal of a budget is known by how this begins (replay/budget_player.hpp).
std::string header_of(const budget::ArbiterConfig& config) {
    std::string text;
    wire::JsonWriter w{text};
    w.begin_object().key("shared_budget").begin_object();
    w.member("max_gpu_budget", config.most.count()).member("min_gpu_budget", config.least.count());
    w.key("deployments").begin_array();
    for (const std::string& name : config.names) w.value(name);
    w.end_array().end_object().end_object();
    return text;
}

}  // namespace

Result<void> ServeBudget::open(const LoadedDeployments& loaded) {
    budget::ArbiterConfig config;
    std::vector<runtime::SharedBudget::Member> members;
    for (std::size_t i = 0; i < deployments_.size(); ++i) {
        const DeploymentShare& share = *loaded.list[i].share;
        config.names.push_back(share.name);
        config.minimum.emplace_back(minimum_gpus(loaded.list[i].config.planner));
        config.most = Gpus{share.most_gpus};
        config.least = Gpus{share.least_gpus};
        deployments_[i]->api().control().share_budget();
        const auto own = share.own_most_gpus;
        members.push_back(
            {deployments_[i]->service(), share.weight, own ? std::optional{Gpus{*own}} : std::nullopt});
    }
    auto arbiter = budget::Arbiter::create(std::move(config));
    if (!arbiter) return tl::unexpected{arbiter.error()};
    runtime::SharedBudget::Parts parts{
        clock_, [this](std::function<void()> task) { boost::asio::post(io_, std::move(task)); },
        [this](const budget::Call& call, const std::vector<std::string>& lines) {
            if (folder_) folder_->append_call(call.at, budget::bytes_of(call), lines);
        }};
    shared_.emplace(std::move(*arbiter), std::move(members), std::move(parts));
    if (auto opened = open_journal(loaded); !opened) return opened;
    for (std::size_t i = 0; i < deployments_.size(); ++i) deployments_[i]->on_change = [this, i] { look(i); };
    arm();
    return {};
}

Result<void> ServeBudget::open_journal(const LoadedDeployments& loaded) {
    const LoadedConfig& first = loaded.list.front();
    if (!first.share->journal_dir) return {};
    constexpr unsigned mb = 20;
    observe::JournalFolderOptions options;
    options.folder = *first.share->journal_dir + "/_budget";
    options.segment_bytes = std::uint64_t{16} << mb;
    options.segment_age = first.config.journal.segment_age;
    options.kept_bytes = std::uint64_t{256} << mb;
    options.buffer_bytes = std::size_t{1} << mb;
    options.program_version = std::string{program_version};
    options.checkpoint = [this] {
        return observe::SegmentStart{
            shared_->now(), header_of(shared_->arbiter().config()), shared_->arbiter().save(), {}};
    };
    options.post = [this](std::function<void()> task) { boost::asio::post(io_, std::move(task)); };
    auto opened = open_journal_folder(first.config, std::move(options));
    if (!opened) return failure("journal.dir: " + opened.error().message);
    folder_ = std::move(*opened);
    return {};
}

const port::Journal& ServeBudget::journal() const {
    if (folder_) return *folder_;
    return no_journal_;
}

void ServeBudget::look(std::size_t deployment) {
    if (stopping_) return;
    shared_->look(deployment);
    arm();
}

void ServeBudget::reconfigure(const DeploymentShare& share) {
    if (const auto changed = change({share.least_gpus, share.most_gpus}); !changed)
        spdlog::error("{}; keeping previous budget", changed.error().message);
}

runtime::GpuBudgets ServeBudget::budgets() const {
    const budget::ArbiterConfig& now = shared_->arbiter().config();
    return {now.least.count(), now.most >= budget::unlimited_gpus ? -1 : now.most.count()};
}

Result<void> ServeBudget::change(const runtime::GpuBudgets& wanted) {
    const budget::ArbiterConfig& now = shared_->arbiter().config();
    const Gpus most = wanted.max < 0 ? budget::unlimited_gpus : Gpus{wanted.max};
    if (most == now.most && Gpus{wanted.min} == now.least) return {};
    auto changed = shared_->change(most, Gpus{wanted.min});
    if (changed)
        spdlog::info("shared GPU budget set to {}",
                     wanted.max < 0 ? "unlimited" : std::to_string(wanted.max));
    arm();
    return changed;
}

void ServeBudget::arm() {
    const auto due = shared_->next_wake();
    if (!due || (armed_ && *armed_ == *due)) return;
    armed_ = due;
    const Seconds delay = std::max(*due - clock_.now(), Seconds{0.0});
    wake_.expires_after(std::chrono::ceil<std::chrono::microseconds>(delay));
    wake_.async_wait([this](const boost::system::error_code& error) {
        if (error || stopping_) return;
        armed_.reset();
        shared_->wake();
        arm();
    });
}

void ServeBudget::quiet() {
    stopping_ = true;
    wake_.cancel();
}

void ServeBudget::finish() {
    if (folder_ && !folder_->flush_and_close(journal_stop_bound))
        spdlog::warn("budget journal: failed to flush all records: {}", folder_->state().reason);
}

}  // namespace dynaplan::app
