#include "ledger/node_hours.hpp"

#include <doctest/doctest.h>

#include "ledger/namespace_record.hpp"
#include "ledger/usage.hpp"

namespace dynaplan::ledger::node_hours_test {
namespace {

constexpr double begin = 500'000 * hour_s;
const NodeRates two_nodes{1.0, 2.0, {6.0, 2.0, 1.0, 7.0}, GpuParts{12.0, 4.0, 2.0, 14.0}};

NodeTotals sum_of(const NodeHours& hours) {
    NodeTotals sum;
    for (const auto& [index, hour] : hours) sum.add(hour.totals);
    return sum;
}

}  // namespace

TEST_CASE("node hours: each second counts once, in its hour") {
    NodeHours hours;
    record(hours, {begin + 5400.0, 3600.0, two_nodes});
    record(hours, {begin + 5400.0, 600.0, two_nodes});
    CHECK(hours.size() == 2);
    CHECK(sum_of(hours).paid_node_s == 7200.0);
    CHECK(sum_of(hours).cost == two_nodes.cost_per_hour);
}

TEST_CASE("node hours: the time of a restart is filled, and that of an outage is not") {
    NodeHours hours;
    record(hours, {begin + 10.0, 10.0, two_nodes});
    record(hours, {begin + 40.0, 1.0, two_nodes});
    CHECK(sum_of(hours).seconds == 40.0);
    record(hours, {begin + 50.0 + longest_restart_s, 1.0, two_nodes});
    CHECK(sum_of(hours).seconds == 41.0);
}

TEST_CASE("node hours: nothing counts as paid while the cluster is unknown") {
    NodeHours hours;
    record(hours, {begin + 10.0, 10.0, {.model_nodes = 3.0}});
    CHECK(sum_of(hours).model_node_s == 30.0);
    CHECK(sum_of(hours).paid_s == 0.0);
}

TEST_CASE("bill: its lines add up to the hour, also if some time has none") {
    const Payer chat{"a", GpuPart::spare, "a_chat"};
    NodeRates rates = two_nodes;
    rates.bill = std::make_shared<const Bill>(Bill{
        {{"a"}, {4.0, 8.0}}, {{"b"}, {2.0, 4.0}}, {chat, {2.0, 4.0}}, {{"ml", GpuPart::other}, {1.0, 2.0}}});
    NodeHours hours;
    BillHours bills;
    record(hours, {begin + 3600.0, 3600.0, rates});
    record(bills, {begin + 1800.0, 1800.0, rates});
    const NodeHour& hour = hours.begin()->second;
    CHECK(bill_of(hour, bills).at(chat) == Charge{1.0, 2.0});
    CHECK(bill_of(hour, bills).at({"", GpuPart::models}) == Charge{3.0, 6.0});
    CHECK(bill_of(hour, {}).size() == gpu_part_names.size());

    record(bills, {begin + 3600.0, 3600.0, rates});
    Bill whole = *rates.bill;
    whole[{"", GpuPart::idle}] = {7.0, 14.0};
    CHECK(bill_of(hour, bills) == whole);
    bills.begin()->second.bill[chat] = {2.5, 5.0};
    CHECK(bill_of(hour, bills) == whole);
}

TEST_CASE("bill: a full record gives up its models, and then its smallest lines") {
    BillHour hour{hour_of(begin), begin + 1.0};
    const auto stored = [&hour] { return decode_bill_hour(encode_bill_hour(hour)).value().bill; };
    hour.bill = {{{"a"}, {1.0, 2.0}}, {{"a", GpuPart::spare, "a_chat"}, {3.0, 6.0}}};
    CHECK(stored() == hour.bill);
    for (int i = 0; i < 300; ++i)
        hour.bill[{"a", GpuPart::spare, "a_model-" + std::to_string(i)}] = {1.0, 2.0};
    Charge sum;
    for (const auto& [payer, charge] : stored()) sum.add(charge);
    CHECK(sum == Charge{304.0, 608.0});
    CHECK(stored().contains({"a", GpuPart::spare, "a_chat"}));

    for (int i = 1; i <= 300; ++i) hour.bill[{"team-" + std::to_string(i), GpuPart::other}] = {1.0 * i, 0.0};
    CHECK(stored().contains({"team-300", GpuPart::other}));
    CHECK_FALSE(stored().contains({"team-1", GpuPart::other}));

    std::string bytes = encode_bill_hour(hour);
    bytes[3000] ^= 1;
    CHECK(decode_bill_hour(bytes).error() == wire::NoRecord::damaged);
}

TEST_CASE("node hours: the records read back, and damage is noticed") {
    NodeHours hours;
    record(hours, {begin + 1800.0, 1800.0, two_nodes});
    std::string bytes = encode_node_hour(hours.begin()->second);
    CHECK(decode_node_hour(bytes).value().totals.gpu_s == sum_of(hours).gpu_s);
    bytes[40] ^= 1;
    CHECK(decode_node_hour(bytes).error() == wire::NoRecord::damaged);

    const std::string longest(NamespaceRecord::most_bytes, 'n');
    CHECK(decode_namespace(encode_namespace({0, begin, longest})).value().name == longest);
}

}  // namespace dynaplan::ledger::node_hours_test
