#include "wire/trace/request_table.hpp"

#include <algorithm>
#include <utility>

#include "wire/base/cell_text.hpp"

namespace dynaplan::wire {

void RequestTable::split(std::string_view line) {
    cells_.assign(1, {});
    in_quotes_ = text_after_quote_ = false;
    continue_split(line);
}

void RequestTable::continue_split(std::string_view line) {
    constexpr std::size_t cells_max = 16'384;
    for (bool after_quote = false; cells_.size() <= cells_max;) {
        if (!in_quotes_ && !after_quote) {
            const std::size_t start = line.find_first_not_of(layout_.separator == '\t' ? " " : " \t");
            line.remove_prefix(std::min(start, line.size()));
            in_quotes_ = line.starts_with('"');
            if (in_quotes_) line.remove_prefix(1);
        }
        const std::size_t end = line.find(in_quotes_ ? '"' : layout_.separator);
        const std::string_view text = in_quotes_ ? line.substr(0, end) : trim_cell(line.substr(0, end));
        text_after_quote_ = text_after_quote_ || (after_quote && !text.empty());
        cells_.back() += text;
        if (end == std::string_view::npos) return;
        line.remove_prefix(end + 1);
        if (!in_quotes_) {
            cells_.emplace_back();
            after_quote = false;
        } else if (line.starts_with('"')) {
            cells_.back() += '"';
            line.remove_prefix(1);
        } else {
            in_quotes_ = false;
            after_quote = true;
        }
    }
}

LayoutMatch RequestTable::open(std::string_view line, const RequestTraceOptions& options) {
    if (line.starts_with("sep=") && line.size() > 4) separators_ = line.substr(4, 1);
    if (options.separator) separators_ = options.separator == "tab" ? "\t" : *options.separator;
    LayoutMismatch closest{-1, {}};
    for (const char separator : separators_) {
        layout_.separator = separator;
        split(line);
        for (std::size_t i = 0; options.header_line == 0 && i < cells_.size(); ++i)
            cells_[i] = std::to_string(i + 1);
        LayoutMatch match = match_columns(cells_, false, options);
        if (match) {
            match->separator = separator;
            layout_ = *match;
            header_ = cells_;
            return match;
        }
        if (match.error().score > closest.score) closest = match.error();
    }
    return tl::unexpected{closest};
}

void RequestTable::add_line(std::string_view line, std::uint64_t number) {
    if (open_lines_.empty()) {
        split(line);
        if (!in_quotes_) return emit(number);
        open_bytes_ = 0;
    } else {
        cells_.back() += '\n';
        continue_split(line);
    }
    open_lines_.emplace_back(number, line);
    open_bytes_ += line.size() + sizeof(open_lines_.front());
    if (text_after_quote_ || open_bytes_ > row_bytes_max_) return flush();
    if (in_quotes_) return;
    if (cells_.size() != header_.size() && cells_.size() != first_row_cells_) return flush();
    emit(open_lines_.front().first);
    open_lines_.clear();
}

void RequestTable::flush() {
    for (const auto& [number, line] : open_lines_) {
        split(line);
        emit(number);
    }
    open_lines_.clear();
}

std::string_view RequestTable::cell(std::size_t index) const {
    return index < std::min(cells_.size(), header_.size()) ? trim_cell(cells_[index]) : "";
}

// Empty rows, comments, repeated headers and totals.
bool RequestTable::is_decoration() const {
    const std::string& first = cells_.front();
    if (first.starts_with('#') && (cells_.size() < header_.size() || layout_.index[time_column] == 0U)) {
        const bool spreadsheet_error = first.size() > 1 && first[1] != ' ' && cells_.size() == header_.size();
        if (!spreadsheet_error) return true;
    }
    const std::string_view time = cell(layout_.index[time_column].value_or(0));
    if (!time.empty() && time.front() >= '0' && time.front() <= '9') return false;
    if (parse_cell_date(time, true) || parse_cell_number(time, '.')) return false;
    if (first.starts_with("```") || std::ranges::all_of(cells_, &std::string::empty)) return true;
    return fold_name(time) == fold_name(layout_.columns[time_column].name) ||
           std::ranges::any_of(cells_, [](const std::string& cell) {
               const std::string label = fold_name(cell);
               return label == "total" || label == "totals" || label == "grandtotal" || label == "sum";
           });
}

void RequestTable::emit(std::uint64_t number) {
    if (is_decoration()) return;
    RawRow row{.line = number, .lengths_optional = cells_.size() >= header_.size()};
    if (first_row_cells_ == 0) first_row_cells_ = cells_.size();
    // Some writers end every row, but not the header, with a separator.
    std::size_t used = cells_.size();
    while (cells_.size() == first_row_cells_ && used > header_.size() && cells_[used - 1].empty()) --used;
    if (in_quotes_) {
        row.error = "unclosed quote before " + quote_cell(cells_.back());
    } else if (used > header_.size()) {
        row.error = std::to_string(cells_.size()) + " fields, header has " + std::to_string(header_.size()) +
                    " (extra: " + quote_cell(cells_[header_.size()]) +
                    "); quote values that contain the separator";
    }
    const auto cell_at = [this](std::size_t i) { return RawCell{std::string{cell(i)}}; };
    take_(std::move(row), cell_at, [&] { return has_failure_column(header_, cell_at); });
}

}  // namespace dynaplan::wire
