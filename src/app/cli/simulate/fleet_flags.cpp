#include "app/cli/simulate/fleet_flags.hpp"

#include <cstddef>
#include <optional>
#include <sstream>
#include <string_view>
#include <system_error>

#include "core/text.hpp"
#include "trial/measured_engine.hpp"

namespace dynaplan::app {

namespace {

std::optional<sim::Fault::Kind> fault_named(std::string_view name) {
    using Kind = sim::Fault::Kind;
    if (name == "slow") return Kind::slow;
    if (name == "silent") return Kind::silent;
    if (name == "stuck") return Kind::stuck;
    if (name == "crash") return Kind::crash;
    return std::nullopt;
}

bool read_skew(const std::string& text, sim::RouterSkew& to) {
    const std::size_t comma = text.find(',');
    to.share = parse_exact<double>(text.substr(0, comma)).value_or(-1.0);
    to.from = Seconds{
        comma == std::string::npos ? 0.0 : parse_exact<double>(text.substr(comma + 1)).value_or(-1.0)};
    return to.share >= 0.0 && to.share <= 1.0 && to.from.count() >= 0.0;
}

// "KIND,ROLE,REPLICA,FROM[,UNTIL]", times in seconds.
Result<sim::Fault> parse_fault(const std::string& text) {
    const auto refused = failure("--fault " + text +
                                 ": expected KIND,ROLE,REPLICA,FROM[,UNTIL], where KIND is slow, silent, "
                                 "stuck or crash, and ROLE is prefill or decode");
    std::vector<std::string> words;
    std::istringstream parts{text};
    for (std::string word; std::getline(parts, word, ',');) words.push_back(word);
    constexpr std::size_t without_end = 4;
    if (words.size() != without_end && words.size() != without_end + 1) return refused;
    const auto kind = fault_named(words[0]);
    sim::Fault fault;
    const auto role = role_from(words[1]);
    const auto replica = parse_exact<decltype(fault.replica)>(words[2]);
    const auto from = parse_exact<double>(words[3]);
    const auto until = words.size() > without_end ? parse_exact<double>(words[4]) : fault.until.count();
    if (!kind || !role || !replica || !from || !until) return refused;
    fault.kind = *kind;
    fault.role = *role;
    fault.replica = *replica;
    fault.from = Seconds{*from};
    fault.until = Seconds{*until};
    return fault;
}

}  // namespace

Result<FleetOptions> FleetFlags::options() const {
    constexpr double micro = 1e-6;
    FleetOptions o = said_;
    o.fleet.scrape_interval = Seconds{scrape_interval_s_};
    if (pass_time_.size() == 1 && pass_time_[0] > 0.0) {
        o.pass_time = trial::typical_pass_time(Millis{pass_time_[0]});
    } else if (pass_time_.size() == 4) {
        o.pass_time.emplace().affine = {Seconds{pass_time_[0] / 1000.0}, Seconds{pass_time_[1] * micro},
                                        Seconds{pass_time_[2] * micro}, Seconds{pass_time_[3] * micro}};
    } else if (!pass_time_.empty()) {
        return failure("--pass-time: give one number above 0 for a curve, or four for a straight line");
    }
    if (!first_passes_.empty()) {
        o.role.engine.warmup_passes = static_cast<std::int64_t>(first_passes_[0]);
        o.role.engine.warmup_factor = first_passes_[1];
    }
    std::string wrong;
    if (!router_skew_.empty() && !read_skew(router_skew_, o.fleet.router_skew.prefill))
        wrong = "--router-skew " + router_skew_ + ": must be SHARE or SHARE,FROM with a share from 0 to 1";
    o.fleet.router_skew.decode = o.fleet.router_skew.prefill;
    for (const std::string& text : faults_) {
        if (const auto fault = parse_fault(text)) {
            o.fleet.faults.push_back(*fault);
        } else {
            wrong += (wrong.empty() ? "" : "\n") + fault.error().message;
        }
    }
    if (const auto& gateway = o.fleet.gateway;
        gateway.queue > 0 && !gateway.replica_limit && !gateway.router_limit)
        wrong += std::string{wrong.empty() ? "" : "\n"} +
                 "--router-queue: requires --replica-limit or --router-limit";
    if (!wrong.empty()) return failure(wrong);
    return o;
}

}  // namespace dynaplan::app
