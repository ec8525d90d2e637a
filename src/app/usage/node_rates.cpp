#include "app/usage/node_rates.hpp"

#include <memory>
#include <utility>
#include <vector>

#include "cluster/node_report.hpp"

namespace dynaplan::app {

namespace {

// Looks the price of each GPU type up once, because a cluster has many nodes and few types.
class NodePrices {
public:
    explicit NodePrices(const PriceConfig& config) : config_{config} {}

    std::optional<double> of_a_gpu_on(const cluster::SurveyedNode& node) {
        const auto [price, is_new] =
            known_.try_emplace(node.entry != nullptr ? node.entry->facts.gpu_type : "");
        if (is_new) price->second = gpu_price_of(config_, price->first);
        return price->second;
    }

private:
    const PriceConfig& config_;
    std::map<std::string, std::optional<double>> known_;
};

// The position of the workload of each pod of a model. A survey has those pods first, by workload.
std::vector<std::size_t> workloads_of_pods(const cluster::NodeSurvey& survey) {
    std::vector<std::size_t> positions;
    for (std::size_t w = 0; w < survey.workloads().size(); ++w)
        positions.insert(positions.end(), survey.workloads()[w].pods.size(), w);
    return positions;
}

double units_of(const cluster::NodeSurvey& survey, std::size_t pod) {
    return static_cast<double>(survey.facts().pods[pod].gpus.count());
}

ledger::Bill present_bill(const cluster::NodeSurvey& survey, NodePrices* prices) {
    const std::vector<std::size_t> workloads = workloads_of_pods(survey);
    const auto payer_of = [&](std::size_t i) -> ledger::Payer {
        const cluster::SurveyedPod& pod = survey.pods()[i];
        if (pod.use == cluster::GpuUse::other) return {std::string{pod.owner}, ledger::GpuPart::other};
        std::string name_space{survey.workloads()[workloads.at(i)].name_space};
        if (pod.use == cluster::GpuUse::model) return {std::move(name_space), ledger::GpuPart::models};
        return {std::move(name_space), ledger::GpuPart::spare, std::string{pod.owner}};
    };
    ledger::Bill bill;
    for (const cluster::SurveyedNode& node : survey.nodes()) {
        const ledger::Charge gpu{1.0, prices != nullptr ? prices->of_a_gpu_on(node).value_or(0.0) : 0.0};
        const double share = cluster::gpu_share_of(survey, node);
        for (const std::size_t i : node.pods) {
            if (units_of(survey, i) > 0.0) bill[payer_of(i)].add(gpu, share * units_of(survey, i));
        }
    }
    return bill;
}

}  // namespace

ledger::NodeRates node_rates_of(const cluster::NodeSurvey& survey, const PriceConfig& config) {
    ledger::NodeRates rates;
    if (survey.knows_cluster()) rates = {.paid_nodes = 0.0, .cost_per_hour = ledger::GpuParts{}};
    NodePrices prices{config};
    for (const cluster::SurveyedNode& node : survey.nodes()) {
        rates.model_nodes += cluster::holds_models(survey, node) ? 1.0 : 0.0;
        if (!rates.paid_nodes) continue;
        *rates.paid_nodes += 1.0;
        const std::optional<double> price = prices.of_a_gpu_on(node);
        if (!price) rates.cost_per_hour.reset();
        const auto [models, spare, other, idle] = cluster::gpus_of(survey, node);
        const ledger::GpuParts parts{models, spare, other, idle};
        for (std::size_t i = 0; i < parts.size(); ++i) {
            rates.gpus.at(i) += parts.at(i);
            if (rates.cost_per_hour) rates.cost_per_hour->at(i) += parts.at(i) * price.value_or(0.0);
        }
    }
    if (rates.paid_nodes)
        rates.bill = std::make_shared<const ledger::Bill>(
            present_bill(survey, rates.cost_per_hour ? &prices : nullptr));
    return rates;
}

GpusByWorkload workload_gpus_of(const cluster::NodeSurvey& survey, const PriceConfig& config,
                                const GpusByWorkload& before) {
    struct Sum {
        double units = 0.0;
        ledger::Charge installed{};
        bool is_priced = true;
    };
    std::vector<Sum> sums(survey.workloads().size());
    const std::vector<std::size_t> workloads = workloads_of_pods(survey);
    NodePrices prices{config};
    for (const cluster::SurveyedNode& node : survey.nodes()) {
        if (node.entry == nullptr) continue;
        const std::optional<double> price = prices.of_a_gpu_on(node);
        const double share = cluster::gpu_share_of(survey, node);
        for (const std::size_t i : node.pods) {
            if (survey.pods()[i].use != cluster::GpuUse::model) continue;
            Sum& sum = sums[workloads.at(i)];
            sum.units += units_of(survey, i);
            sum.installed.add({1.0, price.value_or(0.0)}, share * units_of(survey, i));
            sum.is_priced = sum.is_priced && price;
        }
    }
    GpusByWorkload all;
    for (std::size_t w = 0; w < sums.size(); ++w) {
        const cluster::SurveyedWorkload& workload = survey.workloads()[w];
        const WorkloadKey key{workload.model, workload.role, workload.pool};
        const auto& [units, installed, is_priced] = sums[w];
        if (units > 0.0) {
            all[key] = {installed.gpus / units,
                        is_priced ? std::optional{installed.cost / installed.gpus} : std::nullopt};
        } else if (const auto known = before.find(key); known != before.end()) {
            all[key].share = known->second.share;
        }
    }
    return all;
}

}  // namespace dynaplan::app
