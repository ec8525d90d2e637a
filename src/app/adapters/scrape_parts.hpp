// Builds scrape targets from the configuration and from target files, and checks them without connecting.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/config/config_app.hpp"
#include "app/config/target_file.hpp"
#include "port/scrape_targets.hpp"
#include "traffic/scrape_loop.hpp"

namespace dynaplan::app {

// For an entry with a url.
Result<port::ScrapeTarget> fixed_target(const ScrapeEntry&);
// `previous` is the last content that was accepted. Errors name the path and the line.
Result<std::vector<TargetLine>> file_lines(const std::string& path, const Result<std::string>& content,
                                           const std::string& previous, std::string_view scheme);
Result<std::vector<port::ScrapeTarget>> file_targets(const std::string& path,
                                                     const Result<std::string>& content,
                                                     const std::string& previous = {});

// Problems that apply on every host.
std::vector<std::string> scrape_problems(const AppConfig&);

// The settings that the sections `scrape` and `gateway` have in common.
struct ScrapeCredentials {
    std::string section;
    std::optional<std::string> tls_ca;
    std::optional<std::string> token_file;
    std::string authority_setting{};  // the name of tls_ca, for errors of connections
};
// Loads both files. Returns the token, which is empty without a file.
Result<std::string> load_credentials(const ScrapeCredentials&);
// Options with these credentials. Their token follows its file.
Result<traffic::ScrapeLoopOptions> scrape_options(boost::asio::io_context&, const ScrapeCredentials&);

}  // namespace dynaplan::app
