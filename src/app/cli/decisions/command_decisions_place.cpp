#include "app/cli/decisions/command_decisions_place.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <utility>
#include <vector>

#include "app/adapters/etcd_access.hpp"
#include "app/cli/decisions/command_decisions_etcd.hpp"
#include "app/cli/decisions/command_decisions_http.hpp"
#include "app/config/config_deployments.hpp"
#include "app/config/config_load.hpp"
#include "app/input/files.hpp"
#include "core/text.hpp"

namespace dynaplan::app {

namespace {

constexpr std::uint64_t token_max = 4096;  // bytes of the file, as net::Access reads it

Result<std::string> token_of(const std::string& path) {
    auto file = InputFile::open(path);
    if (!file) return failure("token file: " + file.error().message);
    const auto text = file->read_all(token_max);
    if (!text) return failure("token file: " + text.error().message);
    const std::string_view token = trim_blanks(*text);
    if (token.empty()) return failure("token file: " + path + ": contains no token");
    return std::string{token};
}

// Where a planner that listens there can be reached from its own machine.
Result<std::string> url_of(const HttpConfig& http) {
    const auto listen = host_port(http.listen);
    if (!listen) return failure("http.listen is '" + http.listen + "': no address to connect to; use --url");
    if (listen->port == 0) {
        return failure("http.listen is '" + http.listen +
                       "': the port is assigned at startup; use --url with the address that serve logs");
    }
    std::string host = listen->host;
    if (host.empty() || host == "0.0.0.0") host = "127.0.0.1";
    if (host == "::") host = "::1";
    if (host.find(':') != std::string::npos) host = '[' + host + ']';
    return "http://" + host + ':' + std::to_string(listen->port);
}

// Without a file the environment tells who we are in etcd, as it tells the existing clients.
Environment etcd_environment() {
    return [all = process_environment()](std::string_view name) {
        return name.starts_with("ETCD_") || name == "DYN_NAMESPACE" ? all(name) : std::nullopt;
    };
}

Result<AppConfig> config_of(const PlaceOptions& options) {
    if (!options.config && !options.etcd) return AppConfig{};
    ConfigRequest request;
    request.config = options.config;
    request.deployment = options.deployment;
    request.environment = options.config ? process_environment() : etcd_environment();
    LoadedConfig loaded = load_config(request);
    if (!loaded.ok()) return failure(fmt::format("{}", fmt::join(loaded.problems, "\n")));
    return std::move(loaded.config);
}

Result<HttpPlace> http_place_of(const PlaceOptions& options, const HttpConfig& http) {
    HttpPlace place;
    if (options.url) {
        place.url = *options.url;
    } else {
        const auto url = url_of(http);
        if (!url) return tl::unexpected{url.error()};
        place.url = *url;
    }
    if (options.deployment) place = deployment_place(place, *options.deployment);
    const auto token_file = options.token_file ? options.token_file : http.token_file;
    if (token_file) {
        const auto token = token_of(*token_file);
        if (!token) return tl::unexpected{token.error()};
        place.token = [file = *token_file, last = *token]() mutable {
            if (auto now = token_of(file)) last = std::move(*now);  // else it is just being replaced
            return last;
        };
    }
    return place;
}

}  // namespace

Result<HttpPlace> planner_place(const PlaceOptions& options) {
    const auto config = config_of(options);
    if (!config) return tl::unexpected{config.error()};
    return http_place_of(options, config->http);
}

Result<HttpPlace> process_place(PlaceOptions options) {
    options.deployment.reset();
    if (!options.config) return http_place_of(options, HttpConfig{});
    // A broken entry must not keep an operator from the others.
    ConfigRequest request;
    request.config = options.config;
    request.environment = process_environment();
    const LoadedDeployments loaded = load_deployments(request);
    if (loaded.ok()) return http_place_of(options, loaded.first().config.http);
    const auto valid = std::ranges::find_if(loaded.list, &LoadedConfig::ok);
    if (valid == loaded.list.end()) return failure(fmt::format("{}", fmt::join(loaded.problems, "\n")));
    return http_place_of(options, valid->config.http);
}

Result<std::unique_ptr<DecisionSource>> open_source(boost::asio::io_context& loop,
                                                    const PlaceOptions& options) {
    const auto config = config_of(options);
    if (!config) return tl::unexpected{config.error()};
    if (options.etcd) {
        net::EtcdOptions etcd = etcd_options(*config);
        etcd.endpoints.clear();
        std::istringstream list{*options.etcd};
        for (std::string part; std::getline(list, part, ',');)
            if (!part.empty()) etcd.endpoints.push_back(part);
        if (etcd.endpoints.empty())
            return failure("--etcd: an address is required, for example http://127.0.0.1:2379");
        auto client = net::EtcdClient::create(loop, std::move(etcd));
        if (!client) return failure("--etcd: " + client.error().message);
        return etcd_source(loop, std::move(*client),
                           options.name_space.value_or(config->deployment.dynamo_namespace));
    }
    const auto place = http_place_of(options, config->http);
    if (!place) return tl::unexpected{place.error()};
    return open_http_source(loop, *place);
}

}  // namespace dynaplan::app
