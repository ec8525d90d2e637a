#include "wire/metrics/metrics_text.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "wire/base/json_nearest.hpp"
#include "wire/metrics/metric_value.hpp"

namespace dynaplan::wire {

namespace {

enum class Part : std::uint8_t { counter, bucket, sum, count };

// The lines of one histogram, as far as they have come.
struct Gathered {
    std::map<double, double> buckets;  // by upper bound
    std::optional<double> sum;
    std::optional<double> count;
};

class PageReader {
public:
    explicit PageReader(const WantedMetrics& wanted) : prefix_{wanted.prefix}, samples_{wanted.samples} {
        for (const std::string& name : wanted.counters) parts_.emplace(name, Wanted{Part::counter, name});
        for (const std::string& name : wanted.histograms) {
            parts_.emplace(name + "_bucket", Wanted{Part::bucket, name});
            parts_.emplace(name + "_sum", Wanted{Part::sum, name});
            parts_.emplace(name + "_count", Wanted{Part::count, name});
            histograms_.insert(name);
        }
    }

    // What is wrong with the line; empty when nothing is.
    std::string line(std::string_view text) {
        const std::string_view name = metric_name_of(text);
        if (name.empty()) return comment(text);
        return wants(name) ? add(name, parse_metrics_line(text)) : "";
    }

    bool wants(std::string_view name) {
        if (!prefix_.empty() && name.starts_with(prefix_)) out_.familiar = true;
        return parts_.contains(name) || std::binary_search(samples_.begin(), samples_.end(), name);
    }

    // What is wrong with a sample of a wanted metric; empty when nothing is.
    std::string add(std::string_view name, Result<MetricsLine> sample) {
        const auto wanted = parts_.find(name);
        if (wanted == parts_.end() && !(sample && std::isfinite(sample->value) && sample->value >= 0.0))
            return "";
        if (!sample) return std::string{name} + ": " + sample.error().message;
        if (!std::isfinite(sample->value) || sample->value < 0.0)
            return std::string{name} + ": value is negative or not finite";
        const std::string problem =
            take(wanted == parts_.end() ? Wanted{Part::counter, std::string{name}} : wanted->second,
                 std::move(*sample));
        return problem.empty() ? "" : std::string{name} + ": " + problem;
    }

    Result<MetricsPage> finish() {
        for (auto& [key, parts] : gathered_) {
            const auto& [name, labels] = key;
            if (!parts.sum || !parts.count) return failure(name + ": histogram is missing _sum or _count");
            HistogramSeries series{name, labels, {}, {}, *parts.sum, *parts.count};
            for (const auto& [bound, up_to] : parts.buckets) {
                if (!series.up_to.empty() && up_to < series.up_to.back())
                    return failure(name + ": histogram buckets are not cumulative");
                series.bounds.push_back(bound);
                series.up_to.push_back(up_to);
            }
            out_.histograms.push_back(std::move(series));
        }
        return std::move(out_);
    }

private:
    struct Wanted {
        Part part;
        std::string metric;
    };

    // "# TYPE name type" of a wanted metric is all that is looked at.
    [[nodiscard]] std::string comment(std::string_view text) const {
        constexpr std::string_view head = "# TYPE ";
        if (!text.starts_with(head)) return "";
        text.remove_prefix(head.size());
        const std::string_view name = text.substr(0, text.find(' '));
        const std::string_view type = text.substr(std::min(name.size() + 1, text.size()));
        const bool histogram = histograms_.contains(name);
        if (!histogram && !parts_.contains(name)) return "";
        const std::string_view expected = histogram ? "histogram" : "counter";
        if (type == expected || type == "untyped" || type == "unknown") return "";
        return std::string{name} + ": has type " + in_quotes(type) + ", expected " + std::string{expected};
    }

    std::string take(const Wanted& wanted, MetricsLine sample) {
        if (wanted.part == Part::counter) {
            if (!seen_.emplace(wanted.metric, sample.labels).second) return "duplicate series";
            out_.counters.push_back({wanted.metric, std::move(sample.labels), sample.value});
            return "";
        }
        std::optional<double> bound;
        if (const auto le = sample.labels.find("le"); le != sample.labels.end()) {
            bound = parse_metric_value(le->second);
            sample.labels.erase(le);
        }
        const bool has_bound = bound && !std::isnan(*bound);
        if (has_bound != (wanted.part == Part::bucket))
            return "the 'le' label is required on buckets and not allowed on other series";
        Gathered& histogram = gathered_[{wanted.metric, std::move(sample.labels)}];
        bool first = true;
        if (wanted.part == Part::bucket) {
            first = histogram.buckets.emplace(*bound, sample.value).second;
        } else {
            std::optional<double>& place = wanted.part == Part::sum ? histogram.sum : histogram.count;
            first = !place.has_value();
            place = sample.value;
        }
        return first ? "" : "duplicate series";
    }

    std::string prefix_;
    const std::vector<std::string>& samples_;
    std::map<std::string, Wanted, std::less<>> parts_;  // by the name that a line begins with
    std::set<std::string, std::less<>> histograms_;
    std::set<std::pair<std::string, MetricLabels>> seen_;
    std::map<std::pair<std::string, MetricLabels>, Gathered> gathered_;
    MetricsPage out_;
};

}  // namespace

Result<MetricsPage> parse_metrics_text(std::string_view page, const WantedMetrics& wanted) {
    PageReader reader{wanted};
    std::size_t number = 1;
    for (; !page.empty(); ++number) {
        const std::size_t end = page.find('\n');
        if (end == std::string_view::npos)
            return failure("line " + std::to_string(number) + ": missing newline; the response is truncated");
        if (const std::string problem = reader.line(page.substr(0, end)); !problem.empty())
            return failure("line " + std::to_string(number) + ": " + problem);
        page.remove_prefix(end + 1);
    }
    return reader.finish();
}

Result<MetricsPage> page_of_samples(const std::vector<MetricsLine>& samples, const WantedMetrics& wanted) {
    PageReader reader{wanted};
    for (const MetricsLine& sample : samples) {
        if (!reader.wants(sample.name)) continue;
        if (std::string problem = reader.add(sample.name, sample); !problem.empty())
            return failure(std::move(problem));
    }
    return reader.finish();
}

}  // namespace dynaplan::wire
