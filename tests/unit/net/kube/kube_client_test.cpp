// Requests to the Kubernetes API and watches of its objects, against a server of the test's own.
#include "net/kube/kube_client.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <map>

#include "net/kube/kube_host.hpp"
#include "net/kube/kube_watch.hpp"
#include "support/temp_folder.hpp"

namespace kube_client_test {

using namespace dynaplan;
using namespace dynaplan::net;
using namespace dynaplan::net::testing;
using namespace std::chrono_literals;

namespace {

KubeClient client_of(asio::io_context& loop, KubeAccess access) {
    auto client = KubeClient::create(loop, std::move(access), quick());
    REQUIRE_MESSAGE(client, client.error().message);
    return std::move(*client);
}

KubeResult<std::string> answer_to(asio::io_context& loop, KubeClient& client, const wire::KubeCall& call) {
    std::optional<KubeResult<std::string>> got;
    client.call(call, [&](KubeResult<std::string> answer) { got.emplace(std::move(answer)); });
    REQUIRE(run_until(loop, [&] { return got.has_value(); }));
    return *got;
}

const wire::KubeCall scale = wire::scale_adapter({"v1beta1", "ns", "g"}, "D", Replicas{3});

std::string refusal(const std::string& message) {
    return R"({"kind":"Status","message":")" + message + "\"}";
}

}  // namespace

TEST_CASE("Kubernetes client: what may pass is tried again, within bounds; what will not is told at once") {
    asio::io_context loop;
    std::vector<unsigned> statuses;
    KubeHost host{loop, [&](const KubeHost::Request&) {
                      const unsigned status = statuses.front();
                      if (statuses.size() > 1) statuses.erase(statuses.begin());
                      return KubeHost::Answer{status, refusal("busy")};
                  }};
    KubeClient client = client_of(loop, {.server = host.url()});
    const auto tried = [&](std::vector<unsigned> answers) {
        statuses = std::move(answers);
        host.requests.clear();
        const auto answer = answer_to(loop, client, scale);
        return std::pair{answer ? 200U : answer.error().status, host.requests.size()};
    };
    CHECK(tried({429, 503, 500, 200}) == std::pair{200U, std::size_t{4}});
    CHECK(tried({503}) == std::pair{503U, std::size_t{4}});
    CHECK(tried({401, 200}) == std::pair{200U, std::size_t{2}});
    CHECK(tried({401}) == std::pair{401U, std::size_t{2}});
    CHECK(tried({403}) == std::pair{403U, std::size_t{1}});
    CHECK(tried({404}) == std::pair{404U, std::size_t{1}});
    CHECK(tried({409}) == std::pair{409U, std::size_t{1}});
    CHECK(host.requests.front().method == "PATCH");
    CHECK(host.requests.front().head.find("Content-Type: application/merge-patch+json") != std::string::npos);
    CHECK(host.requests.front().body == R"({"spec":{"replicas":3}})");
}

TEST_CASE("Kubernetes client: clients share idle connections, until one gets no answer") {
    asio::io_context loop;
    KubeHost host{loop, [](const KubeHost::Request& request) {
                      return KubeHost::Answer{.silent = request.target == "/silent"};
                  }};
    const auto ask = [&](const std::string& token) {
        KubeClient client = client_of(loop, {.server = host.url(), .token = token});
        CHECK(answer_to(loop, client, scale));
        CHECK(host.requests.back().head.find("Bearer " + token) != std::string::npos);
        return host.requests.back().peer;
    };
    const auto first = ask("first");
    CHECK(ask("second") == first);

    KubeClientOptions impatient = quick();
    impatient.request_timeout = 100ms;
    impatient.backoff.attempts_max = 1;
    KubeClient client = KubeClient::create(loop, {.server = host.url()}, impatient).value();
    wire::KubeCall silent;
    silent.path = "/silent";
    bool has_failed = false;
    client.call(silent, [&](const KubeResult<std::string>& answer) { has_failed = !answer; });
    const auto third = ask("third");  // the first connection is busy
    CHECK(third != first);
    REQUIRE(run_until(loop, [&] { return has_failed; }));
    CHECK(ask("fourth") != third);
}

