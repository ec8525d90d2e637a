#include "wire/profile/npy.hpp"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "core/plural.hpp"
#include "core/text.hpp"
#include "wire/base/json_nearest.hpp"
#include "wire/base/utf8.hpp"
#include "wire/profile/npy_header.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::string_view magic = "\x93NUMPY";
constexpr std::size_t text_unit = 4;  // bytes of a character: UTF-32

template <class Number>
Number number_at(std::string_view bytes) {
    Number value{};
    std::memcpy(&value, bytes.data(), sizeof(Number));
    return value;
}

// Splits the header's text off; what is left are the values.
Result<std::string_view> take_header(std::string_view& bytes) {
    if (!bytes.starts_with(magic)) return failure("is not an NPY array");
    bytes.remove_prefix(magic.size());
    if (bytes.size() < 2) return failure("has a truncated NPY header");
    const int version = static_cast<unsigned char>(bytes[0]);
    if ((version != 1 && version != 2) || bytes[1] != 0) {
        return failure("has unsupported NPY version " + std::to_string(version) + '.' +
                       std::to_string(static_cast<unsigned char>(bytes[1])) + ", expected 1.0 or 2.0");
    }
    bytes.remove_prefix(2);
    const std::size_t length_bytes = version == 1 ? sizeof(std::uint16_t) : sizeof(std::uint32_t);
    if (bytes.size() < length_bytes) return failure("has a truncated NPY header");
    const std::size_t length =
        version == 1 ? number_at<std::uint16_t>(bytes) : number_at<std::uint32_t>(bytes);
    bytes.remove_prefix(length_bytes);
    if (bytes.size() < length) return failure("has a truncated NPY header");
    const std::string_view text = bytes.substr(0, length);
    bytes.remove_prefix(length);
    return text;
}

// Empty when it is beyond any memory.
std::optional<std::size_t> count_of(const std::vector<std::size_t>& shape) {
    if (std::find(shape.begin(), shape.end(), std::size_t{0}) != shape.end()) return 0;
    std::size_t count = 1;
    for (const std::size_t axis : shape) {
        if (__builtin_mul_overflow(count, axis, &count)) return std::nullopt;
    }
    return count;
}

// Characters of the fixed-width text type `<U12`; empty for another type.
std::optional<std::size_t> text_width(std::string_view descr) {
    if (!descr.starts_with("<U")) return std::nullopt;
    constexpr std::size_t width_max = 1U << 20U;
    const auto width = parse_exact<std::size_t>(descr.substr(2));
    return width && *width > 0 && *width <= width_max ? width : std::nullopt;
}

// Padding of zeros at the end is not part of the text. Empty for what is no Unicode character.
std::optional<std::string> text_at(std::string_view bytes) {
    constexpr std::string_view zero{"\0\0\0\0", text_unit};
    while (bytes.ends_with(zero)) bytes.remove_suffix(text_unit);
    std::string text;
    for (; !bytes.empty(); bytes.remove_prefix(text_unit)) {
        const auto c = number_at<std::uint32_t>(bytes);
        if (c > 0x10ffff || (c >= 0xd800 && c <= 0xdfff)) return std::nullopt;
        append_utf8(text, c);
    }
    return text;
}

// From an order in which the first index runs fastest to the one in which the last does.
template <class T>
std::vector<T> last_fastest(std::vector<T> values, const std::vector<std::size_t>& shape) {
    if (shape.size() < 2 || values.empty()) return values;
    std::vector<T> out;
    out.reserve(values.size());
    std::vector<std::size_t> index(shape.size(), 0);
    for (std::size_t n = 0; n < values.size(); ++n) {
        std::size_t place = 0;
        for (std::size_t axis = shape.size(); axis-- > 0;) place = place * shape[axis] + index[axis];
        out.push_back(std::move(values[place]));
        for (std::size_t axis = shape.size(); axis-- > 0;) {
            if (++index[axis] < shape[axis]) break;
            index[axis] = 0;
        }
    }
    return out;
}

template <class Stored, class Kept>
std::vector<Kept> numbers_of(std::string_view bytes) {
    std::vector<Kept> values;
    values.reserve(bytes.size() / sizeof(Stored));
    for (; !bytes.empty(); bytes.remove_prefix(sizeof(Stored)))
        values.push_back(static_cast<Kept>(number_at<Stored>(bytes)));
    return values;
}

}  // namespace

Result<NamedArray> read_npy(std::string_view bytes) {
    const Result<std::string_view> text = take_header(bytes);
    if (!text) return tl::unexpected{text.error()};
    const Result<NpyHeader> header = parse_npy_header(*text);
    if (!header) return tl::unexpected{header.error()};

    const std::optional<std::size_t> width = text_width(header->descr);
    const std::string_view descr = header->descr;
    const bool eight = descr == "<f8" || descr == "<i8";
    if (!width && !eight && descr != "<f4" && descr != "<i4")
        return failure("has unsupported dtype " + in_quotes(descr) +
                       ", expected <f8, <f4, <i8, <i4 or <U with a width");
    const std::size_t item = width ? *width * text_unit : eight ? 8 : 4;
    const std::optional<std::size_t> count = count_of(header->shape);
    std::size_t size = 0;
    if (!count || __builtin_mul_overflow(*count, item, &size) || size != bytes.size()) {
        return failure("has " + pluralized(bytes.size(), "byte") +
                       " of data, which does not match its shape and dtype " + in_quotes(descr));
    }

    NamedArray array;
    array.shape = header->shape;
    if (width) {
        std::vector<std::string> texts;
        texts.reserve(*count);
        for (std::size_t i = 0; i < *count; ++i) {
            auto one = text_at(bytes.substr(i * item, item));
            if (!one) return failure("contains an invalid Unicode string");
            texts.push_back(std::move(*one));
        }
        array.values = std::move(texts);
    } else if (descr[1] == 'f') {
        array.values = eight ? numbers_of<double, double>(bytes) : numbers_of<float, double>(bytes);
    } else {
        array.values = eight ? numbers_of<std::int64_t, std::int64_t>(bytes)
                             : numbers_of<std::int32_t, std::int64_t>(bytes);
    }
    if (header->fortran_order) {
        std::visit([&](auto& values) { values = last_fastest(std::move(values), array.shape); },
                   array.values);
    }
    return array;
}

}  // namespace dynaplan::wire
