#include "wire/trace/request_trace_reader.hpp"

#include <utility>

#include "wire/base/cell_text.hpp"
#include "wire/trace/request_json.hpp"
#include "wire/trace/request_table.hpp"
#include "wire/trace/request_values.hpp"
#include "wire/trace/trace_lines.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::size_t preamble_lines_max = 100;
constexpr std::size_t sample_rows = 1000;
constexpr std::size_t sample_cell_bytes = 256;

void shorten_for_sample(std::string& text) {
    if (text.size() > sample_cell_bytes) text = text.substr(0, sample_cell_bytes) + "...";
}

bool is_comment_line(std::string_view line) {
    return line.starts_with('#') || line.starts_with("//") || line.starts_with("```");
}

std::string_view binary_kind(std::string_view start) {
    if (start.starts_with("PK\x03\x04")) return "an Excel workbook or ZIP archive";
    if (start.starts_with("PAR1")) return "a Parquet file";
    if (start.starts_with("\x28\xb5\x2f\xfd")) return "compressed with zstd";
    return start.find('\0') != std::string_view::npos ? "binary or UTF-32" : "";
}

}  // namespace

class RequestTraceReader::State {
public:
    State(RequestTraceOptions options, Take take, const TraceReaderLimits& limits)
        : options_{std::move(options)},
          take_{std::move(take)},
          bytes_max_{limits.line_bytes_max},
          lines_{limits, TextNormalizer{}},
          table_{[this](const RawRow& row) { add_row(row); }, limits.line_bytes_max},
          json_{[this](const RawRow& row) { add_row(row); }} {}

    bool feed(std::string_view bytes) {
        if (!info_.failure) lines_.feed(bytes);
        read_lines();
        return !info_.failure;
    }

    RequestTraceInfo finish() {
        lines_.finish();
        read_lines();
        table_.flush();
        if (!info_.failure && !document_.empty()) read_document();
        if (!info_.failure && !values_ && closest_line_ > 0) reject();
        if (!sample_.empty()) settle();
        info_.damage = lines_.damage();
        info_.damages = lines_.damages();
        if (cut_line_) {
            info_.damage.push_back({TraceDamageKind::cut_line, unterminated_offset_});
            ++info_.damages;
        }
        return info_;
    }

private:
    void read_lines() {
        while (!info_.failure) {
            const TraceLines::Got got = lines_.next();
            if (got == TraceLines::Got::need_more || got == TraceLines::Got::end) return;
            if (got == TraceLines::Got::line) {
                add_line(lines_.text());
            } else if (values_) {
                add_row({.line = lines_.number(), .error = "the line is too long"});
            } else {
                reject_size();
            }
        }
    }

    void add_line(std::string_view line) {
        if (line.starts_with("\xef\xbb\xbf")) line.remove_prefix(3);
        if (!lines_.has_end()) {
            unterminated_line_ = lines_.number();
            unterminated_offset_ = lines_.offset();
        }
        const std::string_view text = trim_cell(line);
        if (text.empty()) return;
        if (is_table_) return table_.add_line(line, lines_.number());
        if (!values_ && document_.empty()) return search(line);
        if (is_comment_line(text)) return;
        if (!values_) {
            document_.append(text).push_back('\n');
            if (document_.size() > bytes_max_) reject_size();
        } else if (json_.parse(text)) {
            json_.emit(lines_.number());
        } else {
            add_row(invalid_json(text));
        }
    }

    [[nodiscard]] RawRow invalid_json(std::string_view text) const {
        return {.line = lines_.number(), .error = "invalid JSON: " + quote_cell(text)};
    }

    // Titles, comments and export details may precede the header or the first record.
    void search(std::string_view line) {
        const std::uint64_t number = lines_.number();
        if (std::cmp_less(number, options_.header_line.value_or(0))) return;
        const std::string_view text = trim_cell(line);
        if (options_.header_line == 0 && is_comment_line(text)) return;
        const bool bracket = text.starts_with('{') || text.starts_with('[');
        if (bracket && json_.parse(text)) {
            if (accept(json_.open(options_), number)) return json_.emit(number);
            preamble_.push_back({.line = number, .error = "no time or token counts in " + quote_cell(text)});
        } else if (bracket && (text.ends_with(',') || text.ends_with('{') || text.ends_with('['))) {
            document_ = text;
            document_line_ = number;
            return;
        } else if (LayoutMatch header = table_.open(line, options_); header || !bracket) {
            if (const auto kind = binary_kind(line); !header && number == 1 && !kind.empty())
                return reject(number,
                              "the file is " + std::string{kind} + "; convert it to CSV or JSONL in UTF-8");
            if (accept(std::move(header), number)) {
                if (options_.header_line == 0) table_.add_line(line, number);
                return;
            }
            if (!is_comment_line(text)) preamble_.push_back(invalid_json(text));
        } else {
            preamble_.push_back(invalid_json(text));
            accept(tl::unexpected{LayoutMismatch{1, preamble_.back().error}}, number);
        }
        if (++searched_ == preamble_lines_max || options_.header_line) reject();
    }

