// An append-only sequence of records that spills to a file, so that its length does not affect memory use.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace dynaplan::replay {

class SpillFile {
public:
    virtual ~SpillFile() = default;
    // False on failure. Bytes before `offset` stay readable.
    virtual bool write(std::uint64_t offset, std::string_view bytes) = 0;
    // Fills `out` with bytes that were written before, or throws.
    virtual void read(std::uint64_t offset, std::span<char> out) = 0;
};

class Spool {
public:
    // Without a file, and after a failed write, records stay in memory.
    Spool() = default;
    explicit Spool(std::unique_ptr<SpillFile> file) : file_{std::move(file)} {}

    void append(std::string_view record);
    void clear();
    // The offset of the next record.
    [[nodiscard]] std::uint64_t end() const { return spilled_ + tail_.size(); }

    // Reads the records between two offsets. The spool must outlive the reader.
    class Reader {
    public:
        Reader(const Spool& spool, std::uint64_t begin, std::uint64_t end)
            : spool_{&spool}, offset_{begin}, end_{end} {}
        // The record is valid until the next call.
        std::optional<std::string_view> next();

    private:
        std::string_view take(std::size_t size);

        const Spool* spool_;
        std::uint64_t offset_;
        std::uint64_t end_;
        std::string buffer_;
        std::size_t used_ = 0;
    };
    [[nodiscard]] Reader read() const { return {*this, 0, end()}; }

private:
    void copy(std::uint64_t offset, std::span<char> out) const;

    std::unique_ptr<SpillFile> file_;
    bool write_failed_ = false;
    std::uint64_t spilled_ = 0;
    std::string tail_;
};

}  // namespace dynaplan::replay
