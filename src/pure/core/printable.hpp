// Makes text from outside fit for one line of a log, a message or a terminal.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace dynaplan {

// Returns valid UTF-8. Control characters, marks that change the direction of text, and bytes that are not
// UTF-8 become '?'. A space other than ASCII's becomes its name in angle brackets. If the result has more
// than `most` bytes, it is cut between two characters and ends with "...".
[[nodiscard]] std::string printable(std::string_view text, std::size_t most = std::string_view::npos);

// The same for prose that may have several lines, which are joined with spaces.
[[nodiscard]] std::string printable_prose(std::string text, std::size_t most = std::string_view::npos);

// The name of a Unicode space in `text`, such as "no-break space U+00A0", or empty if there is none.
[[nodiscard]] std::string_view find_unicode_space(std::string_view text);

}  // namespace dynaplan
