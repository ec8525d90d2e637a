#include "app/cli/decisions/command_decisions_etcd.hpp"

#include <utility>

#include <boost/asio/steady_timer.hpp>

#include "connector/etcd/etcd_keys.hpp"
#include "connector/etcd/etcd_picture.hpp"
#include "core/text.hpp"
#include "wire/base/json_units.hpp"
#include "wire/base/pool_counts.hpp"

namespace dynaplan::app {

namespace {

using std::chrono::milliseconds;

// Attempts to raise the acknowledged number while others write it too.
constexpr int raise_attempts = 5;
// gRPC's code for a key that this user may not read.
constexpr int permission_denied = 7;

// What stands under the root at one revision.
struct Picture {
    std::int64_t revision = 0;
    std::optional<std::int64_t> prefill;
    std::optional<std::int64_t> decode;
    PoolCounts pools;
    DecisionId id = -1;
    DecisionId acknowledged = -1;
    std::int64_t acknowledged_revision = 0;  // of the key, 0 when it is not there

    // Dynamo's planner counts from 0 again, so a record with this id may be of an earlier decision.
    void take_pools(const std::string& record_json) {
        const auto record = connector::parse_etcd_record(record_json);
        if (record && wire::count_of(record->prefill) == prefill && wire::count_of(record->decode) == decode)
            pools = record->pools;
    }

    [[nodiscard]] std::optional<SeenDecision> newest() const {
        if (id < 0) return std::nullopt;
        SeenDecision seen;
        seen.id = id;
        seen.state = acknowledged >= id ? "acknowledged" : "published";
        seen.prefill = prefill;
        seen.decode = decode;
        seen.pools = pools;
        const auto text = [](const std::optional<std::int64_t>& n) {
            return n ? std::to_string(*n) : std::string{"null"};
        };
        seen.json = "{\"decision_id\":" + std::to_string(id) + ",\"state\":\"" + seen.state +
                    "\",\"prefill\":" + text(prefill) + ",\"decode\":" + text(decode) +
                    (pools.empty() ? "" : ",\"pools\":" + wire::pools_json(pools)) + "}";
        return seen;
    }
};

class EtcdSource final : public DecisionSource {
public:
    EtcdSource(boost::asio::io_context& loop, net::EtcdClient client, const std::string& name_space)
        : client_{std::move(client)}, timer_{loop}, keys_{name_space} {}

    void standing(Done<Standing> done) override {
        read(done, [done](const Picture& picture) { done(Standing{true, picture.newest()}); });
    }

    void next(DecisionId after, milliseconds wait, Done<std::optional<SeenDecision>> done) override {
        timer_.expires_after(wait);
        look(after, done);
    }

    void all(Done<std::vector<SeenDecision>> done) override {
        read(done, [done](const Picture& picture) {
            std::vector<SeenDecision> seen;
            if (auto newest = picture.newest()) seen.push_back(std::move(*newest));
            done(std::move(seen));
        });
    }

    void find(DecisionId id, Done<std::optional<SeenDecision>> done) override {
        read(done, [id, done](const Picture& picture) {
            done(picture.id == id ? picture.newest() : std::nullopt);
        });
    }

    [[nodiscard]] bool knows_failure() const override { return false; }

    void settle(DecisionId id, const std::optional<SchedulerFailure>& failure,
                Done<SeenDecision> done) override {
        if (!failure) return raise(id, raise_attempts, done);
        read(done, [done](const Picture&) {
            done(tl::unexpected{Trouble{Trouble::Kind::refused,
                                        "etcd cannot record a failed decision, so it stays open until the "
                                        "planner's timeout; use --url http://HOST:9086 instead of --etcd"}});
        });
    }

    void stop() override {
        ++turn_;
        timer_.cancel();
        client_.cancel(std::exchange(watch_, 0));
    }

private:
    // Trouble goes to `done`, a picture to `use`.
    template <class T>
    void read(const Done<T>& done, const std::function<void(const Picture&)>& use) {
        client_.list(net::etcd_prefix(keys_.planner),
                     [this, turn = turn_, done, use](const net::EtcdResult<net::EtcdListing>& listing) {
                         if (turn != turn_) return;
                         if (!listing) return done(tl::unexpected{trouble(listing.error())});
                         const Answer<Picture> picture = picture_of(*listing);
                         if (!picture) return done(tl::unexpected{picture.error()});
                         if (picture->id < 0) return use(*picture);
                         add_pools(*picture, done, use);
                     });
    }

    // Only Dynaplan's record of the decision has the pools. A user who may read only Dynamo's keys gets the
    // sums.
    template <class T>
    void add_pools(const Picture& sums, const Done<T>& done, const std::function<void(const Picture&)>& use) {
        client_.list(net::etcd_prefix(keys_.record(sums.id)),
                     [this, turn = turn_, sums, done, use](const net::EtcdResult<net::EtcdListing>& listing) {
                         if (turn != turn_) return;
                         if (!listing && listing.error().code != permission_denied)
                             return done(tl::unexpected{trouble(listing.error())});
                         Picture picture = sums;
                         if (listing && !listing->pairs.empty())
                             picture.take_pools(listing->pairs.front().value);
                         use(picture);
                     });
    }

