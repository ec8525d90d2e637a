#include "wire/kube/scale_request_json.hpp"

#include <optional>
#include <utility>

#include "wire/base/json_at_path.hpp"
#include "wire/base/json_nearest.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::wire {

namespace {

using nlohmann::json;

// Collects what is wrong, so that a caller hears everything at once.
class Faults {
public:
    void add(const std::string& fault) { text_ += (text_.empty() ? "" : "; ") + fault; }
    [[nodiscard]] const std::string& text() const { return text_; }

private:
    std::string text_;
};

std::string needed_text(const json& object, std::string_view name, Faults& faults) {
    auto text = text_at(object, {name});
    if (!text || text->empty()) faults.add(std::string{name} + " must be a non-empty string");
    return std::move(text).value_or("");
}

// More replicas than any fleet has would only overflow the sums.
std::optional<Replicas> replicas_of(const json* value) {
    constexpr std::int64_t most = 1'000'000;
    if (value == nullptr || !value->is_number_integer()) return std::nullopt;
    if (value->is_number_unsigned() && value->get<std::uint64_t>() > most) return std::nullopt;
    const auto count = value->get<std::int64_t>();
    return count < -most ? std::nullopt : std::optional{Replicas{count}};
}

std::optional<double> number_at(const json& object, std::string_view name, Faults& faults) {
    const json* value = at_path(object, {name});
    if (value == nullptr) return std::nullopt;
    if (!value->is_number()) {
        faults.add(std::string{name} + " must be a number");
        return std::nullopt;
    }
    return value->get<double>();
}

std::vector<PoolTarget> targets_of(const json& request, Faults& faults) {
    std::vector<PoolTarget> targets;
    const json* list = at_path(request, {"target_replicas"});
    if (list == nullptr || !list->is_array()) {
        faults.add("target_replicas must be a list");
        return targets;
    }
    for (const json& item : *list) {
        const std::string place = "target_replicas[" + std::to_string(targets.size()) + "]";
        const auto word = text_at(item, {"sub_component_type"});
        const auto role = word ? role_from(*word) : std::nullopt;
        const auto desired = replicas_of(at_path(item, {"desired_replicas"}));
        if (!role) faults.add(place + ".sub_component_type must be prefill or decode");
        if (!desired) faults.add(place + ".desired_replicas must be an integer from 0 to 1000000");
        targets.push_back(
            {role.value_or(Role::decode), text_at(item, {"component_name"}), desired.value_or(Replicas{0})});
    }
    return targets;
}

std::optional<PredictedLoad> load_of(const json& request, Faults& faults) {
    const json* load = at_path(request, {"predicted_load"});
    if (load == nullptr) return std::nullopt;
    if (!load->is_object()) {
        faults.add("predicted_load must be an object");
        return std::nullopt;
    }
    return PredictedLoad{number_at(*load, "num_requests", faults).value_or(0.0),
                         number_at(*load, "isl", faults).value_or(0.0),
                         number_at(*load, "osl", faults).value_or(0.0)};
}

}  // namespace

Result<ScaleRequest> parse_scale_request(std::string_view text) {
    const json body = json_of(text);
    if (!body.is_object()) return failure("scale request: not a JSON object");
    Faults faults;
    ScaleRequest request;
    request.caller_namespace = needed_text(body, "caller_namespace", faults);
    request.graph = {needed_text(body, "k8s_namespace", faults),
                     needed_text(body, "graph_deployment_name", faults)};
    request.targets = targets_of(body, faults);
    if (const json* blocking = at_path(body, {"blocking"}); blocking != nullptr) {
        if (!blocking->is_boolean()) faults.add("blocking must be true or false");
        request.blocking = *blocking == true;
    }
    request.timestamp_s = number_at(body, "timestamp", faults);
    request.predicted_load = load_of(body, faults);
    if (!faults.text().empty()) return failure("scale request: " + faults.text());
    return request;
}

std::string scale_request_json(const ScaleRequest& request) {
    std::string out;
    JsonWriter json{out};
    json.begin_object();
    json.member("caller_namespace", std::string_view{request.caller_namespace});
    json.member("graph_deployment_name", std::string_view{request.graph.name});
    json.member("k8s_namespace", std::string_view{request.graph.k8s_namespace});
    json.key("target_replicas").begin_array();
    for (const PoolTarget& target : request.targets) {
        json.begin_object();
        json.member("sub_component_type", to_string(target.role));
        json.member_or_null("component_name", target.component_name);
        json.member("desired_replicas", target.desired.count());
        json.end_object();
    }
    json.end_array();
    json.member("blocking", request.blocking);
    json.member_or_null("timestamp", request.timestamp_s);
    json.key("predicted_load");
    if (const auto& load = request.predicted_load) {
        json.begin_object();
        json.member("num_requests", load->num_requests).member("isl", load->isl).member("osl", load->osl);
        json.end_object();
    } else {
        json.null();
    }
    json.end_object();
    return out;
}

Result<ScaleAnswer> parse_scale_answer(std::string_view text) {
    const json body = json_of(text);
    if (!body.is_object()) return failure("invalid response to a scale request: " + in_quotes(text));
    const std::string word = text_at(body, {"status"}).value_or("");
    const auto status = scale_status_from(word);
    if (!status) return failure("unknown response status " + in_quotes(word));
    ScaleAnswer answer;
    answer.status = *status;
    answer.message = text_at(body, {"message"}).value_or("");
    for (const Role role : all_roles)
        answer.current_replicas[role] = replicas_of(at_path(body, {"current_replicas", to_string(role)}));
    return answer;
}

std::string scale_answer_json(const ScaleAnswer& answer) {
    std::string out;
    JsonWriter json{out};
    json.begin_object();
    json.member("status", to_string(answer.status));
    json.member("message", std::string_view{answer.message});
    json.key("current_replicas").begin_object();
    for (const Role role : all_roles) {
        if (const auto count = answer.current_replicas[role]) json.member(to_string(role), count->count());
    }
    json.end_object();
    json.end_object();
    return out;
}

}  // namespace dynaplan::wire
