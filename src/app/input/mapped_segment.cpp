#include "app/input/mapped_segment.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <utility>

#include "app/input/journal_files.hpp"

namespace dynaplan::app {

namespace {

extern "C" void exit_on_unreadable_segment(int) {
    static constexpr char message[] =
        "dynaplan: a journal segment was truncated or became unreadable while in use; retry with a copy\n";
    [[maybe_unused]] const ssize_t ignored = ::write(STDERR_FILENO, message, sizeof message - 1);
    ::_exit(1);
}

}  // namespace

Result<MappedSegment> MappedSegment::open(InputFile& input) {
    MappedSegment segment;
    const int fd = input.size() > 0 ? ::open(input.path().c_str(), O_RDONLY | O_CLOEXEC) : -1;
    if (fd >= 0) {
        struct stat status {};
        const std::size_t size = ::fstat(fd, &status) == 0 ? static_cast<std::size_t>(status.st_size) : 0;
        void* start = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, fd, 0);
        ::close(fd);
        if (start != MAP_FAILED) {
            segment.map_.reset(static_cast<char*>(start), [size](char* at) { ::munmap(at, size); });
            segment.size_ = size;
            std::signal(SIGBUS, exit_on_unreadable_segment);
            return segment;
        }
    }
    auto copy = input.read_all(journal_segment_bytes_max);
    if (!copy) return tl::unexpected{copy.error()};
    segment.copy_ = std::move(*copy);
    return segment;
}

void MappedSegment::release(std::size_t offset) {
    constexpr std::size_t step = std::size_t{2} << 20U;  // the kernel may map this much in one fault
    const std::size_t end = offset / step * step;
    if (!map_ || end <= released_) return;
    ::madvise(map_.get() + released_, end - released_, MADV_DONTNEED);
    released_ = end;
}

void MappedSegment::release_all() {
    if (map_) ::madvise(map_.get(), size_, MADV_DONTNEED);
    released_ = 0;
}

}  // namespace dynaplan::app
