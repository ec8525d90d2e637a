#include "replay/spool.hpp"

#include <algorithm>

#include "wire/journal/journal_bytes.hpp"

namespace dynaplan::replay {

void Spool::append(std::string_view record) {
    constexpr std::size_t spill_bytes = std::size_t{256} << 10U;
    wire::put_fixed(tail_, static_cast<std::uint32_t>(record.size()));
    tail_ += record;
    if (tail_.size() < spill_bytes || !file_ || write_failed_) return;
    write_failed_ = !file_->write(spilled_, tail_);
    if (write_failed_) return;
    spilled_ += tail_.size();
    tail_.clear();
}

void Spool::clear() {
    spilled_ = 0;
    tail_.clear();
}

void Spool::copy(std::uint64_t offset, std::span<char> out) const {
    if (offset < spilled_) {
        const std::size_t size = std::min<std::uint64_t>(out.size(), spilled_ - offset);
        file_->read(offset, out.first(size));
        offset += size;
        out = out.subspan(size);
    }
    if (!out.empty()) tail_.copy(out.data(), out.size(), offset - spilled_);
}

std::optional<std::string_view> Spool::Reader::next() {
    if (offset_ == end_) return std::nullopt;
    return take(wire::ByteCursor{take(sizeof(std::uint32_t))}.fixed<std::uint32_t>());
}

// The buffer starts small, because a merge has one reader per file and most of them are waiting.
std::string_view Spool::Reader::take(std::size_t size) {
    if (buffer_.size() - used_ < size) {
        const std::size_t ahead = std::clamp<std::size_t>(2 * buffer_.size(), 256, 16'384);
        buffer_.resize(std::min<std::uint64_t>(std::max(size, ahead), end_ - offset_));
        spool_->copy(offset_, buffer_);
        used_ = 0;
    }
    offset_ += size;
    used_ += size;
    return {buffer_.data() + used_ - size, size};
}

}  // namespace dynaplan::replay
