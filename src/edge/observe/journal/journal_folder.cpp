#include "observe/journal/journal_folder.hpp"

#include <cerrno>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "observe/journal/journal_worker.hpp"
#include "port/posix_disk.hpp"

namespace dynaplan::observe {

namespace {

using Clock = std::chrono::steady_clock;

// A disk in trouble may recover by itself; a folder that is refused will not.
bool may_recover(int error) { return error == ENOSPC || error == EDQUOT || error == EFBIG || error == EIO; }

std::int64_t unix_ms() {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

// On the folder itself, since each file in it is a segment. Two writers would take each other's names.
Result<port::FileDescriptor> lock_folder(const std::string& folder) {
    port::FileDescriptor opened{::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (!opened.is_open()) return failure(folder + ": " + port::reason_of(errno));
    if (::flock(opened.get(), LOCK_EX | LOCK_NB) != 0) {
        return failure(
            folder + ": " +
            (errno == EWOULDBLOCK
                 ? "journal directory is in use by another process; give each process its own journal.dir"
                 : port::reason_of(errno)));
    }
    return opened;
}

}  // namespace

JournalFolder::JournalFolder(JournalFolderOptions options)
    : options_{std::move(options)}, self_{std::make_shared<JournalFolder*>(this)} {
    ask_ = [asked = asked_, post = options_.post, weak = std::weak_ptr{self_}] {
        if (asked->exchange(true)) return;
        post([weak] {
            if (const auto self = weak.lock()) (*self)->begin_segment();
        });
    };
}

Result<std::unique_ptr<JournalFolder>> JournalFolder::open(JournalFolderOptions options) {
    if (!options.disk) options.disk = port::posix_disk();
    const std::string folder = options.folder;
    if (const int error = port::make_folder(folder)) return failure(folder + ": " + port::reason_of(error));
    auto lock = lock_folder(folder);
    if (!lock) return tl::unexpected{lock.error()};
    auto content = list_segments(folder);
    if (!content) return tl::unexpected{content.error()};
    for (const std::string& path : content->unfinished) static_cast<void>(options.disk->remove(path));

    std::unique_ptr<JournalFolder> journal{new JournalFolder{std::move(options)}};
    const JournalFolderOptions& o = journal->options_;
    if (!content->segments.empty()) journal->number_ = content->segments.back().number + 2;
    SegmentWriter writer{o.disk, folder, o.kept_bytes, std::move(content->segments)};
    // A folder that is not writable fails here, without a sync.
    const bool waits = o.wait_for_first_segment || ::access(folder.c_str(), W_OK) != 0;
    if (waits && !writer.begin(journal->number_, journal->head_of_segment()) &&
        !may_recover(writer.trouble().error))
        return failure(folder + ": " + text_of(writer.trouble()));
    JournalWorkerOptions w{o.buffer_bytes, o.sync_bytes,  o.sync_every,
                           o.segment_age,  journal->ask_, o.compress};
    try {
        journal->worker_ = std::make_shared<JournalWorker>(std::move(w), std::move(writer), std::move(*lock));
    } catch (const std::system_error& e) {
        return failure(folder + ": failed to start the journal thread: " + e.what());
    }
    journal->open_ = true;
    if (!waits) static_cast<void>(journal->offer_segment());  // there is room for the first mark
    journal->worker_->start();
    return journal;
}

JournalFolder::~JournalFolder() { flush_and_close(std::chrono::seconds{2}); }

std::string JournalFolder::head_of_segment() {
    SegmentStart start = options_.checkpoint();
    std::string head;
    constexpr std::size_t around = 65'536;
    head.reserve(start.config_json.size() + start.planner_state.size() + start.coordinator_state.size() +
                 around);
    writer_.append_header(head, {number_, unix_ms(), options_.program_version, std::move(start.config_json),
                                 options_.compress});
    // Before the checkpoint: from there on effects can be compared again.
    if (dropping_) writer_.append_note(head, start.at, wire::JournalNote::dropped, events_dropped_);
    writer_.append_checkpoint(head, start.at, start.planner_state, start.coordinator_state);
    return head;
}

bool JournalFolder::offer_segment() {
    auto mark = std::make_unique<JournalMark>();
    mark->begins_segment = true;
    mark->number = number_;
    mark->head = head_of_segment();
    return worker_->offer(std::move(mark));
}

void JournalFolder::begin_segment() {
    *asked_ = false;
    // Nothing is gained by a segment whose first records would be dropped: the worker asks again.
    if (!open_ || (dropping_ && !worker_->half_empty())) return;
    ++number_;
    if (!offer_segment()) {
        // The writer has forgotten the engines that the current segment knows, so nothing more can go there.
        --number_;
        dropping_ = true;
        worker_->set_dropping(true);
        return;
    }
    segment_bytes_ = 0;
    events_dropped_ = 0;
    dropping_ = false;
    worker_->set_dropping(false);
}

void JournalFolder::part() {
    ++number_;
    begin_segment();
}

void JournalFolder::set_limits(std::uint64_t segment_bytes, std::uint64_t kept_bytes) {
    options_.segment_bytes = segment_bytes;
    worker_->set_kept_bytes(kept_bytes);
}

void JournalFolder::drop(bool is_event) {
    ++dropped_;
    if (is_event) ++events_dropped_;
}

void JournalFolder::offer_scratch(bool is_event) {
    if (!worker_->offer(scratch_)) {
        dropping_ = true;
        worker_->set_dropping(true);
        worker_->wake();
        return drop(is_event);
    }
    segment_bytes_ += scratch_.size();
    if (segment_bytes_ >= options_.segment_bytes) ask_();
}

void JournalFolder::append_event(const Event& event) {
    if (dropping_ || !open_) return drop(true);
    scratch_.clear();
    writer_.append_event(scratch_, event);
    offer_scratch(true);
}

void JournalFolder::append_effect(const Effect& effect) {
    if (dropping_ || !open_) return drop(false);
    scratch_.clear();
    writer_.append_effect(scratch_, effect);
    offer_scratch(false);
}

void JournalFolder::append_call(TimePoint at, std::string_view call, const std::vector<std::string>& lines) {
    if (dropping_ || !open_) return drop(true);
    scratch_.clear();
    writer_.append_note(scratch_, at, wire::JournalNote::budget_call, 0, call);
    for (const std::string& line : lines) writer_.append_line(scratch_, line);
    offer_scratch(true);
}

port::JournalState JournalFolder::state() const {
    const DiskTrouble trouble = worker_->trouble();
    if (!trouble && !dropping_) return {};
    std::string reason = options_.folder + ": ";
    reason += trouble ? text_of(trouble) : "buffer full: the disk is too slow";
    if (dropped_ > 0) reason += "; " + std::to_string(dropped_) + " records dropped so far";
    return {true, std::move(reason)};
}

bool JournalFolder::flush(std::chrono::milliseconds limit) {
    if (!open_) return false;
    auto mark = std::make_unique<JournalMark>();
    auto reached = mark->reached.get_future();
    return worker_->offer(std::move(mark)) && reached.wait_for(limit) == std::future_status::ready;
}

bool JournalFolder::flush_and_close(std::chrono::milliseconds limit) {
    if (!open_) return true;
    const auto deadline = Clock::now() + limit;
    // The last fifth is for the thread to notice that it is to end.
    const bool flushed = flush(limit * 4 / 5);
    begin_to_close();
    worker_->ended().wait_until(deadline);
    return flushed;
}

void JournalFolder::begin_to_close() {
    open_ = false;
    worker_->stop();
}

std::optional<bool> JournalFolder::closed() const {
    if (worker_->ended().wait_for(Clock::duration::zero()) != std::future_status::ready) return std::nullopt;
    return worker_->ended().get();
}

void JournalFolder::begin_to_flush() { worker_->wake(); }

}  // namespace dynaplan::observe
