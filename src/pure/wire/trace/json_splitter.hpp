// Splits a stream of JSON text into documents of bounded size. Internal to RequestTraceReader.
//
// A long array of objects is cut between two items, and the text goes on as another document with the same
// nesting: {"a":[x,y,z]} becomes {"a":[x,y]} and {"a":[z]}. Times that precede the array are repeated.
// Bulk that cannot be a time or a count is dropped: the content of long strings, and of arrays of numbers
// within arrays. The syntax is not checked, so the receiver must still parse each document.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace dynaplan::wire {

class JsonSplitter {
public:
    using Take = std::function<void(std::string_view document)>;

    JsonSplitter(Take take, std::size_t array_bytes_max)
        : take_{std::move(take)}, array_bytes_max_{array_bytes_max} {}

    // False if there is text outside of all brackets, or the nesting is too deep.
    bool add(std::string_view text);
    // The size of the unfinished document.
    [[nodiscard]] std::size_t held_bytes() const { return text_.size(); }

private:
    // An open array or object. Positions are in text_.
    struct Level {
        std::size_t bracket = 0;
        std::size_t member = 0;  // the start of its last member or item
    };

    void add_to_string(char c);
    void add_comma();
    void close(char bracket);
    void cut();
    [[nodiscard]] bool in_array() const { return text_[open_.back().bracket] == '['; }

    Take take_;
    std::size_t array_bytes_max_;
    std::string text_;
    std::vector<Level> open_;
    // The position and size of the members of open objects that are neither array nor object, with their
    // comma.
    std::vector<std::pair<std::size_t, std::size_t>> scalars_;
    std::size_t last_object_ = 0;   // the position of the latest '{'
    std::size_t string_bytes_ = 0;  // of the open string, with its quote; 0 outside of strings
    bool escaped_ = false;
};

}  // namespace dynaplan::wire
