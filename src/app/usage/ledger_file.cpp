#include "app/usage/ledger_file.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/plural.hpp"
#include "port/posix_disk.hpp"
#include "usage/ledger_record.hpp"

namespace dynaplan::app {

namespace {

// A slot holds another hour until the ring comes round.
tl::expected<usage::Hour, usage::NoRecord> read_hour(int file, std::int64_t index) {
    std::string bytes(usage::record_bytes, '\0');
    const ssize_t size = ::pread(file, bytes.data(), bytes.size(), usage::record_offset(index));
    if (size < 0) return tl::unexpected{usage::NoRecord::damaged};
    bytes.resize(static_cast<std::size_t>(size));
    auto hour = usage::decode_record(bytes);
    if (hour && hour->index != index) return tl::unexpected{usage::NoRecord::empty};
    return hour;
}

void keep_later(usage::Hours& hours, const usage::Hour& hour) {
    const auto [known, fresh] = hours.try_emplace(hour.index, hour);
    if (!fresh && hour.counted_until > known->second.counted_until) known->second = hour;
}

}  // namespace

std::string ledger_path_of(const std::string& journal_dir) {
    std::error_code error;
    const std::filesystem::path folder =
        (std::filesystem::absolute(journal_dir, error) / "").lexically_normal().parent_path();
    std::string beside = folder.string() + ".ledger";
    std::string within = folder / ".ledger";
    if (std::filesystem::exists(within, error)) return within;
    if (std::filesystem::exists(beside, error)) return beside;
    struct stat own {};
    struct stat parent {};
    const bool usable = ::stat(folder.c_str(), &own) == 0 &&
                        ::stat(folder.parent_path().c_str(), &parent) == 0 && own.st_dev == parent.st_dev &&
                        ::access(folder.parent_path().c_str(), W_OK) == 0;
    return usable ? beside : within;
}

void LedgerFile::load(int file, const usage::Sample& sample) {
    const double from =
        std::max(0.0, sample.from - (sample.follows_restart ? usage::longest_restart_s : 0.0));
    for (std::int64_t index = usage::hour_of(from); index <= usage::hour_of(sample.to); ++index) {
        if (const auto hour = read_hour(file, index)) keep_later(unwritten_, *hour);
    }
}

int LedgerFile::save(int file) {
    for (const auto& [index, hour] : unwritten_) {
        // Another process may have gone on while this one could not write.
        if (const auto stored = read_hour(file, index); stored && stored->counted_until >= hour.counted_until)
            continue;
        const std::string bytes = usage::encode_record(hour);
        const ssize_t written = ::pwrite(file, bytes.data(), bytes.size(), usage::record_offset(index));
        if (written != std::ssize(bytes)) return written < 0 ? errno : ENOSPC;
    }
    unwritten_.clear();
    return 0;
}

std::string LedgerFile::add(std::span<const usage::Sample> samples) {
    constexpr mode_t permissions = 0666;
    const port::FileDescriptor file{path_ ? ::open(path_->c_str(), O_RDWR | O_CREAT | O_CLOEXEC, permissions)
                                          : -1};
    int error = file.is_open() && ::flock(file.get(), LOCK_EX) == 0 ? 0 : errno;
    for (const usage::Sample& sample : samples) {
        if (file.is_open()) load(file.get(), sample);
        usage::record(unwritten_, sample);
    }
    while (std::ssize(unwritten_) > usage::ledger_records) unwritten_.erase(unwritten_.begin());
    if (!path_) return {};
    if (error == 0) error = save(file.get());
    if (error == 0) return {};
    return "cannot write to " + *path_ + ": " + port::reason_of(error) +
           "; new hours stay in memory until it can be written, and a restart loses them";
}

usage::Excerpt LedgerFile::read(const usage::Period& period) const {
    usage::Excerpt excerpt;
    const port::FileDescriptor file{path_ ? ::open(path_->c_str(), O_RDONLY | O_CLOEXEC) : -1};
    if (!path_) {
        excerpt.warnings.emplace_back("there is no journal.dir, so the ledger begins anew with each start");
    } else if (!file.is_open() && errno != ENOENT) {
        excerpt.warnings.push_back("cannot read " + *path_ + ": " + port::reason_of(errno));
    }
    std::int64_t damaged = 0;
    std::int64_t newer = 0;
    for (std::int64_t index = period.first_hour; index <= usage::hour_of(period.end); ++index) {
        auto hour = file.is_open() ? read_hour(file.get(), index) : tl::unexpected{usage::NoRecord::empty};
        // A record that is being written looks damaged for a moment.
        if (!hour && hour.error() == usage::NoRecord::damaged) hour = read_hour(file.get(), index);
        if (hour) excerpt.hours.emplace_hint(excerpt.hours.end(), index, std::move(*hour));
        damaged += !hour && hour.error() == usage::NoRecord::damaged ? 1 : 0;
        newer += !hour && hour.error() == usage::NoRecord::newer_version ? 1 : 0;
        if (const auto own = unwritten_.find(index); own != unwritten_.end())
            keep_later(excerpt.hours, own->second);
    }
    const auto warn = [&](std::int64_t hours, const char* cause) {
        if (hours > 0)
            excerpt.warnings.push_back(path_.value_or("") + ": no data for " + pluralized(hours, "hour") +
                                       cause);
    };
    warn(damaged, ", because the file is damaged there");
    warn(newer, " that a newer version of Dynaplan wrote");
    return excerpt;
}

}  // namespace dynaplan::app
