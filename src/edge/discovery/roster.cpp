#include "discovery/roster.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <variant>

#include "core/assert.hpp"
#include "core/printable.hpp"
#include "core/role_name.hpp"
#include "discovery/card_worker.hpp"
#include "wire/discovery/discovery_record.hpp"
#include "wire/discovery/instance_id.hpp"
#include "wire/plane/envelope.hpp"

namespace dynaplan::discovery {

namespace {

using wire::Bucket;

constexpr std::size_t elsewhere_named = 5;    // in one remark
constexpr std::size_t key_bytes_shown = 200;  // of a key, in a remark
constexpr std::size_t models_most = 1024;
constexpr std::string_view worker_load_topic = "kv_metrics";

struct Text {
    std::string_view cause;
    std::string_view text;
};
constexpr std::array<Text, 10> texts{{
    {"bad_key", "unknown discovery key format; skipped"},
    {"bad_value", "invalid record for this bucket; skipped"},
    {"too_large", "value too large; skipped"},
    {"not_scaled", "this worker type (encode) is not scaled; ignored"},
    {"too_many_ranks", "model card has too many data-parallel ranks; ignored"},
    {"rank_out_of_range", "model card's first data-parallel rank is out of range; ignored"},
    {"too_many_engines", "engine limit reached; ignored until other engines leave"},
    {"too_many_cards", "model card limit reached; skipped"},
    {"too_many_channels", "event channel limit reached; skipped"},
    {"bad_address", "invalid channel address, expected tcp://HOST:PORT; skipped"},
}};

std::string_view text_of(std::string_view cause) {
    const auto row =
        std::find_if(texts.begin(), texts.end(), [&](const Text& t) { return t.cause == cause; });
    return row == texts.end() ? cause : row->text;
}

std::string place_of(const wire::EventScope& scope) {
    return scope.name_space + '/' + scope.component.value_or("") + '/' + scope.endpoint.value_or("");
}

}  // namespace

Roster::Roster(RosterOptions options, port::EventSink& events, port::ChannelSink* channels)
    : options_{std::move(options)}, workers_{events}, channels_{channels, options_.on_brokers} {}

void Roster::put(std::string_view key, std::string_view value, std::string_view pool) {
    const bool card = wire::is_under(key, to_string(Bucket::model_cards));
    if (!card && !wire::is_under(key, to_string(Bucket::event_channels))) return;
    ++counts_.read;
    const auto parsed = wire::parse_discovery_key(key);
    if (!parsed) return refuse("bad_key", key);
    if (card) {
        put_card(key, value, *parsed, pool);
    } else {
        put_channel(key, value, *parsed);
    }
}

void Roster::put_card(std::string_view key, std::string_view value, const wire::DiscoveryKey& parsed,
                      std::string_view pool) {
    const RolesHere here = options_.scope.roles_of_card(parsed.scope);
    if (!here.any()) {
        if (elsewhere_ < elsewhere_most) know(key, Kind::elsewhere);
        return;
    }
    if (value.size() > value_bytes_most) return refuse("too_large", key);
    auto record = wire::parse_discovery_record(value);
    auto* model = record ? std::get_if<wire::ModelRecord>(&*record) : nullptr;
    if (model == nullptr) return refuse("bad_value", key);
    if (model->card.shares_engine) return forget(key);  // The worker that publishes counts as the replica.
    wire::WorkerCard card{parsed.id, !parsed.suffix && !model->model_suffix && !model->card.is_adapter,
                          std::move(model->card)};
    card.card.role = role_of_card(card.card, value, here);
    if (!card.card.role) {  // it may have been another kind of worker before
        forget(key);
        return refuse("not_scaled", key);
    }
    const auto worker = worker_of(card.card);
    if (!worker) return refuse(worker.error(), key);
    if (cards_.card_count() >= cards_most && !known_.contains(key)) return refuse("too_many_cards", key);
    know(key, Kind::card);
    if (card.card.model_name && models_.size() < models_most) models_.insert(*card.card.model_name);
    const auto named = options_.pools.find(parsed.scope.component.value_or(""));
    if (pool.empty() && named != options_.pools.end()) pool = named->second;
    wire::WorkerChanges changes = cards_.put(key, std::move(card));
    if (!pool.empty() && std::exchange(pools_[parsed.id], pool) != pool && changes.empty())
        changes.push_back({wire::WorkerChange::Kind::changed, parsed.id});
    apply(changes);
}

void Roster::put_channel(std::string_view key, std::string_view value, const wire::DiscoveryKey& parsed) {
    const bool broker = options_.scope.is_broker(parsed.scope);
    const RolesHere here = options_.scope.roles_of_channel(parsed.scope);
    if (here.any() && parsed.topic == worker_load_topic) return put_host(key, value);
    // Other topics, KV events above all, are of no interest. A broker's topic says nothing.
    if (!broker && (!here.any() || parsed.topic != wire::fpm_topic)) return;
    if (value.size() > value_bytes_most) return refuse("too_large", key);
    const auto record = wire::parse_discovery_record(value);
    const auto* channel = record ? std::get_if<wire::ChannelRecord>(&*record) : nullptr;
    if (channel == nullptr) return refuse("bad_value", key);
    const bool is_broker_record = channel->transport.kind == wire::ChannelTransport::Kind::zmq_broker;
    if (broker != is_broker_record) return refuse("bad_value", key);
    const std::string_view cause = channels_.put(key, channel->transport, here.only());
    if (!cause.empty()) return refuse(cause, key);
    know(key, Kind::channel);
    if (options_.on_channels) options_.on_channels();
}

void Roster::put_host(std::string_view key, std::string_view value) {
    if (value.size() > value_bytes_most || hosts_.size() >= cards_most) return;
    const auto record = wire::parse_discovery_record(value);
    const auto* channel = record ? std::get_if<wire::ChannelRecord>(&*record) : nullptr;
    constexpr std::string_view scheme = "tcp://";
    if (channel == nullptr || !channel->transport.endpoint.starts_with(scheme)) return;
    const std::string address = channel->transport.endpoint.substr(scheme.size());
    hosts_.insert_or_assign(std::string{key}, address.substr(0, address.rfind(':')));
    know(key, Kind::host);
}

std::set<std::string> Roster::hosts() const {
    std::set<std::string> out;
    for (const auto& [key, host] : hosts_) out.insert(host);
    return out;
}

void Roster::remove(std::string_view key) {
    if (!known_.contains(key)) return;
    forget(key);
    retry_left_out();
}

void Roster::replace_all(std::string_view prefix, std::span<const KeyValue> listing) {
    std::set<std::string_view> listed;
    for (const KeyValue& entry : listing) {
        if (!wire::is_under(entry.key, prefix)) continue;
        listed.insert(entry.key);
        put(entry.key, entry.value);
    }
    std::vector<std::string> gone;
    for (auto place = known_.lower_bound(prefix);
         place != known_.end() && std::string_view{place->first}.starts_with(prefix); ++place) {
        if (wire::is_under(place->first, prefix) && !listed.contains(place->first)) {
            gone.push_back(place->first);
        }
    }
    for (const std::string& key : gone) remove(key);
}

void Roster::set_namespaces(const std::vector<std::string>& names) {
    DYNAPLAN_ASSERT(!names.empty());
    options_.scope.name_space = names.front();
    options_.scope.other_generations.assign(names.begin() + 1, names.end());
    std::vector<std::string> outdated;
    for (const auto& [key, kind] : known_) {
        const auto parsed = wire::parse_discovery_key(key);
        if (kind == Kind::elsewhere || !parsed || !options_.scope.has_namespace(parsed->scope.name_space))
            outdated.push_back(key);
    }
    for (const std::string& key : outdated) remove(key);
}

void Roster::know(std::string_view key, Kind kind) {
    const auto [place, fresh] = known_.emplace(key, kind);
    if (fresh && kind == Kind::elsewhere) ++elsewhere_;
}

void Roster::forget(std::string_view key) {
    const auto place = known_.find(key);
    if (place == known_.end()) return;
    const Kind kind = place->second;
    switch (kind) {
        case Kind::card: apply(cards_.remove(key)); break;
        case Kind::channel: channels_.erase(key); break;
        case Kind::host: hosts_.erase(place->first); break;
        case Kind::elsewhere: --elsewhere_; break;
    }
    known_.erase(place);
    if (kind == Kind::channel && options_.on_channels) options_.on_channels();
}

void Roster::apply(const wire::WorkerChanges& changes) {
    for (const wire::WorkerChange& change : changes) {
        if (change.kind == wire::WorkerChange::Kind::removed) {
            left_out_.erase(change.worker_id);
            pools_.erase(change.worker_id);
            workers_.erase(wire::worker_id_of(change.worker_id));
        } else if (!settle(change.worker_id)) {
            // A worker that has grown beyond the bound stays as it was.
            left_out_.insert(change.worker_id);
            refuse("too_many_engines", "worker " + wire::worker_id_of(change.worker_id));
        } else {
            left_out_.erase(change.worker_id);
        }
    }
}

bool Roster::settle(std::uint64_t worker_id) {
    const wire::ModelCard* card = cards_.card_of(worker_id);
    if (card == nullptr) return true;
    auto worker = worker_of(*card);
    if (const auto pool = pools_.find(worker_id); worker && pool != pools_.end()) worker->pool = pool->second;
    return !worker || workers_.set(wire::worker_id_of(worker_id), *worker);
}

void Roster::retry_left_out() {
    for (auto place = left_out_.begin(); place != left_out_.end();) {
        if (!settle(*place)) return;  // nobody overtakes: the lowest id comes first
        place = left_out_.erase(place);
    }
}

void Roster::refuse(std::string_view cause, std::string_view key) {
    const std::uint64_t times = ++counts_.refused[std::string{cause}];
    std::string line = "discovery: " + printable(key, key_bytes_shown) + ": " + std::string{text_of(cause)};
    if (times > 1) line += " (" + std::to_string(times) + " times so far)";
    const bool power_of_two = (times & (times - 1)) == 0;
    if (power_of_two && options_.on_remark) options_.on_remark(line);
    last_remark_.insert_or_assign(std::string{cause}, std::move(line));
}

RosterState Roster::state() const { return {workers_.workers(), workers_.engines(), remarks()}; }

std::vector<std::string> Roster::remarks() const {
    std::vector<std::string> lines;
    std::set<std::string> places;
    for (const auto& [key, kind] : known_) {
        if (kind != Kind::elsewhere || places.size() >= elsewhere_named) continue;
        if (const auto parsed = wire::parse_discovery_key(key)) places.insert(place_of(parsed->scope));
    }
    for (const Role role : all_roles) {
        const auto& wanted = options_.scope.endpoints[role];
        if (wanted.empty() || workers_.workers()[role] > 0) continue;
        const RoleName name{apparent_mode(!options_.scope.endpoints.prefill.empty()), role};
        std::string line = "discovery: no " + name.with("worker") + " is registered under";
        for (const WorkerEndpoint& w : wanted) {
            line += ' ' + options_.scope.name_space + '/' + w.component + '/' + w.endpoint;
        }
        if (!places.empty()) line += "; found workers under";
        for (const std::string& place : places) line += ' ' + printable(place, key_bytes_shown);
        if (!places.empty()) line += " (check namespace and discovery.components)";
        lines.push_back(std::move(line));
    }
    const bool want_zmq = channels_.wanted();
    if (want_zmq && channels_.direct() + channels_.brokers() == 0 && channels_.nats() > 0) {
        lines.emplace_back(
            "discovery: all publishers announce NATS, none ZMQ: set bus.transport to nats, and bus.server or "
            "NATS_SERVER to the server's address");
    }
    if (!want_zmq && channels_.nats() == 0 && channels_.direct() > 0) {
        lines.emplace_back(
            "discovery: all publishers announce ZMQ, none NATS: set bus.transport to zmq to receive events");
    }
    for (const auto& [cause, line] : last_remark_) lines.push_back(line);
    return lines;
}

}  // namespace dynaplan::discovery
