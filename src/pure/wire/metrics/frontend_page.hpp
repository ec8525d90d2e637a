// What the metrics page of a frontend says about latency and unserved demand. A table names the series and
// their meanings, so another gateway needs only another table.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/evidence.hpp"
#include "core/result.hpp"
#include "wire/metrics/metrics_text.hpp"

namespace dynaplan::wire {

// Dynamo's frontend counts requests for a model that it does not serve under this name.
inline constexpr std::string_view unknown_model = "unknown_model";

enum class Meaning : std::uint8_t {
    ttft,  // histograms, in seconds
    itl,
    pending,  // gauges
    waiting_prefill,
    waiting_decode,
    rejected,  // counters
    no_such_model,
    no_worker,
    finished,       // above 0 once the latency series should exist
    other_ready,    // another model
    needs_a_model,  // present if the frontend counts no request while it has no ready model
    waiting,        // of a gateway: in front of the first role
    open,           // a gauge of the requests that wait or are being served
    requests,       // a counter of all requests
    present,        // shows the kind of gateway before its first request
    expired,        // counters: the deadline passed in the router's queue; `rejected` may include them
    queue_full,     // a part of `rejected` that has a policy class
    failed_tries,   // could not connect to a replica
    retries,
    answered  // once for each request, also for one that failed
};

struct FrontendSeries {
    enum class Type : std::uint8_t { counter, gauge, histogram };
    enum class Model : std::uint8_t { ours, other, any };  // a series without a model is ours
    using Labels = std::map<std::string, std::vector<std::string>>;
    Meaning meaning{};
    std::string name;
    Type type{};
    Model model = Model::ours;
    Labels labels{};    // each must have one of its values
    bool adds = false;  // to the earlier rows of its meaning
};

// Which requests are demand, by a label of their series. The others are queued or shed on purpose.
struct Priorities {
    std::string label{};
    std::vector<std::string> counted{};  // empty: all
    bool negative_is_low = false;        // while that list is empty
    FrontendSeries::Labels shed{};       // may be low, if a rejection with these labels has no priority

    [[nodiscard]] bool is_low(std::string_view value) const;
};

// Rows with the same meaning are alternatives: only the first that matches a series is read.
struct FrontendTable {
    std::string prefix;  // of some metric on every page; may be empty
    std::vector<FrontendSeries> rows;
    bool gateway = false;          // it counts requests at zero replicas, and has no latency or models
    std::set<Meaning> required{};  // on every page
    // Select our backend. A series is skipped if it has another value, and some series must have this one.
    MetricLabels labels{};
    std::set<Meaning> absent_is_zero{};  // on a page that has `present`
    // If these are read, another series that is missing does not prevent a scale to zero.
    std::set<Meaning> enough_to_wake{Meaning::requests};
    bool starts_blank = false;  // the page is empty until the first request or replica
    std::string wakes_on{};     // names the series that rise at zero replicas
    Priorities priorities{};

    [[nodiscard]] WantedMetrics wanted() const;
    [[nodiscard]] std::string_view name_of(Meaning) const;
};
const FrontendTable& dynamo_frontend();

struct FrontendPage {
    MetricsPage totals;  // counters and histograms
    std::vector<CounterSeries> gauges;
    std::string missing{};  // names a label or a required series that the page lacks
    bool selected = true;   // it has the labels of the table; otherwise nothing is read from it

    [[nodiscard]] std::set<std::string> models() const;  // without unknown_model
};
// Fails for the page of another kind of server, and for values that no frontend reaches.
Result<FrontendPage> frontend_page(MetricsPage, const FrontendTable&);

// Sums over the matching series. A meaning without a series has no entry.
struct FrontendValues {
    std::map<Meaning, double> numbers;
    std::map<Meaning, LatencyHistogram> histograms;
    std::map<Meaning, double> low{};  // of low priorities, which are not in `numbers`
    std::string low_priority{};       // one of them whose series is above 0
    bool shed_unknown = false;        // requests of an unknown priority count as rejected

    [[nodiscard]] double low_number(Meaning) const;
    void add_numbers(const FrontendValues&);
    [[nodiscard]] std::optional<double> number(Meaning) const;
    [[nodiscard]] std::optional<LatencyHistogram> histogram(Meaning) const;
    void add(Meaning, const LatencyHistogram&);  // keeps the bounds that both histograms have
};
FrontendValues read_frontend(const FrontendPage&, const FrontendTable&,
                             const std::function<bool(std::string_view model)>& is_ours);

}  // namespace dynaplan::wire