TEST_CASE("Kubernetes client: a webhook that is down is not tried again") {
    asio::io_context loop;
    KubeHost host{
        loop, [](const KubeHost::Request&) {
            return KubeHost::Answer{500, refusal("Internal error occurred: failed calling webhook")};
        }};
    KubeClient client = client_of(loop, {.server = host.url()});
    CHECK(!answer_to(loop, client, scale));
    CHECK(host.requests.size() == 1);
}

TEST_CASE("Kubernetes client: a 403 names the verb and the resource that the role lacks") {
    const std::string rbac = refusal_text(scale, 403, refusal("user cannot patch"));
    CHECK(rbac.find("user cannot patch") != std::string::npos);
    CHECK(
        rbac.find(
            "the verb 'patch' on the resource 'dynamographdeploymentscalingadapters/scale' of the API group "
            "'nvidia.com'") != std::string::npos);
    // A webhook's refusal has nothing to do with roles.
    const std::string webhook = refusal_text(scale, 403, refusal("admission webhook x denied the request"));
    CHECK(webhook.find("verb") == std::string::npos);
    const std::string page = refusal_text(scale, 502, "<html>\n\x1b" + std::string(1000, 'x'));
    CHECK(page.find('\n') == std::string::npos);
    CHECK(page.size() < 700);
}

TEST_CASE("Kubernetes client: a token file is read for each request, so that a renewed token is used") {
    asio::io_context loop;
    const support::TempFolder folder;
    const std::string path = folder.path() + "/token";
    const auto write = [&](const std::string& token) { std::ofstream{path} << token << "\n"; };
    KubeHost host{loop, [](const KubeHost::Request&) { return KubeHost::Answer{}; }};
    KubeClient client = client_of(loop, {.server = host.url(), .token = "unused", .token_file = path});
    write("one");
    CHECK(answer_to(loop, client, scale).has_value());
    write("two");
    CHECK(answer_to(loop, client, scale).has_value());
    CHECK(host.requests.at(0).head.find("Authorization: Bearer one\r\n") != std::string::npos);
    CHECK(host.requests.at(1).head.find("Authorization: Bearer two\r\n") != std::string::npos);
}

TEST_CASE("Kubernetes client: a server that is away is told with its address") {
    asio::io_context loop;
    std::string url;
    {
        url = KubeHost{loop, [](const KubeHost::Request&) { return KubeHost::Answer{}; }}.url();
    }
    KubeClient client = client_of(loop, {.server = url});
    const auto answer = answer_to(loop, client, scale);
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().status == 0);
    CHECK(answer.error().message.find(url) != std::string::npos);
    CHECK(client.counts().unanswered == 4);
}

TEST_CASE("Kubernetes access: a pod's folder gives token, certificates and namespace") {
    const support::TempFolder folder;
    CHECK_FALSE(pod_access("10.0.0.1", "443", folder.path()).has_value());
    std::ofstream{folder.path() + "/token"} << "t";
    std::ofstream{folder.path() + "/namespace"} << " here\n";
    const auto access = pod_access("fd00::1", "6443", folder.path());
    REQUIRE(access.has_value());
    CHECK(access->server == "https://[fd00::1]:6443");
    CHECK(access->name_space == "here");
    CHECK(access->tls.certificate_authority == folder.path() + "/ca.crt");
    CHECK(*pem_of_base64("LS0tLS1CRUdJTiBYLS0tLS0K") == "-----BEGIN X-----\n");
    for (const char* wrong : {"", "a", "!!!!", "QUFB"}) CHECK_FALSE(pem_of_base64(wrong).has_value());
}

namespace {

std::string item(const std::string& name, int version = 1) {
    return R"({"metadata":{"name":")" + name + R"(","resourceVersion":")" + std::to_string(version) + "\"}}";
}
std::string event(const std::string& type, const std::string& object) {
    return R"({"type":")" + type + R"(","object":)" + object + "}\n";
}

