// What a scheduler sends is refused in one line, or gives counts of the model's own roles.
#include <string>
#include <vector>

#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "runtime/api/api_input.hpp"

namespace dynaplan::fuzz {
namespace {

std::string wrong_count_in(const std::vector<InventoryRead>& reads, Mode mode) {
    for (const InventoryRead& read : reads) {
        if (!has_role(mode, read.role)) return "a count for a role that the model lacks";
        if (read.expected.value_or(Replicas{0}) < Replicas{0}) return "a negative count";
    }
    return "";
}

std::string try_failure(const std::string& body, const PlannerConfig& config) {
    const auto report = runtime::failure_report_of(body, config);
    if (!report) return one_line_problem(report.error().message);
    return (report->reason.empty() ? "" : one_line_problem(report->reason)) +
           wrong_count_in(report->reached, config.mode);
}

std::string try_inventory(const std::string& body, const PlannerConfig& config) {
    const auto reads = runtime::inventory_of(body, config);
    return reads ? wrong_count_in(*reads, config.mode) : one_line_problem(reads.error().message);
}

}  // namespace

std::string try_scheduler_input(std::string_view bytes) {
    const std::string body{bytes};
    std::string problems;
    for (const Mode mode : {Mode::agg, Mode::disagg}) {
        PlannerConfig config;
        config.mode = mode;
        problems += try_failure(body, config) + try_inventory(body, config);
    }
    return problems;
}

}  // namespace dynaplan::fuzz
