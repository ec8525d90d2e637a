#include "app/serve/serve_budget.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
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

void log_budget(const runtime::GpuBudgets& budgets) {
    spdlog::info("shared GPU budget set to {}", budgets.max < 0 ? "unlimited" : std::to_string(budgets.max));
}

budget::ArbiterConfig with_seats(budget::ArbiterConfig config, const std::vector<ServeBudget::Seat>& seats) {
    config.names.clear();
    config.minimum.clear();
    for (const ServeBudget::Seat& seat : seats) {
        config.names.push_back(seat.name);
        config.minimum.push_back(seat.minimum);
    }
    return config;
}

budget::ArbiterConfig with_budgets(budget::ArbiterConfig config, const DeploymentShare& share) {
    config.most = Gpus{share.most_gpus};
    config.least = Gpus{share.least_gpus};
    config.quotas = share.quotas;
    return config;
}

cluster::GpuTypes gpu_types_of(ServedDeployment* deployment, const budget::Scope& scope) {
    const std::string pool =
        scope.pool ? deployment->service().planner().config().pools[*scope.pool].name : "";
    return deployment->gpu_types(scope.role.value_or(Role::decode), pool);
}

}  // namespace

std::string budget_namespace(ServedDeployment& deployment) {
    if (deployment.kubernetes() != nullptr) return deployment.kubernetes()->fleet().address().name_space;
    return deployment.config().kubernetes.name_space.value_or("default");
}

ServeBudget::Seat ServeBudget::seat_for(const LoadedConfig& loaded, std::int64_t minimum_gpus) {
    const std::optional<std::int64_t>& own = loaded.share->own_most_gpus;
    return {loaded.share->name, Gpus{minimum_gpus}, loaded.share->weight,
            own ? std::optional{Gpus{*own}} : std::nullopt};
}

std::vector<runtime::SharedBudget::Member> ServeBudget::connect(const std::vector<Seat>& list) {
    std::map<std::string_view, std::size_t> numbers;
    for (const Seat& one : list) numbers.emplace(one.name, numbers.size());
    std::ranges::sort(deployments_, {}, [&numbers](const auto& d) { return numbers.at(d->name()); });
    std::vector<runtime::SharedBudget::Member> members;
    auto next = deployments_.begin();
    for (const Seat& one : list) {
        const std::size_t seat = members.size();
        members.push_back({nullptr, one.weight, one.most});
        if (one.unplanned && one.unplanned->is_known) {
            members.back().name_space = one.name_space;
            members.back().unplanned = {one.unplanned->gpu_type, one.unplanned->gpus - one.unplanned->stuck};
        }
        if (next == deployments_.end() || (*next)->name() != one.name) continue;
        const auto served = next++;
        members.back().service = &(*served)->service();
        members.back().set_candidate = std::bind_front(&ServedDeployment::set_candidate, served->get());
        members.back().name_space = budget_namespace(**served);
        members.back().gpu_types = std::bind_front(gpu_types_of, served->get());
        (*served)->budget_conditions = [this, name = one.name] {
            const std::optional<std::size_t> number = seat_of(name);
            return number ? shared_->conditions(*number) : explain::Conditions{};
        };
        (*served)->most_by_quotas = [this, name = one.name] {
            const std::optional<std::size_t> number = seat_of(name);
            return number ? shared_->most_by_quotas(*number) : std::nullopt;
        };
        (*served)->api().control().share_budget([this, own = one.most] {
            const std::int64_t all = budgets().max;
            return own && (all < 0 || own->count() < all) ? own->count() : all;
        });
        (*served)->on_change = [this, seat] { look(seat); };
    }
    return members;
}

Result<void> ServeBudget::open(const LoadedDeployments& loaded) {
    std::vector<Seat> seats;
    for (const LoadedConfig& one : loaded.list) seats.push_back(seat_for(one, minimum_gpus(one)));
    auto arbiter = budget::Arbiter::create(with_seats(with_budgets({}, *loaded.first().share), seats));
    if (!arbiter) return tl::unexpected{arbiter.error()};
    runtime::SharedBudget::Parts parts{
        clock_, [this](std::function<void()> task) { boost::asio::post(io_, std::move(task)); },
        [this](const budget::Call& call, const std::vector<std::string>& lines) {
            if (folder_) folder_->append_call(call.at, budget::bytes_of(call), lines);
        }};
    shared_.emplace(std::move(*arbiter), connect(seats), std::move(parts));
    arm();
    return open_journal(loaded.first());
}

void ServeBudget::reconfigure(const std::vector<Seat>& list, const DeploymentShare& share) {
    const runtime::GpuBudgets before = budgets();
    seat(list, with_seats(with_budgets(shared_->arbiter().config(), share), list));
    if (const runtime::GpuBudgets now = budgets(); now.min != before.min || now.max != before.max)
        log_budget(now);
}

void ServeBudget::follow(const std::vector<Seat>& list) {
    const budget::ArbiterConfig& now = shared_->arbiter().config();
    seat(list, std::ranges::equal(list, now.names, {}, &Seat::name) ? now : with_seats(now, list));
}

void ServeBudget::seat(const std::vector<Seat>& list, budget::ArbiterConfig config) {
    const budget::ArbiterConfig& now = shared_->arbiter().config();
    if (config.most < Gpus{0}) config.most = budget::unlimited_gpus;
    const bool regroups =
        config.names != now.names || config.minimum != now.minimum || config.quotas != now.quotas;
    if (config.quotas != now.quotas) spdlog::info("applying the new gpu_budgets and namespace_budgets");
    if (!regroups && (config.most != now.most || config.least != now.least)) {
        if (const auto changed = shared_->change(config.most, config.least); !changed)
            spdlog::error("{}; keeping previous budget", changed.error().message);
    } else if (regroups) {
        // A rollback, or a change over HTTP, can bring back minimums that no longer fit. The arbiter then
        // learns them from the planners, and grants only what is free.
        if (const auto taken = shared_->regroup(config); !taken) {
            spdlog::error("{}; some deployments stay below their minimum", taken.error().message);
            std::ranges::fill(config.minimum, Gpus{0});
            config.least = std::min(config.least, config.most);
            (void)shared_->regroup(config);
        }
        if (folder_) folder_->part();
    }
    shared_->set_members(connect(list));
    if (regroups) shared_->review();
    arm();
}

std::optional<std::size_t> ServeBudget::seat_of(std::string_view name) const {
    const std::vector<std::string>& names = shared_->arbiter().config().names;
    const auto found = std::ranges::find(names, name);
    if (found == names.end()) return std::nullopt;
    return static_cast<std::size_t>(found - names.begin());
}

Result<void> ServeBudget::open_journal(const LoadedConfig& first) {
    if (!first.share->journal_dir) return {};
    constexpr unsigned mb = 20;
    observe::JournalFolderOptions options;
    options.folder = *first.share->journal_dir + "/_budget";
    options.segment_bytes = std::uint64_t{16} << mb;
    options.segment_age = first.config.journal.segment_age;
    options.compress = first.config.journal.compress;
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
    if (!stopping_ && shared_->look(deployment)) arm();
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
    if (changed) log_budget(wanted);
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
