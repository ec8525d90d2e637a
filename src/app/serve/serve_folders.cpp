#include "app/serve/serve_folders.hpp"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>

#include <unistd.h>

#include <spdlog/spdlog.h>

#include "port/posix_disk.hpp"

namespace dynaplan::app {

namespace {

// Writes to a temporary file, because permissions do not show a full volume or quota.
int trial_write_error(const std::filesystem::path& folder) {
    constexpr std::size_t bytes = 16'384;  // a directory, a lock and a first file
    std::string path = folder / ".dynaplan-XXXXXX";
    const port::FileDescriptor file{::mkstemp(path.data())};
    if (!file.is_open()) return errno;
    ::unlink(path.c_str());
    return port::posix_disk()->write_all(file.get(), std::string(bytes, ' '));
}

// The errno that writing a file in `folder` would give, or 0. Leaves nothing behind.
int write_error(std::filesystem::path folder, bool may_be_full) {
    while (::access((folder / ".").c_str(), W_OK | X_OK) != 0) {
        const int error = errno;
        if (error != ENOENT || !folder.has_relative_path()) return error;
        folder = folder.parent_path();
        may_be_full = false;  // the folder has to be made first
    }
    return may_be_full ? 0 : trial_write_error(folder);
}

bool must_drop(const LoadedConfig& loaded, const std::string& field, const std::string& folder,
               std::string_view consequence) {
    // Only decisions cannot wait until there is room.
    const int error = loaded.origins.contains(field) ? 0 : write_error(folder, field != "decisions.path");
    if (error == 0) return false;
    spdlog::warn(
        "{}: cannot write to {}: {}; {}. Mount a writable volume at the working directory, or set {}", field,
        folder, port::reason_of(error), consequence, field);
    return true;
}

}  // namespace

bool takes_journal(const std::string& folder) { return write_error(folder, true) == 0; }

void drop_unwritable_defaults(LoadedConfig& loaded) {
    AppConfig& config = loaded.config;
    if (config.decisions.store == StoreKind::file) {
        if (config.deployment.environment == DeployedBy::virtual_connector) return;
        const bool has_history = ::access((config.decisions.path + "/decisions").c_str(), F_OK) == 0;
        if (!has_history && must_drop(loaded, "decisions.path", config.decisions.path,
                                      "the decision history stays in memory"))
            config.decisions.store = StoreKind::memory;
    }
    if (config.journal.dir && must_drop(loaded, "journal.dir", *config.journal.dir,
                                        "there is no journal, so a restart loses the learned models")) {
        loaded.unwritable_journal = std::exchange(config.journal.dir, std::nullopt);
        if (loaded.share) loaded.share->journal_dir.reset();
    }
    if (config.report.interval_hours &&
        must_drop(loaded, "report_output_dir", config.report.output_dir, "no reports are written"))
        config.report.interval_hours.reset();
}

}  // namespace dynaplan::app
