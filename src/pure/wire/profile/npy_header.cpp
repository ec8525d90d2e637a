#include "wire/profile/npy_header.hpp"

#include <charconv>
#include <optional>

#include "wire/base/json_nearest.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::size_t axes_max = 32;  // NumPy's own limit

// A cursor over the text. After the first thing that is not as it should be, everything fails.
class Cursor {
public:
    explicit Cursor(std::string_view text) : rest_{text} {}

    bool take(std::string_view token) {
        skip_blanks();
        if (!rest_.starts_with(token)) return false;
        rest_.remove_prefix(token.size());
        return true;
    }
    std::optional<std::string_view> quoted() {
        skip_blanks();
        if (rest_.empty() || (rest_[0] != '\'' && rest_[0] != '"')) return std::nullopt;
        const std::size_t end = rest_.find(rest_[0], 1);
        if (end == std::string_view::npos) return std::nullopt;
        const std::string_view text = rest_.substr(1, end - 1);
        rest_.remove_prefix(end + 1);
        return text;
    }
    std::optional<std::size_t> whole() {
        skip_blanks();
        std::size_t value = 0;
        const auto [end, error] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), value);
        if (error != std::errc{}) return std::nullopt;
        rest_.remove_prefix(static_cast<std::size_t>(end - rest_.data()));
        if (rest_.starts_with('L')) rest_.remove_prefix(1);  // as Python 2 wrote them
        return value;
    }
    bool at_end() {
        skip_blanks();
        return rest_.empty();
    }

private:
    void skip_blanks() {
        while (!rest_.empty() && (rest_[0] == ' ' || rest_[0] == '\n')) rest_.remove_prefix(1);
    }
    std::string_view rest_;
};

std::optional<std::vector<std::size_t>> shape_of(Cursor& cursor) {
    std::vector<std::size_t> shape;
    if (!cursor.take("(")) return std::nullopt;
    while (!cursor.take(")")) {
        const auto axis = cursor.whole();
        if (!axis || shape.size() == axes_max) return std::nullopt;
        shape.push_back(*axis);
        if (cursor.take(",")) continue;
        if (!cursor.take(")")) return std::nullopt;
        break;
    }
    return shape;
}

// What follows a key; false when it is not what the key wants, or the key is not known.
bool read_value(Cursor& cursor, std::string_view key, std::optional<std::string_view>& descr,
                std::optional<bool>& fortran_order, std::optional<std::vector<std::size_t>>& shape) {
    if (key == "descr" && !descr) {
        descr = cursor.quoted();
        return descr.has_value();
    }
    if (key == "fortran_order" && !fortran_order) {
        if (cursor.take("True")) {
            fortran_order = true;
        } else if (cursor.take("False")) {
            fortran_order = false;
        }
        return fortran_order.has_value();
    }
    if (key == "shape" && !shape) {
        shape = shape_of(cursor);
        return shape.has_value();
    }
    return false;
}

}  // namespace

Result<NpyHeader> parse_npy_header(std::string_view text) {
    const auto refused = [&](std::string_view what) {
        return failure("has an NPY header that " + std::string{what} + ": " + in_quotes(text));
    };
    Cursor cursor{text};
    std::optional<std::string_view> descr;
    std::optional<bool> fortran_order;
    std::optional<std::vector<std::size_t>> shape;
    if (!cursor.take("{")) return refused("is not a dictionary");
    while (!cursor.take("}")) {
        const auto key = cursor.quoted();
        if (!key || !cursor.take(":")) return refused("is missing a key");
        if (!read_value(cursor, *key, descr, fortran_order, shape))
            return refused("has an invalid entry " + in_quotes(*key));
        if (cursor.take(",")) continue;
        if (!cursor.take("}")) return refused("is unterminated");
        break;
    }
    if (!cursor.at_end()) return refused("has trailing data");
    if (!descr || !fortran_order || !shape) return refused("lacks descr, fortran_order or shape");
    return NpyHeader{std::string{*descr}, *fortran_order, std::move(*shape)};
}

}  // namespace dynaplan::wire
