#include "app/input/traffic_history.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "app/input/trace_files.hpp"

namespace dynaplan::app {

namespace {

namespace fs = std::filesystem;

// One pass over all files.
class Pass {
public:
    // Without an origin a dated trace begins with the first request that is read.
    Pass(Seconds interval, std::optional<TimePoint> origin) : interval_{interval}, origin_{origin} {}

    void take(const wire::Arrivals& arrivals, bool dated);
    TrafficHistory finish(RequestFiles files, const wire::WindowRules& rules);
    // Windows of a dated trace have to begin with its earliest request.
    [[nodiscard]] bool begins_right(const TrafficHistory& history) const {
        return !history.dated || history.traffic.first == origin_;
    }

private:
    Seconds interval_;
    std::optional<TimePoint> origin_;
    std::optional<wire::TrafficWindows> windows_;
    bool has_means_ = false;  // of several requests together: what is known of lengths is no distribution
    LengthHistogram isl_;
    LengthHistogram osl_;
};

void Pass::take(const wire::Arrivals& arrivals, bool dated) {
    if (!windows_) {
        if (dated && !origin_) origin_ = arrivals.at;
        windows_.emplace(interval_, dated ? *origin_ : TimePoint{});
    }
    windows_->add(arrivals);
    if (arrivals.requests == 1.0) {
        isl_.add(arrivals.isl);
        osl_.add(arrivals.osl);
    } else if (arrivals.requests > 0.0) {
        has_means_ = true;
    }
}

TrafficHistory Pass::finish(RequestFiles files, const wire::WindowRules& rules) {
    TrafficHistory history{std::move(files), {}, {}, {}};
    if (windows_) history.traffic = windows_->finish(rules);
    if (!has_means_) {
        history.isl = isl_;
        history.osl = osl_;
    }
    return history;
}

}  // namespace

std::string TrafficHistory::summary() const {
    const Seconds window = traffic.windows.empty() ? Seconds{0.0} : traffic.windows.front().duration;
    std::string text = fmt::format("{} windows of {:g} s, {:.0f} requests, from {}", traffic.windows.size(),
                                   window.count(), traffic.requests, files.front());
    if (files.size() > 1) text += fmt::format(" and {} files more", files.size() - 1);
    text += fmt::format(" ({})", to_string(format));
    if (traffic.requests_cut > 0.0) {
        text += fmt::format("; it ends inside another window, whose {:.0f} requests are left out",
                            traffic.requests_cut);
    }
    return text;
}

std::vector<std::string> TrafficHistory::remarks() const {
    std::vector<std::string> all = file_remarks();
    if (traffic.requests_far_off > 0.0) {
        all.push_back(fmt::format("{:.0f} requests lie too far from the others in time and are not used",
                                  traffic.requests_far_off));
    }
    return all;
}

Result<TrafficHistory> read_traffic_history(const std::string& source, Seconds interval,
                                            const wire::WindowRules& rules) {
    auto files = find_trace_files(source);
    if (!files) return tl::unexpected{files.error()};
    std::optional<TimePoint> origin;
    for (int passes = 1;; ++passes) {
        Pass pass{interval, origin};
        auto read = read_request_files(
            *files, [&](const wire::Arrivals& arrivals, bool dated) { pass.take(arrivals, dated); });
        if (!read) return tl::unexpected{read.error()};
        TrafficHistory history = pass.finish(std::move(*read), rules);
        if (history.traffic.requests == 0.0) {
            std::string why = source + ": tells of no request";
            for (const std::string& remark : history.remarks()) why += "; " + remark;
            return failure(why);
        }
        if (passes == 2 || pass.begins_right(history)) return history;
        origin = history.traffic.first;
        const auto is_file = [](const std::string& path) { return fs::is_regular_file(path); };
        if (!std::ranges::all_of(*files, is_file)) {
            return failure(source +
                           ": is a pipe, and its earliest request does not stand first: it has to be "
                           "read twice; give a file");
        }
    }
}

}  // namespace dynaplan::app
