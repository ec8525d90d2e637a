#include "wire/trace/request_trace_reader.hpp"

#include <algorithm>
#include <utility>

#include "wire/base/cell_text.hpp"
#include "wire/trace/json_splitter.hpp"
#include "wire/trace/known_files.hpp"
#include "wire/trace/request_json.hpp"
#include "wire/trace/request_table.hpp"
#include "wire/trace/request_values.hpp"
#include "wire/trace/trace_lines.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::size_t preamble_lines_max = 100;
constexpr std::size_t preamble_line_bytes = std::size_t{64} << 10U;
constexpr std::size_t sample_rows = 1000;
constexpr std::size_t failed_first_max = 10'000;  // requests before the first one with lengths
constexpr std::size_t sample_cell_bytes = 256;

void shorten_for_sample(std::string& text) {
    if (text.size() > sample_cell_bytes) text = text.substr(0, sample_cell_bytes) + "...";
}

bool starts_json(std::string_view text) { return text.starts_with('{') || text.starts_with('['); }

bool leaves_json_open(std::string_view line) {
    JsonSplitter probe{[](std::string_view) {}, line.size()};
    return starts_json(line) && probe.add(line) && probe.held_bytes() > 0;
}

bool is_comment_line(std::string_view line) {
    return line.starts_with('#') || line.starts_with("//") || line.starts_with("```");
}

std::string_view binary_kind(std::string_view start) {
    if (start.starts_with("PK\x03\x04")) return "an Excel workbook or ZIP archive";
    if (start.starts_with("PAR1")) return "a Parquet file";
    if (start.starts_with("\x28\xb5\x2f\xfd")) return "compressed with zstd";
    return start.find('\0') != std::string_view::npos ? text_with_zeros : "";
}

// Replaces the cells of the hashes by the blocks.
Result<void> read_row_blocks(RawRow& row, std::optional<RequestFormat> format) {
    constexpr double bailian_block_tokens = 16.0;
    const std::string name = format == RequestFormat::dynamo ? "input_sequence_hashes" : "hash_ids";
    const RawCell hashes = std::exchange(row.hashes, {});
    const RawCell size = std::exchange(row.block_size, {});
    if (hashes.number) return failure(name + " must be a list, but is a number");
    auto blocks = parse_block_hashes(hashes.text);
    if (!blocks) return failure(name + " " + blocks.error().message);
    row.blocks = std::move(*blocks);
    if (format == RequestFormat::bailian) row.blocks.block_tokens = bailian_block_tokens;
    if (!size.number && is_missing_value(size.text)) return {};
    const double tokens = size.number ? *size.number : parse_cell_number(size.text, '.').value_or(0.0);
    if (tokens < 1.0 || tokens > request_length_max)
        return failure("trace_block_size must be a number of tokens");
    row.blocks.block_tokens = tokens;
    return {};
}

}  // namespace

class RequestTraceReader::State {
public:
    State(RequestTraceOptions options, Take take, const TraceReaderLimits& limits)
        : options_{std::move(options)},
          take_{std::move(take)},
          bytes_max_{limits.line_bytes_max},
          lines_{limits},
          table_{row_taker(), limits.line_bytes_max},
          json_{row_taker()},
          splitter_{[this](std::string_view text) { add_document(text); }, limits.line_bytes_max / 8} {}

    void read_prompts(TakePrompt take) {
        take_prompt_ = std::move(take);
        json_.read_hashes();
    }

    bool feed(std::string_view bytes) {
        if (!info_.failure) lines_.feed(bytes);
        read_lines();
        return !info_.failure;
    }

    RequestTraceInfo finish() {
        lines_.finish();
        read_lines();
        if (!info_.failure && splitter_.held_bytes() > 0)
            reject(lines_.number(), "the JSON document is truncated, or has an unclosed quote or bracket");
        if (!info_.failure && !values_ && closest_line_ > 0 && !open_partial()) reject();
        table_.flush();
        if (!info_.failure && !sample_.empty()) settle();
        if (!info_.failure && values_ && values_->lacks_time()) reject();
        if (!info_.failure) check_sampling();
        if (!json_.arrays_read().empty())
            info_.assumptions.push_back("records in " + list_names(json_.arrays_read()));
        info_.damage = lines_.damage();
        info_.damages = lines_.damages();
        if (cut_line_) {
            info_.damage.push_back({TraceDamageKind::cut_line, unterminated_offset_});
            ++info_.damages;
        }
        return info_;
    }

private:
    TakeRawRow row_taker() {
        return [this](RawRow row, const CellAt& cell_at, const HasFailed& has_failed) {
            values_->fill(row, cell_at, has_failed);
            if (take_prompt_ && row.error.empty()) add_blocks(row, cell_at);
            add_row(std::move(row));
        };
    }

