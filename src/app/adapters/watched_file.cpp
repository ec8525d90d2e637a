#include "app/adapters/watched_file.hpp"

#include <chrono>
#include <filesystem>
#include <optional>
#include <utility>

#include <boost/asio/steady_timer.hpp>

#include "app/config/config_node.hpp"
#include "net/http/blocking_call.hpp"
#include "port/posix_disk.hpp"

namespace dynaplan::app {
namespace {

class FilePoller : public std::enable_shared_from_this<FilePoller> {
public:
    FilePoller(boost::asio::io_context& io, std::string path, OnFileContent on_content)
        : io_{io}, path_{std::move(path)}, on_content_{std::move(on_content)}, timer_{io} {}

    void poll() {
        net::call_blocking(
            io_, "read " + path_, [path = path_] { return read_watched_file(path); },
            [weak = weak_from_this()](const Result<std::string>& content) {
                if (const auto self = weak.lock()) self->take(content);
            });
    }

private:
    using Snapshot = std::optional<std::pair<bool, std::string>>;

    void take(const Result<std::string>& content) {
        const Snapshot now{std::in_place, content.has_value(), content ? *content : content.error().message};
        if (std::exchange(previous_, now) == now && std::exchange(reported_, now) != now)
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
