#include "app/adapters/scrape_parts.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <spdlog/spdlog.h>

#include "app/adapters/jitter.hpp"
#include "app/adapters/router_workers.hpp"
#include "app/adapters/watched_file.hpp"
#include "app/config/target_file.hpp"
#include "core/text.hpp"
#include "wire/discovery/worker_list.hpp"
#include "wire/kube/endpoint_slice.hpp"

namespace dynaplan::app {
namespace {

Result<std::string> scrape_token(const Result<std::string>& file_content, const std::string& section) {
    if (!file_content) return failure(section + ".token_file: " + file_content.error().message);
    std::string token{trim_blanks(*file_content)};
    if (token.empty() || token.find_first_of("\r\n") != std::string::npos)
        return failure(section + ".token_file: the file must contain one line with the token");
    return token;
}

}  // namespace

Result<port::ScrapeTarget> fixed_target(const ScrapeEntry& entry) {
    const auto url = traffic::page_url(entry.url.value_or(""));
    if (!url) return tl::unexpected{url.error()};
    return port::ScrapeTarget{url->text(), entry.worker_id.value_or(url->at.authority()), entry.role};
}

Result<std::vector<TargetLine>> file_lines(const std::string& path, const Result<std::string>& content,
                                           const std::string& previous, std::string_view scheme) {
    if (!content) return tl::unexpected{content.error()};
    auto lines = parse_target_file(*content, scheme);
    if (!lines) return failure(path + ":" + lines.error().message);
    // A URL that was cut short is often still a valid URL.
    if (content->size() < previous.size() && previous.starts_with(*content) &&
        previous.find_first_of("\r\n", content->size() - 1) > content->size())
        return failure(path + ":" + std::to_string(std::ranges::count(*content, '\n') + 1) +
                       ": the line looks cut off; end it with a newline if it is complete");
    return lines;
}

Result<std::vector<port::ScrapeTarget>> file_targets(const std::string& path,
                                                     const Result<std::string>& content,
                                                     const std::string& previous) {
    if (content && wire::is_worker_list(*content))
        return failure(path + ": this is a router's list of workers; give its URL as {workers: URL} instead");
    const auto lines = file_lines(path, content, previous, "http");
    if (!lines) return tl::unexpected{lines.error()};
    std::vector<port::ScrapeTarget> targets;
    for (const TargetLine& line : *lines) {
        auto target = fixed_target({.url = line.url, .role = line.role, .worker_id = line.worker_id});
        if (!target) return failure(path + ":" + std::to_string(line.line) + ": " + target.error().message);
        targets.push_back(std::move(*target));
    }
    return targets;
}

std::vector<std::string> scrape_problems(const AppConfig& config) {
    std::vector<std::string> problems;
    const PlannerConfig& planner = config.planner;
    std::set<std::string> ids;
    std::set<std::string> urls;
    for (std::size_t i = 0; i < config.scrape.targets.size(); ++i) {
        const ScrapeEntry& entry = config.scrape.targets[i];
        const std::string place = entry.pool.empty() ? "scrape.targets[" + std::to_string(i) + "]: "
                                                     : "pools." + entry.pool + ".scrape.targets: ";
        if (entry.role && !has_role(planner.mode, *entry.role))
            problems.push_back(place + "mode " + std::string{to_string(planner.mode)} + " has no role " +
                               std::string{to_string(*entry.role)});
        if (const auto url = workers_url(entry.workers.value_or("")); entry.workers && !url)
            problems.push_back(place + url.error().message);
        if (const auto ports = wire::port_range(entry.port.value_or("")); !ports)
            problems.push_back(place + ports.error().message);
        if (!entry.url) continue;
        if (const auto target = fixed_target(entry); !target) {
            problems.push_back(place + target.error().message);
        } else if (!urls.insert(target->url).second) {
            problems.push_back(place + target->url + " is listed twice");
        } else if (!ids.insert(target->worker_id).second) {
            problems.push_back(place + "another target has the ID " + target->worker_id +
                               "; set a unique worker_id");
        }
    }
    return problems;
}

Result<std::string> load_credentials(const ScrapeCredentials& c) {
    if (c.tls_ca) {
        if (const auto context = net::make_tls_context({*c.tls_ca, "", ""}); !context)
            return failure(c.section + ".tls_ca: " + context.error().message);
    }
    if (!c.token_file) return std::string{};
    return scrape_token(read_watched_file(*c.token_file), c.section);
}

Result<traffic::ScrapeLoopOptions> scrape_options(boost::asio::io_context& io, const ScrapeCredentials& c) {
    auto first = load_credentials(c);
    if (!first) return tl::unexpected{first.error()};
    traffic::ScrapeLoopOptions options{.random = random_part};
    options.http.tls.certificate_authority = c.tls_ca.value_or("");
    options.http.tls.authority_setting = c.authority_setting;
    if (!c.token_file) return options;
    const auto token = std::make_shared<std::string>(std::move(*first));
    auto watch =
        watch_file(io, *c.token_file, [token, section = c.section](const Result<std::string>& content) {
            if (auto next = scrape_token(content, section)) {
                *token = std::move(*next);
            } else {
                spdlog::warn("{}; keeping the previous token", next.error().message);
            }
        });
    options.token = [token, watch = std::move(watch)] { return *token; };
    return options;
}

}  // namespace dynaplan::app
