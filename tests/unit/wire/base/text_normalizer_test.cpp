#include "wire/base/text_normalizer.hpp"

#include <doctest/doctest.h>

#include "wire/trace/fpm_trace.hpp"
#include "wire/trace/request_trace_reader.hpp"
#include "wire/trace/stock_file.hpp"

namespace dynaplan::wire::text_normalizer_test {
namespace {

std::string bytes_of(std::u16string_view text, bool little) {
    std::string bytes;
    for (const char16_t unit : text) {
        const auto low = static_cast<char>(unit & 0xffU);
        const auto high = static_cast<char>(unit >> 8U);
        bytes += little ? std::string{low, high} : std::string{high, low};
    }
    return bytes;
}

std::string converted(std::string_view bytes, std::size_t piece) {
    TextNormalizer normalizer;
    std::string text;
    for (std::size_t at = 0; at < bytes.size(); at += piece) {
        const std::size_t from = text.size();
        text += bytes.substr(at, piece);
        normalizer.convert(text, from);
    }
    return text;
}

TEST_CASE("text: UTF-16 with a byte order mark gives the same text in pieces of any size") {
    for (const bool little : {true, false}) {
        for (const std::size_t piece : {1U, 2U, 3U, 5U, 100U}) {
            CHECK(converted(bytes_of(u"\ufeffa,\u20ac\n\U0001f600,b\n", little), piece) ==
                  "a,\u20ac\n\U0001f600,b\n");
            CHECK(converted(bytes_of(u"\ufeff\xd83d,\xde00\n", little), piece) == "?,?\n");
        }
    }
}

TEST_CASE("text: other bytes stay as they are") {
    for (const std::string& bytes : {std::string{"caf\xe9,\xc3\xa9\r\n"}, bytes_of(u"a,b\n", true)})
        CHECK(converted(bytes, 1) == bytes);
}

TEST_CASE("text: UTF-16 without a byte order mark is named") {
    const doctest::Contains cause{"UTF-16 without a byte order mark"};
    for (const bool little : {true, false}) {
        RequestTraceReader reader{{}, [](const Arrivals&, std::uint64_t) {}};
        reader.feed(bytes_of(u"time,isl,osl\n1,2,3\n", little));
        CHECK(reader.finish().failure.value().message.c_str() == cause);
        const auto stock = read_stock_file(bytes_of(u"0,4\n", little));
        REQUIRE_FALSE(stock);
        CHECK(stock.error().message.c_str() == cause);
        CHECK(explain_trace_line({TraceLineCause::bad_json}, bytes_of(u"{}", little)).c_str() == cause);
    }
}

}  // namespace
}  // namespace dynaplan::wire::text_normalizer_test
