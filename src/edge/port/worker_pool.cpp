#include "port/worker_pool.hpp"

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <iterator>
#include <list>
#include <map>
#include <mutex>
#include <set>
#include <system_error>
#include <thread>
#include <utility>

#include <sys/resource.h>
#include <unistd.h>

namespace dynaplan::port {

// Guarded by the pool's mutex. A task is never destroyed under that mutex, because it may own a queue.
struct TaskQueue::State {
    std::list<Task> due;
    std::list<Task> delayed;
    bool has_turn = false;  // it runs, or waits for a thread
    bool running = false;
};

// One idle thread, the watcher, waits for tasks and times. The others are spares, one of which replaces it.
class WorkerPool::Workers : public std::enable_shared_from_this<Workers> {
public:
    using Clock = std::chrono::steady_clock;
    using Task = TaskQueue::Task;
    using Queue = std::shared_ptr<TaskQueue::State>;

    explicit Workers(const WorkerPoolOptions& options) : options_{options} {}

    void add_queue() {
        const std::scoped_lock lock{mutex_};
        if (threads_ == 0) start_thread();
        if (!watching_) replace_watcher();  // it ended with the last queue, and the other threads may hang
        ++queues_;
    }

    void remove_queue(const Queue& queue) {
        std::list<Task> dropped;
        const std::scoped_lock lock{mutex_};
        dropped.swap(queue->delayed);
        std::erase_if(timers_, [&queue](const auto& timer) { return timer.second.queue == queue; });
        if (--queues_ == 0) watcher_bell_.notify_one();
    }

    void post(const Queue& queue, Task task) {
        std::unique_lock lock{mutex_};
        queue->due.push_back(std::move(task));
        give_turn(queue);
        lock.unlock();
        watcher_bell_.notify_one();
    }

    void post_at(const Queue& queue, Clock::time_point at, Task task) {
        const std::scoped_lock lock{mutex_};
        const auto delayed = queue->delayed.insert(queue->delayed.end(), std::move(task));
        const auto timer = timers_.emplace(at, Timer{queue, delayed});
        if (timer == timers_.begin()) watcher_bell_.notify_one();
    }

    void clear(const Queue& queue) {
        std::list<Task> dropped;
        const std::scoped_lock lock{mutex_};
        dropped.swap(queue->due);
        if (queue->running) return;
        std::erase(turns_, queue);
        queue->has_turn = false;
        turn_ended_.notify_all();
    }

    void wait(const Queue& queue) {
        std::unique_lock lock{mutex_};
        turn_ended_.wait(lock, [&queue] { return !queue->has_turn; });
    }

    [[nodiscard]] std::size_t threads() {
        const std::scoped_lock lock{mutex_};
        return threads_;
    }

private:
    using Lock = std::unique_lock<std::mutex>;
    struct Timer {
        Queue queue;
        std::list<Task>::iterator task;
    };

    void give_turn(const Queue& queue) {
        if (!std::exchange(queue->has_turn, true)) turns_.push_back(queue);
    }

    void start_thread() {
        std::thread{[self = shared_from_this()] { self->work(); }}.detach();
        ++threads_;
        ++spares_;
    }

    void replace_watcher() {
        if (watching_) return watcher_bell_.notify_one();
        if (spares_ > 0) return spare_bell_.notify_one();
        try {
            if (threads_ < options_.threads_max) start_thread();
        } catch (const std::system_error&) {
            // The threads that exist do the work, and the next task tries again.
        }
    }

    // When a further task may begin.
    [[nodiscard]] Clock::time_point room_at() const {
        if (begun_.size() < options_.size) return Clock::time_point::min();
        return *std::prev(begun_.end(), static_cast<std::ptrdiff_t>(options_.size)) + options_.hangs_after;
    }

    void post_due_timers(Clock::time_point now) {
        for (; !timers_.empty() && timers_.begin()->first <= now; timers_.erase(timers_.begin())) {
            const auto& [queue, task] = timers_.begin()->second;
            queue->due.splice(queue->due.end(), queue->delayed, task);
            give_turn(queue);
        }
    }

    void run_next(Lock& lock, Clock::time_point now) {
        const Queue queue = std::move(turns_.front());
        turns_.pop_front();
        std::list<Task> task;
        task.splice(task.end(), queue->due, queue->due.begin());
        queue->running = true;
        const auto begun = begun_.insert(now);
        if (!watching_ || !turns_.empty()) replace_watcher();
        lock.unlock();
        task.front()();
        task.clear();
        lock.lock();
        begun_.erase(begun);
        queue->running = queue->has_turn = false;
        if (!queue->due.empty()) give_turn(queue);
        if (!turns_.empty() && room_at() > Clock::now()) watcher_bell_.notify_one();
        turn_ended_.notify_all();
    }

    void watch(Lock& lock) {
        Clock::time_point until = turns_.empty() ? Clock::time_point::max() : room_at();
        if (!timers_.empty()) until = std::min(until, timers_.begin()->first);
        watching_ = true;
        if (until == Clock::time_point::max()) {
            watcher_bell_.wait(lock);
        } else {
            watcher_bell_.wait_until(lock, until);
        }
        watching_ = false;
    }

    // False if this thread is no longer needed.
    bool step(Lock& lock) {
        const Clock::time_point now = Clock::now();
        post_due_timers(now);
        if (!turns_.empty() && room_at() <= now) {
            run_next(lock, now);
        } else if ((queues_ == 0 && turns_.empty()) || (watching_ && spares_ >= options_.size)) {
            return false;
        } else if (!watching_) {
            watch(lock);
        } else {
            ++spares_;
            spare_bell_.wait(lock);
            --spares_;
        }
        return true;
    }

    void work() {
        if (options_.niceness != 0)  // of this thread only
            (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), options_.niceness);
        Lock lock{mutex_};
        --spares_;
        while (step(lock)) continue;
        --threads_;
        if (queues_ > 0) return;
        watcher_bell_.notify_one();
        spare_bell_.notify_all();
    }

    const WorkerPoolOptions options_;
    std::mutex mutex_;
    std::condition_variable watcher_bell_;
    std::condition_variable spare_bell_;
    std::condition_variable turn_ended_;
    std::deque<Queue> turns_;  // the queues that wait for a thread
    std::multimap<Clock::time_point, Timer> timers_;
    std::multiset<Clock::time_point> begun_;  // of the tasks that run
    std::size_t queues_ = 0;
    std::size_t threads_ = 0;
    std::size_t spares_ = 0;  // with those that are starting
    bool watching_ = false;
};

WorkerPool::WorkerPool(const WorkerPoolOptions& options) : workers_{std::make_shared<Workers>(options)} {}

std::size_t WorkerPool::threads() const { return workers_->threads(); }

TaskQueue::TaskQueue(const WorkerPool& pool) : workers_{pool.workers_}, state_{std::make_shared<State>()} {
    workers_->add_queue();
}

TaskQueue::~TaskQueue() { workers_->remove_queue(state_); }

void TaskQueue::post(Task task) { workers_->post(state_, std::move(task)); }

void TaskQueue::post_after(std::chrono::milliseconds delay, Task task) {
    workers_->post_at(state_, std::chrono::steady_clock::now() + delay, std::move(task));
}

void TaskQueue::clear() { workers_->clear(state_); }

void TaskQueue::wait() { workers_->wait(state_); }

}  // namespace dynaplan::port
