// Base64 with padding and without line breaks (RFC 4648).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace dynaplan::net {

[[nodiscard]] std::string base64_encode(std::string_view bytes);
[[nodiscard]] std::optional<std::string> base64_decode(std::string_view text);

}  // namespace dynaplan::net
