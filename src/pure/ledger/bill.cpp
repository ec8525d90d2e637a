#include "ledger/bill.hpp"

#include <algorithm>

#include "ledger/usage.hpp"

namespace dynaplan::ledger {

namespace {

constexpr std::string_view bill_magic = "DPTM";
constexpr std::uint16_t bill_version = 1;

std::string unsealed_bill(const BillHour& hour) {
    std::string out = wire::begin_ring_record(bill_magic, bill_version);
    const auto put_name = [&out](std::string_view name) {
        wire::put_varint(out, name.size());
        out += name;
    };
    wire::put_fixed(out, static_cast<std::uint32_t>(hour.index));
    wire::put_f64(out, hour.counted_until);
    wire::put_varint(out, hour.bill.size());
    std::string_view previous;
    for (const auto& [payer, charge] : hour.bill) {
        wire::put_fixed(out, static_cast<std::uint8_t>(payer.part));
        put_name(payer.name_space == previous ? std::string_view{} : payer.name_space);
        put_name(payer.model);
        wire::put_f32(out, charge.gpus);
        wire::put_f32(out, charge.cost);
        previous = payer.name_space;
    }
    return out;
}

void shorten(Bill& bill) {
    const auto line = bill.extract(std::ranges::min_element(bill, {}, [](const auto& one) {
        return std::pair{one.first.model.empty(), one.second.gpus};
    }));
    if (!line.key().model.empty()) bill[{line.key().name_space, line.key().part}].add(line.mapped());
}

}  // namespace

// The lines can exceed the amounts if two processes took turns to write them.
Bill completed(const Bill& known, const GpuParts& gpus, const GpuParts& cost) {
    constexpr double nearly_all = 0.999;  // the rest is the rounding of stored lines
    std::array<Charge, gpu_part_names.size()> sums{};
    for (const auto& [payer, charge] : known) sums.at(index_of(payer.part)).add(charge);
    const auto share = [](double own, double sum, double whole) {
        return sum > 0.0 && sum >= nearly_all * whole ? whole * own / sum : own;
    };
    const auto rest = [](double sum, double whole) { return sum >= nearly_all * whole ? 0.0 : whole - sum; };
    Bill bill;
    const auto add = [&bill](const Payer& payer, const Charge& charge) {
        if (charge != Charge{}) bill[payer].add(charge);
    };
    for (const auto& [payer, charge] : known) {
        const std::size_t i = index_of(payer.part);
        add(payer, {share(charge.gpus, sums.at(i).gpus, gpus.at(i)),
                    share(charge.cost, sums.at(i).cost, cost.at(i))});
    }
    for (std::size_t i = 0; i < sums.size(); ++i)
        add({"", static_cast<GpuPart>(i)},
            {rest(sums.at(i).gpus, gpus.at(i)), rest(sums.at(i).cost, cost.at(i))});
    return bill;
}

std::string encode_bill_hour(const BillHour& hour) {
    BillHour fitting = hour;
    std::string out = unsealed_bill(fitting);
    while (out.size() + sizeof(std::uint32_t) > BillHour::record_bytes) {
        shorten(fitting.bill);
        out = unsealed_bill(fitting);
    }
    return wire::seal_ring_record(std::move(out), BillHour::record_bytes);
}

tl::expected<BillHour, wire::NoRecord> decode_bill_hour(std::string_view bytes) {
    constexpr double most = 1e30;  // sums stay finite
    const auto is_within = [](double value, double limit) { return value >= 0.0 && value <= limit; };
    auto in = wire::open_ring_record(bytes, bill_magic, bill_version, BillHour::record_bytes);
    if (!in) return tl::unexpected{in.error()};
    BillHour hour{in->fixed<std::uint32_t>()};
    hour.counted_until = in->f64();
    bool sound = is_within(hour.counted_until - static_cast<double>(hour.index) * hour_s, hour_s);
    Payer payer;
    for (std::uint64_t left = in->varint(); sound && left > 0; --left) {
        payer.part = static_cast<GpuPart>(in->u8());
        if (const std::string_view name = in->take(in->varint()); !name.empty()) payer.name_space = name;
        payer.model = in->take(in->varint());
        const Charge charge{wire::read_f32(*in), wire::read_f32(*in)};
        sound = in->ok() && payer.part <= GpuPart::idle && is_within(charge.gpus, most) &&
                is_within(charge.cost, most) && hour.bill.emplace(payer, charge).second;
    }
    if (!sound) return tl::unexpected{wire::NoRecord::damaged};
    return hour;
}

}  // namespace dynaplan::ledger