    void add_blocks(RawRow& row, const CellAt& cell_at) const {
        if (hashes_column_) row.hashes = cell_at(*hashes_column_);
        if (const auto read = read_row_blocks(row, info_.format); !read)
            row.error = read.error().message + " (with --kv-hit-rate, hashes are not read)";
    }

    // A sample would pass for a much lighter load.
    void check_sampling() {
        const auto [counted, listed] = json_.reported();
        if (listed >= counted) return;
        const std::string message =
            "the report lists only " + std::to_string(listed) + " of its " + std::to_string(counted) +
            " requests, so the load would be too low; run GuideLLM without sample_size in --metrics";
        if (options_.skip_bad_rows) {
            info_.warnings.push_back(message);
        } else {
            info_.failure = {0, message + ", or use --skip-bad-rows to continue without the others"};
        }
    }

    void read_lines() {
        using Got = TraceLines::Got;
        while (!info_.failure) {
            const Got got = lines_.next();
            if (got == Got::need_more || got == Got::end) return;
            const std::string_view text = trim_cell(lines_.text());
            if (got == Got::too_long && (values_ ? json_.has_arrays() : starts_json(text)))
                in_documents_ = true;
            if (in_documents_) {
                if (got != Got::line || !is_comment_line(text)) split(lines_.text());
            } else if (got == Got::line) {
                add_line(lines_.text());
            } else if (got == Got::too_long && values_) {
                add_row({.line = lines_.number(), .error = "the line is too long"});
            } else if (got == Got::too_long) {
                reject_size();
            }
        }
    }

    void add_line(std::string_view line) {
        if (!lines_.has_end()) {
            unterminated_line_ = lines_.number();
            unterminated_offset_ = lines_.offset();
        }
        if (is_table_) return table_.add_line(line, lines_.number());
        if (!values_) return search(line);
        add_json_line(trim_cell(line), lines_.number());
    }

    void add_json_line(std::string_view text, std::uint64_t number) {
        if (is_comment_line(text)) return;
        if (json_.parse(text)) return json_.emit(number);
        add_row({.line = number, .error = "invalid JSON: " + quote_cell(text)});
    }

    void split(std::string_view text) {
        if (splitter_.held_bytes() == 0) document_line_ = lines_.number();
        const bool fits = splitter_.add(text) && (!lines_.has_end() || splitter_.add("\n"));
        if (info_.failure) return;
        if (!fits) return reject(lines_.number(), "invalid JSON: " + quote_cell(trim_cell(text)));
        if (splitter_.held_bytes() > bytes_max_) reject_size();
    }

    void add_document(std::string_view text) {
        if (info_.failure) return;
        const std::uint64_t first = std::exchange(document_line_, lines_.number());
        if (!json_.parse(text))
            return reject(first, "invalid JSON between this line and line " +
                                     std::to_string(lines_.number()) +
                                     "; `python3 -m json.tool FILE` shows the place");
        if (values_) return json_.emit(first);
        if (!open_json(text, first)) skip_preamble(text, first, true);
    }

    // Takes `text`, which was just parsed, for the first document with records, if it has any.
    bool open_json(std::string_view text, std::uint64_t number) {
        if (!accept(json_.open(options_), number)) return false;
        // The first requests may have failed, and so lack the fields.
        bool shortened = false;
        for (const auto& [line, earlier] : std::exchange(preamble_, {})) {
            if (!json_.has_arrays()) {
                add_json_line(trim_cell(earlier), line);
            } else if (json_.has_list() && json_.parse(earlier)) {
                json_.emit(line);
            } else {
                shortened = shortened || earlier.size() == preamble_line_bytes;
            }
        }
        if (shortened)
            info_.warnings.emplace_back(
                "skipped a long start without usable records; if it has requests, write one per line");
        add_json_line(text, number);
        return true;
    }

