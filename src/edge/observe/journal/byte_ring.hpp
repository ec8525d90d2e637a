// A bounded queue of bytes for one producer and one consumer, neither of which ever waits.
//
// The producer returns to the front whenever the ring is empty. So the ring takes only as much memory as its
// longest backlog, and not its whole size after the first lap.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <new>
#include <string>
#include <string_view>

#include <sys/mman.h>

namespace dynaplan::observe {

class ByteRing {
public:
    explicit ByteRing(std::size_t size) : size_{size}, bytes_{untouched_pages(size)} {}
    ~ByteRing() { ::munmap(bytes_, size_); }
    ByteRing(const ByteRing&) = delete;
    ByteRing& operator=(const ByteRing&) = delete;

    // Either thread.
    [[nodiscard]] std::size_t filled() const {
        return pushed_.load(std::memory_order_acquire) - popped_.load(std::memory_order_acquire);
    }

    // The producer's thread. False: there is no room, and nothing was taken.
    [[nodiscard]] bool push(std::string_view bytes) {
        const std::size_t used = filled();
        if (size_ - used < bytes.size()) return false;
        const std::uint64_t pushed = pushed_.load(std::memory_order_relaxed);
        if (used == 0) front_ = pushed;
        const std::size_t at = (pushed - front_) % size_;
        bytes.substr(bytes.copy(bytes_ + at, size_ - at)).copy(bytes_, size_);
        pushed_.store(pushed + bytes.size(), std::memory_order_release);
        return true;
    }

    // The consumer's thread. Replaces `out` with the oldest bytes. `count` is from 1 to filled().
    void pop(std::size_t count, std::string& out) {
        const std::uint64_t popped = popped_.load(std::memory_order_relaxed);
        const std::size_t at = (popped - front_) % size_;
        const std::size_t to_end = std::min(count, size_ - at);
        out.assign(bytes_ + at, to_end).append(bytes_, count - to_end);
        popped_.store(popped + count, std::memory_order_release);
    }

private:
    // The heap may hand out pages that are in memory already.
    static char* untouched_pages(std::size_t size) {
        void* pages = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        if (pages == MAP_FAILED)
            throw std::bad_alloc{};  // NOLINT(performance-no-int-to-ptr): POSIX's constant
        (void)::madvise(pages, size, MADV_NOHUGEPAGE);
        return static_cast<char*>(pages);
    }

    const std::size_t size_;
    char* const bytes_;
    // The position that is stored first. It changes only while the ring is empty, when the consumer does not
    // read it.
    std::uint64_t front_ = 0;
    std::atomic<std::uint64_t> pushed_{0};
    std::atomic<std::uint64_t> popped_{0};
};

}  // namespace dynaplan::observe
