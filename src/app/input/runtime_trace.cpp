#include "app/input/runtime_trace.hpp"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include "app/input/prometheus_history.hpp"
#include "app/input/traffic_history.hpp"
#include "core/event.hpp"
#include "core/plural.hpp"
#include "port/disk.hpp"
#include "wire/base/gzip.hpp"
#include "wire/trace/traffic_windows.hpp"

namespace dynaplan::app {

namespace {

namespace fs = std::filesystem;
using port::FileDescriptor;

constexpr std::size_t max_bytes = std::size_t{16} << 20U;

bool stays_inside(const fs::path& relative) {
    return !relative.empty() && std::find(relative.begin(), relative.end(), "..") == relative.end();
}

// Symbolic links may lead to files inside the folder, as they do in a ConfigMap volume. The resolved path is
// then opened one component at a time without following links, so a concurrent rename cannot escape.
FileDescriptor open_inside(const fs::path& folder, const fs::path& path) {
    std::error_code error;
    const fs::path named =
        path.is_absolute() ? path.lexically_relative(fs::absolute(folder, error).lexically_normal()) : path;
    if (!stays_inside(named)) return {};
    const fs::path root = fs::canonical(folder, error);
    if (error) return {};
    const fs::path resolved = fs::canonical(root / named, error).lexically_relative(root);
    if (error || !stays_inside(resolved)) return {};
    // O_NONBLOCK: opening a FIFO must not wait for a writer.
    constexpr int flags = O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY;
    FileDescriptor file{::open(root.c_str(), flags)};
    for (const fs::path& part : resolved) {
        if (file.is_open()) file = FileDescriptor{::openat(file.get(), part.c_str(), flags)};
    }
    return file;
}

bool is_gzip(std::string_view bytes) { return bytes.starts_with("\x1f\x8b"); }

Result<std::string> read_text(const FileDescriptor& file) {
    struct stat status {};
    if (!file.is_open() || ::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode))
        return failure("must be a readable regular file inside runtime_warmup_trace_dir");
    const auto size = static_cast<std::size_t>(status.st_size);
    if (size > max_bytes) return failure("is larger than 16 MiB");
    std::string bytes(size, '\0');
    for (std::size_t filled = 0; filled < size;) {
        const ssize_t got = ::read(file.get(), bytes.data() + filled, size - filled);
        if (got < 0 && errno == EINTR) continue;
        if (got <= 0) return failure("read failed before the end of the file");
        filled += static_cast<std::size_t>(got);
    }
    if (!is_gzip(bytes)) return bytes;
    auto text = wire::gunzip(bytes, max_bytes);
    if (!text) return failure("is damaged, or larger than 16 MiB after decompression");
    if (is_gzip(*text)) return failure("is compressed twice");
    return std::move(*text);
}

// A bad line fails the whole trace, because the client would not see a warning in the log.
Result<wire::WindowedTraffic> windows_of(std::string_view text, const PlannerConfig& config) {
    const bool reference = config.policy.warmup_trace == WarmupTrace::reference;
    auto trace = scan_request_text(text, {.keep_outliers = reference, .skip_bad_rows = true});
    if (!trace) return failure(trace.error().message);
    if (!trace->first_defect.empty()) return failure(trace->first_defect);
    for (const std::string& line : trace->assumptions) spdlog::info("warmup_trace: {}", line);
    for (const std::string& line : trace->warnings) spdlog::warn("warmup_trace: {}", line);
    wire::WindowRules rules;
    if (reference) rules = {wire::EmptyWindows::left_out, wire::CutWindow::as_it_is};
    auto history = traffic_history_of(std::move(*trace), config.throughput_adjustment_interval, rules,
                                      ForecastWarmed::max_windows);
    if (!history) return failure(history.error().message);
    return std::move(history->traffic);
}

// With fewer windows, the predictor would still be cold.
std::int64_t windows_needed(const PlannerConfig& config) {
    constexpr std::int64_t for_a_fit = 5;
    switch (config.load_predictor) {
        case LoadPredictor::kalman: return config.kalman_min_points;
        case LoadPredictor::arima:
        case LoadPredictor::prophet: return for_a_fit;
        default: return 1;
    }
}

}  // namespace

Result<std::vector<Traffic>> read_runtime_trace(const std::optional<std::string>& folder,
                                                const std::string& path, const PlannerConfig& config) {
    if (is_http_url(path))
        return failure("must be a file; only load_predictor_warmup_trace accepts a URL, at startup");
    if (!folder) return failure("needs runtime_warmup_trace_dir in the planner's configuration");
    const auto text = read_text(open_inside(*folder, path));
    if (!text) return tl::unexpected{text.error()};
    auto traffic = windows_of(*text, config);
    if (!traffic) return tl::unexpected{traffic.error()};
    if (traffic->requests_far_off > 0.0)
        return failure("spans more than " + std::to_string(ForecastWarmed::max_windows) +
                       " throughput intervals; shorten it");
    // A partial last window counts here, as it does in Dynamo.
    const std::int64_t count =
        static_cast<std::int64_t>(traffic->windows.size()) + (traffic->requests_cut > 0.0 ? 1 : 0);
    if (count < windows_needed(config)) {
        return failure("spans " + pluralized(count, "throughput interval") + ", but the predictor needs " +
                       std::to_string(windows_needed(config)) + "; use a longer trace or cold_start");
    }
    return std::move(traffic->windows);
}

}  // namespace dynaplan::app
