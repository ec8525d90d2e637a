#include "app/cli/decisions/command_decisions_http.hpp"

#include <utility>

#include <nlohmann/json.hpp>

#include "net/http/http_client.hpp"

namespace dynaplan::app {

namespace {

using nlohmann::ordered_json;
using std::chrono::milliseconds;

// On top of the time that a long poll is meant to take.
constexpr milliseconds answer_bound{10'000};
// A list of 128 decisions with their reasons has some 200 kB.
constexpr std::size_t answer_max = std::size_t{16} << 20U;

constexpr std::string_view deployments_path = "/deployments/";

std::string without_last_slashes(std::string url) {
    url.erase(url.find_last_not_of('/') + 1);
    return url;
}

std::string text_of(const ordered_json& object, const char* name) {
    const auto found = object.find(name);
    return found != object.end() && found->is_string() ? found->get<std::string>() : std::string{};
}

std::optional<std::int64_t> count_of(const ordered_json& object, const char* name) {
    const auto found = object.find(name);
    if (found == object.end() || !found->is_number_integer()) return std::nullopt;
    return found->get<std::int64_t>();
}

std::vector<std::string> removed_workers(const ordered_json& decision, Role role) {
    const ordered_json::json_pointer path{"/remove_workers/" + std::string{to_string(role)}};
    std::vector<std::string> ids;
    if (!decision.contains(path)) return ids;
    for (const ordered_json& id : decision[path]) {
        if (id.is_string()) ids.push_back(id.get<std::string>());
    }
    return ids;
}

std::optional<SeenDecision> decision_of(const ordered_json& object) {
    if (!object.is_object()) return std::nullopt;
    const auto id = count_of(object, "decision_id");
    if (!id || *id < 0) return std::nullopt;
    SeenDecision seen;
    seen.id = *id;
    seen.state = text_of(object, "state");
    seen.prefill = count_of(object, "prefill");
    seen.decode = count_of(object, "decode");
    seen.reason = text_of(object, "reason");
    seen.published_at = text_of(object, "published_at");
    for (const Role role : all_roles) seen.remove_workers[role] = removed_workers(object, role);
    if (const auto pools = object.find("pools"); pools != object.end()) {
        if (!pools->is_object()) return std::nullopt;
        for (const auto& [name, count] : pools->items()) {
            if (!count.is_number_unsigned()) return std::nullopt;
            seen.pools.push_back({name, Replicas{count.get<std::int64_t>()}});
        }
    }
    seen.json = object.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
    return seen;
}

// A response that is not trouble.
struct Got {
    unsigned status = 0;
    ordered_json body;
    std::string what;  // the request, for messages

    [[nodiscard]] tl::unexpected<Trouble> strange() const {
        return tl::unexpected{
            Trouble{Trouble::Kind::refused, what + ": not a Dynaplan response; check --url"}};
    }
};

Answer<Standing> standing_of(const Got& got, bool has_token) {
    const ordered_json& state = got.body;
    if (!state.is_object() || !state.contains("leader") || !state.contains("decision")) return got.strange();
    const auto store = state.find("store");
    const bool read = store != state.end() && store->is_object() && text_of(*store, "state") == "ok";
    return Standing{state["leader"] == true && read, decision_of(state["decision"]),
                    !has_token && state.value("token_needed", false)};
}

Answer<std::vector<SeenDecision>> all_decisions(const Got& got) {
    const ordered_json& list = got.body;
    if (!list.is_object() || !list.contains("decisions") || !list["decisions"].is_array())
        return got.strange();
    std::vector<SeenDecision> seen;
    for (const ordered_json& item : list["decisions"]) {
        auto decision = decision_of(item);
        if (!decision) return got.strange();
        seen.push_back(std::move(*decision));
    }
    return seen;
}

Answer<std::vector<std::string>> deployment_names(const Got& got) {
    const auto list = got.body.find("deployments");
    if (list == got.body.end() || !list->is_array()) return got.strange();
    if (!got.body.contains("budget")) return std::vector<std::string>{""};
    std::vector<std::string> names;
    for (const ordered_json& item : *list) {
        if (names.emplace_back(text_of(item, "name")).empty()) return got.strange();
    }
    return names;
}

Answer<SeenDecision> one_decision(const Got& got) {
    if (auto decision = decision_of(got.body)) return std::move(*decision);
    return got.strange();
}

// None where the status is `empty`.
template <unsigned empty>
Answer<std::optional<SeenDecision>> decision_unless(const Got& got) {
    if (got.status == empty) return std::optional<SeenDecision>{};
    return one_decision(got).map([](const SeenDecision& decision) { return std::optional{decision}; });
}

class HttpSource final : public PlannerSource {
public:
    HttpSource(net::HttpClient client, std::string url, std::function<std::string()> token)
        : client_{std::move(client)}, url_{std::move(url)}, token_{std::move(token)} {}

    void standing(Done<Standing> done) override {
        const auto read = [this](const Got& got) { return standing_of(got, token_ != nullptr); };
        ask("GET", "/v1/state", {}, read, std::move(done));
    }

    void next(DecisionId after, milliseconds wait, Done<std::optional<SeenDecision>> done) override {
        const std::string target = "/v1/decisions/next?after=" + std::to_string(after) +
                                   "&wait=" + std::to_string(wait.count()) + "ms";
        ask("GET", target, wait, decision_unless<no_content>, std::move(done));
    }

    void all(Done<std::vector<SeenDecision>> done) override {
        ask("GET", "/v1/decisions", {}, all_decisions, std::move(done));
    }

    void find(DecisionId id, Done<std::optional<SeenDecision>> done) override {
        ask("GET", "/v1/decisions/" + std::to_string(id), {}, decision_unless<not_found>, std::move(done));
    }

    void settle(DecisionId id, const std::optional<SchedulerFailure>& failure,
                Done<SeenDecision> done) override {
        const std::string target = "/v1/decisions/" + std::to_string(id) + (failure ? "/fail" : "/complete");
        ask("POST", target, {}, one_decision, std::move(done), failure ? body_of(*failure) : "");
    }

    void deployments(Done<std::vector<std::string>> done) override {
        // Unlike /v1/deployments, every planner has this route.
        ask("GET", "/v1/status", {}, deployment_names, std::move(done));
    }

    [[nodiscard]] std::string url() const override { return url_; }
    void stop() override { client_.cancel(call_); }

private:
    static constexpr unsigned no_content = 204;
    static constexpr unsigned not_found = 404;

    static std::string body_of(const SchedulerFailure& failure) {
        ordered_json body{{"reason", failure.reason}};
        if (failure.prefill) body["prefill"] = *failure.prefill;
        if (failure.decode) body["decode"] = *failure.decode;
        return body.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
    }

    // `read` makes the answer of a Got.
    template <class Read, class T>
    void ask(const std::string& method, const std::string& target, milliseconds wait, Read read, Done<T> done,
             std::string body = {}) {
        net::ClientRequest request;
        request.body = std::move(body);
        request.method = method;
        request.target = target;
        request.timeout = wait + answer_bound;
        request.repeatable = true;
        if (token_) client_.set_bearer(token_());
        const std::string what = method + " " + url_ + target.substr(0, target.find('?'));
        call_ = client_.request(std::move(request), [what, given = token_ != nullptr, read,
                                                     done](const Result<net::HttpResponse>& response) {
            done(judged(what, given, response).and_then(read));
        });
    }

    // `given`: with a token. 2xx, and 404 of Dynaplan's own, are answers; the rest is trouble.
    static Answer<Got> judged(const std::string& what, bool given,
                              const Result<net::HttpResponse>& response) {
        using Kind = Trouble::Kind;
        if (!response) {
            return tl::unexpected{
                Trouble{Kind::unreachable, response.error().message +
                                               ": is `dynaplan serve` running there? Use --url or "
                                               "--config to specify its http.listen address"}};
        }
        const unsigned status = response->status;
        ordered_json body = ordered_json::parse(response->body, nullptr, false);
        const std::string error = body.is_object() ? text_of(body, "error") : std::string{};
        if (status / 100 == 2 || (status == not_found && error.starts_with("decision ")))
            return Got{status, std::move(body), what};
        std::string message = what + ": " + std::to_string(status) + (error.empty() ? "" : ", ") + error;
        if (status == 401 || status == 403)
            return tl::unexpected{
                Trouble{Kind::not_admitted,
                        message + (given ? ": check that the token matches the planner's http.token_file"
                                         : ": use --token-file")}};
        // 408, 429 and every 5xx: a stand-by, a full list of waiting clients, a proxy without its planner.
        const bool passes = status == 408 || status == 429 || status / 100 == 5;
        return tl::unexpected{Trouble{passes ? Kind::unavailable : Kind::refused, std::move(message)}};
    }

    net::HttpClient client_;
    std::string url_;
    std::function<std::string()> token_;
    net::HttpClient::CallId call_ = 0;
};

}  // namespace

HttpPlace deployment_place(HttpPlace process, const std::string& name) {
    process.url = without_last_slashes(process.url).append(deployments_path).append(name);
    return process;
}

std::string deployment_in(const std::string& url) {
    const std::size_t name_at = url.rfind('/') + 1;
    return url.substr(0, name_at).ends_with(deployments_path) ? url.substr(name_at) : "";
}

Result<std::unique_ptr<PlannerSource>> open_http_source(boost::asio::io_context& loop,
                                                        const HttpPlace& place) {
    net::HttpClientOptions options;
    options.base_url = place.url;
    options.response_max = answer_max;
    auto client = net::HttpClient::create(loop, std::move(options));
    if (!client) return failure("--url: " + client.error().message);
    return std::make_unique<HttpSource>(std::move(*client), without_last_slashes(place.url), place.token);
}

}  // namespace dynaplan::app
