// The fleet's replicas: start-up, discovery, draining, crashes, and what the operator says of them.
#include <algorithm>
#include <iterator>
#include <limits>
#include <string>
#include <utility>

#include "core/assert.hpp"
#include "sim/fleet.hpp"

namespace dynaplan::sim {

std::uint32_t Fleet::add_replica(std::uint32_t pool) {
    const Role role = pools_[pool].role;
    const auto index = static_cast<std::uint32_t>(replicas_.size());
    Replica r;
    r.role = role;
    r.pool = pool;
    r.number = created_[role]++;
    r.worker_id = std::to_string(index + 1);
    r.since = now_;
    const std::vector<Variant>& variants = pools_[pool].config.variants;
    r.variant = variants[static_cast<std::size_t>(r.number) % variants.size()];
    EngineConfig config = pools_[pool].config.engine;
    config.max_kv_tokens = r.variant.max_kv_tokens.value_or(config.max_kv_tokens);
    for (std::int64_t rank = 0; rank < config.dp_ranks; ++rank) {
        const auto slot = static_cast<std::uint32_t>(slots_.size());
        r.engines.push_back(slot);
        const Duty duty = role == Role::prefill ? Duty::hand_over : Duty::decode;
        slots_.push_back({Engine{config, duty, engine_seeds_.fork(slot)}, index, rank, 0, true, now_});
        if (config_.dialect.decode_backlog_as_prefill) slots_.back().engine.report_backlog_as_prefill();
    }
    replicas_.push_back(std::move(r));
    return index;
}

void Fleet::start_replica(std::uint32_t pool) {
    const std::uint32_t index = add_replica(pool);
    const Startup& s = pools_[pool].config.startup;
    const bool never = startup_.chance(s.never);
    const Seconds time = s.typical * startup_.lognormal(s.spread);
    if (!never) agenda_.put(now_ + time, Kind::replica_ready, index);
}

void Fleet::serve(std::uint32_t replica) {
    Replica& r = replicas_[replica];
    const Role role = r.role;
    r.state = State::serving;
    ++serving_[role];
    PoolState& pool = pools_[r.pool];
    ++pool.serving;
    const EngineConfig& config = pool.config.engine;
    Capabilities card = config.capabilities();
    card.max_kv_tokens = r.variant.max_kv_tokens.value_or(config.max_kv_tokens);
    card.max_num_batched_tokens =
        std::max(config.max_num_batched_tokens, config_.dialect.card_batched_tokens);
    for (const std::uint32_t engine : r.engines) {
        emit(EngineJoined{role, {r.worker_id, slots_[engine].dp_rank}, card, pool.name});
        routable_[role].push_back(engine);
        if (!scraped()) agenda_.put(now_ + config_.heartbeat, Kind::heartbeat, engine, slots_[engine].epoch);
    }
    std::deque<Request> parked = std::exchange(parked_[role], {});
    for (Request& request : parked) route(std::move(request), role);
}

void Fleet::drain(std::uint32_t replica) {
    Replica& r = replicas_[replica];
    --serving_[r.role];
    --pools_[r.pool].serving;
    r.state = State::draining;
    std::erase_if(routable_[r.role], [&](std::uint32_t e) { return slots_[e].replica == replica; });
    if (config_.departure == Departure::drain) {
        if (config_.leaves_when_draining) leave_discovery(r, Seconds{0.0});
        end_if_empty(replica);
        return;
    }
    leave_discovery(r, Seconds{0.0});
    end(replica);
    for (Request& request : orphans_of(replica)) {
        if (config_.departure == Departure::abrupt) {
            --inside_;
            if (request.batch) --batch_.in_flight;
            if (!request.batch) book_.lost(request.arrived);
            if (request.generated == 0) frontend_.failed_before_first_token();
        } else {
            route(std::move(request), entry_role());
        }
    }
}

// What an ended replica still held, in order of admission; the KV is lost.
std::vector<Request> Fleet::orphans_of(std::uint32_t replica) {
    std::vector<Request> orphans;
    for (const std::uint32_t engine : replicas_[replica].engines) {
        for (Request& r : slots_[engine].engine.take_all()) orphans.push_back(std::move(r));
    }
    return orphans;
}

void Fleet::end_if_empty(std::uint32_t replica) {
    Replica& r = replicas_[replica];
    if (r.state != State::draining) return;
    for (const std::uint32_t engine : r.engines) {
        if (slots_[engine].engine.has_work() || slots_[engine].engine.in_pass()) return;
    }
    if (!config_.leaves_when_draining) leave_discovery(r, Seconds{0.0});
    end(replica);
    orphans_of(replica);  // there are none, but this frees the engines' batches
}

void Fleet::end(std::uint32_t replica) {
    Replica& r = replicas_[replica];
    r.state = State::gone;
    for (const std::uint32_t engine : r.engines) slots_[engine].alive = false;
    pools_[r.pool].use.replica_time += now_ - r.since;
    book_.gpu_time(Gpus{pools_[r.pool].config.engine.num_gpu}, now_ - r.since);
}

// Ends a replica without notice, and returns its requests.
std::vector<Request> Fleet::lose(std::uint32_t replica) {
    const Role role = replicas_[replica].role;
    const State before = replicas_[replica].state;
    if (before == State::serving) {
        --serving_[role];
        --pools_[replicas_[replica].pool].serving;
        ++pools_[replicas_[replica].pool].use.lost;
        std::erase_if(routable_[role], [&](std::uint32_t e) { return slots_[e].replica == replica; });
    }
    const bool listed =
        before == State::serving || (before == State::draining && !config_.leaves_when_draining);
    if (listed) leave_discovery(replicas_[replica], config_.crash_noticed);
    end(replica);
    return orphans_of(replica);
}

void Fleet::crash(std::uint32_t replica) {
    if (replicas_[replica].state == State::gone) return;
    std::vector<Request> orphans = lose(replica);
    fill(replicas_[replica].pool);
    counts_changed(replicas_[replica].role);
    for (Request& r : orphans) route(std::move(r), entry_role());
}

void Fleet::schedule_reclaim() {
    if (config_.reclaims.share > 0.0)
        agenda_.put(now_ + config_.reclaims.interval * reclaims_.exponential(), Kind::reclaim);
}

// The times of the reclaims do not depend on the size of the fleet.
void Fleet::on_reclaim() {
    Random victims{reclaims_.bits()};
    for (std::uint32_t i = 0; i < replicas_.size(); ++i) {
        if (replicas_[i].state == State::serving && victims.chance(config_.reclaims.share)) crash(i);
    }
    schedule_reclaim();
}

void Fleet::schedule_loss(std::uint32_t pool) {
    constexpr Seconds day{86'400.0};
    PoolState& p = pools_[pool];
    if (p.losses.per_day > 0.0)
        agenda_.put(now_ + day / p.losses.per_day * p.chance.exponential(), Kind::loss, pool);
}

void Fleet::on_loss(std::uint32_t pool) {
    PoolState& p = pools_[pool];
    Random victims{p.chance.bits()};
    std::int64_t left = 0;
    for (std::int64_t i = 0; i < p.serving; ++i) left += victims.chance(p.losses.share) ? 0 : 1;
    take_away(pool, left);
    p.outage_stock = left;
    p.outage_until = now_ + p.losses.outage;
    agenda_.put(p.outage_until, Kind::stock, pool);
    on_stock(pool);
    schedule_loss(pool);
}

void Fleet::on_stock(std::uint32_t pool) {
    take_away(pool, stock_of(pools_[pool]));
    fill(pool);
    counts_changed(pools_[pool].role);
}

// The newest serving replicas are lost at once, so that no request moves to one that goes too.
void Fleet::take_away(std::uint32_t pool, std::int64_t left) {
    std::vector<Request> orphans;
    for (auto i = static_cast<std::uint32_t>(replicas_.size()); i-- > 0 && pools_[pool].serving > left;) {
        if (replicas_[i].pool != pool || replicas_[i].state != State::serving) continue;
        std::ranges::move(lose(i), std::back_inserter(orphans));
    }
    for (Request& r : orphans) route(std::move(r), entry_role());
}

std::int64_t Fleet::stock_of(const PoolState& pool) const {
    const auto next = std::ranges::upper_bound(pool.stock, now_, {},
                                               [&](const StockStep& s) { return config_.start + s.from; });
    const std::int64_t stock =
        next == pool.stock.begin() ? std::numeric_limits<std::int64_t>::max() : std::prev(next)->replicas;
    return now_ < pool.outage_until ? std::min(stock, pool.outage_stock) : stock;
}

void Fleet::set_target(std::uint32_t pool, std::int64_t target) {
    DYNAPLAN_ASSERT(target >= 0);
    PoolState& p = pools_[pool];
    book_.target({now_, p.role, Replicas{p.target}, Replicas{target}, pool});
    target_[p.role] += target - std::exchange(p.target, target);
    fill(pool);
    counts_changed(p.role);
}

// Brings the number of starting and serving replicas to the target, as far as the stock allows: adds new
// ones, or takes away the newest, those that do not serve yet first.
void Fleet::fill(std::uint32_t pool) {
    const std::int64_t wanted = std::min(pools_[pool].target, stock_of(pools_[pool]));
    pools_[pool].waiting = pools_[pool].target - wanted;
    std::int64_t have = 0;
    for (const Replica& r : replicas_) {
        have += r.pool == pool && (r.state == State::starting || r.state == State::serving);
    }
    for (; have < wanted; ++have) start_replica(pool);
    for (const State state : {State::starting, State::serving}) {
        for (auto i = static_cast<std::uint32_t>(replicas_.size()); i-- > 0 && have > wanted;) {
            if (replicas_[i].pool != pool || replicas_[i].state != state) continue;
            --have;
            if (state == State::starting) {
                end(i);
            } else {
                drain(i);
            }
        }
    }
}

void Fleet::leave_discovery(const Replica& r, Seconds delay) {
    for (const std::uint32_t engine : r.engines) {
        EngineLeft left{r.role, {r.worker_id, slots_[engine].dp_rank}};
        if (delay.count() > 0.0) {
            agenda_.put(now_ + delay, Kind::deliver, held_back_.put({now_ + delay, std::move(left)}));
        } else {
            emit(std::move(left));
        }
    }
}

void Fleet::counts_changed(Role role) {
    book_.count({now_, role, Replicas{target_[role]}, Replicas{serving_[role]}});
    Gpus wanted{};
    for (PoolState& pool : pools_) {
        wanted = wanted + Replicas{pool.target} * Gpus{pool.config.engine.num_gpu};
        std::vector<PoolUse::Count>& counts = pool.use.counts;
        if (counts.empty() || counts.back().serving.count() != pool.serving)
            counts.push_back({now_, Replicas{pool.serving}});
    }
    book_.gpus_wanted(wanted);
    read_inventory(role);
    acknowledge_if_ready();
}

void Fleet::read_inventory(Role role) {
    for (const PoolState& pool : pools_) {
        if (pool.role != role) continue;
        // A pool that lacks replicas is not in a rolling update: its losses must count as such.
        const bool rolling = pool.name.empty() && pool.serving != pool.target;
        emit(InventoryRead{role,
                           Replicas{pool.serving},
                           Replicas{pool.target},
                           rolling,
                           {},
                           {},
                           pool.name,
                           Replicas{pool.waiting}});
    }
}

void Fleet::acknowledge_if_ready() {
    if (!open_ || config_.acknowledge.when != Acknowledge::When::when_ready) return;
    if (std::ranges::any_of(pools_, [](const PoolState& p) { return p.serving != p.target; })) return;
    emit(DecisionOutcome{*open_, OutcomeKind::acknowledged});
    open_.reset();
}

void Fleet::on_fault(const Fault& fault) {
    const bool begins = now_ < config_.start + fault.until;
    for (std::uint32_t i = 0; i < replicas_.size(); ++i) {
        if (replicas_[i].role != fault.role || replicas_[i].number != fault.replica) continue;
        if (fault.kind == Fault::Kind::crash) {
            if (begins) crash(i);
        } else if (!begins) {
            for (const std::uint32_t engine : replicas_[i].engines) kick(engine);
        }
        return;
    }
}

bool Fleet::faulty(const Replica& r, Fault::Kind kind) const {
    return !config_.faults.empty() &&
           std::any_of(config_.faults.begin(), config_.faults.end(), [&](const Fault& f) {
               return f.kind == kind && f.role == r.role && f.replica == r.number &&
                      now_ >= config_.start + f.from && now_ < config_.start + f.until;
           });
}

double Fleet::slowness(const Replica& r) const {
    double factor = r.variant.slowness;
    for (const Fault& f : config_.faults) {
        const bool active = now_ >= config_.start + f.from && now_ < config_.start + f.until;
        if (f.kind == Fault::Kind::slow && f.role == r.role && f.replica == r.number && active)
            factor *= f.factor;
    }
    return factor;
}

}  // namespace dynaplan::sim
