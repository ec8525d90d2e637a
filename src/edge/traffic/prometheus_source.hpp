// Traffic out of Prometheus: the queries of a plan at once, each with a deadline and tried again while there
// is time, and one answer for all of them within the time that the planner waits.
//
// A Prometheus that is not there is waited for: each question tries anew. The loop's thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "core/result.hpp"
#include "net/http/http_message.hpp"
#include "net/http/tls.hpp"
#include "port/clock.hpp"
#include "port/traffic_source.hpp"
#include "traffic/fetch_round.hpp"
#include "traffic/metric_names.hpp"
#include "traffic/query_plan.hpp"

namespace dynaplan::traffic {

struct PrometheusOptions {
    std::string endpoint;  // "http://prometheus:9090"; what a path is appended to
    MetricsOf of{};        // for people; the plan knows what it asks
    net::TlsOptions tls;
    net::Headers headers;                                 // sent with every request
    std::string token;                                    // sent as a bearer token
    std::string token_file;                               // read again for each request; comes before `token`
    std::map<std::string, std::string> query_parameters;  // added to each query
    std::chrono::milliseconds query_timeout{1000};
    std::function<double()> random;                     // a number in [0, 1)
    std::function<void(const std::string&)> on_remark;  // what the look at the start has found amiss
};

// Sends instant queries with the configured login, and counts their results.
class PrometheusClient {
public:
    static Result<std::unique_ptr<PrometheusClient>> open(boost::asio::io_context&, PrometheusOptions);
    PrometheusClient(boost::asio::io_context&, PrometheusOptions, net::HttpClient);

    // `done` may destroy the round. Destroying it earlier cancels the queries.
    [[nodiscard]] std::unique_ptr<FetchRound> ask(const std::vector<Query>&, const FetchTimes&,
                                                  std::function<void(const std::vector<Answered>&)> done);
    [[nodiscard]] const PrometheusOptions& options() const { return options_; }

    port::TrafficCounts counts;

private:
    Result<void> authorize(net::ClientRequest&) const;
    Answered answered(Asked, const Fetched&);

    boost::asio::io_context& io_;
    PrometheusOptions options_;
    net::HttpClient client_;
    std::string parameters_;  // "&name=value..."
};

// Fails for an address or certificates that cannot be used. The clock must outlive the source.
Result<std::unique_ptr<port::TrafficSource>> open_prometheus(boost::asio::io_context&, const port::Clock&,
                                                             PrometheusOptions, std::unique_ptr<QueryPlan>);

}  // namespace dynaplan::traffic
