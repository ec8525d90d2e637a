// Converts a text stream to UTF-8 with line feeds. Detects UTF-16, and lines that end in a bare CR.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace dynaplan::wire {

class TextNormalizer {
public:
    // Converts the newest piece of the stream, which starts at text[from], in place.
    void convert(std::string& text, std::size_t from);

private:
    enum class Encoding : std::uint8_t { unknown, utf8, utf16_little, utf16_big };
    enum class LineEnd : std::uint8_t { unknown, after_cr, lf, cr };

    void decode(std::string& text);
    void convert_line_ends(std::string& text, std::size_t from);

    Encoding encoding_ = Encoding::unknown;
    LineEnd line_end_ = LineEnd::unknown;
    std::string undecoded_;
};

}  // namespace dynaplan::wire
