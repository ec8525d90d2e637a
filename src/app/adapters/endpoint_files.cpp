#include "app/adapters/endpoint_files.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include "app/adapters/scrape_parts.hpp"
#include "app/adapters/source_parts.hpp"
#include "app/adapters/watched_file.hpp"
#include "app/config/target_file.hpp"
#include "core/plural.hpp"

namespace dynaplan::app {
namespace {

constexpr std::chrono::milliseconds address_review_interval{500};
// A scheduler cannot change the file and start or stop the engine at the same moment.
constexpr std::chrono::seconds address_patience{5};

void add_address_remark(std::vector<std::string>& remarks, const std::vector<std::string>& urls,
                        std::string_view before, std::string_view after) {
    constexpr std::size_t named_most = 3;
    if (urls.empty()) return;
    const auto named = std::span{urls}.first(std::min(urls.size(), named_most));
    const std::string rest =
        urls.size() > named_most ? fmt::format(" and {} more", urls.size() - named_most) : "";
    remarks.push_back(fmt::format("{} {}{}; {}", before, fmt::join(named, ", "), rest, after));
}

}  // namespace

bool has_endpoint_files(const AppConfig& config) {
    return std::ranges::any_of(config.bus.endpoints,
                               [](const BusEndpoint& entry) { return entry.file.has_value(); });
}

Result<std::vector<port::Channel>> file_channels(const AppConfig& config, const BusEndpoint& entry,
                                                 const Result<std::string>& content,
                                                 const std::string& previous) {
    const std::string path = entry.file.value_or("");
    const auto lines = file_lines(path, content, previous, "tcp");
    if (!lines) return tl::unexpected{lines.error()};
    const Mode mode = config.planner.mode;
    std::vector<port::Channel> channels;
    for (const TargetLine& line : *lines) {
        const std::optional<Role> role = line.role ? line.role : entry.role;
        std::string problem = discovery_tells_roles(config) ? "" : role_problem(role, mode);
        if (const auto valid = check_bus_url(line.url); !valid) problem = valid.error().message;
        if (!problem.empty()) return failure(fmt::format("{}:{}: {}", path, line.line, problem));
        channels.push_back({line.url, line.url, role_of(role, mode), line.worker_id.value_or("")});
    }
    return channels;
}

EndpointFiles::EndpointFiles(boost::asio::io_context& io, const AppConfig& config,
                             port::ChannelSink& channels, bus::LinkTable& links)
    : config_{config}, channels_{channels}, links_{links}, ticker_{io, address_review_interval, [this] {
                                                                       review();
                                                                   }} {
    for (const BusEndpoint& entry : config.bus.endpoints) {
        if (entry.file) files_.push_back({entry});
    }
    for (File& file : files_) {
        watches_.push_back(
            watch_file(io, file.entry.file.value_or(""),
                       [this, &file](const Result<std::string>& content) { take(file, content); }));
    }
    review();
}

void EndpointFiles::take(File& file, const Result<std::string>& content) {
    auto listed = file_channels(config_, file.entry, content, file.content);
    if (!listed) {
        file.error = listed.error().message;
        spdlog::warn("bus: {}; {}", file.error,
                     file.content.empty() ? "waiting for a valid list" : "keeping the previous endpoints");
        return review();
    }
    spdlog::info("bus: {} lists {}", file.entry.file.value_or(""), pluralized(listed->size(), "endpoint"));
    file.channels = std::move(*listed);
    file.content = *content;
    file.error.clear();
    connect_listed();
    review();
}

// Of entries with one address, the first one wins.
void EndpointFiles::connect_listed() {
    std::set<std::string> seen;
    for (const BusEndpoint& entry : config_.bus.endpoints) seen.insert(entry.url);
    for (auto& [url, address] : addresses_) address.listed = false;
    for (File& file : files_) {
        for (const port::Channel& channel : file.channels) {
            if (!seen.insert(channel.url).second) continue;
            const Address added{.awaited = !file.has_listed, .agreed_at = Clock::now()};
            addresses_.try_emplace(channel.url, added).first->second.listed = true;
            channels_.channel_added(channel);
        }
        file.has_listed = file.has_listed || !file.channels.empty();
    }
}

void EndpointFiles::review() {
    std::erase_if(addresses_, [this](const auto& entry) {
        if (entry.second.listed || links_.is_up(entry.first)) return false;
        channels_.channel_removed(entry.first);
        return true;
    });
    bool partial = std::ranges::any_of(
        files_, [](const File& file) { return file.content.empty() || !file.error.empty(); });
    const Clock::time_point now = Clock::now();
    std::vector<std::string> awaited;
    std::vector<std::string> silent;
    std::vector<std::string> unlisted;
    for (auto& [url, address] : addresses_) {
        const bool up = links_.is_up(url);
        address.awaited = address.awaited && !up;
        partial = partial || address.awaited;
        if (up && address.listed) address.agreed_at = now;
        if (now - address.agreed_at < address_patience) continue;
        if (up) {
            unlisted.push_back(url);
        } else {
            (address.awaited ? awaited : silent).push_back(url);
        }
    }
    std::vector<std::string> remarks;
    add_address_remark(remarks, awaited, "nothing has answered at",
                       "the load there is unknown, and scale-down is blocked. Start the engine, or correct "
                       "the endpoint file");
    add_address_remark(remarks, silent, "nothing answers at",
                       "unless the engine is starting, correct the endpoint file");
    add_address_remark(remarks, unlisted, "no endpoint file lists",
                       "an engine that still runs there counts until you stop it");
    if (!partial && links_.is_unused())
        remarks.emplace_back(
            "no endpoint file lists an engine, so the count is unknown and no replica is ordered; start the "
            "first one, or send an inventory");
    for (const std::string& remark : remarks) {
        if (std::ranges::count(remarks_, remark) == 0) spdlog::warn("bus: {}", remark);
    }
    remarks_ = std::move(remarks);
    links_.set_partial(partial);
}

void EndpointFiles::describe(runtime::DiscoveryView& view) const {
    view.remarks.insert(view.remarks.end(), remarks_.begin(), remarks_.end());
    for (const File& file : files_) {
        view.stale = view.stale || file.content.empty() || !file.error.empty();
        if (view.reason.empty()) view.reason = file.error;
    }
}

}  // namespace dynaplan::app
