// Decoding the FPM message, alone and with admission, and with msgpack-c for comparison.
#include <memory>

#include <msgpack.hpp>

#include "bench/row.hpp"
#include "bench/samples.hpp"
#include "core/assert.hpp"
#include "wire/fpm/fpm_admit.hpp"
#include "wire/fpm/fpm_decode.hpp"
#include "wire/fpm/fpm_encode.hpp"
#include "wire/fpm/fpm_fields.hpp"

namespace dynaplan::bench {

namespace {

// 2,000 messages of the size that the reference's figures were taken with.
std::vector<std::string> messages() {
    constexpr std::size_t shortest = 434;
    constexpr std::size_t longest = 438;
    constexpr std::int64_t count = 2'000;
    Draws u{2024};
    std::vector<std::string> all;
    for (std::int64_t i = 0; i < count; ++i) {
        Fpm fpm;
        fpm.worker_id = worker_id(i);
        fpm.dp_rank = i % 8;
        fpm.pass = agg_pass(u);
        fpm.pass.counter_id = 30'000 + i;
        fpm.pass.scheduled.var_prefill_length = 1e6 * u.next();
        fpm.pass.scheduled.sum_prefill_tokens += 256;
        fpm.pass.scheduled.sum_prefill_kv_tokens = u.below(100.0);
        fpm.pass.scheduled.sum_decode_kv_tokens += 256;
        fpm.pass.scheduled.var_decode_kv_tokens = 1e6 * u.next();
        fpm.pass.queued.num_prefill_requests = 1 + u.below(20.0);
        fpm.pass.queued.sum_prefill_tokens += 256;
        fpm.pass.queued.var_prefill_length = 1e6 * u.next();
        fpm.pass.queued.num_decode_requests = u.below(4.0);
        fpm.pass.queued.sum_decode_kv_tokens = u.below(100.0);
        fpm.pass.queued.var_decode_kv_tokens = 1e6 * u.next();
        wire::encode_fpm(fpm, all.emplace_back());
        DYNAPLAN_ASSERT(all.back().size() >= shortest && all.back().size() <= longest);
    }
    return all;
}

// Calls take(index, value) for each key of the map that the table knows.
template <class Table, class Take>
void each_field(const msgpack::object& map, const Table& table, const Take& take) {
    if (map.type != msgpack::type::MAP) throw msgpack::type_error{};
    for (std::uint32_t i = 0; i < map.via.map.size; ++i) {
        const msgpack::object_kv& pair = map.via.map.ptr[i];
        const std::size_t at = wire::find_field(table, pair.key.as<std::string_view>(), i);
        if (at < table.size()) take(at, pair.val);
    }
}

template <class Table, class Block>
void convert_block(const msgpack::object& map, const Table& table, Block& block) {
    each_field(map, table, [&](std::size_t at, const msgpack::object& value) {
        if (table[at].integer != nullptr) {
            value.convert(block.*table[at].integer);
        } else {
            value.convert(block.*table[at].real);
        }
    });
}

// msgpack-c at its best: the zone is reused, texts stay in the message, and UTF-8 is not checked.
bool decode_with_msgpack_c(const std::string& message, msgpack::zone& zone, Fpm& out) {
    using wire::FpmField;
    zone.clear();
    const auto by_reference = [](msgpack::type::object_type, std::size_t, void*) { return true; };
    const msgpack::object root = msgpack::unpack(zone, message.data(), message.size(), by_reference);
    each_field(root, wire::fpm_fields, [&](std::size_t at, const msgpack::object& value) {
        switch (static_cast<FpmField>(at)) {
            case FpmField::version: value.convert(out.version); break;
            case FpmField::worker_id: value.convert(out.worker_id); break;
            case FpmField::dp_rank: value.convert(out.dp_rank); break;
            case FpmField::counter_id: value.convert(out.pass.counter_id); break;
            case FpmField::wall_time: value.convert(out.pass.wall_time); break;
            case FpmField::scheduled_requests:
                convert_block(value, wire::scheduled_fields, out.pass.scheduled);
                break;
            case FpmField::queued_requests: convert_block(value, wire::queued_fields, out.pass.queued); break;
        }
    });
    return out.version == 1;
}

template <class Use>
void add(std::vector<Row>& rows, std::string name, std::optional<double> reference,
         std::optional<double> target, Use use) {
    rows.push_back({std::move(name), Unit::rate, reference, target, [=](bool quick) -> std::function<Pass()> {
                        return [use, all = messages(), rounds = quick ? 1 : 50] {
                            wire::DecodedFpm out;
                            bool good = use(all.front(), out);  // gives `out` its room
                            const auto n = static_cast<std::int64_t>(all.size()) * rounds;
                            const Pass pass = counted_pass(n, [&] {
                                for (int i = 0; i < rounds; ++i) {
                                    for (const std::string& m : all) good = use(m, out) && good;
                                }
                            });
                            DYNAPLAN_ASSERT(good);
                            return pass;
                        };
                    }});
}

}  // namespace

void add_wire_rows(std::vector<Row>& rows) {
    add(rows, "msgpack decode of a 434-438-byte message, typed and strict", 1.0 / 713'363, std::nullopt,
        [](const std::string& m, wire::DecodedFpm& out) { return wire::decode_fpm(m, out).has_value(); });
    add(rows, "the same, decoded and admitted", 1.0 / 124'752, 0.35e-6,
        [](const std::string& m, wire::DecodedFpm& out) {
            return wire::decode_fpm(m, out).has_value() && wire::admit(out).has_value();
        });
    add(rows, "msgpack decode, general path for any key order", std::nullopt, std::nullopt,
        [](const std::string& m, wire::DecodedFpm& out) {
            return wire::decode_fpm_any_order(m, out).has_value();
        });
    add(rows, "msgpack decode with msgpack-c", std::nullopt, std::nullopt,
        [zone = std::make_shared<msgpack::zone>()](const std::string& m, wire::DecodedFpm& out) {
            return decode_with_msgpack_c(m, *zone, out.fpm);
        });
    add(rows, "msgpack decode with msgpack-c, parsing only", std::nullopt, std::nullopt,
        [](const std::string& m, wire::DecodedFpm&) {
            msgpack::null_visitor discard;
            return msgpack::parse(m.data(), m.size(), discard);
        });
}

}  // namespace dynaplan::bench
