#include "wire/discovery/instance_id.hpp"

#include <charconv>
#include <cstddef>

#include "core/text.hpp"

namespace dynaplan::wire {

std::string hex_of_id(std::uint64_t id) {
    char text[16];
    const auto end = std::to_chars(text, text + sizeof text, id, 16);
    return {text, end.ptr};
}

std::string worker_id_of(std::uint64_t id) { return std::to_string(id); }

std::optional<std::uint64_t> id_from_hex(std::string_view hex) {
    constexpr std::size_t digits_max = 16;
    return hex.size() > digits_max ? std::nullopt : parse_exact<std::uint64_t>(hex, 16);
}

}  // namespace dynaplan::wire
