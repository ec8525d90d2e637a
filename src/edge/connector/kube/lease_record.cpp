#include "connector/kube/lease_record.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "connector/decision_record_json.hpp"
#include "wire/base/date_time.hpp"

namespace dynaplan::connector {

namespace {

using nlohmann::json;

constexpr const char* annotation_key = "dynaplan/decision";
constexpr const char* schedules_key = "dynaplan/schedules";
constexpr std::int64_t annotation_version = 1;
constexpr std::size_t why_bytes_max = 8192;  // every renewal writes the annotation
constexpr DecisionId decision_id_max = DecisionId{1} << 53U;
constexpr std::int64_t int32_max = std::numeric_limits<std::int32_t>::max();

// Writing JSON is recursive, so the depth is bounded here.
json parse_shallow(std::string_view text) {
    constexpr int depth_max = 64;
    bool too_deep = false;
    json parsed = json::parse(
        text,
        [&too_deep](int depth, json::parse_event_t, const json&) {
            too_deep = too_deep || depth > depth_max;
            return true;
        },
        false);
    if (too_deep) return nullptr;
    return parsed;
}

Result<port::DecisionRecord> parse_decision(const json& annotation) {
    const json object = parse_shallow(annotation.is_string() ? annotation.get<std::string>() : "");
    Members members{object};
    const std::int64_t version = members.needed("version");
    if (!members.problem().empty()) return failure(members.problem());
    if (version != annotation_version) return failure("has the unknown version " + std::to_string(version));
    const json* stored = members.find("decision");
    if (stored == nullptr) return failure("has no 'decision'");
    port::DecisionRecord record;
    if (std::string problem = read_record(*stored, record); !problem.empty())
        return failure(std::move(problem));
    if (record.decision_id < 0 || record.decision_id > decision_id_max)
        return failure("has a 'decision_id' out of range");
    for (const auto& replicas : {record.prefill, record.decode}) {
        if (replicas && (replicas->count() < 0 || replicas->count() > int32_max))
            return failure("has a replica count out of range");
    }
    // The API embeds this text in its responses.
    if (record.why_json.size() > why_bytes_max || !parse_shallow(record.why_json).is_structured())
        record.why_json.clear();
    return record;
}

std::string annotation_json(port::DecisionRecord record) {
    if (record.why_json.size() > why_bytes_max) record.why_json = shortened_why(record.why_json);
    std::string text;
    wire::JsonWriter writer{text};
    writer.begin_object().member("version", annotation_version).key("decision");
    write_record(writer, record);
    writer.end_object();
    return text;
}

// The API server requires exactly 6 decimals.
std::string micro_time(std::int64_t wall_ms) {
    std::string text = wire::utc_text_ms(wall_ms);
    return text.insert(text.size() - 1, "000");
}

std::string collection_path(const LeaseAddress& lease) {
    return "/apis/coordination.k8s.io/v1/namespaces/" + wire::path_segment(lease.name_space) + "/leases";
}

std::string object_path(const LeaseAddress& lease) {
    return collection_path(lease) + '/' + wire::path_segment(lease.name);
}

}  // namespace

Result<LeaseRecord> parse_lease(std::string_view text) {
    const json object = parse_shallow(text);
    const json empty = json::object();
    const auto child = [&empty](Members& parent, const char* name) {
        const json* found = parent.find(name);
        return Members{found != nullptr ? *found : empty};
    };
    Members root{object};
    Members metadata = child(root, "metadata");
    Members annotations = child(metadata, "annotations");
    Members spec = child(root, "spec");
    if (metadata.text("resourceVersion").empty()) metadata.wrong("resourceVersion");
    LeaseRecord lease;
    lease.object = text;
    lease.holder = spec.text("holderIdentity");
    lease.renew_time = spec.text("renewTime");
    lease.schedules = annotations.text(schedules_key);
    lease.transitions =
        std::clamp<std::int64_t>(spec.number("leaseTransitions").value_or(0), 0, int32_max - 1);
    if (const std::int64_t seconds = spec.number("leaseDurationSeconds").value_or(0); seconds > 0)
        lease.duration = Seconds{static_cast<double>(seconds)};
    for (const Members* part : {&root, &metadata, &annotations, &spec}) {
        if (!part->problem().empty()) return failure("the response is not a Lease: it " + part->problem());
    }
    if (const json* annotation = annotations.find(annotation_key)) {
        if (auto parsed = parse_decision(*annotation)) {
            lease.decision = std::move(*parsed);
        } else {
            lease.decision_problem = std::string{"the annotation "} + annotation_key + ' ' +
                                     parsed.error().message +
                                     "; run the release that wrote it, or remove the annotation";
        }
    }
    return lease;
}

std::string lease_json(const LeaseAddress& address, const LeaseRecord& before, const LeaseClaim& claim) {
    json object = json::parse(before.object);
    object["apiVersion"] = "coordination.k8s.io/v1";
    object["kind"] = "Lease";
    json& metadata = object["metadata"];
    metadata["name"] = address.name;
    metadata.erase("managedFields");  // the server keeps them
    if (claim.decision) metadata["annotations"][annotation_key] = annotation_json(*claim.decision);
    if (!claim.schedules.empty()) metadata["annotations"][schedules_key] = claim.schedules;
    json& spec = object["spec"];
    spec["holderIdentity"] = claim.holder;
    spec["leaseDurationSeconds"] = static_cast<std::int64_t>(std::ceil(claim.duration.count()));
    spec["renewTime"] = micro_time(claim.wall_ms);
    if (!claim.holder.empty() && claim.holder != before.holder) {
        spec["acquireTime"] = micro_time(claim.wall_ms);
        spec["leaseTransitions"] = before.renew_time.empty() ? 0 : before.transitions + 1;
    }
    return object.dump(-1, ' ', false, json::error_handler_t::replace);
}

wire::KubeCall get_lease(const LeaseAddress& lease) {
    return {"GET", object_path(lease), "", "", "get", "leases"};
}

wire::KubeCall create_lease(const LeaseAddress& lease, std::string body) {
    return {"POST", collection_path(lease), "application/json", std::move(body), "create", "leases"};
}

wire::KubeCall update_lease(const LeaseAddress& lease, std::string body) {
    return {"PUT", object_path(lease), "application/json", std::move(body), "update", "leases"};
}

}  // namespace dynaplan::connector