struct WatchRig {
    explicit WatchRig(std::function<KubeHost::Answer(const KubeHost::Request&)> answer,
                      KubeWatchOptions options = {})
        : host{loop, std::move(answer)}, client{client_of(loop, {.server = host.url()})} {
        options.path = "/apis/x/v1/namespaces/ns/things";
        options.resource = "things";
        options.backoff = {.first = 1ms, .max = 5ms};
        options.poll_every = 20ms;
        KubeWatch::Callbacks callbacks;
        callbacks.on_listing = [this](const std::vector<KubeObject>& listing) {
            ++listings;
            names.clear();
            for (const KubeObject& object : listing) ++names[object.name];
        };
        callbacks.on_put = [this](const KubeObject& object) { ++names[object.name]; };
        callbacks.on_delete = [this](const std::string& name) { names.erase(name); };
        callbacks.on_stale = [this](const KubeFailure& why) { stale.push_back(why); };
        callbacks.on_resumed = [this] { ++resumed; };
        watch = std::make_unique<KubeWatch>(
            loop, client, options, [] { return 0.0; }, std::move(callbacks));
        watch->start();
    }
    bool comes(const std::function<bool()>& condition) { return run_until(loop, condition); }

    asio::io_context loop;
    KubeHost host;
    KubeClient client;
    int listings = 0;
    int resumed = 0;
    std::map<std::string, int> names;
    std::vector<KubeFailure> stale;
    std::unique_ptr<KubeWatch> watch;
};

bool is_watch(const KubeHost::Request& request) {
    return request.target.find("watch=1") != std::string::npos;
}

}  // namespace

TEST_CASE("Kubernetes watch: lists in pages, follows changes, and goes on where the server ended it") {
    WatchRig rig{[](const KubeHost::Request& request) {
        if (is_watch(request)) return KubeHost::Answer{.watch = true};
        const bool second = request.target.find("continue=p2") != std::string::npos;
        return KubeHost::Answer{200,
                                second ? R"({"metadata":{"resourceVersion":"7"},"items":[)" + item("b") + "]}"
                                       : R"({"metadata":{"continue":"p2"},"items":[)" + item("a") + "]}"};
    }};
    REQUIRE(rig.comes([&] { return rig.host.watches.size() == 1; }));
    CHECK(rig.names.size() == 2);
    CHECK(rig.host.requests.back().target.find("resourceVersion=7") != std::string::npos);
    rig.host.watches[0]->send(event("ADDED", item("c", 8)) + event("DELETED", item("a", 9)) +
                              event("BOOKMARK", item("", 12)));
    REQUIRE(rig.comes([&] { return rig.names.contains("c") && !rig.names.contains("a"); }));
    rig.host.watches[0]->hang_up();
    REQUIRE(rig.comes([&] { return rig.host.watches.size() == 2; }));
    CHECK(rig.host.requests.back().target.find("resourceVersion=12") != std::string::npos);
    CHECK(rig.listings == 1);
    CHECK(rig.stale.empty());
}

TEST_CASE("Kubernetes watch: a place that the server has forgotten is listed anew") {
    int listings = 0;
    WatchRig rig{[&](const KubeHost::Request& request) {
        if (is_watch(request))
            return KubeHost::Answer{.body = event("ERROR", R"({"code":410,"message":"too old"})"),
                                    .watch = true};
        ++listings;
        return KubeHost::Answer{200, R"({"metadata":{"resourceVersion":"7"},"items":[)" +
                                         item(listings == 1 ? "old" : "new") + "]}"};
    }};
    REQUIRE(rig.comes([&] { return rig.names.contains("new"); }));
    CHECK_FALSE(rig.names.contains("old"));
    CHECK(rig.stale.front().status == 410U);
    CHECK(rig.stale.front().message.find("too old") != std::string::npos);
}

