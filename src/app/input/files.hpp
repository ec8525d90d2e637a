// Files on the command line: globs, kinds told from their content, reading in pieces, writing with every
// error noticed. Also the two things that long work owes its user: progress on a terminal and an answer to
// Ctrl-C.
#pragma once

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "wire/trace/trace_damage.hpp"

namespace dynaplan::app {

// The path that stands for standard input, which is read like a pipe.
inline constexpr std::string_view standard_input = "-";

// A path that does not exist and has glob characters becomes the files that it matches; segments of rotated
// traces follow each other by index. A pattern without a match stays, to be reported as missing.
std::vector<std::string> expand_paths(const std::vector<std::string>& given);

enum class InputKind : std::uint8_t {
    journal,  // segments, by their magic
    trace,    // FPM traces, also anything that is nothing else
    steps,    // step protocol and scenario files
};

struct CloseFile {
    void operator()(std::FILE* f) const { std::fclose(f); }
};

class InputFile {
public:
    static constexpr std::size_t piece_bytes = std::size_t{1} << 20U;

    // Fails with one line for what is missing, a directory, empty or unreadable. Pipes are taken too.
    static Result<InputFile> open(const std::string& path);

    [[nodiscard]] const std::string& path() const { return path_; }
    [[nodiscard]] InputKind kind() const { return kind_; }
    [[nodiscard]] std::uint64_t size() const { return size_; }  // 0 for a pipe
    // The beginning of a journal segment, enough for its header. Empty for other kinds.
    [[nodiscard]] std::string_view head() const { return head_; }
    // The next piece; empty at the end.
    Result<std::string_view> read();
    // Gives the next piece to a reader that needs more, or tells it the end.
    Result<void> feed(auto& reader) {
        return read().map(
            [&](std::string_view piece) { piece.empty() ? reader.finish() : reader.feed(piece); });
    }
    [[nodiscard]] std::uint64_t done() const { return done_; }  // bytes read so far
    void close();                                               // nothing more is read
    // The rest at once; refuses more than `limit` bytes.
    Result<std::string> read_all(std::uint64_t limit);

private:
    Result<void> fill();

    std::string path_;
    std::unique_ptr<std::FILE, CloseFile> file_;
    std::uint64_t size_ = 0;
    std::uint64_t done_ = 0;
    std::string head_;
    std::string piece_;
    bool first_ = true;    // of a pipe: piece_ holds the first one, which nobody has taken yet
    bool closed_ = false;  // a regular file is opened again when it is read: there may be thousands
    InputKind kind_ = InputKind::trace;
};

// Writes a whole file, or says why not.
class OutputFile {
public:
    static constexpr unsigned open_to_all = 0666;  // less the umask
    // `mode` is for a file that does not exist yet.
    static Result<OutputFile> create(const std::string& path, unsigned mode = open_to_all);
    Result<void> write(std::string_view bytes);
    Result<void> close();

private:
    std::string path_;
    std::unique_ptr<std::FILE, CloseFile> file_;
};

Result<void> write_in_place(const std::string& path, std::string_view text);
// Writes a whole file, under another name first: who reads it never sees half of it.
// It has `mode` from the first byte on.
Result<void> write_whole(const std::string& path, std::string_view text,
                         unsigned mode = OutputFile::open_to_all);

// What is damaged in a trace file, where, and what became of the rest, in one line.
std::string damage_line(const std::string& path, const wire::TraceDamage& damage);

// Ctrl-C from now on only sets a flag, which long work asks for; a second one ends the program.
void watch_interrupt();
[[nodiscard]] bool interrupted();

// One moving line on a terminal, nothing in a pipe.
class Progress {
public:
    Progress();
    ~Progress();
    Progress(const Progress&) = delete;
    Progress& operator=(const Progress&) = delete;
    // `total` 0: unknown.
    void show(std::string_view what, std::uint64_t done, std::uint64_t total);
    void clear();

private:
    bool on_;
    bool shown_ = false;
    std::chrono::steady_clock::time_point next_{};
};

}  // namespace dynaplan::app
