// One run of an exec credential plugin. Its output goes to files in memory, so neither side waits for the
// other.
#pragma once

#include <chrono>
#include <optional>

#include <sys/types.h>

#include "core/result.hpp"
#include "net/kube/kube_exec_credential.hpp"
#include "port/disk.hpp"

namespace dynaplan::net {

class ExecProcess {
public:
    // Starts the plugin without a shell and with an empty standard input.
    explicit ExecProcess(ExecPlugin plugin);
    // Kills a plugin that still runs, and its children.
    ~ExecProcess();
    ExecProcess(const ExecProcess&) = delete;
    ExecProcess& operator=(const ExecProcess&) = delete;
    ExecProcess(ExecProcess&&) = delete;
    ExecProcess& operator=(ExecProcess&&) = delete;

    // Empty while the plugin runs. Never waits. Do not call it again after it has returned a result.
    [[nodiscard]] std::optional<Result<ExecCredential>> poll();

private:
    [[nodiscard]] int spawn();

    ExecPlugin plugin_;
    std::chrono::steady_clock::time_point deadline_;
    port::FileDescriptor output_;
    port::FileDescriptor errors_;
    pid_t pid_ = 0;
    int spawn_error_;
};

}  // namespace dynaplan::net