    void skip_preamble(std::string_view text, std::uint64_t number, bool is_json) {
        preamble_bytes_ += text.size();
        const bool fits = preamble_bytes_ <= bytes_max_;
        if (!(fits && is_json && json_.may_be_failed_request())) ++other_lines_;
        preamble_.emplace_back(number, text);
        const bool last = other_lines_ == preamble_lines_max || preamble_.size() == failed_first_max ||
                          options_.header_line;
        // A log that needs supplied lengths must be opened before any of it is dropped.
        const bool supplied = is_supplied(isl_column, options_) || is_supplied(osl_column, options_);
        if ((last || (supplied && !fits)) && open_partial()) return;
        if (!fits) {
            preamble_.back().second = std::string{text.substr(0, preamble_line_bytes)};
            preamble_whole_ = false;
        }
        if (last) reject();
    }

    // No line has all columns. The closest miss will do if flags supply its lengths, or values show its time.
    bool open_partial() {
        const auto at = std::ranges::find(preamble_, closest_line_, &Preamble::value_type::first);
        if (!preamble_whole_ || at == preamble_.end()) return false;
        const auto start = static_cast<std::size_t>(at - preamble_.begin());
        const bool is_json = starts_json(at->second) && json_.parse(at->second);
        options_.partial_score = closest_.score;
        const bool usable = (is_json ? json_.open(options_) : table_.open(at->second, options_)).has_value();
        if (usable) read_again(start, is_json);
        options_.partial_score.reset();
        return usable;
    }

    // Reads the preamble, whose item `start` is the header or the first record.
    void read_again(std::size_t start, bool is_json) {
        const Preamble lines = preamble_;
        preamble_.resize(start);
        const auto& [number, first] = lines[start];
        if (is_json) {
            open_json(first, number);
        } else {
            accept(table_.open(first, options_), number);
        }
        const bool first_is_row = !is_json && options_.header_line == 0;
        for (std::size_t i = first_is_row ? start : start + 1; i < lines.size(); ++i) {
            if (is_json) {
                add_json_line(trim_cell(lines[i].second), lines[i].first);
            } else {
                table_.add_line(lines[i].second, lines[i].first);
            }
        }
    }

    // Whether the line before `text` began a document. It may also be a torn record of JSON lines.
    bool continues_document(std::string_view text) {
        if (preamble_.empty()) return false;
        const std::string& before = preamble_.back().second;
        const bool is_value = before.ends_with(':') && !(text.starts_with('{') && json_.parse(text));
        return (is_value || text.find_first_of(",:]}") == 0) && leaves_json_open(before);
    }

    void resume_document(std::string_view text) {
        const auto first = std::move(preamble_.back());
        preamble_.pop_back();
        if (closest_line_ == first.first) closest_.score = -1;
        in_documents_ = true;
        split(first.second);
        document_line_ = first.first;
        split(text);
    }

    void reject_binary(std::string_view line, std::uint64_t number) {
        reject(number,
               "the file is " + std::string{binary_kind(line)} + "; convert it to CSV or JSONL in UTF-8");
    }

    // Titles, comments and export details may precede the header or the first record.
    void search(std::string_view line) {
        const std::uint64_t number = lines_.number();
        if (std::cmp_less(number, options_.header_line.value_or(0))) return;
        const std::string_view text = trim_cell(line);
        if (options_.header_line == 0 && is_comment_line(text)) return;
        if (continues_document(text)) return resume_document(text);
        if (const auto summary = preamble_.empty() ? explain_summary_text(text) : ""; !summary.empty())
            return reject(number, std::string{summary});
        // Column names would match in spite of zero bytes between their letters.
        if (std::cmp_less_equal(number, std::max<std::int64_t>(1, options_.header_line.value_or(0))) &&
            line.find('\0') != std::string_view::npos)
            return reject_binary(line, number);
        const bool bracket = starts_json(text);
        const bool is_json = bracket && json_.parse(text);
        if (is_json) {
            if (open_json(text, number)) return;
        } else if (bracket && (text.ends_with(',') || text.ends_with('{') || text.ends_with('['))) {
            in_documents_ = true;
            return split(text);
        } else if (LayoutMatch header = table_.open(line, options_); header) {
            accept(std::move(header), number);
            if (options_.header_line == 0) table_.add_line(line, number);
            return;
        } else if (number == 1 && !binary_kind(line).empty()) {
            return reject_binary(line, number);
        } else if (const auto other = explain_other_text(text); !other.empty()) {
            accept(tl::unexpected{LayoutMismatch{2, other}}, number);
        } else {
            accept(bracket ? tl::unexpected{LayoutMismatch{1, "invalid JSON: " + quote_cell(text)}} : header,
                   number);
        }
        skip_preamble(bracket ? text : line, number, is_json);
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
        if (is_table_) {
            info_.assumptions.push_back(
                "separator " + (layout->separator == '\t' ? "tab" : quote_cell({&layout->separator, 1})));
            if (line > 1 && options_.header_line != 0)
                info_.assumptions.push_back("header on line " + std::to_string(line));
        } else if (options_.separator) {
            info_.warnings.push_back(options_.name("separator") + " has no effect on JSON");
        }
        if (!layout->duplicate.empty())
            info_.failure = {line,
                             "duplicate column " + quote_cell(layout->duplicate) + "; rename or remove one"};
        for (std::size_t i = 0; i < layout->names.size(); ++i) {
            if (fold_name(layout->names[i]) == "hashids") hashes_column_ = i;
        }
        values_ = std::make_unique<RequestValues>(std::move(*layout), options_, info_);
        return true;
    }

