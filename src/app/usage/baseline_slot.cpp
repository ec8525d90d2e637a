#include "app/usage/baseline_slot.hpp"

#include <cerrno>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "ledger/baseline_record.hpp"
#include "ledger/ledger_record.hpp"
#include "port/posix_disk.hpp"

namespace dynaplan::app {

namespace {

constexpr off_t slot_offset = ledger::ledger_records * static_cast<off_t>(wire::ring_record_bytes);

tl::expected<ledger::KnownBaselines, wire::NoRecord> read_slot(const port::FileDescriptor& file) {
    if (!file.is_open()) return tl::unexpected{wire::NoRecord::empty};
    std::string bytes(wire::ring_record_bytes, '\0');
    const ssize_t size = ::pread(file.get(), bytes.data(), bytes.size(), slot_offset);
    if (size < 0) return tl::unexpected{wire::NoRecord::damaged};
    bytes.resize(static_cast<std::size_t>(size));
    return ledger::decode_baselines(bytes);
}

}  // namespace

ledger::KnownBaselines BaselineSlot::read(std::vector<std::string>& warnings) const {
    if (!path_) return {};
    const port::FileDescriptor file{::open(path_->c_str(), O_RDONLY | O_CLOEXEC)};
    auto known = read_slot(file);
    // A record that is being written looks damaged for a moment.
    if (!known && known.error() == wire::NoRecord::damaged) known = read_slot(file);
    if (!known && known.error() != wire::NoRecord::empty) {
        warnings.push_back(*path_ + ": the stored baseline is ignored, because " +
                           (known.error() == wire::NoRecord::damaged
                                ? "the file is damaged there"
                                : "a newer version of Dynaplan wrote it"));
    }
    return known.value_or(ledger::KnownBaselines{});
}

std::string BaselineSlot::update(const std::function<void(ledger::KnownBaselines&)>& change) const {
    const port::FileDescriptor file{path_ ? ::open(path_->c_str(), O_RDWR | O_CLOEXEC) : -1};
    int error = file.is_open() && ::flock(file.get(), LOCK_EX) == 0 ? 0 : errno;
    const auto stored = read_slot(file);
    const ledger::KnownBaselines before = stored.value_or(ledger::KnownBaselines{});
    ledger::KnownBaselines known = before;
    change(known);
    if (!path_ || known == before || (!stored && stored.error() == wire::NoRecord::newer_version)) return {};
    if (error == 0) {
        const std::string bytes = ledger::encode_baselines(known);
        const ssize_t written = ::pwrite(file.get(), bytes.data(), bytes.size(), slot_offset);
        if (written == std::ssize(bytes)) return {};
        error = written < 0 ? errno : ENOSPC;
    }
    return "cannot write to " + *path_ + ": " + port::reason_of(error);
}

}  // namespace dynaplan::app
