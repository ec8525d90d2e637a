// Moves a journal's records from its bounded buffer to its files. One thread offers records and marks, never
// waiting. A pool that all journals share writes them in order and syncs every so often.
//
// The buffer is a ring for one producer and one consumer. A mark is a place in the stream of records at which
// a new segment begins, or up to which somebody waits for the disk. It is put before the records behind it,
// so whoever sees those sees the mark as well.
//
// While the disk fails nothing is taken out of the ring, and what has been taken is tried again at each wake:
// so a short trouble costs nothing, and a long one fills the ring, which the producer sees.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <string_view>

#include <boost/lockfree/spsc_queue.hpp>

#include "observe/journal/byte_ring.hpp"
#include "observe/journal/segment_writer.hpp"
#include "port/worker_pool.hpp"
#include "wire/journal/journal_blocks.hpp"

namespace dynaplan::observe {

struct JournalMark {
    std::uint64_t position = 0;  // bytes of records before it
    bool begins_segment = false;
    std::uint64_t number = 0;  // of the segment
    std::string head;          // its first bytes
    std::promise<void> reached;
};

struct JournalWorkerOptions {
    std::size_t buffer_bytes = 0;
    std::size_t sync_bytes = 0;
    std::chrono::milliseconds sync_every{};
    std::chrono::duration<double> segment_age{};
    // Called on the worker's thread, when a new segment is due; may be called again before one came.
    std::function<void()> ask;
    bool compress = false;
};

class JournalWorker : public std::enable_shared_from_this<JournalWorker> {
public:
    // Throws std::system_error if there is no thread to write on.
    JournalWorker(JournalWorkerOptions options, SegmentWriter writer, port::FileDescriptor folder);
    ~JournalWorker();
    JournalWorker(const JournalWorker&) = delete;
    JournalWorker& operator=(const JournalWorker&) = delete;

    // The producer's thread. False: there is no room, nothing was taken.
    [[nodiscard]] bool offer(std::string_view record);
    [[nodiscard]] bool offer(std::unique_ptr<JournalMark> mark);
    [[nodiscard]] std::uint64_t position() const { return offered_; }
    [[nodiscard]] bool half_empty() const;
    // Set while records are dropped: a new segment is asked for as soon as the ring is empty and the disk
    // works.
    void set_dropping(bool dropping) { dropping_ = dropping; }
    void wake();

    // Any thread.
    void start();
    // Writes what is there, if the disk lets it, and unlocks the folder.
    void stop();
    void set_kept_bytes(std::uint64_t bytes) { new_kept_bytes_ = bytes; }
    [[nodiscard]] DiskTrouble trouble() const;
    // After stop(): whether everything was written.
    [[nodiscard]] const std::shared_future<bool>& ended() const { return ended_; }

private:
    void work();
    bool drain();
    bool reach(std::unique_ptr<JournalMark> mark);
    [[nodiscard]] bool due_by_age() const;
    void publish_trouble();

    JournalWorkerOptions options_;
    SegmentWriter writer_;         // the worker's
    port::FileDescriptor folder_;  // carries the lock, given back when the worker has ended
    ByteRing ring_;
    boost::lockfree::spsc_queue<JournalMark*> marks_;
    std::uint64_t offered_ = 0;  // the producer's
    std::uint64_t wake_at_ = 0;
    std::uint64_t taken_ = 0;  // the worker's
    std::string piece_;
    wire::JournalCompressor compressor_;  // of the current segment
    std::string compressed_;
    bool failing_ = false;
    bool ask_again_ = false;
    std::chrono::steady_clock::time_point begun_;

    std::atomic<bool> dropping_{false};
    std::atomic<bool> stopping_{false};
    std::atomic<bool> woken_{false};
    std::atomic<std::uint64_t> trouble_{0};         // what in the upper, errno in the lower half
    std::atomic<std::uint64_t> new_kept_bytes_{0};  // 0: unchanged
    std::promise<bool> end_;
    std::shared_future<bool> ended_;
    port::TaskQueue tasks_;
};

}  // namespace dynaplan::observe
