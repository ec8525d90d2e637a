#include <cmath>

#include "cluster/node_report.hpp"
#include "fuzz/targets.hpp"
#include "ledger/namespace_record.hpp"
#include "ledger/node_hours.hpp"
#include "wire/kube/admission.hpp"

namespace dynaplan::fuzz {

std::string try_gpu_node(std::string_view bytes) {
    const std::string_view first = bytes.substr(0, bytes.find('\n'));
    const std::optional<wire::GpuNode> node = wire::parse_gpu_node(first);
    if (node && (node->gpus <= Gpus{0} || node->allocatable < Gpus{0})) return "an impossible count of GPUs";
    if (wire::preempting_priority(first) >= 1'000'000'000) return "a class of the system preempts";
    static_cast<void>(wire::limits_gpus(first));
    cluster::ClusterTable table;
    table.set_node("n1", node, {});
    table.set_pod("team/pod", wire::parse_pod(bytes.substr(first.size())), {});
    const cluster::NodeSurvey survey{{}, &table, at_seconds(2e9)};
    if (survey.nodes().size() != (node ? 1U : 0U)) return "a node that is not in the table";
    for (const cluster::SurveyedNode& one : survey.nodes()) {
        const cluster::NodeGpus gpus = cluster::gpus_of(survey, one);
        if (!(gpus.idle >= 0.0 && gpus.other >= 0.0 && gpus.models == 0.0)) return "impossible parts";
    }
    return cluster::node_notes(survey, at_seconds(2e9)).size() > 2 ? "too many notes" : "";
}

std::string try_node_records(std::string_view bytes) {
    static_cast<void>(ledger::decode_node_hour(bytes));
    static_cast<void>(ledger::decode_namespace(bytes));
    constexpr std::size_t bill_bytes = ledger::BillHour::record_bytes;
    const std::string_view lines = bytes.substr(0, bill_bytes - sizeof(std::uint32_t));
    if (const auto bill = ledger::decode_bill_hour(wire::seal_ring_record(std::string{lines}, bill_bytes))) {
        const auto read = ledger::decode_bill_hour(ledger::encode_bill_hour(*bill));
        if (!read || read->bill != bill->bill) return "the bill does not read back";
    }
    const std::string sealed = wire::seal_ring_record(std::string{bytes.substr(0, wire::ring_checked_bytes)});
    if (const auto record = ledger::decode_namespace(sealed)) {
        const auto read = ledger::decode_namespace(ledger::encode_namespace(*record));
        if (!read || read->name != record->name) return "the namespace does not read back";
    }
    const auto hour = ledger::decode_node_hour(sealed);
    if (!hour) return "";
    ledger::NodeHours hours{{hour->index, *hour}};
    ledger::record(hours, {hour->counted_until + 1.0, 1.0, {1.0, 1.0}});
    if (!std::isfinite(hours.at(hour->index).totals.paid_node_s)) return "a sum is out of range";
    const std::string written = ledger::encode_node_hour(*hour);
    return ledger::decode_node_hour(written).map(ledger::encode_node_hour) == written ? ""
                                                                                      : "does not read back";
}

}  // namespace dynaplan::fuzz
