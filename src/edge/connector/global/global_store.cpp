#include "connector/global/global_store.hpp"

#include <utility>

#include <boost/asio/post.hpp>

#include "core/text.hpp"
#include "net/http/http_status.hpp"
#include "port/posix_disk.hpp"
#include "wire/kube/scale_request_json.hpp"

namespace dynaplan::connector {

namespace {

using port::CommitAnswer;
using port::CommitResult;

}  // namespace

Result<std::unique_ptr<GlobalStore>> GlobalStore::open(boost::asio::io_context& loop,
                                                       port::DecisionStore& behind,
                                                       GlobalStoreOptions options, Callbacks callbacks) {
    net::HttpClientOptions http;
    http.base_url = options.url;
    http.request_timeout = options.timeout;
    auto client = net::HttpClient::create(loop, std::move(http));
    if (!client) return tl::unexpected{client.error()};
    return std::unique_ptr<GlobalStore>{
        new GlobalStore{loop, behind, std::move(*client), std::move(options), std::move(callbacks)}};
}

port::ReadAnswer GlobalStore::seen(port::ReadAnswer answer) {
    if (!answer.state) return answer;
    published_ = {answer.state->prefill, answer.state->decode};
    if (refused_.prefill) answer.state->prefill.reset();
    if (refused_.decode) answer.state->decode.reset();
    // One that was written, and whose end was not, because the process ended in between.
    const auto& records = answer.state->records;
    if (!agreed_ && !records.empty() && records.back().state == DecisionState::published) {
        boost::asio::post(loop_, [this, alive = std::weak_ptr{alive_}, id = records.back().decision_id] {
            if (!alive.expired()) callbacks_.on_carried_out(id);
        });
    }
    return answer;
}

std::optional<port::ReadAnswer> GlobalStore::read() {
    auto answer = behind_.read();
    return answer ? std::optional{seen(std::move(*answer))} : std::nullopt;
}

// Only what changes: of the other role the global planner may know better.
Result<ScaleRequest> GlobalStore::request_for(const port::Transaction& transaction) const {
    const PerRole<std::optional<Replicas>> wanted{transaction.prefill, transaction.decode};
    std::vector<PoolTarget> all;
    std::vector<PoolTarget> changed;
    for (const Role role : all_roles) {
        if (!wanted[role]) continue;
        all.push_back({role, options_.component_names[role], *wanted[role]});
        if (refused_[role] || wanted[role] != published_[role]) changed.push_back(all.back());
    }
    auto request = global::request_of(options_.caller, changed.empty() ? all : changed);
    if (!request)
        return failure(std::string{to_string(request.error().kind)} + ' ' + request.error().variable);
    constexpr double ms_per_second = 1000.0;
    request->timestamp_s = static_cast<double>(callbacks_.wall_ms()) / ms_per_second;
    request->predicted_load = callbacks_.predicted_load();
    return std::move(*request);
}

// The token may be replaced while we run.
Result<void> GlobalStore::identify() {
    if (options_.token_file.empty()) return {};
    constexpr std::uint64_t token_max = 4096;
    std::string token;
    if (port::read_file(options_.token_file, token_max, token) != 0 || trim_blanks(token).empty())
        return failure(options_.token_file + ": token file is unreadable or empty");
    client_.set_bearer(std::string{trim_blanks(token)});
    return {};
}

std::optional<CommitAnswer> GlobalStore::commit(const port::Transaction& transaction) {
    if (!transaction.current) return behind_.commit(transaction);
    if (!callbacks_.may_write()) return CommitAnswer{CommitResult::failed, 0, std::nullopt};
    const auto request = request_for(transaction);
    const auto identified = identify();
    if (!request || !identified) {
        trouble_ = request ? identified.error().message : request.error().message;
        return CommitAnswer{CommitResult::failed, 0, std::nullopt};
    }
    net::ClientRequest http;
    http.method = "POST";
    http.target = "/v1/scale-requests";
    http.body = wire::scale_request_json(*request);
    http.repeatable = true;
    client_.request(std::move(http),
                    [this, transaction, asked = *request](const Result<net::HttpResponse>& response) {
                        answered(transaction, asked, response);
                    });
    return std::nullopt;
}

void GlobalStore::answered(const port::Transaction& transaction, const ScaleRequest& request,
                           const Result<net::HttpResponse>& response) {
    std::optional<ScaleAnswer> answer;
    std::string why;
    if (!response) {
        why = response.error().message;
    } else if (response->status != net::http_status::ok) {
        why = options_.url + " returned HTTP " + std::to_string(response->status) + ' ' + response->body;
    } else if (auto read = wire::parse_scale_answer(response->body)) {
        answer = std::move(*read);
        why = answer->message;
    } else {
        why = read.error().message;
    }
    const global::Verdict verdict = global::verdict_of(answer);
    ++verdicts_[std::string{to_string(verdict)}];
    switch (verdict) {
        case global::Verdict::rejected:
            for (const PoolTarget& target : request.targets) refused_[target.role] = true;
            return refuse(CommitResult::not_ready, why);
        case global::Verdict::failed: return refuse(CommitResult::failed, why);
        case global::Verdict::on_its_way: callbacks_.on_remark("scale request pending: " + why); break;
        case global::Verdict::applied: break;
    }
    if (!trouble_.empty()) callbacks_.on_remark("accepting scale requests again");
    trouble_.clear();
    port::Transaction known = transaction;
    if (!known.prefill) known.prefill = known.put.back().prefill = published_.prefill;
    if (!known.decode) known.decode = known.put.back().decode = published_.decode;
    refused_ = {};
    published_ = {known.prefill, known.decode};
    agreed_ = transaction.current;
    if (const auto written = behind_.commit(known)) committed(*written);
}

void GlobalStore::refuse(CommitResult result, const std::string& why) {
    if (why != trouble_) callbacks_.on_remark(why);
    trouble_ = why;
    callbacks_.on_commit({result, 0, std::nullopt});
}

void GlobalStore::committed(const CommitAnswer& answer) {
    const auto decision = std::exchange(agreed_, std::nullopt);
    // The graph may have been scaled all the same.
    if (decision && answer.result != CommitResult::ok) refused_ = {true, true};
    callbacks_.on_commit(answer);
    if (decision && answer.result == CommitResult::ok) callbacks_.on_carried_out(*decision);
}

}  // namespace dynaplan::connector
