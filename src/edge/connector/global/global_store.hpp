// A store of decisions behind a global planner: a new decision is written only after the planner that owns
// the GPUs has agreed to it (connectors specification 3.1; G-1, G-2). Where it refuses, the proposal is
// refused as not_ready, and the core proposes again what it still wants; where nobody answers, it is refused
// as by a store that is away. What is no new decision passes.
//
// It answers a new decision later, whatever the store behind it does. A request that the server may have seen
// is sent again only by the next decision: it names counts, not differences, so that twice does no harm.
//
// The loop's thread. The store behind must outlive it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/io_context.hpp>

#include "core/result.hpp"
#include "core/scale_request.hpp"
#include "global/caller.hpp"
#include "net/http/http_client.hpp"
#include "port/decision_store.hpp"

namespace dynaplan::connector {

struct GlobalStoreOptions {
    std::string url;         // of the global planner's HTTP API
    std::string token_file;  // read for each request; empty: none
    global::Caller caller;
    PerRole<std::optional<std::string>> component_names;  // of the pools, where the graph names no roles
    std::chrono::milliseconds timeout{30'000};            // G-1
};

class GlobalStore final : public port::DecisionStore {
public:
    struct Callbacks {
        std::function<void(const port::CommitAnswer&)> on_commit;
        // The graph has been told of this decision, which is in the store: nobody else will acknowledge it.
        std::function<void(DecisionId)> on_carried_out;
        std::function<void(const std::string&)> on_remark;  // one line for the log
        std::function<std::int64_t()> wall_ms;              // the time of the request
        std::function<std::optional<PredictedLoad>()> predicted_load;
        std::function<bool()> may_write;  // to the store behind; nothing is asked for while it may not
    };

    // Fails for an address that cannot be used. Nothing is connected yet.
    static Result<std::unique_ptr<GlobalStore>> open(boost::asio::io_context&, port::DecisionStore& behind,
                                                     GlobalStoreOptions, Callbacks);

    // After a refusal the global planner may have granted the wish along with somebody else's request; and
    // what was granted may not have reached the store. The count is unset here then, so that whatever is
    // decided next is asked for, also what was published last.
    [[nodiscard]] std::optional<port::ReadAnswer> read() override;
    [[nodiscard]] std::optional<port::CommitAnswer> commit(const port::Transaction&) override;
    // The answers of a store that answers later pass through here.
    [[nodiscard]] port::ReadAnswer seen(port::ReadAnswer);
    void committed(const port::CommitAnswer&);

    // Counts may differ from what read() said last.
    [[nodiscard]] bool stale() const { return refused_.prefill || refused_.decode; }
    // Why the last decision was not agreed to; empty when it was.
    [[nodiscard]] const std::string& trouble() const { return trouble_; }
    // Answers by what they meant (global::Verdict).
    [[nodiscard]] const std::map<std::string, std::uint64_t, std::less<>>& verdicts() const {
        return verdicts_;
    }

private:
    GlobalStore(boost::asio::io_context& loop, port::DecisionStore& behind, net::HttpClient client,
                GlobalStoreOptions options, Callbacks callbacks)
        : loop_{loop},
          behind_{behind},
          client_{std::move(client)},
          options_{std::move(options)},
          callbacks_{std::move(callbacks)} {}

    [[nodiscard]] Result<ScaleRequest> request_for(const port::Transaction&) const;
    void answered(const port::Transaction&, const ScaleRequest&, const Result<net::HttpResponse>&);
    void refuse(port::CommitResult, const std::string& why);
    [[nodiscard]] Result<void> identify();

    boost::asio::io_context& loop_;
    port::DecisionStore& behind_;
    net::HttpClient client_;
    GlobalStoreOptions options_;
    Callbacks callbacks_;
    PerRole<std::optional<Replicas>> published_;  // by the store behind, as last read or written
    PerRole<bool> refused_;                       // since then, or granted and not written down
    std::optional<DecisionId> agreed_;            // and being written
    std::string trouble_;
    std::map<std::string, std::uint64_t, std::less<>> verdicts_;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace dynaplan::connector
