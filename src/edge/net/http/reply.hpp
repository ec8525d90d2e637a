// The right to answer one request, exactly once, now or later.
//
// A handler that has its answer calls answer(); one that waits for something (a long poll) keeps the Reply
// and calls it later. A Reply that is dropped unanswered sends 500, so that no client waits for nothing. When
// the client has gone, or the server is stopping, an answer goes nowhere and does no harm.
//
// stream() gives the right to go on answering for as long as the client listens, and as fast as it does: who
// falls too far behind is disconnected (HttpServerOptions::stream_waiting_max), never waited for.
//
// The loop's thread only, like everything of the server.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "net/http/http_message.hpp"

namespace dynaplan::net {

// Where an answer goes; the server has one for each request.
class ReplyTarget {
public:
    ReplyTarget() = default;
    ReplyTarget(const ReplyTarget&) = delete;
    ReplyTarget& operator=(const ReplyTarget&) = delete;
    virtual ~ReplyTarget() = default;

    virtual void answer(HttpResponse response) = 0;
    virtual void on_gone(std::function<void()> callback) = 0;
    // An answer in parts: its head with the first of them, then the others. False: nobody listens any more.
    virtual void begin(HttpResponse head) = 0;
    virtual bool send(std::string part) = 0;
    virtual void end() = 0;
};

// An answer under way. It ends with the object.
class Stream {
public:
    explicit Stream(std::shared_ptr<ReplyTarget> target) : target_{std::move(target)} {}
    Stream(Stream&&) noexcept = default;
    Stream& operator=(Stream&& other) noexcept {
        if (this != &other) {
            if (target_) target_->end();
            target_ = std::move(other.target_);
        }
        return *this;
    }
    Stream(const Stream&) = delete;
    Stream& operator=(const Stream&) = delete;
    ~Stream() {
        if (target_) target_->end();
    }

    // False when the client has gone, or was too slow: the stream is of no use any more.
    [[nodiscard]] bool send(std::string part) { return target_->send(std::move(part)); }

private:
    std::shared_ptr<ReplyTarget> target_;
};

class Reply {
public:
    explicit Reply(std::shared_ptr<ReplyTarget> target) : target_{std::move(target)} {}
    Reply(Reply&&) noexcept = default;
    Reply& operator=(Reply&& other) noexcept {
        if (this != &other) {
            drop();
            target_ = std::move(other.target_);
        }
        return *this;
    }
    Reply(const Reply&) = delete;
    Reply& operator=(const Reply&) = delete;
    ~Reply() { drop(); }

    // A second answer is a mistake of ours and ends the process.
    void answer(HttpResponse response);
    // In the place of answer(): begins an answer without a known end, with the body as its first part.
    [[nodiscard]] Stream stream(HttpResponse head);

    // Called at most once, when nobody waits for the answer any longer: the client hung up, or the server has
    // answered in our place because it stops. The callback may drop the Reply. Never called after answer(). A
    // client that only closed its sending half counts as gone when a callback is set, else it still gets its
    // answer.
    void on_gone(std::function<void()> callback);

    [[nodiscard]] bool answered() const { return target_ == nullptr; }

private:
    void drop();

    std::shared_ptr<ReplyTarget> target_;
};

}  // namespace dynaplan::net
