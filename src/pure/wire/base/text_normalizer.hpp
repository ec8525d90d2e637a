// Converts a text stream to UTF-8 with line feeds. It is UTF-16 if it starts with that byte order mark, and
// its lines may end in a bare CR.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace dynaplan::wire {

// What a text is that still has zero bytes after the conversion.
inline constexpr std::string_view text_with_zeros = "binary, UTF-32, or UTF-16 without a byte order mark";

class TextNormalizer {
public:
    // Converts the newest piece of the stream, which starts at text[from], in place.
    void convert(std::string& text, std::size_t from);

private:
    enum class LineEnd : std::uint8_t { unknown, after_cr, lf, cr };
    struct CloseDecoder {
        void operator()(void*) const;
    };

    void decode(std::string& text);
    void convert_line_ends(std::string& text, std::size_t from);

    bool is_utf8_ = false;
    std::unique_ptr<void, CloseDecoder> utf16_;  // an iconv_t
    LineEnd line_end_ = LineEnd::unknown;
    std::string undecoded_;
};

}  // namespace dynaplan::wire
