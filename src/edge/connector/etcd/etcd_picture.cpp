#include "connector/etcd/etcd_picture.hpp"

#include <limits>
#include <utility>

#include "connector/decision_record_json.hpp"
#include "core/printable.hpp"
#include "core/text.hpp"

namespace dynaplan::connector {

namespace {

using net::EtcdPair;
using port::DecisionRecord;
using port::StoredState;

constexpr std::size_t shown_max = 60;  // bytes of a bad value in a remark
constexpr std::size_t remarks_max = 64;

std::string shown(std::string_view value) { return '"' + printable(value, shown_max) + '"'; }

}  // namespace

std::optional<std::int64_t> parse_etcd_number(std::string_view text) {
    if (text.starts_with('+')) text.remove_prefix(1);
    if (text.empty() || text.front() < '0' || text.front() > '9') return std::nullopt;
    const auto n = parse_exact<std::int64_t>(text);
    // The next ids are larger than any that was seen, and have to fit too.
    constexpr std::int64_t most = std::numeric_limits<std::int64_t>::max() / 2;
    return n > most ? std::nullopt : n;
}

std::string etcd_record_value(const DecisionRecord& record, std::size_t bytes_max) {
    std::string out;
    wire::JsonWriter w{out};
    write_record(w, record);
    if (out.size() <= bytes_max) return out;
    DecisionRecord shorter = record;
    shorter.why_json = shortened_why(record.why_json);
    out.clear();
    wire::JsonWriter again{out};
    write_record(again, shorter);
    return out;
}

std::optional<DecisionRecord> parse_etcd_record(std::string_view value) {
    DecisionRecord record;
    if (!read_record(nlohmann::json::parse(value, nullptr, false), record).empty()) return std::nullopt;
    return record;
}

bool EtcdPicture::is_plain(const std::string& key) const {
    return key == keys_.prefill || key == keys_.decode || key == keys_.current || key == keys_.acknowledged ||
           key == keys_.leader || key == keys_.schedules;
}

void EtcdPicture::replace(const net::EtcdListing& listing) {
    as_of_ = listing.revision;
    plain_.clear();
    records_.clear();
    for (const EtcdPair& pair : listing.pairs) put(pair);
    // What is no longer there may be remarked on again.
    std::erase_if(remarked_, [this](const auto& entry) {
        return !plain_.contains(entry.first) && !entry.first.starts_with(keys_.records);
    });
}

void EtcdPicture::apply(std::int64_t revision, const std::vector<net::EtcdEvent>& events) {
    for (const net::EtcdEvent& event : events) {
        if (event.pair.mod_revision <= as_of_) continue;
        if (event.deleted) {
            erase(event.pair.key);
        } else {
            put(event.pair);
        }
    }
    as_of_ = std::max(as_of_, revision);
}

void EtcdPicture::put(const EtcdPair& pair) {
    if (pair.key.starts_with(keys_.records)) return put_record(pair);
    if (!is_plain(pair.key)) return;
    plain_[pair.key] = pair;
    if (pair.key == keys_.leader || pair.key == keys_.schedules) return;
    // A client that starts may acknowledge "-1", which stands for nothing.
    const bool nothing = pair.key == keys_.acknowledged && pair.value == "-1";
    if (!nothing && !parse_etcd_number(pair.value))
        remark(pair, "is not a valid number; treating it as unset");
}

void EtcdPicture::erase(const std::string& key) {
    plain_.erase(key);
    records_.erase(key);
    remarked_.erase(key);
}

void EtcdPicture::put_record(const EtcdPair& pair) {
    const nlohmann::json object = nlohmann::json::parse(pair.value, nullptr, false);
    DecisionRecord record;
    std::string problem = read_record(object, record);
    if (problem.empty() && (record.decision_id < 0 || keys_.record(record.decision_id) != pair.key))
        problem = "has a decision id that does not match its key";
    if (!problem.empty()) {
        records_.erase(pair.key);
        return remark(pair, problem + "; skipped");
    }
    records_[pair.key] = {std::move(record), pair.create_revision};
}

void EtcdPicture::remark(const EtcdPair& pair, const std::string& what) {
    auto& before = remarked_[pair.key];
    if (before == pair.value && !before.empty()) return;
    before = pair.value;
    if (remarks_.size() < remarks_max)
        remarks_.push_back("etcd: " + pair.key + " = " + shown(pair.value) + ' ' + what);
}

std::vector<std::string> EtcdPicture::take_remarks() { return std::exchange(remarks_, {}); }

std::optional<std::int64_t> EtcdPicture::number(const std::string& key) const {
    const auto found = plain_.find(key);
    return found == plain_.end() ? std::nullopt : parse_etcd_number(found->second.value);
}

std::int64_t EtcdPicture::written_at(const std::string& key) const {
    const auto found = plain_.find(key);
    return found == plain_.end() ? 0 : found->second.mod_revision;
}

std::int64_t EtcdPicture::leader_since() const {
    const auto found = plain_.find(keys_.leader);
    return found == plain_.end() ? 0 : found->second.create_revision;
}

std::optional<DecisionId> EtcdPicture::acknowledged() const { return number(keys_.acknowledged); }

std::string EtcdPicture::schedules() const {
    const auto found = plain_.find(keys_.schedules);
    return found == plain_.end() ? "" : found->second.value;
}

std::vector<EtcdPair> EtcdPicture::hanging_elsewhere(std::int64_t lease) const {
    std::vector<EtcdPair> out;
    for (const std::string& key : {keys_.prefill, keys_.decode, keys_.current}) {
        const auto found = plain_.find(key);
        if (found != plain_.end() && found->second.lease != lease) out.push_back(found->second);
    }
    return out;
}

std::vector<EtcdPair> EtcdPicture::taken() const {
    std::vector<EtcdPair> out;
    if (records_.empty() || plain_.contains(keys_.current)) return out;
    const DecisionRecord& newest = records_.rbegin()->second.record;
    // A client has acknowledged another planner's decision since, so ours is out of date.
    if (acknowledged().value_or(newest.decision_id) != newest.decision_id &&
        written_at(keys_.acknowledged) > records_.rbegin()->second.created_at)
        return out;
    const auto add = [&](const std::string& key, std::int64_t number) {
        if (!plain_.contains(key)) out.push_back({.key = key, .value = std::to_string(number)});
    };
    if (newest.prefill) add(keys_.prefill, newest.prefill->count());
    if (newest.decode) add(keys_.decode, newest.decode->count());
    add(keys_.current, newest.decision_id);
    return out;
}

StoredState EtcdPicture::state() const {
    StoredState out;
    out.revision = static_cast<std::uint64_t>(written_at(keys_.current));
    out.current = number(keys_.current);
    out.acknowledged = acknowledged();
    const auto replicas = [&](const std::string& key) {
        const auto n = number(key);
        return n ? std::optional{Replicas{*n}} : std::nullopt;
    };
    out.prefill = replicas(keys_.prefill);
    out.decode = replicas(keys_.decode);
    for (const auto& [key, kept] : records_) {
        const DecisionRecord& record = kept.record;
        const bool newest = record.decision_id == out.current;
        // A foreign coordinator counts from 0 again, so its decision may have the id of one of ours.
        const bool same = record.prefill == out.prefill && record.decode == out.decode;
        if (newest && !same && kept.created_at != static_cast<std::int64_t>(out.revision)) continue;
        out.records.push_back(record);
        if (newest && record.state == DecisionState::acknowledged &&
            out.acknowledged.value_or(-1) < record.decision_id)
            out.records.back().state = DecisionState::published;
    }
    return out;
}

}  // namespace dynaplan::connector
