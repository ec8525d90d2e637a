#include "wire/discovery/worker_list.hpp"

#include <map>
#include <set>
#include <utility>

#include "core/text.hpp"
#include "wire/base/json_at_path.hpp"
#include "wire/base/json_nearest.hpp"

namespace dynaplan::wire {

namespace {

// A router that knows data-parallel ranks lists a server once for each, as URL@RANK.
std::string url_without_rank(std::string url) {
    const std::size_t at = url.rfind('@');
    if (at != std::string::npos && parse_exact<std::uint16_t>(std::string_view{url}.substr(at + 1)))
        url.resize(at);
    return url;
}

// Empty if the router does not know the model.
std::string listed_model(const nlohmann::json& worker) {
    std::string model = text_at(worker, {"model_id"}).value_or("");
    return model == "unknown" ? "" : model;
}

}  // namespace

bool is_worker_list(std::string_view text) {
    text = trim_blanks(text);
    return text.starts_with('{') && trim_blanks(text.substr(1)).starts_with(R"("workers")");
}

Result<std::vector<RouterWorker>> parse_worker_list(std::string_view text, std::string_view model,
                                                    std::size_t max_workers) {
    const nlohmann::json root = json_of(text);
    if (!value_at(root, {"workers"}).is_array())
        return failure(
            R"(expected {"workers": [...]}; give the URL of the router's API, not of its metrics)");
    std::map<std::string, RouterWorker> by_url;
    std::set<std::string> models;
    std::size_t index = 0;
    for (const nlohmann::json& item : items_at(root, {"workers"})) {
        const auto listed = text_at(item, {"url"});
        if (!listed) return failure("workers[" + std::to_string(index) + "] has no url");
        ++index;
        const std::string type = ascii_lower(text_at(item, {"worker_type"}).value_or(""));
        const std::string served = listed_model(item);
        if (type == "encode" ||
            (!model.empty() && !served.empty() && ascii_lower(served) != ascii_lower(model)))
            continue;
        if (!served.empty() && model.empty()) models.insert(served);
        if (models.size() > 1)
            return failure("it lists several models, such as " + in_quotes(*models.begin()) + " and " +
                           in_quotes(*models.rbegin()) + "; set model_name to one of them");
        const std::string url = url_without_rank(*listed);
        RouterWorker& worker = by_url.try_emplace(url, RouterWorker{url, {}, false, true}).first->second;
        if (type == "prefill" || type == "decode") worker.role = role_from(type);
        worker.healthy = worker.healthy || value_at(item, {"is_healthy"}) != nlohmann::json(false);
        worker.draining = worker.draining && text_at(item, {"status"}) == "draining";
        if (by_url.size() > max_workers)
            return failure("it exceeds the limit of " + std::to_string(max_workers) + " workers");
    }
    std::vector<RouterWorker> workers;
    workers.reserve(by_url.size());
    for (auto& [url, worker] : by_url) workers.push_back(std::move(worker));
    return workers;
}

std::string listed_models(std::string_view text) {
    constexpr std::size_t most = 8;
    const nlohmann::json root = json_of(text);
    std::set<std::string> models;
    std::string names;
    for (const nlohmann::json& item : items_at(root, {"workers"})) {
        const std::string model = listed_model(item);
        if (!model.empty() && models.size() < most && models.insert(model).second)
            names += (names.empty() ? "" : ", ") + in_quotes(model);
    }
    return names;
}

}  // namespace dynaplan::wire