    // As the existing clients have it: a count or an id that is no number makes the whole reading useless.
    [[nodiscard]] Answer<Picture> picture_of(const net::EtcdListing& listing) const {
        Picture picture;
        picture.revision = listing.revision;
        for (const net::EtcdPair& pair : listing.pairs) {
            const auto number = parse_exact<std::int64_t>(pair.value);
            if (pair.key == keys_.acknowledged) {
                picture.acknowledged = number.value_or(-1);
                picture.acknowledged_revision = pair.mod_revision;
                continue;
            }
            if (pair.key != keys_.prefill && pair.key != keys_.decode && pair.key != keys_.current) continue;
            if (!number || *number < 0) {
                return tl::unexpected{Trouble{Trouble::Kind::unavailable,
                                              "etcd: " + pair.key + " is not a non-negative integer"}};
            }
            if (pair.key == keys_.current) {
                picture.id = *number;
            } else {
                (pair.key == keys_.prefill ? picture.prefill : picture.decode) = *number;
            }
        }
        return picture;
    }

    static Trouble trouble(const net::EtcdFailure& failure) {
        using Kind = Trouble::Kind;
        if (failure.fault != net::EtcdFault::refused) {
            return {Kind::unreachable,
                    failure.message + "; check that etcd is running, or set its address with --etcd"};
        }
        // gRPC's codes of what will not change: invalid argument, permission denied, not authenticated.
        constexpr int invalid_argument = 3;
        constexpr int unauthenticated = 16;
        const bool stays = failure.code == invalid_argument || failure.code == permission_denied ||
                           failure.code == unauthenticated;
        return {stays ? Kind::refused : Kind::unavailable, failure.message};
    }

    // Reads first, then watches from there: what is written between is not missed. Only decision_id matters.
    void look(DecisionId after, const Done<std::optional<SeenDecision>>& done) {
        read(done, [this, after, done](const Picture& picture) {
            if (picture.id >= 0 && picture.id != after) return done(picture.newest());
            if (timer_.expiry() <= std::chrono::steady_clock::now())
                return done(std::optional<SeenDecision>{});
            watch(after, picture.revision + 1, done);
        });
    }

    void watch(DecisionId after, std::int64_t from, const Done<std::optional<SeenDecision>>& done) {
        timer_.async_wait([this, turn = turn_, done](const boost::system::error_code& error) {
            if (error || turn != turn_) return;
            stop();
            done(std::optional<SeenDecision>{});
        });
        net::EtcdClient::WatchCallbacks callbacks;
        callbacks.on_message = [this, turn = turn_, after, done](const net::EtcdWatchMessage& message) {
            if (turn != turn_ || (message.events.empty() && !message.canceled)) return;
            const auto expiry = timer_.expiry();
            stop();
            timer_.expires_at(expiry);
            look(after, done);
        };
        callbacks.on_end = [this, turn = turn_, done](const std::string& why) {
            if (turn != turn_) return;
            watch_ = 0;
            stop();
            done(tl::unexpected{trouble({net::EtcdFault::lost, 0, why})});
        };
        watch_ = client_.watch(net::EtcdSpan{keys_.current}, from, std::move(callbacks));
    }

    // Puts the id when the stored one is smaller; the guard is the revision of what was read.
    void raise(DecisionId id, int attempts, const Done<SeenDecision>& done) {
        read(done, [this, id, attempts, done](const Picture& picture) {
            if (id < 0 || id > picture.id) {
                return done(tl::unexpected{Trouble{
                    Trouble::Kind::refused, "decision " + std::to_string(id) + " was never published"}});
            }
            if (picture.acknowledged >= id) return done(settled(picture, id));
            if (attempts == 0) {
                return done(
                    tl::unexpected{Trouble{Trouble::Kind::unavailable,
                                           "etcd: too many concurrent writes to " + keys_.acknowledged}});
            }
            const std::string& key = keys_.acknowledged;
            net::EtcdTransaction transaction;
            transaction.compare.push_back({key, net::EtcdField::mod_revision, picture.acknowledged_revision});
            transaction.success.push_back(net::EtcdPut{key, std::to_string(id)});
            client_.transact(transaction, [this, turn = turn_, id, attempts,
                                           done](const net::EtcdResult<net::EtcdTransactionAnswer>& answer) {
                if (turn != turn_) return;
                if (!answer) return done(tl::unexpected{trouble(answer.error())});
                raise(id, attempts - 1, done);  // reads what now stands there
            });
        });
    }

    static SeenDecision settled(const Picture& picture, DecisionId id) {
        if (id == picture.id) return *picture.newest();
        SeenDecision old;
        old.id = id;
        old.json = "{\"decision_id\":" + std::to_string(id) + "}";
        return old;
    }

    net::EtcdClient client_;
    boost::asio::steady_timer timer_;
    connector::EtcdKeys keys_;
    std::uint64_t turn_ = 0;  // answers to what was asked in an earlier one are not wanted
    net::EtcdClient::WatchId watch_ = 0;
};

}  // namespace

std::unique_ptr<DecisionSource> etcd_source(boost::asio::io_context& loop, net::EtcdClient client,
                                            const std::string& name_space) {
    return std::make_unique<EtcdSource>(loop, std::move(client), name_space);
}

}  // namespace dynaplan::app
