// What objects of one kind there are in a namespace, and what becomes of them: all of them first, then every
// change (event-plane specification 7.8).
//
// A watch that the server ends in order, as it does every minute, goes on where it was. With
// `on_resumed`, so does one whose server was away or overloaded, since a list would only add to its load.
// After any other break, and when the server no longer knows that place (410), everything is listed again and
// handed over as a whole: what is not in it is gone. From a break until then it is stale: what was handed
// over last may be old. Where the role allows to list but not to watch, it lists every `poll_every` instead.
//
// The loop's thread only; the client must outlive it. Callbacks come from the loop. After stop(), or when it
// is destroyed (a callback may do either), no callback comes any more.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "net/http/retry.hpp"
#include "net/kube/kube_client.hpp"

namespace dynaplan::net {

struct KubeObject {
    std::string name;
    std::string json;  // the whole object
};

struct KubeWatchOptions {
    std::string path;  // of the collection, "/apis/nvidia.com/v1alpha1/namespaces/ns/dynamoworkermetadatas"
    std::string resource;  // as roles name it
    std::string label_selector{};
    BackoffOptions backoff{.first = std::chrono::milliseconds{250}, .max = std::chrono::milliseconds{5'000}};
    std::chrono::milliseconds poll_every{10'000};
    // The break of a watch that has run this long is routine, and is told only if the next attempt fails.
    std::chrono::milliseconds routine_after{5'000};
    std::chrono::seconds watch_for{
        60};  // then the server is to end the watch; a dead peer is noticed soon after
    std::string field_selector{};
    // A list without a resourceVersion comes from something that cannot be watched, and is polled.
    bool needs_version = false;
    bool names_namespace = false;  // objects are named NAMESPACE/NAME
    // If set, a listing has only the objects that pass, so that a large one takes little memory.
    std::function<bool(const KubeObject&)> lists{};
};

class KubeWatch {
public:
    struct Callbacks {
        std::function<void(const std::vector<KubeObject>&)> on_listing;
        std::function<void(const KubeObject&)> on_put;
        std::function<void(const std::string& name)> on_delete;
        // An error event of a watch has the status that it states.
        std::function<void(const KubeFailure&)> on_stale;
        std::function<void(const std::string& why)>
            on_polling{};                    // after each listing that cannot be watched
        std::function<void()> on_resumed{};  // it is no longer stale, without a listing
    };

    // `random` gives a number in [0, 1), for the spread of the delays.
    KubeWatch(boost::asio::io_context&, KubeClient&, KubeWatchOptions, std::function<double()> random,
              Callbacks);
    ~KubeWatch();
    KubeWatch(const KubeWatch&) = delete;
    KubeWatch& operator=(const KubeWatch&) = delete;

    void start();
    void stop();
    [[nodiscard]] bool stale() const;
    // Changes arrive as they happen.
    [[nodiscard]] bool watching() const;

private:
    class Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace dynaplan::net
