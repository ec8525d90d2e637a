// The stores that need no server.
#include <utility>

#include "connector/file/file_store.hpp"
#include "connector/file/file_store_thread.hpp"
#include "net/http/loopback.hpp"
#include "store_host.hpp"
#include "support/memory_store.hpp"
#include "support/temp_folder.hpp"

namespace dynaplan::connector {

namespace {

class MemoryHost final : public StoreHost {
public:
    port::DecisionStore& store() override { return store_; }

private:
    port::MemoryStore store_;
};

class FileHost final : public StoreHost {
public:
    explicit FileHost(std::uint64_t rewrite_above) : rewrite_above_{rewrite_above} { reopen(); }
    port::DecisionStore& store() override { return *store_; }
    void reopen() override {
        store_.reset();
        store_ = std::make_unique<FileStore>(FileStoreOptions{
            .folder = folder_ / "decisions", .rewrite_above = rewrite_above_, .disk = nullptr});
        const auto lock = store_->try_lock();
        REQUIRE(lock);
        REQUIRE(lock->held);
    }
    port::CommitAnswer commit(const port::Transaction& t) override {
        const port::CommitAnswer answer = StoreHost::commit(t);
        store_->tidy();
        return answer;
    }

private:
    support::TempFolder folder_{support::memory_folder()};
    std::uint64_t rewrite_above_;
    std::unique_ptr<FileStore> store_;
};

// The same on its own thread, as a planner runs it.
class FileThreadHost final : public StoreHost {
public:
    FileThreadHost() { reopen(); }
    port::DecisionStore& store() override { return *store_; }
    void reopen() override {
        store_.reset();
        store_ = std::make_unique<FileStoreThread>(
            loop_, FileStoreOptions{.folder = folder_ / "decisions", .disk = nullptr},
            FileStoreThread::Callbacks{[this](const port::ReadAnswer& answer) { read_ = answer; },
                                       [this](const port::CommitAnswer& answer) { committed_ = answer; },
                                       [](const std::string&) {}},
            std::chrono::minutes{1});
        bool held = false;
        store_->look([&](const FileStoreThread::Look& look) { held = look.held; });
        REQUIRE(net::testing::run_until(loop_, [&] { return held; }));
    }
    port::ReadAnswer read() override {
        read_ = store_->read();
        REQUIRE(net::testing::run_until(loop_, [&] { return read_.has_value(); }));
        return *read_;
    }
    port::CommitAnswer commit(const port::Transaction& t) override {
        committed_ = store_->commit(t);
        REQUIRE(net::testing::run_until(loop_, [&] { return committed_.has_value(); }));
        return *committed_;
    }

private:
    support::TempFolder folder_{support::memory_folder()};
    boost::asio::io_context loop_;
    std::optional<port::ReadAnswer> read_;
    std::optional<port::CommitAnswer> committed_;
    std::unique_ptr<FileStoreThread> store_;
};

}  // namespace

std::vector<StoreRow> store_rows() {
    return {
        {"memory", false, [] { return std::make_unique<MemoryHost>(); }},
        {"file", true, [] { return std::make_unique<FileHost>(1U << 20U); }},
        // Rewritten whenever it has doubled, so that the same cases also pass through that.
        {"file, often rewritten", true, [] { return std::make_unique<FileHost>(0); }},
        {"file, on its own thread", true, [] { return std::make_unique<FileThreadHost>(); }},
    };
}

}  // namespace dynaplan::connector
