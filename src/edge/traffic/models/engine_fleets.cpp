#include "traffic/models/engine_fleets.hpp"

#include <algorithm>
#include <cctype>
#include <tuple>

#include "traffic/models/engine_replicas.hpp"
#include "traffic/series_selector.hpp"

namespace dynaplan::traffic {

namespace {

constexpr double uneven_share = 0.15;  // of the requests are not where a load balancer would send them

std::string model_of(const HistoryPage& page) { return std::string{wire::label(page.labels, "model_name")}; }

// One job may lack the labels that another job gives to the same address.
void find_places(std::vector<HistoryPage>& pages) {
    std::multimap<std::pair<std::string, std::string>, const HistoryPage*> by_address;
    const auto address_of = [](const HistoryPage& page) {
        return std::pair{model_of(page), find_label(page.labels, LabelMeaning::address).value};
    };
    for (HistoryPage& page : pages) {
        page.cluster = find_label(page.labels, LabelMeaning::cluster).value;
        page.name_space = find_label(page.labels, LabelMeaning::name_space).value;
        page.pod = find_label(page.labels, LabelMeaning::pod).value;
        if (!address_of(page).second.empty()) by_address.emplace(address_of(page), &page);
    }
    for (HistoryPage& page : pages) {
        for (auto [at, end] = by_address.equal_range(address_of(page)); at != end; ++at) {
            const HistoryPage& twin = *at->second;
            if (std::ranges::none_of(page.rates,
                                     [&](const auto& own) { return twin.rates.contains(own.first); }))
                continue;
            for (const auto place : {&HistoryPage::cluster, &HistoryPage::name_space, &HistoryPage::pod}) {
                if ((page.*place).empty()) page.*place = twin.*place;
            }
        }
    }
}

// A prefill engine generates one token for each request. If all do, they serve embeddings or a classifier.
bool find_roles(std::vector<HistoryPage>& pages) {
    constexpr double most_prefill_tokens = 1.5;
    constexpr double least_prefill_share = 0.1;  // of the requests; health checks also take one token
    PerRole<double> requests;
    for (HistoryPage& page : pages) {
        double own = 0.0;
        for (const auto& [point, rate] : page.rates) own += rate;
        const std::string_view type = wire::label(page.labels, "engine_type");
        const bool prefills =
            type.empty() ? page.output_tokens < most_prefill_tokens * own : type == "prefill";
        page.role = prefills ? Role::prefill : Role::decode;
        requests[page.role] += own;
    }
    if (std::min(requests.prefill, requests.decode) >
        least_prefill_share * (requests.prefill + requests.decode))
        return true;
    for (HistoryPage& page : pages) page.role = Role::decode;
    return false;
}

// The share of the requests that would have to move between the groups for all engines to have the same load.
template <class GroupOf>
double unevenness(const std::vector<HistoryPage>& pages, const GroupOf& group_of) {
    struct Sum {
        double rate = 0.0;
        double ranks = 0.0;
    };
    std::map<std::size_t, std::map<std::string, Sum>> points;
    for (const HistoryPage& page : pages) {
        if (page.role != Role::decode) continue;
        const std::string group = group_of(page);
        for (const auto& [point, rate] : page.rates) {
            if (!covers_step(page, point)) continue;
            Sum& sum = points[point][group];
            sum = {sum.rate + rate, sum.ranks + static_cast<double>(page.ranks.size())};
        }
    }
    double requests = 0.0;
    double misplaced = 0.0;
    for (const auto& [point, groups] : points) {
        Sum all;
        for (const auto& [group, sum] : groups) all = {all.rate + sum.rate, all.ranks + sum.ranks};
        for (const auto& [group, sum] : groups)
            misplaced += std::max(0.0, sum.rate - all.rate * sum.ranks / all.ranks);
        requests += all.rate;
    }
    return requests > 0.0 ? misplaced / requests : 0.0;
}

// Whether each value of the label has several engines that decode.
bool forms_groups(const std::vector<HistoryPage>& pages, const std::string& name) {
    std::map<std::string_view, std::set<std::string>> engines;
    for (const HistoryPage& page : pages) {
        auto& own = engines[wire::label(page.labels, name)];
        if (page.role == Role::decode)
            own.insert(page.pod.empty() ? find_label(page.labels, LabelMeaning::address).value : page.pod);
    }
    return engines.size() > 1 &&
           std::ranges::all_of(engines, [](const auto& group) { return group.second.size() > 1; });
}

// The label whose groups have loads of their own, such as a region. Empty if there is none.
std::string dividing_label(const std::vector<HistoryPage>& pages) {
    std::string best;
    double most = uneven_share;
    for (const std::string& name : label_names(pages)) {
        if (!forms_groups(pages, name)) continue;
        const double own = unevenness(
            pages, [&](const HistoryPage& page) { return std::string{wire::label(page.labels, name)}; });
        // A label that divides the same groups further, such as the node, is hardly more uneven.
        constexpr double clear_factor = 1.1;
        const auto values = [&](const std::string& label) { return count_values(pages, label); };
        if (best.empty()
                ? own > most
                : own > clear_factor * most || (clear_factor * own > most && values(name) < values(best))) {
            best = name;
            most = own;
        }
    }
    return best;
}

void choose_matchers(HistoryModel& fleet, const std::vector<HistoryPage>& all) {
    wire::MetricLabels common{{"model_name", fleet.name}};
    for (const auto& label : fleet.pages.front().labels) {
        const LabelMeaning meaning = meaning_of(label.first);
        const bool is_place = meaning == LabelMeaning::cluster || meaning == LabelMeaning::name_space;
        if ((is_place || label.first == fleet.group.name) && count_values(fleet.pages, label.first) == 1)
            common.insert(label);
    }
    for (const auto& [name, value] : common) {
        // Only servers that have such names accept them in quotes.
        const bool is_plain =
            std::ranges::all_of(name, [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; });
        fleet.matchers.append(fleet.matchers.empty() ? "" : ",")
            .append(is_plain ? name : promql_quoted(name));
        fleet.matchers.append("=").append(promql_quoted(value));
    }
    fleet.selects_only = std::ssize(fleet.pages) == std::ranges::count_if(all, [&](const HistoryPage& page) {
                             return std::ranges::all_of(common, [&](const auto& label) {
                                 return wire::label(page.labels, label.first) == label.second;
                             });
                         });
}

void check_fleet(HistoryModel& fleet) {
    if (unevenness(fleet.pages, [](const HistoryPage& page) { return std::to_string(page.replica); }) >
        uneven_share)
        fleet.warnings.emplace_back(
            "its replicas had very different loads; if they are separate fleets, choose one with --selector");
    std::set<char> engines;  // by the first letter of their metrics
    for (const HistoryPage& page : fleet.pages) engines.insert(page.counters.begin()->front());
    if (engines.size() > 1)
        fleet.warnings.emplace_back(
            "vLLM and SGLang served it, and count as equally fast; choose one with --selector");
}

// Only users of a pod that overlap in time share it.
void share_pods(std::vector<HistoryModel>& fleets) {
    using User = std::pair<HistoryModel*, HistoryPage*>;
    std::map<std::tuple<std::string, std::string, std::string, std::string>, std::vector<User>> pods;
    for (HistoryModel& fleet : fleets) {
        for (HistoryPage& page : fleet.pages) {
            if (!page.pod.empty())
                pods[{page.cluster, page.name_space, fleet.group.value, page.pod}].emplace_back(&fleet,
                                                                                                &page);
        }
    }
    std::set<HistoryModel*> sharing;
    for (const auto& [pod, users] : pods) {
        for (const auto& [fleet, page] : users) {
            std::set<std::pair<HistoryModel*, std::size_t>> replicas{{fleet, page->replica}};
            for (const auto& [other_fleet, other] : users) {
                if (!common_points(*page, *other).empty()) replicas.emplace(other_fleet, other->replica);
            }
            page->pod_share = 1.0 / static_cast<double>(replicas.size());
            if (replicas.begin()->first != replicas.rbegin()->first) sharing.insert(fleet);
        }
    }
    for (HistoryModel* fleet : sharing)
        fleet->warnings.emplace_back(
            "its pods also serve other models; each gets an equal share of the GPUs, but none can be scaled "
            "alone");
}

}  // namespace

std::vector<HistoryModel> find_fleets(std::vector<HistoryPage> pages, const std::string& replica_label) {
    find_places(pages);
    std::map<std::tuple<std::string, std::string, std::string>, std::vector<HistoryPage>> places;
    for (const HistoryPage& page : pages)
        places[{model_of(page), page.name_space, page.cluster}].push_back(page);
    std::vector<HistoryModel> fleets;
    for (auto& [place, own] : places) {
        find_roles(own);
        const std::string label = dividing_label(own);
        std::map<std::string, std::vector<HistoryPage>> groups;
        for (HistoryPage& page : own)
            groups[std::string{wire::label(page.labels, label)}].push_back(std::move(page));
        for (auto& [value, members] : groups) {
            HistoryModel fleet{std::get<0>(place),
                               std::get<1>(place),
                               std::get<2>(place),
                               {label, value},
                               std::move(members)};
            fleet.has_prefill_role = find_roles(fleet.pages);
            find_replicas(fleet, replica_label);
            choose_matchers(fleet, pages);
            check_fleet(fleet);
            fleets.push_back(std::move(fleet));
        }
    }
    share_pods(fleets);
    return fleets;
}

}  // namespace dynaplan::traffic
