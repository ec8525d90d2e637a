#include "process.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "app/usage/usage_rates.hpp"
#include "sim/unattended/engines.hpp"
#include "wire/kube/workload.hpp"

namespace dynaplan::operations {

namespace {

PlannerConfig config_for(const World& world) {
    PlannerConfig config = config_of(Preset::dynaplan);
    config.mode = Mode::agg;
    config.ttft = Seconds{1.0};
    config.itl = Seconds{itl_s};
    config.enable_throughput_scaling = false;
    config.load_predictor = LoadPredictor::constant;
    config.max_gpu_budget = world.budget;
    config.decode_engine_num_gpu = 1;
    config.capabilities.decode.max_num_seqs = batch_slots;
    config.capabilities.decode.max_num_batched_tokens = 8192;
    return config;
}

plan::Planner restored_planner(const World& world, const Disk& disk) {
    plan::Planner planner = disk.checkpoint.empty() ? plan::Planner{config_for(world)}
                                                    : std::move(plan::Planner::load(disk.checkpoint).value());
    planner.resume(world.clock.now());
    return planner;
}

}  // namespace

ModelPlanner::ModelPlanner(World& world, Model& model, Disk& disk)
    : world_{world},
      model_{model},
      disk_{disk},
      store_{disk.decisions, [this](const decision::Transaction& t) { return driver.admit(t); }},
      service{restored_planner(world, disk), {}, {world.clock, store_, bus_}},
      driver{service, *this, [](bool, const std::string&) {}},
      orders_{{model.name}},
      inventory_{{.role = Role::decode, .grace = Seconds{300.0}}} {
    control_.share_budget([] { return -1; });
    orders_.recall(disk.pause_orders);
}

void ModelPlanner::start() {
    service.take(DiscoveryChanged{false});
    service.start(true);
    const PlannerConfig config = config_for(world_);
    pauses_.start(config, pause());
    (void)service.reconfigure(changes_between(pauses_.configured(), config));
}

void ModelPlanner::patch(const cluster::PausePatch& patch) {
    if (!model_.exists) return;
    for (const auto& [key, value] : patch.annotations) {
        model_.annotations.erase(key);
        if (value) model_.annotations[key] = *value;
    }
}

std::vector<wire::Pod> ModelPlanner::pods_with_engine_states() const {
    std::vector<wire::Pod> pods = model_.selected_pods(world_.clock.seconds);
    for (wire::Pod& pod : pods) {
        if (model_.probe == Probe::sound || model_.switched || pod.terminating) continue;
        const auto known = engines_.find(pod.name);
        const traffic::EngineConduct conduct =
            known != engines_.end() ? known->second.conduct : traffic::EngineConduct{!listed_};
        port::ScrapeTarget target{
            "", pod.name, {}, pod.ready ? port::PodState::ready : port::PodState::unready};
        target.probed = pod.probed;
        pod.serves = conduct.serves(target, bus_.connected);
    }
    return pods;
}

void ModelPlanner::read_cluster() {
    const TimePoint now = world_.clock.now();
    if (const std::string object = model_.exists ? model_.object() : "";
        std::exchange(object_, object) != object) {
        graph_.pools.clear();
        const wire::WorkloadAddress address{{"apps/v1", "deployments", "Deployment"}, "ns", model_.name};
        if (model_.exists)
            graph_.pools.emplace_back(wire::parse_workload(address, object, object).value().pool).role =
                "decode";
    }
    has_seen_workload_ = has_seen_workload_ || model_.exists;
    orders_.observe(graph_, now);
    for (const cluster::PausePatch& repair : orders_.repairs(now)) patch(repair);
    disk_.pause_orders = orders_.record();
    pauses_.annotate(pause());
    const Seconds startup =
        service.planner().planned_startup().value_or(service.planner().config().startup_time);
    const InventoryRead read =
        inventory_.update({graph_,
                           model_.exists ? graph_.pools.data() : nullptr,
                           model_.exists,
                           has_seen_workload_ ? pods_with_engine_states() : std::vector<wire::Pod>{},
                           {},
                           world_.nodes,
                           cluster::notice_lifetime(startup),
                           now,
                           now});
    const std::optional<cluster::PodTable>& table = inventory_.table();
    own_.take({{Role::decode, "", table ? std::optional{table->pods()} : std::nullopt}});
    driver.observe(read);
}

// Returns whether the engine is there.
bool ModelPlanner::scrape(const Pod& pod) {
    const double now = world_.clock.seconds;
    Scraped& engine = engines_.try_emplace(pod.name, Scraped{traffic::EngineConduct{!listed_}}).first->second;
    if (model_.seems_ready(pod)) engine.conduct.note_ready();
    if (!(model_.scrapes_service ? model_.in_service(pod) : pod.serves())) {
        engine.conduct.note_failure(traffic::ScrapeResult::refused, Seconds{now});
        return false;
    }
    if (!std::exchange(engine.joined, true)) service.take(EngineJoined{Role::decode, {pod.name, 0}, {}});
    for (const auto sum : {&PassTotals::passes, &PassTotals::seconds, &PassTotals::requests,
                           &PassTotals::prompt_tokens, &PassTotals::decodes, &PassTotals::kv_tokens})
        engine.unread.*sum += pod.done.*sum;
    engine.unread.running = pod.done.running;
    const bool late = pod.queue >= 1.0 && engine.pages > 0 && now < engine.read_at + model_.page_delay_s;
    if (late || model_.pages_blocked) {
        engine.conduct.note_failure(traffic::ScrapeResult::timeout, Seconds{now});
        return true;
    }
    engine.read_at = now;
    engine.conduct.note_page(pod.batch >= 1.0, Seconds{now});
    service.take(unattended::report_of(Role::decode, pod.name, ++engine.pages,
                                       std::exchange(engine.unread, {}), std::round(pod.queue), isl));
    return true;
}

void ModelPlanner::renew_lease() {
    if (!model_.has_dispatcher && model_.batch_requests < 1.0) return;
    service.take(BatchReported{.dispatcher = "job", .in_flight = std::llround(model_.batch_requests)});
    model_.lease = static_cast<double>(service.planner().policy().lease_of("job").value_or(0));
}

void ModelPlanner::scrape() {
    std::set<std::string> present;
    for (const Pod& pod : model_.pods) {
        if (!own_.is_foreign({"", pod.name}) && scrape(pod)) present.insert(pod.name);
    }
    for (auto& [name, engine] : engines_) {
        if (present.contains(name) || !std::exchange(engine.joined, false)) continue;
        engine.pages = 0;
        service.take(EngineLeft{Role::decode, {name, 0}, true});
    }
    std::erase_if(engines_, [this](const auto& entry) {
        return std::ranges::count(model_.pods, entry.first, &Pod::name) == 0;
    });
    bus_.connected = !present.empty();
    if (std::exchange(listed_, true)) return;
    service.take(DiscoveryChanged{true});
    service.take(BusChanged{true});
}

void ModelPlanner::wake() {
    if (const auto due = service.next_wake(); due && *due <= world_.clock.now()) service.wake();
    if (write_) std::exchange(write_, nullptr)();
}

bool ModelPlanner::command(const std::optional<wire::Pause>& pause) {
    read_cluster();
    if (pause && (!pauses_.check(*pause) || !has_seen_workload_)) return false;
    for (const cluster::PausePatch& one : orders_.command(pause, world_.clock.now())) {
        patch(one);
        orders_.accept(one);
    }
    read_cluster();
    return true;
}

void ModelPlanner::apply(port::FleetOrder order, std::function<void(const port::FleetOutcome&)> done) {
    write_ = [this, order = std::move(order), done = std::move(done)] {
        const std::optional<Replicas> count = order.targets.front().replicas;
        if (!model_.exists || !count || !order.may_write())
            return done({port::FleetOutcome::Kind::failed, ""});
        world_.scale(model_, count->count());
        read_cluster();
        done({port::FleetOutcome::Kind::applied, ""});
    };
}

std::optional<double> ModelPlanner::gpus() const {
    const auto rates =
        app::rates_of(service, {}, [this](Role, const std::string&) { return inventory_.holding(); });
    return rates ? std::optional{rates->gpus} : std::nullopt;
}

Process::Process(World& world) {
    budget::ArbiterConfig config;
    config.most = Gpus{world.budget};
    if (world.has_namespaces) config.quotas.namespaces = {{std::string{budget::any_other}}};
    std::vector<runtime::SharedBudget::Member> members;
    auto disk = world.disks.begin();
    for (Model& model : world.models) {
        config.names.push_back(model.name);
        config.minimum.emplace_back(1);
        members.push_back(
            {&planners.emplace_back(world, model, *disk++).service, model.weight, std::nullopt});
        if (world.has_namespaces) members.back().name_space = model.name;
    }
    runtime::SharedBudget& shared = budget.emplace(
        budget::Arbiter::create(config).value(), members,
        runtime::SharedBudget::Parts{
            world.clock, [this](std::function<void()> task) { tasks_.push_back(std::move(task)); }, {}});
    std::size_t seat = 0;
    for (ModelPlanner& planner : planners) {
        planner.service.on_change = [&shared, &planner, seat = seat++] {
            planner.driver.reconcile();
            shared.look(seat);
        };
        planner.start();
        planner.read_cluster();
    }
}

void Process::step() {
    for (ModelPlanner& planner : planners) {
        planner.read_cluster();
        planner.scrape();
        planner.renew_lease();
        planner.wake();
    }
    if (budget) budget->wake();
    while (!tasks_.empty()) {
        for (const auto& task : std::exchange(tasks_, {})) task();
        for (ModelPlanner& planner : planners) planner.wake();
    }
}

}  // namespace dynaplan::operations
