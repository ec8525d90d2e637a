// The length prefixes of Layout::prefixed: one byte, or the byte 255 followed by a u64.
#include "core/archive.hpp"

namespace dynaplan {

namespace {

constexpr std::uint8_t long_length = 255;

}  // namespace

std::size_t StateWriter::enter() {
    *room(1) = 0;
    return used_;
}

void StateWriter::leave(std::size_t begin) {
    const std::uint64_t length = used_ - begin;
    if (length >= long_length) {
        room(sizeof length);
        std::memmove(&bytes_[begin + sizeof length], &bytes_[begin], length);
        std::memcpy(&bytes_[begin], &length, sizeof length);
    }
    bytes_[begin - 1] = static_cast<char>(length < long_length ? length : long_length);
}

std::string_view StateReader::enter() {
    std::uint8_t first = 0;
    plain(first);
    std::uint64_t length = first;
    if (first == long_length) plain(length);
    if (!holds(length)) length = 0;
    const std::string_view after = rest_.substr(length);
    rest_ = rest_.substr(0, length);
    return after;
}

}  // namespace dynaplan