    void reject(std::uint64_t line, const std::string& why) {
        info_.failure = {line, "unrecognized trace format: " + why};
    }
    void reject() {
        info_.format.reset();
        info_.numbered_by_record = false;
        reject(closest_line_, closest_.message);
    }
    void reject_size() {
        reject(lines_.number(), "the line or JSON document exceeds " + std::to_string(bytes_max_ >> 20U) +
                                    " MiB, and has no long array of records; write one request per line");
    }

    void add_row(RawRow row) {
        if (info_.failure) return;
        if (settled_ && !values_->must_wait(row)) return convert(row);
        RawRow& kept = sample_.emplace_back(std::move(row));
        for (RawCell& cell : kept.cells) shorten_for_sample(cell.text);
        for (RawCell& cell : kept.cached) shorten_for_sample(cell.text);
        for (RawCell* cell : {&kept.reasoning, &kept.all_tokens}) shorten_for_sample(cell->text);
        for (RawCell& cell : kept.unused) shorten_for_sample(cell.text);
        const RawCell& osl = kept.cells[osl_column];
        saw_length_ = saw_length_ || osl.number || !is_missing_value(osl.text);
        if (sample_.size() >= (saw_length_ ? sample_rows : failed_first_max)) settle();
    }

    void settle() {
        settled_ = true;
        RequestValues::Sample sample = std::exchange(sample_, {});
        if (const auto inferred = values_->infer(sample); !inferred) info_.failure = inferred.error();
        if (values_->lacks_time()) reject();
        if (info_.failure) return;
        for (const RawRow& row : sample) convert(row);
    }

    void convert(const RawRow& row) {
        const auto arrivals = values_->convert(row);
        if (arrivals && take_prompt_ && arrivals->requests == 1.0) take_prompt_(row.blocks, arrivals->isl);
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
    TakePrompt take_prompt_;  // may be empty
    std::size_t bytes_max_;
    TraceLines lines_;
    RequestTable table_;
    RequestJson json_;
    JsonSplitter splitter_;
    RequestTraceInfo info_;

    using Preamble = std::vector<std::pair<std::uint64_t, std::string>>;  // by line number
    Preamble preamble_;  // rows, if the file turns out to be JSON lines or to lack columns
    bool preamble_whole_ = true;
    std::size_t preamble_bytes_ = 0;
    std::size_t other_lines_ = 0;  // of the preamble, which are no failed requests
    LayoutMismatch closest_{-1, {}};
    std::uint64_t closest_line_ = 0;
    bool in_documents_ = false;  // the rest of the file goes through the splitter
    std::uint64_t document_line_ = 0;

    std::unique_ptr<RequestValues> values_;  // set once the layout is known
    bool is_table_ = false;
    std::optional<std::size_t> hashes_column_;
    RequestValues::Sample sample_;
    bool saw_length_ = false;
    bool settled_ = false;

    std::uint64_t unterminated_line_ = 0;
    std::uint64_t unterminated_offset_ = 0;
    bool cut_line_ = false;
};

RequestTraceReader::RequestTraceReader(const RequestTraceOptions& options, Take take,
                                       TraceReaderLimits limits)
    : state_{std::make_unique<State>(options, std::move(take), limits)} {}
RequestTraceReader::~RequestTraceReader() = default;

void RequestTraceReader::read_prompts(TakePrompt take) { state_->read_prompts(std::move(take)); }
bool RequestTraceReader::feed(std::string_view bytes) { return state_->feed(bytes); }
RequestTraceInfo RequestTraceReader::finish() { return state_->finish(); }

}  // namespace dynaplan::wire
