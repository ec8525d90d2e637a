// Splits delimited text (RFC 4180, with any separator) into rows. Internal to RequestTraceReader.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "wire/trace/request_columns.hpp"

namespace dynaplan::wire {

class RequestTable {
public:
    RequestTable(TakeRawRow take, std::size_t row_bytes_max)
        : take_{std::move(take)}, row_bytes_max_{row_bytes_max} {}

    // Tries a line as the header. Without a header, columns are named by their position, from 1.
    LayoutMatch open(std::string_view line, const RequestTraceOptions& options);
    void add_line(std::string_view line, std::uint64_t number);
    // Ends a row whose quote was never closed, and reads its later lines as rows.
    void flush();

private:
    void split(std::string_view line);
    void continue_split(std::string_view line);
    [[nodiscard]] std::string_view cell(std::size_t index) const;
    [[nodiscard]] bool is_decoration() const;
    void emit(std::uint64_t number);

    TakeRawRow take_;
    std::size_t row_bytes_max_;
    std::string separators_ = ",;\t|";
    RequestLayout layout_;
    std::vector<std::string> header_;
    std::size_t first_row_cells_ = 0;

    std::vector<std::string> cells_;
    bool in_quotes_ = false;
    bool text_after_quote_ = false;
    std::vector<std::pair<std::uint64_t, std::string>> open_lines_;  // of a row with a line break in a cell
    std::size_t open_bytes_ = 0;
};

}  // namespace dynaplan::wire
