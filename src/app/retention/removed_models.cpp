#include "app/retention/removed_models.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <spdlog/spdlog.h>

#include "app/retention/report_files.hpp"
#include "observe/journal/segment_names.hpp"
#include "port/posix_disk.hpp"

namespace dynaplan::app {

namespace {

namespace fs = std::filesystem;
using WallTime = std::chrono::system_clock::time_point;
using PathList = std::vector<fs::path>;

// The extensions of a model's marker.
constexpr const char* known_state = ".known";
constexpr const char* removed_state = ".removed";
constexpr const char* checked_file = ".checked";  // its time is that of the last call
// After a longer time between two calls, the planner was down or the clock has jumped. Nothing tells which.
constexpr auto longest_gap = 3 * retention_interval;

fs::file_type type_of(const fs::path& path) {
    std::error_code error;
    return fs::symlink_status(path, error).type();
}

// Follows no link, so that nothing outside the model's directories is reached.
PathList entries_of(const fs::path& folder) {
    PathList entries;
    if (type_of(folder) != fs::file_type::directory) return entries;
    std::error_code error;
    for (fs::directory_iterator at{folder, error}; !error && at != fs::directory_iterator{};
         at.increment(error))
        entries.push_back(at->path());
    return entries;
}

std::optional<WallTime> written_at(const fs::path& path) {
    std::error_code error;
    const fs::file_time_type written = fs::last_write_time(path, error);
    return error ? std::nullopt : std::optional{std::chrono::file_clock::to_sys(written)};
}

// A time that cannot be read counts as now.
double age_in_days(const fs::path& path, WallTime now) {
    const auto age = now - written_at(path).value_or(now);
    return std::max(0.0, std::chrono::duration<double, std::chrono::days::period>{age}.count());
}

// A model that is refused for its name has a record such as "home/chat", and stores nothing.
bool can_have_data(const std::string& name) {
    return !name.empty() && !name.starts_with('.') && name.find('/') == std::string::npos;
}

// The files and directories of one model. Its locks are held while this object lives.
class StoredModel {
public:
    StoredModel(const DeploymentShare& places, const std::string& name) {
        if (places.journal_dir) add_journal(fs::path{*places.journal_dir} / name);
        add_decisions(fs::path{places.decisions_dir} / name);
        const fs::path reports = fs::path{places.reports_dir} / name;
        if (type_of(reports) != fs::file_type::directory) return;
        for (const ReportFiles& report : marked_reports(reports))
            files_.insert(files_.end(), report.paths.begin(), report.paths.end());
        folders_.push_back(reports);
    }

    [[nodiscard]] bool unused_for(double days, WallTime now) const {
        const auto is_old = [days, now](const fs::path& file) { return age_in_days(file, now) >= days; };
        return !in_use_ && std::ranges::all_of(files_, is_old) && std::ranges::all_of(ledgers_, is_old);
    }
    [[nodiscard]] const PathList& files() const { return files_; }
    [[nodiscard]] const PathList& ledgers() const { return ledgers_; }
    void delete_empty_folders() const {
        for (const fs::path& folder : folders_) (void)::rmdir(folder.c_str());
    }

private:
    static void add_file(PathList& list, const fs::path& path) {
        if (type_of(path) == fs::file_type::regular) list.push_back(path);
    }

    void lock(const fs::path& path, int access) {
        port::FileDescriptor opened{::open(path.c_str(), access | O_CLOEXEC)};
        if (opened.is_open() ? ::flock(opened.get(), LOCK_EX | LOCK_NB) != 0 : errno != ENOENT)
            in_use_ = true;
        locks_.push_back(std::move(opened));
    }

    void add_segments(const fs::path& folder) {
        if (type_of(folder) != fs::file_type::directory) return;
        lock(folder, O_RDONLY);
        for (const fs::path& entry : entries_of(folder)) {
            const std::string name = entry.filename();
            if (observe::segment_number(name) || observe::is_unfinished(name)) add_file(files_, entry);
        }
        folders_.push_back(folder);
    }

    void add_journal(const fs::path& folder) {
        for (const fs::path& entry : entries_of(folder)) {
            if (entry.filename().string().starts_with("replica-")) add_segments(entry);
        }
        add_segments(folder);
        add_ledger(folder.string());
        if (type_of(folder) == fs::file_type::directory) add_ledger(folder.string() + '/');
    }

    void add_ledger(const std::string& stem) {
        add_file(ledgers_, stem + ".ledger");
        add_file(files_, stem + ".load");
        add_file(files_, stem + ".decided");
    }

    void add_decisions(const fs::path& folder) {
        if (type_of(folder) != fs::file_type::directory) return;
        lock(folder / "lock", O_RDWR);
        for (const char* name :
             {"decisions", "decisions.new", "schedules", "schedules.new", "waiting", "lock"})
            add_file(files_, folder / name);
        folders_.push_back(folder);
    }

    PathList files_;  // all but the ledgers
    PathList ledgers_;
    PathList folders_;  // the inner ones first
    std::vector<port::FileDescriptor> locks_;
    bool in_use_ = false;
};

class ModelRetention {
public:
    ModelRetention(const AppConfig& config, const DeploymentShare& places, WallTime now)
        : settings_{config.retention}, places_{places}, now_{now} {
        const bool has_decisions = config.decisions.store == StoreKind::file;
        markers_ = places.journal_dir.value_or(has_decisions ? places.decisions_dir : places.reports_dir);
        markers_ /= ".retention";
    }

