#include "app/usage/usage_rates.hpp"

#include <algorithm>
#include <cmath>

#include "app/usage/gpu_price.hpp"
#include "explain/attainment.hpp"

namespace dynaplan::app {

namespace {

// A pool, or a role without pools.
struct Part {
    double held = 0.0;
    double ready = 0.0;
    double gpus = 1.0;  // of one replica, like the next two
    std::optional<double> price{};
    std::optional<double> rps{};

    void count(const std::optional<cluster::Holding>& pods) {
        if (pods) held = pods->replicas;
        held_gpus = pods ? static_cast<double>(pods->gpus.count()) : held * gpus;
    }
    // Spare replicas are charged to their nodes.
    void set_aside(double spare) {
        spare = std::min(spare, held);
        spare_gpus = std::min(held_gpus, spare * gpus);
        held -= spare;
        held_gpus -= spare_gpus;
    }
    void price_gpus(std::optional<double> each) {
        if (!price && each) price = *each * gpu_share * (held > 0.0 ? held_gpus / held : gpus);
    }
    double held_gpus = 0.0;
    double spare_gpus = 0.0;
    double gpu_share = 1.0;
    bool prepaid = false;
};

double real(auto quantity) { return static_cast<double>(quantity.count()); }

// Engines may report anything.
double amount(double value) {
    constexpr double most = 1e12;
    return value > 0.0 ? std::min(value, most) : 0.0;
}

std::vector<Part> parts_of(const runtime::Service& service, Role role, const RoleWhy& why,
                           const PriceConfig& price, const Holdings& holdings,
                           std::span<const PoolPlace> places, const GpuTypeOf& type_of,
                           const GpusOnNodesOf& on_nodes_of) {
    const auto complete = [&](Part& part, const std::string& pool) {
        part.count(holdings(role, pool));
        part.set_aside(real(spare_replicas(service, role)));
        const GpusOnNodes on_nodes = on_nodes_of ? on_nodes_of(role, pool) : GpusOnNodes{};
        part.gpu_share = on_nodes.share;
        PriceConfig own = price;
        if (on_nodes.price && !price.gpu_types.empty())
            own.gpu = on_nodes.price;  // for pods that select no type
        part.price_gpus(gpu_price_of(own, type_of && !price.gpu_types.empty() ? type_of(role, pool) : ""));
    };
    const plan::Planner& planner = service.planner();
    const std::vector<PoolConfig>& pools = planner.config().pools;
    if (pools.empty()) {
        const Replicas ready = planner.ready_at(role, service.now());
        const Replicas started = planner.expected(role).value_or(ready) - planner.fleet(role).blocked();
        Part part{real(std::max(ready, started) + planner.inventory(role).terminating), real(ready),
                  real(planner.policy().capabilities()[role].num_gpu.value_or(Gpus{1})), price.of(role),
                  why.engine_rps};
        complete(part, "");
        part.prepaid = price.prepaid;
        return {part};
    }
    std::vector<Part> parts;
    const PoolCounts desired = planner.observed_pools();
    const PoolCounts ready = planner.ready_pools();
    const PoolCounts terminating = planner.terminating_pools();
    for (std::size_t i = 0; i < pools.size() && why.stages; ++i) {
        const auto result = std::ranges::find(why.stages->pools, pools[i].name, &PoolResult::name);
        if (result == why.stages->pools.end()) continue;
        const Replicas held = std::max(ready[i].replicas, desired[i].replicas - result->unavailable);
        parts.push_back({real(held + terminating[i].replicas), real(ready[i].replicas),
                         real(planner.gpus_of(role, {{pools[i].name, Replicas{1}}})),
                         pools[i].price ? pools[i].price : price.of(role), result->replica_rps});
        complete(parts.back(), pools[i].name);
        const auto place = std::ranges::find(places, pools[i].name, &PoolPlace::name);
        parts.back().prepaid = price.prepaid || (place != places.end() && place->prepaid);
    }
    return parts;
}

// In replicas of the reference pool. Engines show no load that they never got, and none while they are gone.
std::optional<double> load_of(const RoleWhy& why, double rejected_rps) {
    if (!why.stages) return std::nullopt;
    const DemandResult& demand = why.stages->demand;
    if (rejected_rps > 0.0 && why.engine_rps > 0.0 && (demand.load || why.ready == Replicas{0}))
        return demand.load.value_or(0.0) + rejected_rps / why.engine_rps.value_or(1.0);
    if (demand.load) return demand.load;
    return demand.basis == DemandBasis::idle && rejected_rps <= 0.0 ? std::optional{0.0} : std::nullopt;
}

// The rejections that more replicas might prevent.
double curable_rejections(const DiagnosticsReport& report, const RoleWhy& why) {
    if (!why.stages || !report.measured) return 0.0;
    const bool stay =
        std::ranges::count(why.stages->baselines, Symptom::rejections, &BaselineResult::symptom) > 0;
    return stay ? 0.0 : amount(report.measured->rejected_rps.value_or(0.0));
}

void set_load(const RoleWhy& why, double rejected_rps, double units_per_replica, const PlannerConfig& config,
              ledger::RoleRates& role) {
    const std::optional<double> load = load_of(why, rejected_rps);
    if (!load || !why.stages) return;
    const CapacityResult& capacity = why.stages->capacity;
    // A replica with a limit in front of it carries less, whoever scales it.
    const double usable = capacity.learned_limit.value_or(1.0);
    const double utilization = capacity.utilization.value_or(1.0);
    role.need = amount(*load / utilization * units_per_replica);
    role.load = amount(*load / usable * units_per_replica);
    constexpr double usual_headroom = 0.3;  // a fixed utilization is a choice, and binds no baseline
    const double forecast = why.stages->demand.forecast.value_or(0.0) / usable * units_per_replica;
    role.headroom = config.target_utilization ? usual_headroom
                                              : amount(backtest::headroom_of(forecast, utilization / usable));
}

void set_limits(Role role, const plan::Planner& planner, ledger::RoleRates& rates) {
    rates.minimum = real(planner.config().minimum(role));
    if (const std::optional<Replicas> most = planner.maximum(role)) rates.maximum = real(*most);
}

// The unit is the first pool with a known speed, because the planner's reference pool changes with the mix.
// The fixed fleet gets the GPUs and the price that the real mix has for such a unit.
// Returns the units that a replica of the reference pool is.
double add_role(const std::vector<Part>& parts, const RoleWhy& why, ledger::RoleRates& role,
                ledger::Rates& rates) {
    const auto measured = std::ranges::find_if(parts, [](const Part& part) { return part.rps > 0.0; });
    const Part& unit = measured != parts.end() ? *measured : parts.front();
    const auto in_units = [&unit](std::optional<double> rps) {
        return rps && unit.rps > 0.0 ? *rps / unit.rps.value_or(1.0) : 1.0;
    };
    double units = 0.0;
    double gpus = 0.0;
    double installed_gpus = 0.0;
    double cost = 0.0;
    double prepaid = 0.0;
    for (const Part& part : parts) {
        role.ready += part.ready * in_units(part.rps);
        units += part.held * in_units(part.rps);
        gpus += part.held_gpus;
        installed_gpus += part.held_gpus * part.gpu_share;
        rates.spare_gpus += part.spare_gpus;
        rates.gpus += part.spare_gpus;
        cost += part.held * part.price.value_or(0.0);
        if (part.prepaid) prepaid += part.held * part.price.value_or(0.0);
        if (!part.price) rates.cost_per_hour.reset();
    }
    role.replica_gpus = units > 0.0 ? gpus / units : unit.gpus;
    role.replica_price = units > 0.0    ? (cost - prepaid) / units
                         : unit.prepaid ? 0.0
                                        : unit.price.value_or(0.0);
    role.gpu_share = gpus > 0.0 ? installed_gpus / gpus : unit.gpu_share;
    rates.gpus += gpus;
    if (gpus > 0.0) rates.gpu_share = std::lerp(rates.gpu_share, role.gpu_share, gpus / rates.own_gpus());
    if (rates.cost_per_hour) *rates.cost_per_hour += cost;
    rates.prepaid_per_hour += prepaid;
    return in_units(why.engine_rps);
}

// An estimate is a mean over minutes, and stands still without requests. So it can describe an earlier time.
std::optional<double> present_attainment(const DiagnosticsReport& report, Role role, bool has_own_estimate) {
    const auto own = explain::attainment_of(report, role);
    if (!own) return std::nullopt;
    const std::optional<RoleWhy>& why = report.why.role[role];
    const bool is_idle = why && why->stages && why->stages->demand.basis == DemandBasis::idle;
    return own->source == AttainmentSource::measured || (has_own_estimate && !is_idle) ? own->value
                                                                                       : std::nullopt;
}

void add_requests(const DiagnosticsReport& report, Mode mode, bool has_own_estimate, ledger::Rates& rates) {
    double isl = 0.0;
    double osl = 0.0;
    for (const Role role : roles_in(mode)) {
        const RoleWhy why = report.why.role[role].value_or(RoleWhy{});
        rates.requests = std::max(rates.requests, amount(why.demand_rps.value_or(0.0)));
        if (const auto own = present_attainment(report, role, has_own_estimate))
            rates.attainment = std::min(rates.attainment.value_or(1.0), amount(*own));
        if (!why.stages) continue;
        isl = std::max(isl, why.stages->demand.isl.value_or(0.0));
        osl = std::max(osl, why.stages->demand.osl.value_or(0.0));
    }
    const MeasuredOutcomes measured = report.measured.value_or(MeasuredOutcomes{});
    const BatchResult batch = report.batch.value_or(BatchResult{});
    rates.requests += amount(batch.rps);
    if (measured.attainment && measured.window > Seconds{0.0})
        rates.requests = amount(measured.requests / measured.window.count());
    rates.tokens = amount(amount(rates.requests - measured.rejected_rps.value_or(0.0)) * (isl + osl));
    // The mean lengths include batch requests.
    rates.batch_tokens = amount(batch.input_tokens_per_s + batch.tokens_per_s);
    rates.tokens = std::max(rates.tokens, rates.batch_tokens);
}

double batch_load_of(const DiagnosticsReport& report, Role role) {
    if (!report.batch) return 0.0;
    return role == Role::prefill ? report.batch->prefill_load
                                 : report.batch->load - report.batch->prefill_load;
}

// No baseline would have run the replicas that a backlog claims.
bool is_sized_for_backlog(const RoleWhy& why) {
    if (!why.stages) return false;
    const Reason reason = why.stages->recommend.reason;
    return reason == Reason::batch_deadline || reason == Reason::batch_prepaid;
}

}  // namespace

Replicas spare_replicas(const runtime::Service& service, Role role) {
    const std::optional<DiagnosticsReport>& report = service.diagnostics();
    if (!report || service.planner().paused(role)) return Replicas{0};
    const std::optional<RoleWhy>& why = report->why.role[role];
    return why && why->stages ? why->stages->spare : Replicas{0};
}

std::optional<ledger::Rates> rates_of(const runtime::Service& service, const PriceConfig& price,
                                      const Holdings& holdings, std::span<const PoolPlace> places,
                                      const GpuTypeOf& type_of, std::optional<TimePoint> restored_at,
                                      const GpusOnNodesOf& on_nodes_of) {
    const std::optional<DiagnosticsReport>& report = service.diagnostics();
    if (!report) return std::nullopt;
    const PlannerConfig& config = service.planner().config();
    const Mode mode = config.mode;
    const bool rejects = report->measured && report->measured->rejected_rps > 0.0;
    ledger::Rates rates{.cost_per_hour = 0.0,
                        .control = config.advisory ? backtest::Control::others : backtest::Control::planner,
                        .attainment_setting = config.slo_attainment / 100.0,
                        .startup_s = report->startup.value_or(config.startup_time).count()};
    for (const Role role : roles_in(mode)) {
        // Silence is no fleet of 0.
        const bool counted = service.found().recommended[role] || report->ready[role] > Replicas{0} ||
                             service.planner().expected(role) == Replicas{0} ||
                             service.planner().inventory(role).ready;
        if (!counted && !rejects) return std::nullopt;
        const RoleWhy why = report->why.role[role].value_or(RoleWhy{});
        const std::vector<Part> parts =
            parts_of(service, role, why, price, holdings, places, type_of, on_nodes_of);
        if (parts.empty()) return std::nullopt;
        const double units = add_role(parts, why, rates.role[role], rates);
        set_load(why, curable_rejections(*report, why), units, config, rates.role[role]);
        set_limits(role, service.planner(), rates.role[role]);
        rates.role[role].batch_load = amount(batch_load_of(*report, role) * units);
        if (is_sized_for_backlog(why) && rates.control == backtest::Control::planner)
            rates.control = backtest::Control::backlog;
        if (service.planner().paused(role)) rates.control = backtest::Control::operator_order;
    }
    if (!rates.cost_per_hour) rates.role.prefill.replica_price = rates.role.decode.replica_price = 0.0;
    // After a restart, measurements need this long to return.
    constexpr Seconds measuring_wait{30.0};
    add_requests(*report, mode, !restored_at || service.now() >= *restored_at + measuring_wait, rates);
    // What engines measured before they went says nothing about the requests that find none.
    const bool down =
        std::ranges::any_of(roles_in(mode), [&](Role role) { return report->ready[role] == Replicas{0}; });
    if (down) rates.attainment = rejects && !config.measure_only ? std::optional{0.0} : std::nullopt;
    if (down && rejects) {
        rates.requests = amount(report->measured->rejected_rps.value_or(0.0));
        rates.tokens = rates.batch_tokens = 0.0;
    }
    return rates;
}

}  // namespace dynaplan::app
