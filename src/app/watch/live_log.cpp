#include "app/watch/live_log.hpp"

#include <array>
#include <memory>
#include <string>

#include <fmt/format.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include "net/http/proxy.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

namespace {

constexpr const char* time_pattern = "%Y-%m-%dT%H:%M:%S.%eZ";

// An entry has a place in the source, which these logs do not show: it carries what belongs to the entry
// beside its message. The logger is done with an entry before it returns.
spdlog::source_loc place_of(const std::string& deployment, const std::string& decision) {
    constexpr int any_line = 1;
    return {deployment.c_str(), any_line, decision.c_str()};
}
std::string_view deployment_of(const spdlog::details::log_msg& entry) {
    return entry.source.empty() ? "" : entry.source.filename;
}
std::string_view decision_of(const spdlog::details::log_msg& entry) {
    return entry.source.empty() ? "" : entry.source.funcname;
}

class Lines final : public spdlog::formatter {
public:
    explicit Lines(LogFormat format) : format_{format} {}
    void format(const spdlog::details::log_msg& entry, spdlog::memory_buf_t& out) override {
        spdlog::memory_buf_t time;
        time_.format(entry, time);
        const std::string_view at{time.data(), time.size()};
        const std::string line = format_ == LogFormat::json ? object(at, entry) : text(at, entry);
        out.append(line.data(), line.data() + line.size());
    }
    [[nodiscard]] std::unique_ptr<spdlog::formatter> clone() const override {
        return std::make_unique<Lines>(format_);
    }

private:
    static std::string_view level_of(const spdlog::details::log_msg& entry) {
        const spdlog::string_view_t level = spdlog::level::to_string_view(entry.level);
        return {level.data(), level.size()};
    }
    static std::string object(std::string_view at, const spdlog::details::log_msg& entry) {
        std::string line;
        wire::JsonWriter writer{line};
        writer.begin_object().member("time", at).member("level", level_of(entry));
        if (const auto name = deployment_of(entry); !name.empty()) writer.member("deployment", name);
        writer.member("message", std::string_view{entry.payload.data(), entry.payload.size()});
        if (const auto decision = decision_of(entry); !decision.empty()) writer.key("decision").raw(decision);
        writer.end_object();
        return line + '\n';
    }
    static std::string text(std::string_view at, const spdlog::details::log_msg& entry) {
        const auto name = deployment_of(entry);
        return fmt::format("{} {} {}{}{}\n", at, level_of(entry), name, name.empty() ? "" : ": ",
                           std::string_view{entry.payload.data(), entry.payload.size()});
    }

    LogFormat format_;
    spdlog::pattern_formatter time_{time_pattern, spdlog::pattern_time_type::utc, ""};
};

}  // namespace

void log_to_stderr(const LogConfig& config) {
    spdlog::set_default_logger(
        std::make_shared<spdlog::logger>("dynaplan", std::make_shared<spdlog::sinks::stderr_sink_mt>()));
    spdlog::set_formatter(std::make_unique<Lines>(config.format));
    constexpr std::array levels{spdlog::level::info, spdlog::level::warn, spdlog::level::err};
    spdlog::set_level(levels.at(static_cast<std::size_t>(config.level)));
    net::log_proxy = +[](const std::string& line) { spdlog::warn("{}", line); };
}

void log_of(const std::string& deployment, spdlog::level::level_enum level, std::string_view message,
            const std::string& decision) {
    spdlog::default_logger_raw()->log(place_of(deployment, decision), level,
                                      spdlog::string_view_t{message.data(), message.size()});
}

}  // namespace dynaplan::app
