// A request of the etcd client from the call until its answer: it may wait, be repeated, and go to one
// endpoint after the other.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "net/etcd/etcd_message.hpp"

namespace dynaplan::net {

struct PendingRequest {
    using Answer = EtcdResult<std::string>;  // the body of a success

    std::string path;
    std::string body;
    bool repeatable = true;                            // may reach the store twice
    std::optional<std::chrono::milliseconds> timeout;  // of one attempt; nothing: the client's
    std::function<void(Answer)> done;
    std::optional<std::size_t> only{};  // this endpoint, and no other
    std::size_t attempts = 0;           // endpoints that were tried
    std::uint64_t token_age = 0;        // the number of the token that it was sent with
    bool renewed = false;               // has had its second token
};

// For `done`: an answer's text read by `read`, or the failure.
template <class T, class Read>
std::function<void(PendingRequest::Answer)> reading(std::function<void(EtcdResult<T>)> done, Read read) {
    return [done = std::move(done), read](PendingRequest::Answer answer) {
        if (!answer) return done(tl::unexpected{std::move(answer.error())});
        auto value = read(*answer);
        // What was asked for was carried out, but the answer is not to be understood.
        if (!value) return done(tl::unexpected{EtcdFailure{EtcdFault::lost, 0, value.error().message}});
        done(std::move(*value));
    };
}

}  // namespace dynaplan::net
