#include "wire/journal/journal_writer.hpp"

#include <array>
#include <initializer_list>
#include <utility>
#include <variant>

#include "wire/journal/journal_bytes.hpp"
#include "wire/journal/journal_fpm.hpp"
#include "wire/step/json_effect.hpp"
#include "wire/step/json_event.hpp"

namespace dynaplan::wire {

namespace {

// Entry [k][b] is the CRC-32 register after byte b and k zero bytes.
constexpr auto crc_tables = [] {
    constexpr std::uint32_t polynomial = 0xedb88320U;
    std::array<std::array<std::uint32_t, 256>, 8> tables{};
    for (std::uint32_t byte = 0; byte < 256; ++byte) {
        std::uint32_t crc = byte;
        for (auto& table : tables) {
            for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1U) ^ ((crc & 1U) * polynomial);
            table[byte] = crc;
        }
    }
    return tables;
}();

// Equal to crc32_of(). zlib handles input as short as an FPM record one byte at a time; this takes eight.
std::uint32_t record_crc(std::string_view bytes) {
    constexpr std::size_t zlib_faster_from = 256;
    if (bytes.size() >= zlib_faster_from) return crc32_of(bytes);
    std::uint32_t crc = ~0U;
    for (; bytes.size() >= 8; bytes.remove_prefix(8)) {
        const std::uint64_t carried = std::exchange(crc, 0U);
#pragma GCC unroll 8
        for (std::size_t i = 0; i < 8; ++i)
            crc ^= crc_tables[7 - i][(static_cast<unsigned char>(bytes[i]) ^ (carried >> (8 * i))) & 0xffU];
    }
    for (const char c : bytes)
        crc = (crc >> 8U) ^ crc_tables[0][(crc ^ static_cast<unsigned char>(c)) & 0xffU];
    return ~crc;
}

// Writes the crc32 of everything behind its four bytes at `place`.
void seal(std::string& out, std::size_t place) {
    write_fixed(&out[place], record_crc(std::string_view{out}.substr(place + 4)));
}

void append_record(std::string& out, JournalRecordKind kind, std::initializer_list<std::string_view> body) {
    std::size_t length = 0;
    for (const std::string_view part : body) length += part.size();
    std::array<char, journal_sync.size() + sizeof(std::uint32_t) + 1 + max_varint_bytes> head;
    char* end = head.data();
    for (const unsigned char c : journal_sync) end = write_fixed(end, c);
    end = write_fixed(end, std::uint32_t{0});
    end = write_fixed(end, static_cast<std::uint8_t>(kind));
    end = write_varint(end, length);
    const std::size_t crc_place = out.size() + journal_sync.size();
    out.append(head.data(), static_cast<std::size_t>(end - head.data()));
    for (const std::string_view part : body) out += part;
    seal(out, crc_place);
}

}  // namespace

void JournalWriter::append_header(std::string& out, const JournalHeader& header) {
    engines_.clear();
    table_.clear();
    body_.clear();
    put_fixed(body_, header.segment);
    put_fixed(body_, static_cast<std::uint64_t>(header.started_unix_ms));
    put_varint(body_, header.program_version.size());
    body_ += header.program_version;
    body_ += header.config_json;

    out.append(journal_magic.data(), journal_magic.size());
    put_fixed(out, header.compressed ? journal_format_compressed : journal_format);
    const std::size_t crc_place = out.size();
    put_fixed(out, std::uint32_t{0});
    put_fixed(out, static_cast<std::uint32_t>(body_.size()));
    out += body_;
    seal(out, crc_place);
}

void JournalWriter::append_checkpoint(std::string& out, TimePoint at, std::string_view planner_state,
                                      std::string_view coordinator_state) {
    body_.clear();
    put_f64(body_, seconds_of(at));
    put_varint(body_, planner_state.size());
    append_record(out, JournalRecordKind::checkpoint, {body_, planner_state, coordinator_state});
}

std::uint64_t JournalWriter::engine_index(std::string& out, const FpmArrived& e) {
    const std::size_t hash = hash_of(e.fpm.worker_id, e.fpm.dp_rank);
    const auto known = table_.find(hash, [&](std::uint32_t i) {
        const Engine& named = engines_[i];
        return named.role == e.role && named.key.dp_rank == e.fpm.dp_rank &&
               named.key.worker_id == e.fpm.worker_id;
    });
    if (known) return *known;
    const auto index = static_cast<std::uint32_t>(engines_.size());
    table_.insert(hash, index);
    engines_.push_back({e.role, {e.fpm.worker_id, e.fpm.dp_rank}});
    body_.clear();
    put_varint(body_, index);
    put_fixed(body_, static_cast<std::uint8_t>(e.role));
    put_varint(body_, zigzag(e.fpm.dp_rank));
    append_record(out, JournalRecordKind::engine, {body_, e.fpm.worker_id});
    return index;
}

void JournalWriter::append_event(std::string& out, const Event& event) {
    if (const auto* fpm = std::get_if<FpmArrived>(&event.body); fpm != nullptr && !fpm->totals) {
        const std::uint64_t engine = engine_index(out, *fpm);
        body_.clear();
        put_f64(body_, seconds_of(event.at));
        put_varint(body_, engine);
        pack_fpm(body_, fpm->fpm);
        append_record(out, JournalRecordKind::fpm, {body_});
        return;
    }
    body_.clear();
    append_event_json(body_, event);
    append_record(out, JournalRecordKind::event, {body_});
}

void JournalWriter::append_effect(std::string& out, const Effect& effect) {
    body_.clear();
    append_effect_json(body_, effect);
    append_record(out, JournalRecordKind::effect, {body_});
}

void JournalWriter::append_line(std::string& out, std::string_view line) {
    append_record(out, JournalRecordKind::effect, {line});
}

void JournalWriter::append_block(std::string& out, std::string_view compressed) {
    append_record(out, JournalRecordKind::block, {compressed});
}

void JournalWriter::append_note(std::string& out, TimePoint at, JournalNote note, std::uint64_t count,
                                std::string_view text) {
    body_.clear();
    put_f64(body_, seconds_of(at));
    put_fixed(body_, static_cast<std::uint8_t>(note));
    put_varint(body_, count);
    append_record(out, JournalRecordKind::note, {body_, text});
}

}  // namespace dynaplan::wire
