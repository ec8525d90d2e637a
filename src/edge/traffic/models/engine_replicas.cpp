#include "traffic/models/engine_replicas.hpp"

#include <algorithm>
#include <cmath>

#include "wire/base/json_nearest.hpp"

namespace dynaplan::traffic {

namespace {

bool share_a_rank(const HistoryPage& a, const HistoryPage& b) {
    return std::ranges::any_of(a.ranks, [&](const std::string& rank) { return b.ranks.contains(rank); });
}

// Copies are scraped at other moments, so their rates differ a little.
bool have_equal_loads(const HistoryPage& a, const HistoryPage& b) {
    constexpr double tolerance = 0.05;
    double difference = 0.0;
    double sum = 0.0;
    for (const std::size_t point : common_points(a, b)) {
        difference += std::abs(a.rates.at(point) - b.rates.at(point));
        sum += std::max(a.rates.at(point), b.rates.at(point));
    }
    return difference <= tolerance * sum;
}

std::string host_of(const std::string& address) { return address.substr(0, address.rfind(':')); }

// The hosts on which several ports have the same rank.
std::set<std::string> hosts_with_several_servers(const std::vector<HistoryPage>& pages) {
    std::map<std::pair<std::string, std::string>, std::string> addresses;  // by host and rank
    std::set<std::string> hosts;
    for (const HistoryPage& page : pages) {
        const std::string address = find_label(page.labels, LabelMeaning::address).value;
        for (const std::string& rank : page.ranks) {
            if (addresses.try_emplace({host_of(address), rank}, address).first->second != address)
                hosts.insert(host_of(address));
        }
    }
    return hosts;
}

// Its pod, or else its address. The ports of a host are one server if each has ranks of its own.
NamedLabel first_identity(const HistoryPage& page, const std::set<std::string>& shared_hosts) {
    if (!page.pod.empty()) return {find_label(page.labels, LabelMeaning::pod).name, page.pod};
    NamedLabel address = find_label(page.labels, LabelMeaning::address);
    if (!shared_hosts.contains(host_of(address.value))) address.value = host_of(address.value);
    return address;
}

// Pages with one identity that report the same rank at the same time are copies, or engines that only another
// label tells apart. Returns that label, or nothing for copies.
std::string label_within(const std::vector<HistoryPage*>& same, HistoryModel& fleet) {
    constexpr std::size_t usual_copies = 2;
    std::vector<HistoryPage> clashing;
    bool equal = true;
    for (const HistoryPage* page : same) {
        bool clashes = false;
        for (const HistoryPage* other : same) {
            if (other == page || !share_a_rank(*page, *other) || common_points(*page, *other).empty())
                continue;
            clashes = true;
            equal = equal && have_equal_loads(*page, *other);
        }
        if (clashes) clashing.push_back({page->labels});
    }
    std::string best;
    std::size_t most = 1;
    for (const std::string& name : label_names(clashing)) {
        // A label that only one job adds tells nothing about engines.
        const bool on_all =
            std::ranges::all_of(clashing, [&](const HistoryPage& p) { return p.labels.contains(name); });
        const std::size_t values = count_values(clashing, name);
        const bool is_of_copies =
            equal && meaning_of(name) != LabelMeaning::other && (name != "replica" || values <= usual_copies);
        if (!on_all || is_of_copies || values <= most) continue;
        best = name;
        most = values;
    }
    if (most > usual_copies || (!equal && !best.empty())) return best;
    fleet.has_copies = fleet.has_copies || !clashing.empty();
    if (best.empty()) return {};
    const std::string warning =
        "series that differ in the label " + wire::in_quotes(best) +
        " have equal loads, and count once; if they are replicas, set --replica-label";
    if (std::ranges::count(fleet.warnings, warning) == 0) fleet.warnings.push_back(warning);
    return {};
}

std::size_t number_for(std::map<std::string, std::size_t>& numbers, const std::string& key) {
    return numbers.try_emplace(key, numbers.size()).first->second;
}

}  // namespace

bool covers_step(const HistoryPage& page, std::size_t point) {
    return page.rates.contains(point - 1) && page.rates.contains(point + 1);
}

std::vector<std::size_t> common_points(const HistoryPage& a, const HistoryPage& b) {
    constexpr std::size_t few_points = 2;
    const bool are_short = std::max(a.rates.size(), b.rates.size()) <= few_points;
    std::vector<std::size_t> points;
    for (const auto& [point, rate] : a.rates) {
        if (b.rates.contains(point) && (are_short || (covers_step(a, point) && covers_step(b, point))))
            points.push_back(point);
    }
    return points;
}

std::set<std::string> label_names(std::span<const HistoryPage> pages) {
    std::set<std::string> names;
    for (const HistoryPage& page : pages) {
        for (const auto& [name, value] : page.labels) names.insert(name);
    }
    return names;
}

std::size_t count_values(std::span<const HistoryPage> pages, const std::string& label) {
    std::set<std::string_view> values;
    for (const HistoryPage& page : pages) values.insert(wire::label(page.labels, label));
    return values.size();
}

void find_replicas(HistoryModel& fleet, const std::string& replica_label) {
    const bool is_stated = !replica_label.empty() && label_names(fleet.pages).contains(replica_label);
    if (!replica_label.empty() && !is_stated)
        fleet.warnings.push_back("its series have no label " + wire::in_quotes(replica_label) +
                                 "; correct --replica-label");
    const auto stated_value = [&](const HistoryPage& page) {
        return is_stated ? std::string{wire::label(page.labels, replica_label)} : std::string{};
    };
    const std::set<std::string> shared_hosts = hosts_with_several_servers(fleet.pages);
    std::map<std::string, std::vector<HistoryPage*>> alike;
    for (HistoryPage& page : fleet.pages) {
        const NamedLabel identity = first_identity(page, shared_hosts);
        if (fleet.replica_label.empty()) fleet.replica_label = identity.name;
        alike[std::string{to_string(page.role)} + identity.value + '\n' + stated_value(page)].push_back(
            &page);
    }
    std::map<std::string, std::size_t> servers;
    std::map<std::string, std::size_t> replicas;
    for (const auto& [identity, same] : alike) {
        const std::string label = label_within(same, fleet);
        if (!label.empty()) fleet.replica_label = label;
        for (HistoryPage* page : same) {
            const std::string server = identity + '\n' + std::string{wire::label(page->labels, label)};
            page->server = number_for(servers, server);
            page->replica =
                number_for(replicas, stated_value(*page).empty()
                                         ? server
                                         : std::string{to_string(page->role)} + stated_value(*page));
        }
    }
    fleet.replicas = replicas.size();
    if (is_stated) fleet.replica_label = replica_label;
}

}  // namespace dynaplan::traffic