    void read_document() {
        if (!json_.parse(document_))
            return reject(
                document_line_,
                "invalid JSON; expected one document, or one object per line without trailing commas");
        if (accept(json_.open(options_), document_line_)) json_.emit(document_line_);
    }

    bool accept(LayoutMatch layout, std::uint64_t line) {
        if (!layout) {
            if (layout.error().score > closest_.score) {
                closest_ = layout.error();
                closest_line_ = line;
            }
            return false;
        }
        is_table_ = layout->separator != '\0';
        info_.format = layout->format;
        info_.numbered_by_record = json_.has_arrays();
        info_.assumptions.push_back("columns " + layout->mapping());
        if (is_table_) {
            info_.assumptions.push_back(
                "separator " + (layout->separator == '\t' ? "tab" : quote_cell({&layout->separator, 1})));
            if (line > 1 && options_.header_line != 0)
                info_.assumptions.push_back("header on line " + std::to_string(line));
        } else {
            if (options_.separator)
                info_.warnings.push_back(options_.name("separator") + " has no effect on JSON");
            if (!json_.has_arrays()) sample_ = std::exchange(preamble_, {});
        }
        if (!layout->duplicate.empty())
            info_.failure = {line,
                             "duplicate column " + quote_cell(layout->duplicate) + "; rename or remove one"};
        values_ = std::make_unique<RequestValues>(std::move(*layout), options_, info_);
        return true;
    }

    void reject(std::uint64_t line, const std::string& why) {
        info_.failure = {line, "unrecognized trace format: " + why};
    }
    void reject() { reject(closest_line_, closest_.message); }
    void reject_size() {
        reject(lines_.number(), "the line or JSON document exceeds " + std::to_string(bytes_max_ >> 20U) +
                                    " MiB; write one request per line, or remove unused fields");
    }

    void add_row(const RawRow& row) {
        if (info_.failure) return;
        row_ = row;
        values_->normalize(row_);
        if (settled_) return convert(row_);
        RawRow& kept = sample_.emplace_back(row_);
        for (RawCell& cell : kept.cells) shorten_for_sample(cell.text);
        for (RawCell& cell : kept.cached) shorten_for_sample(cell.text);
        for (auto& [name, cell] : kept.unused) {
            shorten_for_sample(name);
            shorten_for_sample(cell.text);
        }
        if (sample_.size() >= sample_rows) settle();
    }

    void settle() {
        settled_ = true;
        const RequestValues::Sample sample = std::exchange(sample_, {});
        if (const auto inferred = values_->infer(sample); !inferred) info_.failure = inferred.error();
        if (info_.failure) return;
        for (const RawRow& row : sample) convert(row);
    }

    void convert(const RawRow& row) {
        const auto arrivals = values_->convert(row);
        if (arrivals) return take_(*arrivals, row.line);
        const bool incomplete =
            is_table_ ? row.error.empty() && row.cells[osl_column].text.empty() : !row.error.empty();
        if (incomplete && row.line == unterminated_line_ && !info_.numbered_by_record) {
            cut_line_ = true;  // the file is still being written, or its writer was killed
        } else {
            (arrivals.error().outlier ? info_.outliers : info_.invalid).add(arrivals.error());
        }
    }

    RequestTraceOptions options_;
    Take take_;
    std::size_t bytes_max_;
    TraceLines lines_;
    RequestTable table_;
    RequestJson json_;
    RequestTraceInfo info_;

    std::size_t searched_ = 0;
    std::vector<RawRow> preamble_;  // invalid rows, if the file turns out to be JSON lines
    LayoutMismatch closest_{-1, {}};
    std::uint64_t closest_line_ = 0;
    std::string document_;  // JSON that spans lines
    std::uint64_t document_line_ = 0;

    std::unique_ptr<RequestValues> values_;  // set once the layout is known
    bool is_table_ = false;
    RequestValues::Sample sample_;
    RawRow row_;
    bool settled_ = false;

    std::uint64_t unterminated_line_ = 0;
    std::uint64_t unterminated_offset_ = 0;
    bool cut_line_ = false;
};

RequestTraceReader::RequestTraceReader(const RequestTraceOptions& options, Take take,
                                       TraceReaderLimits limits)
    : state_{std::make_unique<State>(options, std::move(take), limits)} {}
RequestTraceReader::~RequestTraceReader() = default;

bool RequestTraceReader::feed(std::string_view bytes) { return state_->feed(bytes); }
RequestTraceInfo RequestTraceReader::finish() { return state_->finish(); }

}  // namespace dynaplan::wire
