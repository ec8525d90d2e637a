// The file store on a shared pool of threads, so that a disk that hangs holds up decisions and nothing else.
// Also who may write: the process that holds the folder's lock, for which a stand-by asks by look().
//
// Answers later, through the callbacks, each call once and in order. A call that the disk has not answered
// within `patience` is given up: a commit as `unknown`, since the disk may still carry it out, a read as
// failed. While a call hangs, others are refused at once. What has become of it the first read after that
// tells.
//
// The loop's thread only. Callbacks come from the loop; none comes after the end. The destructor waits for
// the disk.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "connector/file/file_store.hpp"
#include "port/decision_store.hpp"
#include "port/worker_pool.hpp"

namespace dynaplan::connector {

class FileStoreThread final : public port::DecisionStore {
public:
    static constexpr std::chrono::milliseconds standard_patience{5000};

    struct Callbacks {
        std::function<void(const port::ReadAnswer&)> on_read;
        std::function<void(const port::CommitAnswer&)> on_commit;
        std::function<void(const std::string&)> on_remark;  // to be logged
    };
    struct Look {
        bool held = false;                      // the lock, by us
        bool taken = false;                     // only now: others may have written before
        bool others = false;                    // another process has it
        std::string reason;                     // why not: who has it, or what is wrong
        std::string lost;                       // why it is no longer ours, where it was before
        std::optional<port::StoredState> seen;  // what a holder elsewhere has written
        std::string schedules;
    };

    FileStoreThread(boost::asio::io_context& loop, FileStoreOptions options, Callbacks callbacks,
                    std::chrono::milliseconds patience = standard_patience);
    ~FileStoreThread() override;

    // Whether the lock is still ours; if it is not, asks for it. `done` is called when the disk has answered,
    // however long that takes. A process that only advises leaves the lock to any other that waits for it.
    void look(std::function<void(const Look&)> done, bool only_advises = false);
    // Does nothing while a call hangs. The next look() shows the result.
    void put_schedules(std::string text);
    // Lets the next process write, after what is under way. `done` is called then, or after `bound`.
    void release(std::chrono::milliseconds bound, std::function<void()> done);

    [[nodiscard]] std::optional<port::ReadAnswer> read() override;
    [[nodiscard]] std::optional<port::CommitAnswer> commit(const port::Transaction&) override;

    // Why the disk cannot be used now; empty when all is well.
    [[nodiscard]] std::string trouble() const;
    // A call was given up and has not come back.
    [[nodiscard]] bool hangs() const { return hanging_ > 0; }
    [[nodiscard]] const std::string& path() const { return path_; }

private:
    struct Call;
    template <class Work, class Done>
    void ask(Work work, Done done, std::chrono::milliseconds patience, std::function<void()> give_up);

    boost::asio::io_context& loop_;
    Callbacks callbacks_;
    std::chrono::milliseconds patience_;
    FileStore store_;  // the thread's
    std::string path_;
    std::string trouble_;      // as the last answer left it
    std::size_t hanging_ = 0;  // calls that were given up and have not come back
    std::shared_ptr<const bool> alive_ = std::make_shared<const bool>(true);
    port::TaskQueue tasks_;
};

}  // namespace dynaplan::connector
