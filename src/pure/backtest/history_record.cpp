#include "backtest/history_record.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace dynaplan::backtest {

namespace {

constexpr std::string_view history_magic = "DPLH";
constexpr double ticks_per_second = 16.0;  // of a step's seconds
constexpr double missed_parts = 65'000.0;  // of a share of 1
constexpr std::uint16_t unjudged = 0xFFFF;
constexpr double largest_amount = 1e18;  // sums stay finite
constexpr std::array term_members{&RoleTerms::minimum, &RoleTerms::maximum, &RoleTerms::replica_gpus,
                                  &RoleTerms::replica_price, &RoleTerms::headroom};

bool is_within(double value, double most) { return value >= 0.0 && value <= most; }

void put_amount(std::string& out, double value) {
    wire::put_f32(out, value > 0.0 ? std::min(value, largest_amount / 2.0) : 0.0);
}

// A single without its lowest byte, which leaves more than four digits.
void put_f24(std::string& out, double value) {
    put_amount(out, value);
    out.erase(out.size() - sizeof(float), 1);
}

double read_f24(wire::ByteCursor& in) {
    const std::uint32_t low = in.u8();
    const std::uint32_t high = in.fixed<std::uint16_t>();
    return static_cast<double>(std::bit_cast<float>(low << 8U | high << 16U));
}

void put_step(std::string& out, const Step& step) {
    wire::put_fixed(
        out, static_cast<std::uint8_t>(std::lround(std::min(step.seconds, step_s) * ticks_per_second)));
    wire::put_fixed(out, static_cast<std::uint8_t>(step.control));
    wire::put_fixed(out, step.missed ? static_cast<std::uint16_t>(
                                           std::lround(std::clamp(*step.missed, 0.0, 1.0) * missed_parts))
                                     : unjudged);
    put_f24(out, step.gpus);
    put_f24(out, step.cost_per_hour);
    for (const Role role : all_roles) {
        put_f24(out, step.role[role].load);
        put_f24(out, step.role[role].ready);
    }
}

// Returns false if a value is out of range.
bool read_step(wire::ByteCursor& in, Step& step) {
    step.seconds = in.u8() / ticks_per_second;
    const std::uint8_t control = in.u8();
    step.control = static_cast<Control>(control);
    if (const auto missed = in.fixed<std::uint16_t>(); missed != unjudged)
        step.missed = missed / missed_parts;
    bool sound = step.seconds <= step_s && step.control <= Control::backlog && !(step.missed > 1.0);
    for (double* amount : {&step.gpus, &step.cost_per_hour, &step.role.prefill.load, &step.role.prefill.ready,
                           &step.role.decode.load, &step.role.decode.ready}) {
        *amount = read_f24(in);
        sound = sound && is_within(*amount, largest_amount);
    }
    return sound;
}

}  // namespace

std::string encode_record(const Block& block) {
    const bool has_backlog = std::ranges::count(block.steps, Control::backlog, &Step::control) > 0;
    std::string out =
        wire::begin_ring_record(history_magic, has_backlog ? backlog_history_version : history_version);
    wire::put_fixed(out, static_cast<std::uint32_t>(block.index));
    put_amount(out, block.counted_until - static_cast<double>(block.index) * block_s);
    put_amount(out, block.terms.attainment);
    put_amount(out, block.terms.startup_s);
    for (const Role role : all_roles) {
        for (const auto member : term_members) put_amount(out, block.terms.role[role].*member);
    }
    for (const Step& step : block.steps) put_step(out, step);
    return wire::seal_ring_record(std::move(out));
}

tl::expected<Block, wire::NoRecord> decode_record(std::string_view bytes) {
    auto in = wire::open_ring_record(bytes, history_magic, history_version);
    if (!in && in.error() == wire::NoRecord::newer_version)
        in = wire::open_ring_record(bytes, history_magic, backlog_history_version);
    if (!in) return tl::unexpected{in.error()};
    bool sound = true;
    const auto read_up_to = [&](double most) {
        const double value = wire::read_f32(*in);
        sound = sound && is_within(value, most);
        return value;
    };
    Block block;
    block.index = in->fixed<std::uint32_t>();
    block.counted_until = static_cast<double>(block.index) * block_s + read_up_to(block_s);
    block.terms.attainment = read_up_to(1.0);
    block.terms.startup_s = read_up_to(largest_amount);
    for (const Role role : all_roles) {
        for (const auto member : term_members) block.terms.role[role].*member = read_up_to(largest_amount);
    }
    for (Step& step : block.steps) sound = read_step(*in, step) && sound;
    if (!sound) return tl::unexpected{wire::NoRecord::damaged};
    return block;
}

}  // namespace dynaplan::backtest
