// A file that is a ring of equal records, each of which covers a fixed time (proto/ledger.md). Several
// processes may write to one: each adds only the time that is not counted yet, under a lock. Calls block.
#pragma once

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "core/plural.hpp"
#include "port/posix_disk.hpp"
#include "wire/journal/ring_record.hpp"

namespace dynaplan::app {

// A Record has an `index` and `counted_until`, which grows with each change.
template <class Record>
class RecordRing {
public:
    using Records = std::map<std::int64_t, Record>;
    struct Format {
        std::string (*encode)(const Record&);
        tl::expected<Record, wire::NoRecord> (*decode)(std::string_view);
        std::int64_t records = 0;
        std::int64_t kept_in_memory = 0;  // while they cannot be written
        std::int64_t per_hour = 1;
        std::int64_t first_slot = 0;                  // the file has other records before it
        std::size_t bytes = wire::ring_record_bytes;  // of a record
    };

    // Without a path, the records stay in memory.
    RecordRing(std::optional<std::string> path, Format format) : path_{std::move(path)}, format_{format} {}

    // Calls `change(records, load)`. That must call `load(first, last)` before it changes those records.
    // Returns what went wrong, or nothing.
    template <class Change>
    [[nodiscard]] std::string update(const Change& change) {
        constexpr mode_t permissions = 0666;
        const port::FileDescriptor file{
            path_ ? ::open(path_->c_str(), O_RDWR | O_CREAT | O_CLOEXEC, permissions) : -1};
        int error = file.is_open() && ::flock(file.get(), LOCK_EX) == 0 ? 0 : errno;
        change(unwritten_, [&](std::int64_t first, std::int64_t last) {
            for (std::int64_t index = first; file.is_open() && index <= last; ++index) {
                if (const auto stored = read_one(file.get(), index)) keep_later(unwritten_, *stored);
            }
        });
        while (std::ssize(unwritten_) > format_.kept_in_memory) unwritten_.erase(unwritten_.begin());
        if (!path_) return {};
        if (error == 0) error = save(file.get());
        return error == 0 ? "" : "cannot write to " + *path_ + ": " + port::reason_of(error);
    }

    // `missing` says what a record that cannot be read means, such as "no data".
    [[nodiscard]] Records read(std::int64_t first, std::int64_t last, const std::string& missing,
                               std::vector<std::string>& warnings) const {
        Records records;
        const port::FileDescriptor file{path_ ? ::open(path_->c_str(), O_RDONLY | O_CLOEXEC) : -1};
        if (path_ && !file.is_open() && errno != ENOENT)
            warnings.push_back("cannot read " + *path_ + ": " + port::reason_of(errno));
        std::int64_t damaged = 0;
        std::int64_t newer = 0;
        Slots slots;
        for (std::int64_t index = std::max(first, last - format_.records + 1); index <= last; ++index) {
            if (file.is_open() && index >= slots.end) slots = read_slots(file.get(), index, last);
            auto record = file.is_open() ? record_in(slots, index) : tl::unexpected{wire::NoRecord::empty};
            // A record that is being written looks damaged for a moment.
            if (!record && record.error() == wire::NoRecord::damaged) record = read_one(file.get(), index);
            damaged += !record && record.error() == wire::NoRecord::damaged ? 1 : 0;
            newer += !record && record.error() == wire::NoRecord::newer_version ? 1 : 0;
            if (record) records.emplace_hint(records.end(), index, std::move(*record));
            if (const auto own = unwritten_.find(index); own != unwritten_.end())
                keep_later(records, own->second);
        }
        const auto warn = [&](std::int64_t count, const char* cause) {
            const std::int64_t hours = (count + format_.per_hour - 1) / format_.per_hour;
            if (count > 0)
                warnings.push_back(path_.value_or("") + ": " + missing + " " + pluralized(hours, "hour") +
                                   cause);
        };
        warn(damaged, ", because the file is damaged there");
        warn(newer, " that a newer version of Dynaplan wrote");
        return records;
    }

    // Takes the records that another ring has not written. The next update() writes them.
    void adopt(const RecordRing& earlier) {
        for (const auto& [index, record] : earlier.unwritten_) keep_later(unwritten_, record);
    }

    [[nodiscard]] bool has_unwritten() const { return !unwritten_.empty(); }
    [[nodiscard]] bool has_file() const { return path_.has_value(); }

private:
    [[nodiscard]] off_t offset_of(std::int64_t index) const {
        return (format_.first_slot + index % format_.records) * static_cast<off_t>(format_.bytes);
    }

    // The slots of the indexes from `first` to before `end`.
    struct Slots {
        std::int64_t first = 0;
        std::int64_t end = std::numeric_limits<std::int64_t>::min();
        std::optional<std::string> bytes{};  // fewer at the end of the file; empty if the read failed
    };

    // As many as one call can read, because a call for each slot takes longer than decoding it.
    [[nodiscard]] Slots read_slots(int file, std::int64_t first, std::int64_t last) const {
        constexpr std::int64_t most = 128;
        const std::int64_t count =
            std::min({last - first + 1, format_.records - first % format_.records, most});
        std::string bytes(static_cast<std::size_t>(count) * format_.bytes, '\0');
        const ssize_t size = ::pread(file, bytes.data(), bytes.size(), offset_of(first));
        if (size < 0) return {first, first + 1};
        bytes.resize(static_cast<std::size_t>(size));
        return {first, first + count, std::move(bytes)};
    }

    // A slot holds an older record until the ring comes round.
    [[nodiscard]] tl::expected<Record, wire::NoRecord> record_in(const Slots& slots,
                                                                 std::int64_t index) const {
        if (!slots.bytes) return tl::unexpected{wire::NoRecord::damaged};
        const std::string_view bytes = *slots.bytes;
        const std::size_t at = static_cast<std::size_t>(index - slots.first) * format_.bytes;
        auto record = format_.decode(bytes.substr(std::min(at, bytes.size()), format_.bytes));
        if (record && record->index != index) return tl::unexpected{wire::NoRecord::empty};
        return record;
    }

    [[nodiscard]] tl::expected<Record, wire::NoRecord> read_one(int file, std::int64_t index) const {
        return record_in(read_slots(file, index, index), index);
    }

    static void keep_later(Records& records, const Record& record) {
        const auto [known, fresh] = records.try_emplace(record.index, record);
        if (!fresh && record.counted_until > known->second.counted_until) known->second = record;
    }

    [[nodiscard]] int save(int file) {
        for (const auto& [index, record] : unwritten_) {
            // Another process may have gone on while this one could not write.
            if (const auto stored = read_one(file, index);
                stored && stored->counted_until >= record.counted_until)
                continue;
            const std::string bytes = format_.encode(record);
            const ssize_t written = ::pwrite(file, bytes.data(), bytes.size(), offset_of(index));
            if (written != std::ssize(bytes)) return written < 0 ? errno : ENOSPC;
        }
        unwritten_.clear();
        return 0;
    }

    std::optional<std::string> path_;
    Format format_;
    Records unwritten_;
};

}  // namespace dynaplan::app
