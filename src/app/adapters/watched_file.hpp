// Polls a small file off the loop. It reads by path, so it follows renames and replaced symlinks.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include "core/result.hpp"

namespace dynaplan::app {

// Fails for anything but a regular file of at most 1 MiB. Errors start with the path.
Result<std::string> read_watched_file(const std::string& path);

// Reports each new content or error once 2 polls in a row agree, and its writer has closed the file.
// A file that stays open counts as complete after a minute.
// Destroying the returned handle stops the watch.
using OnFileContent = std::function<void(const Result<std::string>&)>;
std::shared_ptr<void> watch_file(boost::asio::io_context&, std::string path, OnFileContent);

}  // namespace dynaplan::app
