// Words of a configuration inside messages about it.
#pragma once

#include <string>
#include <string_view>

namespace dynaplan::app {

// Text from outside as part of a one-line message: characters that cannot be printed become '?', what is
// longer than `most` bytes is cut and ends with "...".
std::string printable(std::string_view text, std::size_t most = 80);

// The name of a Unicode space in `text`, such as "no-break space U+00A0", or empty if there is none.
std::string_view find_unicode_space(std::string_view text);
// Replaces each Unicode space with its name in angle brackets. printable() does this too.
std::string name_unicode_spaces(std::string text);

}  // namespace dynaplan::app
