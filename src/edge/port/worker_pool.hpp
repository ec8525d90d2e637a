// Runs the blocking work of many owners on a few threads. Each owner has a TaskQueue, whose tasks run in
// order and one at a time. The queues take turns.
//
// A task that hangs, as on a dead disk, soon stops counting against the pool's size. It then holds up only
// its own queue, until `threads_max` threads are in use.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>

namespace dynaplan::port {

struct WorkerPoolOptions {
    std::size_t size = 1;  // tasks that run at once; one more thread waits for the next task
    std::chrono::milliseconds hangs_after{};
    std::size_t threads_max = 1;
    int niceness = 0;  // 0: that of the process
};

// Threads start when they are needed, and nobody waits for their end. They stay while a queue exists, so the
// pool can be destroyed before its queues.
class WorkerPool {
public:
    explicit WorkerPool(const WorkerPoolOptions&);
    [[nodiscard]] std::size_t threads() const;

private:
    friend class TaskQueue;
    class Workers;
    std::shared_ptr<Workers> workers_;
};

// Any thread. Tasks that are due still run after the queue is destroyed.
class TaskQueue {
public:
    using Task = std::function<void()>;

    // Throws std::system_error if the pool has no thread and cannot start one.
    explicit TaskQueue(const WorkerPool&);
    ~TaskQueue();
    TaskQueue(const TaskQueue&) = delete;
    TaskQueue& operator=(const TaskQueue&) = delete;

    void post(Task);
    // Posts the task after the delay, if the queue still exists.
    void post_after(std::chrono::milliseconds delay, Task);
    // Drops the tasks that are due and have not begun.
    void clear();
    // Waits until no task runs or is due. A task of this queue must not call it.
    void wait();

private:
    friend class WorkerPool;
    struct State;
    std::shared_ptr<WorkerPool::Workers> workers_;
    std::shared_ptr<State> state_;
};

}  // namespace dynaplan::port