    // Takes the time since the last call out of each wait, if that is too long to be trusted.
    Result<void> skip_gap() {
        WallTime checked_at{};
        // Release 0.6.0 has left only the markers of known models.
        for (const fs::path& path : markers()) {
            if (path.filename() == checked_file || path.extension() == known_state)
                checked_at = std::max(checked_at, written_at(path).value_or(checked_at));
        }
        WallTime::duration skipped{};
        for (const fs::path& path : markers()) {
            const auto begun = path.extension() == removed_state ? written_at(path) : std::nullopt;
            if (!begun) continue;
            const WallTime::duration gap = now_ - std::max(checked_at, *begun);
            if (gap <= longest_gap && *begun <= now_) continue;
            if (auto moved = write_marker(path, gap > longest_gap ? *begun + gap : now_); !moved)
                return moved;
            skipped = std::max(skipped, gap);
        }
        if (skipped > longest_gap)
            spdlog::warn(
                "retention: the clock has jumped ahead by {} hours, or no planner ran for that time; it does "
                "not count toward the deletion of removed models",
                std::chrono::round<std::chrono::hours>(skipped).count());
        return {};
    }

    // Returns only the last failure, because a broken volume fails for every model.
    Result<void> update(const std::vector<std::string>& known) {
        Result<void> last;
        const auto note = [&last](const Result<void>& done) {
            if (!done) last = done;
        };
        for (const std::string& name : known) {
            if (can_have_data(name)) note(note_known(name));
        }
        for (const fs::path& path : markers()) {
            const std::string name = path.stem();
            if (!can_have_data(name) || std::ranges::count(known, name) > 0) continue;
            if (path.extension() == known_state) note(note_removed(name));
            // Another process may have found the model again.
            const bool still_removed = path.extension() == removed_state &&
                                       type_of(marker(name, known_state)) == fs::file_type::not_found;
            if (still_removed) note(delete_if_due(name));
        }
        note(note_checked());
        return last;
    }

private:
    [[nodiscard]] PathList markers() const { return entries_of(markers_); }

    Result<void> note_checked() {
        return type_of(markers_) == fs::file_type::not_found ? Result<void>{}
                                                             : write_marker(markers_ / checked_file, now_);
    }

    // A planner that has stored nothing needs no markers. Also ends the wait that another process has begun.
    Result<void> note_known(const std::string& name) {
        if (auto ended = delete_files({marker(name, removed_state)}); !ended) return ended;
        std::error_code error;
        const bool stored = fs::is_directory(markers_.parent_path(), error);
        return stored ? write_marker(marker(name, known_state), now_) : Result<void>{};
    }

    Result<void> note_removed(const std::string& name) {
        if (auto written = write_marker(marker(name, removed_state), now_); !written) return written;
        return delete_files({marker(name, known_state)});
    }

    Result<void> delete_if_due(const std::string& name) {
        const double removed_for = age_in_days(marker(name, removed_state), now_);
        const std::optional<double>& days = settings_.removed_models_days;
        if (!days || removed_for < *days) return {};
        const StoredModel model{places_, name};
        if (!model.unused_for(*days, now_)) return {};
        const std::optional<double>& ledger_days = settings_.removed_ledgers_days;
        const bool ledger_due =
            ledger_days && removed_for >= *ledger_days && model.unused_for(*ledger_days, now_);
        if (auto deleted = delete_files(model.files()); !deleted) return deleted;
        if (!model.files().empty())
            spdlog::info(
                "{}: deleted its stored data, except for the ledger; see retention.removed_models_days",
                name);
        if (ledger_due && !model.ledgers().empty()) {
            if (auto deleted = delete_files(model.ledgers()); !deleted) return deleted;
            spdlog::info("{}: deleted its ledger; see retention.removed_ledgers_days", name);
        }
        model.delete_empty_folders();
        if (!ledger_due && !model.ledgers().empty()) return {};
        return delete_files({marker(name, removed_state)});
    }

    [[nodiscard]] fs::path marker(const std::string& name, const char* state) const {
        return markers_ / (name + state);
    }

    Result<void> write_marker(const fs::path& path, WallTime time) {
        port::FileDescriptor file;
        int error = port::make_folder(markers_);
        if (error == 0) error = port::posix_disk()->create(path, file);
        if (error != 0) return failure("failed to write " + path.string() + ": " + port::reason_of(error));
        // Only a file's owner may set its time. Otherwise, the time of the write stands, which is later.
        std::error_code ignored;
        fs::last_write_time(path, std::chrono::file_clock::from_sys(time), ignored);
        return {};
    }

    const RetentionConfig& settings_;
    const DeploymentShare& places_;
    WallTime now_;
    fs::path markers_;
};

}  // namespace

void delete_removed_models(const LoadedConfig& loaded, const std::vector<std::string>& known, WallTime now) {
    if (!loaded.share) return;
    ModelRetention retention{loaded.config, *loaded.share, now};
    // Any other write would hide the gap from the next call.
    Result<void> done = retention.skip_gap();
    if (done) done = retention.update(known);
    if (!done)
        spdlog::warn("retention: {}; the data of removed models stays until that directory is writable",
                     done.error().message);
}

}  // namespace dynaplan::app