TEST_CASE("Kubernetes watch: it goes on without a list when the server was overloaded or away") {
    for (const KubeHost::Answer& refused :
         {KubeHost::Answer{429}, KubeHost::Answer{503}, KubeHost::Answer{.silent = true}}) {
        bool works = true;
        WatchRig rig{[&](const KubeHost::Request& request) {
            if (is_watch(request)) return works ? KubeHost::Answer{.watch = true} : refused;
            return KubeHost::Answer{200, R"({"metadata":{"resourceVersion":"7"},"items":null})"};
        }};
        REQUIRE(rig.comes([&] { return rig.host.watches.size() == 1; }));
        works = false;
        rig.host.watches[0]->send(event("ADDED", item("a", 8)));
        REQUIRE(rig.comes([&] { return rig.names.contains("a"); }));
        rig.host.watches[0]->hang_up();
        REQUIRE(rig.comes([&] { return !rig.stale.empty(); }));
        CHECK(rig.watch->stale());
        works = true;
        REQUIRE(rig.comes([&] { return rig.resumed == 1; }));
        CHECK(rig.watch->watching());
        CHECK(rig.host.requests.back().target.find("resourceVersion=8") != std::string::npos);
        CHECK(rig.listings == 1);
    }
}

TEST_CASE("Kubernetes watch: behind a proxy that lets no watch through, lists keep it up to date") {
    WatchRig rig{[&](const KubeHost::Request& request) {
        if (is_watch(request)) return KubeHost::Answer{503};
        return KubeHost::Answer{200, R"({"metadata":{"resourceVersion":"7"},"items":null})"};
    }};
    CHECK(rig.comes([&] { return rig.listings > 2; }));
}

TEST_CASE("Kubernetes watch: a routine break is told only if the next listing fails") {
    bool works = true;
    KubeWatchOptions options;
    options.routine_after = 0ms;
    WatchRig rig{[&](const KubeHost::Request& request) {
                     if (is_watch(request)) return KubeHost::Answer{.watch = true};
                     return KubeHost::Answer{works ? 200U : 403U,
                                             R"({"metadata":{"resourceVersion":"7"},"items":null})"};
                 },
                 options};
    REQUIRE(rig.comes([&] { return rig.host.watches.size() == 1; }));
    rig.host.watches[0]->send(event("ERROR", R"({"code":410,"message":"too old"})"));
    REQUIRE(rig.comes([&] { return rig.host.watches.size() == 2; }));
    CHECK(rig.stale.empty());
    works = false;
    rig.host.watches[1]->send(event("ERROR", R"({"code":410,"message":"too old"})"));
    CHECK(rig.comes([&] { return !rig.stale.empty(); }));
}

TEST_CASE("Kubernetes watch: who may list and not watch is kept up to date all the same") {
    WatchRig rig{[&](const KubeHost::Request& request) {
        if (is_watch(request)) return KubeHost::Answer{403, refusal("cannot watch")};
        return KubeHost::Answer{200, R"({"metadata":{"resourceVersion":"7"},"items":null})"};
    }};
    REQUIRE(rig.comes([&] { return rig.listings > 2; }));
    CHECK(rig.stale.empty());
}

TEST_CASE("Kubernetes watch: what was known stays while the server cannot tell") {
    bool works = true;
    WatchRig rig{[&](const KubeHost::Request& request) {
        if (!works) return KubeHost::Answer{403, refusal("cannot list")};
        if (is_watch(request)) return KubeHost::Answer{.watch = true};
        return KubeHost::Answer{200, R"({"metadata":{"resourceVersion":"7"},"items":[)" + item("a") + "]}"};
    }};
    REQUIRE(rig.comes([&] { return rig.host.watches.size() == 1; }));
    works = false;
    rig.host.watches[0]->send("no JSON\n");
    REQUIRE(rig.comes([&] { return rig.stale.size() > 2; }));
    CHECK(rig.watch->stale());
    CHECK(rig.names.contains("a"));
    CHECK(rig.stale.back().status == 403U);
    CHECK(rig.stale.back().message.find("'list' on the resource 'things'") != std::string::npos);
    works = true;
    REQUIRE(rig.comes([&] { return !rig.watch->stale(); }));
}

}  // namespace kube_client_test
