#include "app/serve/config_copy.hpp"

#include <utility>

#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include "app/adapters/watched_file.hpp"
#include "app/input/files.hpp"

namespace dynaplan::app {

namespace {

std::optional<std::string> content_at(const std::optional<std::string>& path) {
    if (!path) return std::nullopt;
    Result<std::string> content = read_watched_file(*path);
    return content ? std::optional{std::move(*content)} : std::nullopt;
}

}  // namespace

ConfigCopy::ConfigCopy(const ConfigRequest& request, std::optional<std::string> path)
    : source_{path ? request.config : std::nullopt}, path_{std::move(path)}, content_{content_at(source_)} {}

void ConfigCopy::keep() const {
    if (!path_ || !content_ || content_at(source_) != content_ || content_at(path_) == content_) return;
    constexpr unsigned mode = S_IRUSR | S_IWUSR | S_IRGRP;  // it may have secrets
    if (const auto written = write_whole(*path_, *content_, mode); !written)
        spdlog::warn("--last-good-config: {}; a start with a broken file will fail", written.error().message);
}

}  // namespace dynaplan::app
