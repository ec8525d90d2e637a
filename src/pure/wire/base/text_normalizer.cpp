#include "wire/base/text_normalizer.hpp"

#include <utility>

#include "wire/base/utf8.hpp"

namespace dynaplan::wire {

void TextNormalizer::convert(std::string& text, std::size_t from) {
    if (encoding_ != Encoding::utf8) {
        undecoded_.append(text, from);
        text.resize(from);
        if (undecoded_.size() >= 2) decode(text);
    }
    convert_line_ends(text, from);
}

void TextNormalizer::decode(std::string& text) {
    if (encoding_ == Encoding::unknown) {
        // Without a byte order mark, the first character must be ASCII text. Damaged logs start with zeros
        // too.
        const auto is_ascii = [](char low, char high) { return high == '\0' && low >= '\t' && low <= '~'; };
        if (undecoded_.starts_with("\xff\xfe") || is_ascii(undecoded_[0], undecoded_[1])) {
            encoding_ = Encoding::utf16_little;
        } else if (undecoded_.starts_with("\xfe\xff") || is_ascii(undecoded_[1], undecoded_[0])) {
            encoding_ = Encoding::utf16_big;
        } else {
            encoding_ = Encoding::utf8;
            text += std::exchange(undecoded_, {});
        }
    }
    const std::size_t high = encoding_ == Encoding::utf16_little ? 1 : 0;
    const auto byte = [this](std::size_t i) -> unsigned { return static_cast<unsigned char>(undecoded_[i]); };
    std::size_t at = 0;
    for (; at + 1 < undecoded_.size(); at += 2) {
        unsigned unit = byte(at + high) << 8U | byte(at + 1 - high);
        if (unit >= 0xd800 && unit < 0xe000) unit = 0xfffd;  // no number or date needs a surrogate pair
        append_utf8(text, unit);
    }
    undecoded_.erase(0, at);
}

// The first line end decides for the whole stream.
void TextNormalizer::convert_line_ends(std::string& text, std::size_t from) {
    for (std::size_t i = from; i < text.size() && line_end_ != LineEnd::lf; ++i) {
        if (line_end_ == LineEnd::cr) {
            if (text[i] == '\r') text[i] = '\n';
        } else if (text[i] == '\n') {
            line_end_ = LineEnd::lf;
        } else if (text[i] == '\r') {
            line_end_ = LineEnd::after_cr;
        } else if (line_end_ == LineEnd::after_cr) {
            line_end_ = LineEnd::cr;
            text.insert(i, 1, '\n');
        }
    }
}

}  // namespace dynaplan::wire
