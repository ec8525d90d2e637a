#include "app/adapters/watched_file.hpp"

#include <chrono>
#include <filesystem>
#include <optional>
#include <utility>

#include <boost/asio/steady_timer.hpp>

#include "app/adapters/file_writers.hpp"
#include "app/config/config_node.hpp"
#include "net/http/blocking_call.hpp"
#include "port/posix_disk.hpp"

namespace dynaplan::app {
namespace {

// Some programs never close the file that they keep up to date.
constexpr std::chrono::seconds writer_patience{60};

constexpr char open_mark = 'o';

// The content, after one character that tells whether it is still being written. A blocking call returns only
// text.
Result<std::string> read_marked(const std::string& path) {
    return read_watched_file(path).map(
        [&path](const std::string& text) { return (is_being_written(path) ? open_mark : ' ') + text; });
}

class FilePoller : public std::enable_shared_from_this<FilePoller> {
public:
    FilePoller(boost::asio::io_context& io, std::string path, OnFileContent on_content)
        : io_{io}, path_{std::move(path)}, on_content_{std::move(on_content)}, timer_{io} {}

    void poll() {
        net::call_blocking(
            io_, "read " + path_, [path = path_] { return read_marked(path); },
            [weak = weak_from_this()](const Result<std::string>& marked) {
                if (const auto self = weak.lock()) self->take(marked);
            });
    }

private:
    using Snapshot = std::optional<std::pair<bool, std::string>>;

    void take(const Result<std::string>& marked) {
        const Result<std::string> content =
            marked.map([](const std::string& text) { return text.substr(1); });
        const bool is_open = marked && marked->front() == open_mark;
        const auto at = std::chrono::steady_clock::now();
        if (!is_open) finished_at_ = at;
        const bool waits = is_open && at - finished_at_ < writer_patience;
        const Snapshot now{std::in_place, content.has_value(), content ? *content : content.error().message};
        if (std::exchange(previous_, now) == now && !waits && std::exchange(reported_, now) != now)
            on_content_(content);
        timer_.expires_after(std::chrono::milliseconds{250});
        timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
            if (const auto self = weak.lock(); self && !error) self->poll();
        });
    }

    boost::asio::io_context& io_;
    std::string path_;
    OnFileContent on_content_;
    boost::asio::steady_timer timer_;
    Snapshot previous_;
    Snapshot reported_;
    std::chrono::steady_clock::time_point finished_at_{};  // when the file last had no writer
};

}  // namespace

Result<std::string> read_watched_file(const std::string& path) {
    std::error_code error;
    if (!std::filesystem::is_regular_file(path, error))
        return failure(path + ": " + (error ? error.message() : "is not a regular file"));
    std::string text;
    if (const int code = port::read_file(path, config_bytes_max + 1, text); code != 0)
        return failure(path + ": " + port::reason_of(code));
    if (text.size() > config_bytes_max)
        return failure(path + ": exceeds the limit of " + std::to_string(config_bytes_max) + " bytes");
    return text;
}

std::shared_ptr<void> watch_file(boost::asio::io_context& io, std::string path, OnFileContent on_content) {
    auto poller = std::make_shared<FilePoller>(io, std::move(path), std::move(on_content));
    poller->poll();
    return poller;
}

}  // namespace dynaplan::app
