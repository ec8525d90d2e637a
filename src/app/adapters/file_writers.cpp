#include "app/adapters/file_writers.hpp"

#include <array>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <map>
#include <mutex>
#include <utility>

#include <sys/inotify.h>
#include <unistd.h>

namespace dynaplan::app {
namespace {

class FileWriters {
public:
    // The folder's watch sees a file that is created anew. The file's own sees one that is mounted alone.
    bool is_writing(const std::filesystem::path& file) {
        constexpr std::uint32_t writes = IN_MODIFY | IN_CLOSE_WRITE;
        constexpr std::uint32_t of_folder = writes | IN_MOVED_TO | IN_DELETE | IN_EXCL_UNLINK;
        const Name in_folder{::inotify_add_watch(events_, file.parent_path().c_str(), of_folder),
                             file.filename()};
        const Name itself{::inotify_add_watch(events_, file.c_str(), writes), ""};
        const std::lock_guard lock{mutex_};
        writing_.try_emplace(in_folder);
        writing_.try_emplace(itself);
        read_events();
        return writing_[in_folder] || writing_[itself];
    }

private:
    using Name = std::pair<int, std::string>;  // a watch, and a file in its folder

    void read_events() {
        std::array<char, 4096> bytes{};
        for (ssize_t size = 0; (size = ::read(events_, bytes.data(), bytes.size())) > 0;) {
            inotify_event event{};
            for (const char* at = bytes.data(); at < bytes.data() + size; at += sizeof event + event.len) {
                std::memcpy(&event, at, sizeof event);
                take({event.wd, event.len > 0 ? at + sizeof event : ""}, event.mask);
            }
        }
    }

    void take(const Name& name, std::uint32_t mask) {
        if ((mask & IN_Q_OVERFLOW) != 0) {
            for (auto& [any, writing] : writing_) writing = false;
        } else if ((mask & IN_IGNORED) != 0) {
            std::erase_if(writing_, [&name](const auto& entry) { return entry.first.first == name.first; });
        } else if (const auto known = writing_.find(name); known != writing_.end()) {
            known->second = (mask & IN_MODIFY) != 0;
        }
    }

    int events_ = ::inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    std::mutex mutex_;
    std::map<Name, bool> writing_;
};

}  // namespace

bool is_being_written(const std::string& path) {
    // A user may have only 128 instances of inotify. It is never destroyed, since a read may outlast main().
    static auto* const writers = new FileWriters;
    std::error_code error;
    const std::filesystem::path file = std::filesystem::canonical(path, error);
    return !error && writers->is_writing(file);
}

}  // namespace dynaplan::app
