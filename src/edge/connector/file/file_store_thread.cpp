#include "connector/file/file_store_thread.hpp"

#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

namespace dynaplan::connector {

namespace {

// Not that of the journals, because a decision must not wait for their syncs.
const port::WorkerPool& store_pool() {
    static const port::WorkerPool pool{
        {.size = 4, .hangs_after = std::chrono::milliseconds{100}, .threads_max = 32}};
    return pool;
}

FileStoreThread::Look give_way(FileStore& store) {
    store.release();
    FileStoreThread::Look look;
    look.others = true;
    look.lost = look.reason = "this planner is advisory, and leaves the store to one that is not";
    if (auto read = store.read()) look.seen = std::move(read->state);
    return look;
}

FileStoreThread::Look look_at(FileStore& store, bool only_advises) {
    if (only_advises) store.set_waiting(false);
    if (only_advises && store.is_awaited()) return give_way(store);
    if (store.held()) static_cast<void>(store.check());  // trouble() says what it found
    FileStoreThread::Look look;
    look.held = store.held();
    if (look.held) return look;
    look.lost = store.trouble();
    const auto lock = store.try_lock();
    look.held = look.taken = lock && lock->held;
    if (look.held) return look;
    look.others = lock.has_value();
    store.set_waiting(look.others && !only_advises);
    look.reason = lock ? lock->other : lock.error().message;
    if (auto read = store.read()) look.seen = std::move(read->state);
    return look;
}

}  // namespace

// One call of the store, until the disk has answered.
struct FileStoreThread::Call {
    explicit Call(boost::asio::io_context& loop) : patience{loop} {}
    boost::asio::steady_timer patience;
    bool answered = false;
    bool late = false;  // given up before
};

FileStoreThread::FileStoreThread(boost::asio::io_context& loop, FileStoreOptions options, Callbacks callbacks,
                                 std::chrono::milliseconds patience)
    : loop_{loop},
      callbacks_{std::move(callbacks)},
      patience_{patience},
      store_{std::move(options)},
      path_{store_.path()},
      tasks_{store_pool()} {}

FileStoreThread::~FileStoreThread() {
    alive_.reset();
    tasks_.clear();
    tasks_.wait();
}

// `work` on the thread, its answer to `done` on the loop. Where the disk takes longer than `patience`,
// `give_up` is called before, and `done` is told that it comes late.
template <class Work, class Done>
void FileStoreThread::ask(Work work, Done done, std::chrono::milliseconds patience,
                          std::function<void()> give_up) {
    const auto call = std::make_shared<Call>(loop_);
    const std::weak_ptr<const bool> alive = alive_;
    call->patience.expires_after(patience);
    call->patience.async_wait([this, alive, call, give_up = std::move(give_up)](const auto& error) {
        if (error || call->answered || alive.expired()) return;
        call->late = true;
        if (++hanging_ == 1) callbacks_.on_remark(trouble());
        give_up();
    });
    tasks_.post([this, alive, call, work = std::move(work), done = std::move(done)] {
        auto answer = work(store_);
        boost::asio::post(loop_, [this, alive, call, done, answer = std::move(answer),
                                  trouble = store_.trouble(), remarks = store_.take_remarks()] {
            if (alive.expired()) return;
            call->answered = true;
            call->patience.cancel();
            if (call->late) --hanging_;
            trouble_ = trouble;
            for (const std::string& remark : remarks) callbacks_.on_remark(remark);
            done(answer, call->late);
        });
        store_.tidy();  // nobody waits for that
    });
}

void FileStoreThread::look(std::function<void(const Look&)> done, bool only_advises) {
    const auto work = [only_advises](FileStore& store) {
        Look look = look_at(store, only_advises);
        look.schedules = store.schedules();  // after the lock, so that a new leader gets the last version
        return look;
    };
    ask(
        work, [done = std::move(done)](const Look& look, bool) { done(look); }, patience_, [] {});
}

void FileStoreThread::put_schedules(std::string text) {
    if (hangs()) return;
    const auto work = [text = std::move(text)](FileStore& store) {
        store.put_schedules(text);
        return true;
    };
    ask(
        work, [](bool, bool) {}, patience_, [] {});
}

void FileStoreThread::release(std::chrono::milliseconds bound, std::function<void()> done) {
    const auto work = [](FileStore& store) {
        store.release();
        return true;
    };
    const auto answered = [done](bool, bool late) {
        if (!late) done();
    };
    ask(work, answered, bound, done);
}

std::optional<port::ReadAnswer> FileStoreThread::read() {
    if (hangs()) return port::ReadAnswer{};
    const auto work = [](FileStore& store) { return store.read().value_or(port::ReadAnswer{}); };
    const auto answered = [this](const port::ReadAnswer& answer, bool late) {
        if (!late) callbacks_.on_read(answer);
    };
    ask(work, answered, patience_, [this] { callbacks_.on_read({}); });
    return std::nullopt;
}

std::optional<port::CommitAnswer> FileStoreThread::commit(const port::Transaction& transaction) {
    if (hangs()) return port::CommitAnswer{port::CommitResult::failed, 0, std::nullopt};
    const port::CommitAnswer lost{port::CommitResult::unknown, 0, std::nullopt};
    const auto work = [transaction, lost](FileStore& store) {
        return store.commit(transaction).value_or(lost);
    };
    const auto answered = [this](const port::CommitAnswer& answer, bool late) {
        if (!late) callbacks_.on_commit(answer);
    };
    ask(work, answered, patience_, [this, lost] { callbacks_.on_commit(lost); });
    return std::nullopt;
}

std::string FileStoreThread::trouble() const {
    if (!hangs()) return trouble_;
    return path_ + ": disk is not responding";
}

}  // namespace dynaplan::connector
