#include "net/kube/kube_exec_process.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <string>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/printable.hpp"
#include "port/posix_disk.hpp"

namespace dynaplan::net {

namespace {

constexpr std::size_t output_bytes_max = std::size_t{1} << 20U;
constexpr std::size_t message_bytes_max = 400;

std::size_t size_of(const port::FileDescriptor& file) {
    struct stat status {};
    return ::fstat(file.get(), &status) == 0 ? static_cast<std::size_t>(status.st_size) : 0;
}

std::string tail_of(const port::FileDescriptor& file, std::size_t limit) {
    const std::size_t size = size_of(file);
    std::string text(std::min(size, limit), '\0');
    const ssize_t count =
        ::pread(file.get(), text.data(), text.size(), static_cast<off_t>(size - text.size()));
    text.resize(count > 0 ? static_cast<std::size_t>(count) : 0);
    return text;
}

// ": TEXT" on one line, or nothing.
std::string detail(std::string text) {
    text = printable_prose(text);
    text.erase(text.find_last_not_of(' ') + 1);
    return text.empty() ? text : ": " + text;
}

std::vector<std::string> environment_of(const ExecPlugin& plugin) {
    std::vector<std::string> entries;
    for (char** entry = environ; *entry != nullptr; ++entry) {
        std::string text{*entry};
        if (!plugin.env.contains(text.substr(0, text.find('=')))) entries.push_back(std::move(text));
    }
    for (const auto& [name, value] : plugin.env) entries.emplace_back(name).append("=").append(value);
    return entries;
}

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
    std::vector<char*> pointers(texts.size() + 1, nullptr);
    std::transform(texts.begin(), texts.end(), pointers.begin(),
                   [](std::string& text) { return text.data(); });
    return pointers;
}

}  // namespace

ExecProcess::ExecProcess(ExecPlugin plugin)
    : plugin_{std::move(plugin)},
      deadline_{std::chrono::steady_clock::now() + plugin_.timeout},
      output_{::memfd_create("plugin-stdout", MFD_CLOEXEC)},
      errors_{::memfd_create("plugin-stderr", MFD_CLOEXEC)},
      spawn_error_{spawn()} {}

ExecProcess::~ExecProcess() {
    if (spawn_error_ != 0 || pid_ <= 0) return;
    ::kill(-pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
}

int ExecProcess::spawn() {
    if (!output_.is_open() || !errors_.is_open()) return errno;
    std::vector<std::string> words = plugin_.args;
    words.insert(words.begin(), plugin_.command);
    std::vector<std::string> environment = environment_of(plugin_);

    posix_spawn_file_actions_t files;
    ::posix_spawn_file_actions_init(&files);
    ::posix_spawn_file_actions_adddup2(&files, output_.get(), STDOUT_FILENO);
    ::posix_spawn_file_actions_adddup2(&files, errors_.get(), STDERR_FILENO);
    ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);  // Asio's sockets lack CLOEXEC
    posix_spawnattr_t attributes;
    ::posix_spawnattr_init(&attributes);
    sigset_t signals;
    ::sigfillset(&signals);
    ::posix_spawnattr_setsigdefault(&attributes, &signals);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF);
    const int error = ::posix_spawnp(&pid_, plugin_.command.c_str(), &files, &attributes,
                                     pointers_to(words).data(), pointers_to(environment).data());
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&files);
    return error;
}

std::optional<Result<ExecCredential>> ExecProcess::poll() {
    if (spawn_error_ != 0)
        return failure("failed to start: " + port::reason_of(spawn_error_) + detail(plugin_.install_hint));
    int status = 0;
    if (::waitpid(pid_, &status, WNOHANG) != 0) pid_ = 0;
    if (size_of(output_) + size_of(errors_) > output_bytes_max) return failure("printed more than 1 MiB");
    if (pid_ != 0 && std::chrono::steady_clock::now() < deadline_) return std::nullopt;
    const std::string message = detail(tail_of(errors_, message_bytes_max));
    if (pid_ != 0) return failure("timed out" + message);
    if (WIFSIGNALED(status)) return failure("killed by signal " + std::to_string(WTERMSIG(status)) + message);
    if (WEXITSTATUS(status) != 0)
        return failure("exited with status " + std::to_string(WEXITSTATUS(status)) + message);
    return parse_exec_credential(tail_of(output_, output_bytes_max), plugin_.api_version);
}

}  // namespace dynaplan::net
