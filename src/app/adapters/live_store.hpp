// The store of decisions as `serve` runs it: which one, and whether this process may write to it now. Who may
// not stands by, says why, shows what the leader writes, and takes over by itself.
//
// The loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>

#include "app/config/config_load.hpp"
#include "core/result.hpp"
#include "core/scale_request.hpp"
#include "decision/store.hpp"

namespace dynaplan::app {

struct StoreCallbacks {
    std::function<void(bool leads)> on_lead;
    // Of a store that answers later.
    std::function<void(const decision::ReadAnswer&)> on_read;
    std::function<void(const decision::CommitAnswer&)> on_commit;
    // What others wrote.
    std::function<void(const decision::StoredState&)> on_seen;
    // The store's copy of the one-off schedules; empty if it has none. It may repeat, and a new leader gets
    // it before its first read is answered.
    std::function<void(const std::string&)> on_schedules;
    // The fleet has been told of this decision; nobody else will acknowledge it.
    std::function<void(DecisionId)> on_carried_out;
    // The last forecast, for whoever shares the GPUs.
    std::function<std::optional<PredictedLoad>()> predicted_load;
    // The current value of the setting `advisory`, which can change at run time.
    std::function<bool()> advisory;
};

class LiveStore {
public:
    LiveStore() = default;
    virtual ~LiveStore() = default;
    LiveStore(const LiveStore&) = delete;
    LiveStore& operator=(const LiveStore&) = delete;

    [[nodiscard]] virtual decision::DecisionStore& store() = 0;
    [[nodiscard]] virtual std::string_view kind() const = 0;
    // Why it cannot be used now, or why this process stands by; empty when all is well.
    [[nodiscard]] virtual std::string reason() const = 0;
    // The store is unreachable or refuses writes, as far as is known. False for a healthy standby.
    [[nodiscard]] virtual bool takes_nothing() const = 0;
    // Whether this process may change the fleet at this instant. After a pause of the process it can be false
    // before `on_lead` reports the loss.
    [[nodiscard]] virtual bool may_act() const { return true; }
    // As far as is known; just after the start that may be nothing yet.
    [[nodiscard]] virtual bool another_leads() const { return false; }
    // What is known of it may be old: what others wrote is not heard of now.
    [[nodiscard]] virtual bool stale() const { return false; }
    // A call has not returned from the disk, and the destructor would wait for it.
    [[nodiscard]] virtual bool hangs() const = 0;
    // Acknowledgements of decisions that had not been published, where the store cannot refuse them.
    [[nodiscard]] virtual std::uint64_t acknowledged_ahead() const { return 0; }
    // Answers of the global planner by what they meant; empty without one.
    [[nodiscard]] virtual std::map<std::string, std::uint64_t, std::less<>> consents() const { return {}; }
    // Stores the leader's one-off schedules for standbys. `on_schedules` shows whether that has worked.
    virtual void share_schedules(const std::string& /*text*/) {}
    // Strives for the right to write from now on; `on_lead` may be called before this returns.
    virtual void start(StoreCallbacks) = 0;
    // After start(). A process that is no candidate gives leadership up, and does not ask for it.
    virtual void set_candidate(bool) = 0;
    // After start(), when the setting `advisory` has changed.
    virtual void follow_advisory() {}
    // It plans beside the leader, so that the store's schedules are those of another process.
    [[nodiscard]] virtual bool only_follows() const { return false; }
    // Lets the next process write. `done` is called when that is known to all, or after some moments.
    virtual void stop(std::function<void()> done) = 0;
};

// Why the store may not use its Lease; empty if it may, or needs none. Fails if the Lease is required.
// Blocks on the API server, so never call it on a running loop.
[[nodiscard]] Result<std::string> check_lease(const AppConfig&);

// `identity`: who we are, for those who stand by. `lease_denial`: from check_lease().
[[nodiscard]] Result<std::unique_ptr<LiveStore>> make_store(boost::asio::io_context&, const LoadedConfig&,
                                                            const std::string& identity,
                                                            const std::string& lease_denial);

}  // namespace dynaplan::app
