#include "app/input/temporary_spool.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <system_error>

namespace dynaplan::app {

namespace {

class TemporarySpillFile final : public replay::SpillFile {
public:
    TemporarySpillFile() {
        if (const char* set = std::getenv("TMPDIR"); set != nullptr && *set != '\0') directory_ = set;
    }
    ~TemporarySpillFile() override {
        if (fd_ >= 0) ::close(fd_);
    }
    TemporarySpillFile(const TemporarySpillFile&) = delete;
    TemporarySpillFile& operator=(const TemporarySpillFile&) = delete;

    bool write(std::uint64_t offset, std::string_view bytes) override {
        if (fd_ < 0) {
            std::string path = directory_ + "/dynaplan-XXXXXX";
            fd_ = ::mkostemp(path.data(), O_CLOEXEC);
            if (fd_ < 0) return fail();
            ::unlink(path.c_str());
        }
        for (std::size_t done = 0; done < bytes.size();) {
            const ssize_t n =
                ::pwrite(fd_, bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
            if (n <= 0) return fail();
            done += static_cast<std::size_t>(n);
        }
        return true;
    }

    void read(std::uint64_t offset, std::span<char> out) override {
        const ssize_t n = ::pread(fd_, out.data(), out.size(), static_cast<off_t>(offset));
        if (n != std::ssize(out))
            throw std::system_error{n < 0 ? errno : EIO, std::generic_category(),
                                    "failed to read a temporary file in " + directory_};
    }

private:
    // Prints at once, because the process may run out of memory before it prints its result.
    [[nodiscard]] bool fail() const {
        static bool warned = false;
        if (!std::exchange(warned, true))
            std::fprintf(stderr,
                         "warning: failed to write a temporary file in %s: %s; continuing in memory, set "
                         "TMPDIR to a writable directory with free space\n",
                         directory_.c_str(), std::strerror(errno));
        return false;
    }

    std::string directory_ = "/tmp";
    int fd_ = -1;
};

}  // namespace

replay::Spool temporary_spool() { return replay::Spool{std::make_unique<TemporarySpillFile>()}; }

}  // namespace dynaplan::app
