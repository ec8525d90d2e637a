#include "net/http/blocking_call.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>

namespace dynaplan::net {

namespace {

class BlockingCalls final : public boost::asio::io_context::service {
public:
    static inline boost::asio::io_context::id id;
    explicit BlockingCalls(boost::asio::io_context& io) : service{io} {}

    void call(const std::string& name, std::function<Result<std::string>()> work, OnBlockingResult done) {
        const auto [entry, inserted] =
            running_.try_emplace(name, Running{boost::asio::make_work_guard(get_io_context()), {}});
        entry->second.waiters.push_back(std::move(done));
        if (!inserted) return;
        try {
            std::thread{[this, gate = gate_, name, work = std::move(work)] {
                Result<std::string> result = work();
                const std::lock_guard lock{gate->mutex};
                if (gate->open) deliver(name, std::move(result));
            }}.detach();
        } catch (const std::system_error& error) {
            deliver(name, failure(std::string{"failed to start a thread: "} + error.what()));
        }
    }

private:
    struct Gate {
        std::mutex mutex;
        bool open = true;  // the loop still exists
    };
    struct Running {
        boost::asio::executor_work_guard<boost::asio::io_context::executor_type> keeps_loop_running;
        std::vector<OnBlockingResult> waiters;
    };

    void deliver(const std::string& name, Result<std::string> result) {
        boost::asio::post(get_io_context(), [this, name, result = std::move(result)] {
            const auto finished = running_.extract(name);
            for (const OnBlockingResult& done : finished.mapped().waiters) done(result);
        });
    }

    void shutdown() override {
        const std::lock_guard lock{gate_->mutex};
        gate_->open = false;
        running_.clear();
    }

    std::shared_ptr<Gate> gate_ = std::make_shared<Gate>();
    std::map<std::string, Running> running_;
};

}  // namespace

void call_blocking(boost::asio::io_context& io, const std::string& name,
                   std::function<Result<std::string>()> work, OnBlockingResult done) {
    boost::asio::use_service<BlockingCalls>(io).call(name, std::move(work), std::move(done));
}

}  // namespace dynaplan::net
