#include "ledger/ledger_record.hpp"

namespace dynaplan::ledger {

namespace {

constexpr std::string_view magic = "DPLG";
constexpr std::array role_members{&RoleUsage::shortfall, &RoleUsage::replica_gpu_s, &RoleUsage::replica_cost};
constexpr std::size_t work_bytes = sizeof work_version + work_members.size() * sizeof(float);

// A record of an earlier release can be too full.
bool has_room_for_work(const Hour& hour) {
    constexpr std::size_t level_bytes = 2 * sizeof(float);
    const std::size_t levels = hour.role.prefill.need.size() + hour.role.decode.need.size();
    return (2 * Hour::max_levels - levels) * level_bytes >= work_bytes;
}

bool is_amount(double value) {
    constexpr double most = 1e30;  // sums stay finite
    return value >= 0.0 && value <= most;
}

// Quotients of the amounts stay finite.
double read_amount(wire::ByteCursor& in) {
    constexpr double least = 1e-30;
    const double value = in.f64();
    return value > 0.0 && value < least ? 0.0 : value;
}

bool is_sound(const Hour& hour) {
    const double counted = hour.counted_until - static_cast<double>(hour.index) * hour_s;
    bool sound = counted >= 0.0 && counted <= hour_s;
    for (const auto member : totals_members) sound = sound && is_amount(hour.totals.*member);
    for (const auto member : work_members) sound = sound && is_amount(hour.totals.*member);
    for (const Role role : all_roles) {
        for (const auto member : role_members) sound = sound && is_amount(hour.role[role].*member);
        for (const NeedLevel& level : hour.role[role].need)
            sound = sound && is_amount(level.replicas) && is_amount(level.seconds) && level.seconds > 0.0;
    }
    return sound;
}

}  // namespace

std::string encode_record(const Hour& hour) {
    std::string out = wire::begin_ring_record(magic, ledger_version);
    for (const Role role : all_roles)
        wire::put_fixed(out, static_cast<std::uint8_t>(hour.role[role].need.size()));
    wire::put_fixed(out, static_cast<std::uint32_t>(hour.index));
    wire::put_f64(out, hour.counted_until);
    for (const auto member : totals_members) wire::put_f64(out, hour.totals.*member);
    for (const Role role : all_roles) {
        for (const auto member : role_members) wire::put_f64(out, hour.role[role].*member);
        for (const NeedLevel& level : hour.role[role].need) {
            wire::put_f32(out, level.replicas);
            wire::put_f32(out, level.seconds);
        }
    }
    if (has_room_for_work(hour)) {
        wire::put_fixed(out, work_version);
        for (const auto member : work_members) wire::put_f32(out, hour.totals.*member);
    }
    return wire::seal_ring_record(std::move(out));
}

tl::expected<Hour, wire::NoRecord> decode_record(std::string_view bytes) {
    const auto damaged = tl::unexpected{wire::NoRecord::damaged};
    auto opened = wire::open_ring_record(bytes, magic, ledger_version);
    if (!opened) return tl::unexpected{opened.error()};
    wire::ByteCursor& in = *opened;
    Hour hour;
    for (const Role role : all_roles) {
        const std::size_t levels = in.u8();
        if (levels > Hour::max_levels) return damaged;
        hour.role[role].need.resize(levels);
    }
    hour.index = in.fixed<std::uint32_t>();
    hour.counted_until = in.f64();
    for (const auto member : totals_members) hour.totals.*member = read_amount(in);
    for (const Role role : all_roles) {
        for (const auto member : role_members) hour.role[role].*member = read_amount(in);
        for (NeedLevel& level : hour.role[role].need) level = {wire::read_f32(in), wire::read_f32(in)};
    }
    if (has_room_for_work(hour) && in.fixed<std::uint16_t>() == work_version) {
        for (const auto member : work_members) hour.totals.*member = wire::read_f32(in);
    }
    if (!is_sound(hour)) return damaged;
    return hour;
}

}  // namespace dynaplan::ledger
