#include "wire/fpm/fpm_decode.hpp"

#include "wire/base/msgpack_cursor.hpp"
#include "wire/base/utf8.hpp"
#include "wire/fpm/fpm_as_written.hpp"
#include "wire/fpm/fpm_fields.hpp"

namespace dynaplan::wire {

namespace {

using Status = MsgpackCursor::Status;

FpmError error_of(Status status) {
    switch (status) {
        case Status::reserved_byte: return FpmError::reserved_byte;
        case Status::wrong_type: return FpmError::wrong_type;
        default: return FpmError::truncated;
    }
}

// Stops at the first error; `failed` and `error` say so.
class Decoder {
public:
    Decoder(std::string_view message, DecodedFpm& out) : cursor_{message}, out_{out} {}

    FpmResult run() {
        reset();
        if (!root() || !trailing() || !version()) return tl::unexpected{error_};
        out_.has_engine_key = !key_lost_ && key_complete();
        return {};
    }
    [[nodiscard]] const std::string& mistyped() const { return mistyped_; }

private:
    bool fail(FpmError error) {
        error_ = error;
        return false;
    }
    // Called for the inner field first, then for its block.
    bool failed_in(std::string_view field) {
        if (error_ == FpmError::wrong_type)
            mistyped_ = std::string{field} + (mistyped_.empty() ? "" : ".") + mistyped_;
        return false;
    }
    bool check(Status status) { return status == Status::ok || fail(error_of(status)); }

    void reset() {
        Fpm& fpm = out_.fpm;
        fpm.version = 1;
        fpm.worker_id.clear();
        fpm.dp_rank = 0;
        fpm.pass = ForwardPass{};
        out_.beyond_int64 = 0;
        out_.has_engine_key = false;
    }

    // A readable root of another type is bad_root; an unreadable one has its own error.
    bool root() {
        if (!cursor_.next_is_map()) return check(cursor_.skip()) && fail(FpmError::bad_root);
        return members(fpm_fields, [this](std::size_t at) { return known(static_cast<FpmField>(at)); });
    }

    bool known(FpmField field) {
        Fpm& fpm = out_.fpm;
        switch (field) {
            case FpmField::version: return integer(fpm.version, version_bit);
            case FpmField::worker_id: return worker_id();
            case FpmField::dp_rank: return dp_rank();
            case FpmField::counter_id: return integer(fpm.pass.counter_id, counter_id_bit);
            case FpmField::wall_time: return check(cursor_.read_float(fpm.pass.wall_time));
            case FpmField::scheduled_requests:
                return block(scheduled_fields, fpm.pass.scheduled, scheduled_bits);
            case FpmField::queued_requests: return block(queued_fields, fpm.pass.queued, queued_bits);
        }
        return true;
    }

    // A repeated block replaces the earlier one as a whole.
    template <class Table, class Block>
    bool block(const Table& table, Block& values, std::uint16_t bits) {
        values = Block{};
        out_.beyond_int64 = static_cast<std::uint16_t>(out_.beyond_int64 & ~bits);
        return members(table, [&](std::size_t at) {
            const auto& field = table[at];
            return field.integer != nullptr ? integer(values.*field.integer, field.bit)
                                            : check(cursor_.read_float(values.*field.real));
        });
    }

    // Calls `read_value(index)` for each key that is in the table, and skips the values of other keys.
    template <class Table, class ReadValue>
    bool members(const Table& table, ReadValue read_value) {
        std::uint64_t pairs = 0;
        if (!check(cursor_.read_map_head(pairs))) return false;
        // Each pair takes at least two bytes: a larger claim is refused before anything is read for it.
        if (2 * pairs > cursor_.remaining()) return fail(FpmError::truncated);
        std::size_t likely = 0;
        for (std::uint64_t i = 0; i < pairs; ++i) {
            std::string_view key;
            if (const Status status = cursor_.read_str(key); status != Status::ok)
                return fail(status == Status::wrong_type ? FpmError::bad_key : error_of(status));
            const std::size_t at = find_field(table, key, likely);
            if (at == table.size()) {
                if (!is_utf8(key)) return fail(FpmError::bad_utf8);
                if (!check(cursor_.skip())) return false;
                continue;
            }
            if (!read_value(at)) return failed_in(name_of(table[at]));
            likely = at + 1;
        }
        return true;
    }

    bool integer(std::int64_t& member, unsigned bit) {
        MsgpackCursor::Integer read;
        if (!check(cursor_.read_integer(read))) return false;
        member = read.value;
        const auto mask = static_cast<std::uint16_t>(1U << bit);
        out_.beyond_int64 = static_cast<std::uint16_t>(read.beyond_int64 ? out_.beyond_int64 | mask
                                                                         : out_.beyond_int64 & ~mask);
        return true;
    }

    bool worker_id() {
        std::string_view text;
        if (!check(cursor_.read_str(text))) return false;
        if (!is_utf8(text)) return fail(FpmError::bad_utf8);
        out_.fpm.worker_id.assign(text);
        worker_id_seen_ = true;
        return true;
    }

    bool dp_rank() {
        if (!integer(out_.fpm.dp_rank, dp_rank_bit)) return false;
        // The scan of 1.3 gives up on a rank beyond int64, unless it has its key already.
        if ((out_.beyond_int64 & (1U << dp_rank_bit)) != 0 && !key_complete()) key_lost_ = true;
        dp_rank_seen_ = true;
        return true;
    }

    [[nodiscard]] bool key_complete() const { return worker_id_seen_ && dp_rank_seen_; }

    bool trailing() { return cursor_.at_end() || fail(FpmError::trailing_bytes); }
    bool version() {
        const bool supported = out_.fpm.version == 1 && (out_.beyond_int64 & (1U << version_bit)) == 0;
        return supported || fail(FpmError::unsupported_version);
    }

    MsgpackCursor cursor_;
    DecodedFpm& out_;
    FpmError error_{};
    std::string mistyped_;
    bool worker_id_seen_ = false;
    bool dp_rank_seen_ = false;
    bool key_lost_ = false;
};

}  // namespace

FpmResult decode_fpm_any_order(std::string_view message, DecodedFpm& out) {
    return Decoder{message, out}.run();
}

FpmResult decode_fpm(std::string_view message, DecodedFpm& out) {
    if (decode_as_written(message, out)) return {};
    return decode_fpm_any_order(message, out);
}

std::string mistyped_field(std::string_view message) {
    DecodedFpm unused;
    Decoder decoder{message, unused};
    return decoder.run() ? std::string{} : decoder.mistyped();
}

}  // namespace dynaplan::wire
