#include "wire/base/text_normalizer.hpp"

#include <iconv.h>

#include <cerrno>
#include <utility>

namespace dynaplan::wire {

void TextNormalizer::CloseDecoder::operator()(void* decoder) const { iconv_close(decoder); }

void TextNormalizer::convert(std::string& text, std::size_t from) {
    if (!is_utf8_) {
        undecoded_.append(text, from);
        text.resize(from);
        if (undecoded_.size() >= 2) decode(text);
    }
    convert_line_ends(text, from);
}

void TextNormalizer::decode(std::string& text) {
    if (!utf16_ && (undecoded_.starts_with("\xff\xfe") || undecoded_.starts_with("\xfe\xff"))) {
        iconv_t opened = iconv_open("UTF-8", "UTF-16");
        if (reinterpret_cast<std::intptr_t>(opened) != -1) utf16_.reset(opened);
    }
    if (!utf16_) {
        is_utf8_ = true;
        text += std::exchange(undecoded_, {});
        return;
    }
    char* in = undecoded_.data();
    std::size_t in_left = undecoded_.size();
    std::size_t out_left = 2 * in_left;  // 2 bytes become at most 3
    text.resize(text.size() + out_left);
    char* out = text.data() + text.size() - out_left;
    // Half a surrogate pair is read as a question mark. A character that is cut off waits for the next piece.
    while (iconv(utf16_.get(), &in, &in_left, &out, &out_left) != 0 && errno == EILSEQ) {
        in += 2;
        in_left -= 2;
        *out++ = '?';
        --out_left;
    }
    text.resize(text.size() - out_left);
    undecoded_.erase(0, undecoded_.size() - in_left);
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
