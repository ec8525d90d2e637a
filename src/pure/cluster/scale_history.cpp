#include "cluster/scale_history.hpp"

#include <algorithm>
#include <utility>

namespace dynaplan::cluster {

namespace {

constexpr Seconds write_lasts{300.0};        // Argo CD compares at least every 3 minutes
constexpr std::int64_t fight_reversals = 3;  // a person may well undo a count twice
constexpr Seconds reversal_memory{1800.0};
constexpr Seconds foreign_memory{600.0};  // long enough for an operator who has noticed the change
constexpr Seconds refusal_memory{120.0};  // a count that is still wanted is written again within a minute

}  // namespace

void ScaleHistory::written(Replicas from, Replicas to, TimePoint now) {
    write_ = {from, to, now};
    count_ = to;
    sent_.reset();
    if (refusal_ && (to > from || refusal_->to < from)) refusal_.reset();
}

void ScaleHistory::refused(Replicas to, std::string message, TimePoint now) {
    refusal_ = {to, std::move(message), refusal_ ? refusal_->since : now, now};
}

bool ScaleHistory::observe(Replicas count, TimePoint now, bool ours) {
    if (foreign_ && now - foreign_->at >= foreign_memory) foreign_.reset();
    if (const Replicas before = std::exchange(count_, count).value_or(count); before != count) {
        if (ours && count != sent_) foreign_ = {before, count, now};
        sent_.reset();
    }
    if (refusal_ && (now - refusal_->last >= refusal_memory || count == refusal_->to)) refusal_.reset();
    if (now - reversal_.at >= reversal_memory) reversals_ = 0;
    if (!write_) return false;
    const Write write = *write_;
    const bool undone = write.to > write.from ? count < write.to : count > write.to;
    if (!undone && now - write.at < write_lasts) return false;
    write_.reset();
    reversals_ = undone ? reversals_ + 1 : 0;
    if (undone) reversal_ = {write.to, count, now};
    return undone;
}

Replicas ScaleHistory::blocked(Replicas count, TimePoint now, Seconds grace) const {
    return refusal_ && now - refusal_->since >= grace ? std::max(Replicas{0}, refusal_->to - count)
                                                      : Replicas{0};
}

std::optional<wire::Obstacle> ScaleHistory::obstacle() const {
    if (refusal_) return wire::Obstacle{"AdmissionRefused", refusal_->message};
    if (reversals_ < fight_reversals) return std::nullopt;
    return wire::Obstacle{"CountReverted",
                          "another writer has undone the count " + std::to_string(reversals_) +
                              " times, last from " + std::to_string(reversal_.from.count()) + " to " +
                              std::to_string(reversal_.to.count()) +
                              "; stop your GitOps tool, operator or autoscaler from setting replicas"};
}

std::optional<wire::Obstacle> ScaleHistory::warning(const std::string& workload) const {
    if (!foreign_ || reversals_ >= fight_reversals) return std::nullopt;
    return wire::Obstacle{
        "CountChanged",
        "another writer, such as kubectl apply or a GitOps tool, has changed the replicas of " + workload +
            " from " + std::to_string(foreign_->from.count()) + " to " +
            std::to_string(foreign_->to.count()) +
            "; take replicas out of the manifest, or use dynaplan pause to set a count by hand"};
}

}  // namespace dynaplan::cluster
