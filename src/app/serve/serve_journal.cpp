#include "app/serve/serve_journal.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>

#include <spdlog/spdlog.h>

#include "app/config/config_describe.hpp"
#include "app/input/files.hpp"
#include "app/input/journal_files.hpp"
#include "app/version.hpp"
#include "core/fields/pool_fields.hpp"
#include "observe/journal/newest_checkpoint.hpp"
#include "observe/journal/segment_names.hpp"
#include "plan/planner_state.hpp"
#include "replay/shadow_run.hpp"
#include "report/run_settings.hpp"
#include "wire/journal/journal_reader.hpp"

namespace dynaplan::app {

namespace {

// The segment's events, played to the planner that stands at its checkpoint. What cannot be read any more is
// the end: a killed process leaves a torn tail.
Result<void> play(const std::string& path, plan::LoadedState& state, TimePoint& at,
                  std::string& config_json) {
    auto input = InputFile::open(path);
    if (!input) return tl::unexpected{input.error()};
    const auto bytes = input->read_all(journal_segment_bytes_max);
    if (!bytes) return tl::unexpected{bytes.error()};
    auto reader = wire::JournalReader::open(*bytes);
    if (!reader) return tl::unexpected{reader.error()};
    config_json = reader->header().config_json;
    const bool same_revision = state.differences.empty();
    replay::RunReport unused;
    replay::ShadowRun shadow{unused};
    Event event;
    for (;;) {
        const auto item = reader->next(event);
        if (!item) return tl::unexpected{item.error()};
        switch (item->kind) {
            case wire::JournalItemKind::event:
                if (same_revision) {
                    (void)state.planner.step(event);
                } else {
                    shadow.take_event(state.planner, event);
                }
                at = std::max(at, event.at);
                break;
            case wire::JournalItemKind::effect:
                if (!same_revision) shadow.take_effect(state.planner, item->text);
                break;
            case wire::JournalItemKind::checkpoint:
            case wire::JournalItemKind::note: break;
            case wire::JournalItemKind::torn_tail:
                return failure(path + ": truncated at offset " + std::to_string(item->offset) +
                               "; using the records before it");
            case wire::JournalItemKind::end: return {};
        }
    }
}

std::string joined(const std::vector<std::string>& items) {
    std::string text;
    for (const std::string& item : items) text.append(text.empty() ? "" : ", ").append(item);
    return text.empty() ? "nothing" : text;
}

// The changed settings that a running planner cannot take. The others are set after the start.
std::vector<std::string> restart_settings(const PlannerConfig& stored, const PlannerConfig& wanted) {
    std::vector<std::string> names;
    for (const Field& field : planner_fields()) {
        if (!field.while_running && field.get(stored) != field.get(wanted)) names.push_back(field.path());
    }
    for (const auto& [name, value] : changes_between(stored, wanted)) {
        const auto setting = pool_setting(name);
        if (name == "pools" || (setting && !setting->field->while_running)) names.push_back(name);
    }
    return names;
}

// A text setting in a segment's header, or "".
std::string recorded_text(const std::string& config_json, std::string_view name) {
    for (const auto& [field, value] : report::values_in_json(config_json)) {
        if (const auto* text = std::get_if<std::string>(&value); text != nullptr && field == name)
            return *text;
    }
    return "";
}

// How many processes can share one journal.dir.
int replicas_max(const AppConfig& config) {
    return config.deployment.environment == DeployedBy::kubernetes ? 16 : 1;
}

std::string replica_folder(const std::string& root, int replica) {
    return replica == 1 ? root : root + "/replica-" + std::to_string(replica);
}

bool is_locked(const std::string& folder) {
    const port::FileDescriptor opened{::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    return opened.is_open() && ::flock(opened.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

// Replicas hear the same engines, so the journal that was written last is the best one to start from.
std::string latest_folder(const std::string& root, int replicas) {
    std::string latest = root;
    auto latest_time = std::filesystem::file_time_type::min();
    for (int replica = 1; replica <= replicas; ++replica) {
        const auto content = observe::list_segments(replica_folder(root, replica));
        if (!content || content->segments.empty()) continue;
        std::error_code error;
        const auto time = std::filesystem::last_write_time(content->segments.back().path, error);
        if (error || time <= latest_time) continue;
        latest = replica_folder(root, replica);
        latest_time = time;
    }
    return latest;
}

}  // namespace

RestoredPlanner restore_planner(const AppConfig& config) {
    RestoredPlanner fresh{plan::Planner{config.planner}, TimePoint{}, {}, false};
    if (!config.journal.dir) return fresh;
    auto newest = observe::newest_checkpoint(latest_folder(*config.journal.dir, replicas_max(config)));
    if (!newest) {
        fresh.remarks.push_back(newest.error().message + "; starting with empty state");
        return fresh;
    }
    fresh.remarks = std::move(newest->remarks);
    if (!newest->found) return fresh;
    const std::string& path = newest->found->path;
    auto state = plan::StoredState::read(newest->found->planner_state);
    if (!state) {
        fresh.remarks.push_back(path + ": " + state.error().message + "; starting with empty state");
        return fresh;
    }
    std::vector<std::string> remarks = std::move(fresh.remarks);
    std::vector<std::string> changed = restart_settings(state->planner.config(), config.planner);
    TimePoint at = newest->found->at;
    std::string header;
    if (const auto played = play(path, *state, at, header); !played)
        remarks.push_back(played.error().message);
    remarks.push_back("resuming from " + path);
    for (const auto& [name, value] :
         {std::pair{"profile_results_dir", config.metrics.profile_results_dir},
          std::pair{"load_predictor_warmup_trace", config.metrics.warmup_trace}}) {
        if (recorded_text(header, name) != value.value_or("")) changed.emplace_back(name);
    }
    if (changed.empty() && state->differences.empty())
        return {std::move(state->planner), at, std::move(remarks), true};

    plan::CarriedState next = plan::StoredState::carry_over(state->planner, config.planner);
    remarks.insert(remarks.end(), state->differences.begin(), state->differences.end());
    if (!changed.empty()) remarks.push_back("changed settings: " + joined(changed));
    const std::string before = plan::StoredState::policy_name(state->planner);
    const std::string after = plan::StoredState::policy_name(next.planner);
    if (before != after) remarks.push_back("the policy changes from " + before + " to " + after);
    remarks.push_back("kept: " + joined(next.kept) + "; not kept: " + joined(next.lost));
    return {std::move(next.planner), at, std::move(remarks), false};
}

Result<std::unique_ptr<observe::JournalFolder>> open_journal_folder(const AppConfig& config,
                                                                    observe::JournalFolderOptions options) {
    const std::string root = options.folder;
    for (int replica = 1;; ++replica) {
        options.folder = replica_folder(root, replica);
        auto journal = observe::JournalFolder::open(options);
        if (journal && replica > 1)
            spdlog::info("journal: {} is in use; writing to {}", root, options.folder);
        if (journal) return journal;
        if (!is_locked(options.folder))
            return failure(journal.error().message + "; set journal.dir to a writable directory, or to null");
        if (replica == replicas_max(config)) return journal;
    }
}

Result<std::unique_ptr<observe::JournalFolder>> open_journal(
    const LoadedConfig& loaded, runtime::Service& service, std::function<void(std::function<void()>)> post) {
    const JournalConfig& c = loaded.config.journal;
    if (!c.dir) return std::unique_ptr<observe::JournalFolder>{};
    constexpr unsigned mb = 20;
    observe::JournalFolderOptions options;
    options.folder = *c.dir;
    options.segment_bytes = static_cast<std::uint64_t>(c.segment_mb) << mb;
    options.segment_age = c.segment_age;
    options.compress = c.compress;
    options.kept_bytes = static_cast<std::uint64_t>(c.kept_mb) << mb;
    // Several deployments report less each, and a disk that hangs fills all their buffers.
    constexpr std::size_t buffer_least = std::size_t{256} << 10U;
    if (loaded.share) {
        options.wait_for_first_segment = false;  // other deployments may be running
        options.buffer_bytes =
            std::max(buffer_least, options.buffer_bytes / static_cast<std::size_t>(loaded.share->among));
    }
    options.sync_bytes = std::min(options.sync_bytes, options.buffer_bytes / 4);
    // One block and one sync then cover a whole round of scrapes.
    if (const ScrapeConfig& scrape = loaded.config.scrape; !scrape.targets.empty()) {
        options.sync_every = std::max(
            options.sync_every,
            std::chrono::duration_cast<std::chrono::milliseconds>(std::min(scrape.interval, Seconds{1.0})));
    }
    options.program_version = std::string{program_version};
    options.checkpoint = [&service, config = header_config(loaded)] {
        runtime::Checkpoint state = service.checkpoint();
        return observe::SegmentStart{state.at, config, std::move(state.planner),
                                     std::move(state.coordinator)};
    };
    options.post = std::move(post);
    return open_journal_folder(loaded.config, std::move(options));
}

}  // namespace dynaplan::app
