#include "usage/ledger_record.hpp"

#include <algorithm>
#include <bit>

#include "core/assert.hpp"
#include "wire/journal/journal_bytes.hpp"

namespace dynaplan::usage {

namespace {

constexpr std::string_view magic = "DPLG";
constexpr std::size_t checked_bytes = record_bytes - sizeof(std::uint32_t);
constexpr std::array role_members{&RoleUsage::shortfall, &RoleUsage::replica_gpu_s, &RoleUsage::replica_cost};

bool is_amount(double value) {
    constexpr double most = 1e30;  // sums stay finite
    return value >= 0.0 && value <= most;
}

bool is_sound(const Hour& hour) {
    const double counted = hour.counted_until - static_cast<double>(hour.index) * hour_s;
    bool sound = counted >= 0.0 && counted <= hour_s;
    for (const auto member : totals_members) sound = sound && is_amount(hour.totals.*member);
    for (const Role role : all_roles) {
        for (const auto member : role_members) sound = sound && is_amount(hour.role[role].*member);
        for (const NeedLevel& level : hour.role[role].need)
            sound = sound && is_amount(level.replicas) && is_amount(level.seconds) && level.seconds > 0.0;
    }
    return sound;
}

}  // namespace

std::string encode_record(const Hour& hour) {
    std::string out{magic};
    wire::put_fixed(out, ledger_version);
    for (const Role role : all_roles)
        wire::put_fixed(out, static_cast<std::uint8_t>(hour.role[role].need.size()));
    wire::put_fixed(out, static_cast<std::uint32_t>(hour.index));
    wire::put_f64(out, hour.counted_until);
    for (const auto member : totals_members) wire::put_f64(out, hour.totals.*member);
    for (const Role role : all_roles) {
        for (const auto member : role_members) wire::put_f64(out, hour.role[role].*member);
        for (const NeedLevel& level : hour.role[role].need) {
            for (const double value : {level.replicas, level.seconds})
                wire::put_fixed(out, std::bit_cast<std::uint32_t>(static_cast<float>(value)));
        }
    }
    DYNAPLAN_ASSERT(out.size() <= checked_bytes);
    out.resize(checked_bytes);
    wire::put_fixed(out, wire::crc32_of(out));
    return out;
}

tl::expected<Hour, NoRecord> decode_record(std::string_view bytes) {
    const auto damaged = tl::unexpected{NoRecord::damaged};
    if (std::ranges::all_of(bytes, [](char c) { return c == 0; })) return tl::unexpected{NoRecord::empty};
    if (bytes.size() != record_bytes || !bytes.starts_with(magic) ||
        wire::ByteCursor{bytes.substr(checked_bytes)}.fixed<std::uint32_t>() !=
            wire::crc32_of(bytes.substr(0, checked_bytes)))
        return damaged;
    wire::ByteCursor in{bytes.substr(magic.size())};
    if (in.fixed<std::uint16_t>() != ledger_version) return tl::unexpected{NoRecord::newer_version};
    Hour hour;
    for (const Role role : all_roles) {
        const std::size_t levels = in.u8();
        if (levels > Hour::max_levels) return damaged;
        hour.role[role].need.resize(levels);
    }
    hour.index = in.fixed<std::uint32_t>();
    hour.counted_until = in.f64();
    for (const auto member : totals_members) hour.totals.*member = in.f64();
    const auto single = [&in] {
        return static_cast<double>(std::bit_cast<float>(in.fixed<std::uint32_t>()));
    };
    for (const Role role : all_roles) {
        for (const auto member : role_members) hour.role[role].*member = in.f64();
        for (NeedLevel& level : hour.role[role].need) level = {single(), single()};
    }
    if (!is_sound(hour)) return damaged;
    return hour;
}

}  // namespace dynaplan::usage
