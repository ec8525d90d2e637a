#include "wire/kube/pause_annotations.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "core/edit_distance.hpp"
#include "core/printable.hpp"
#include "core/text.hpp"
#include "wire/base/json_at_path.hpp"

namespace dynaplan::wire {

namespace {

// Names of field managers.
constexpr std::array hand_tools{"kubectl-annotate", "kubectl-edit", "kubectl-patch",
                                "flux-client-side-apply"};
constexpr std::array rollback_tools{"kubectl", "kubectl-rollout"};
constexpr std::array manifest_tools{
    "kubectl-client-side-apply", "kubectl-create",       "kubectl-replace",  "helm",
    "helm-controller",           "kustomize-controller", "argocd-controller"};

PauseWriters writers_of(const nlohmann::json& object) {
    const std::string field = "f:" + std::string{pause_annotation};
    PauseWriters writers;
    bool has_other_owner = false;
    for (const nlohmann::json& entry : items_at(object, {"metadata", "managedFields"})) {
        if (at_path(entry, {"fieldsV1", "f:metadata", "f:annotations", field}) == nullptr) continue;
        const std::string manager = text_at(entry, {"manager"}).value_or("");
        const auto among = [&manager](const auto& names) { return std::ranges::count(names, manager) > 0; };
        const bool applied = text_at(entry, {"operation"}) == "Apply";
        writers.by_hand |= among(hand_tools);
        writers.by_rollback |= !applied && among(rollback_tools);
        writers.by_manifest |= applied ? manager != "dynaplan" : among(manifest_tools);
        (manager.starts_with("kubectl") ? writers.only_kubectl : has_other_owner) = true;
    }
    writers.only_kubectl &= !has_other_owner;
    return writers;
}

// FNV-1a of all names and values. Stamps store it, so it must never change.
std::string digest_of(const nlohmann::json& value) {
    constexpr std::uint64_t offset_basis = 0xcbf29ce484222325;
    constexpr std::uint64_t prime = 0x100000001b3;
    std::uint64_t digest = offset_basis;
    const auto add = [&digest](std::string_view bytes) {
        for (const char byte : bytes) digest = (digest ^ static_cast<unsigned char>(byte)) * prime;
        digest *= prime;
    };
    std::vector<const nlohmann::json*> open{&value};
    while (!open.empty()) {
        const nlohmann::json& next = *open.back();
        open.pop_back();
        add(next.is_structured() ? std::to_string(next.size()) : next.dump());
        for (auto item = next.begin(); next.is_structured() && item != next.end(); ++item) {
            if (next.is_object()) add(item.key());
            open.push_back(&*item);
        }
    }
    std::string text(2 * sizeof(digest), '0');
    for (auto digit = text.rbegin(); digest != 0; digest >>= 4U) *digit++ = "0123456789abcdef"[digest & 0xFU];
    return text;
}

PodVersion version_of(const nlohmann::json& object) {
    const auto revision = text_at(object, {"metadata", "annotations", "deployment.kubernetes.io/revision"});
    PodVersion version{.revision = parse_exact<std::uint32_t>(revision.value_or("")).value_or(0)};
    if (const nlohmann::json* pod = at_path(object, {"spec", "template"})) version.digest = digest_of(*pod);
    return version;
}

// No valid value is long. A long one is cut, because it goes into the stamp and the decision store.
std::optional<std::string> pause_value_of(const nlohmann::json& object) {
    constexpr std::size_t longest = 200;
    auto value = text_at(object, {"metadata", "annotations", pause_annotation});
    if (!value || value->size() <= longest) return value;
    return printable(*value, longest / 2);
}

}  // namespace

std::vector<std::string> misspelt_pause_names(std::vector<std::string> names) {
    constexpr std::size_t most_typing_errors = 3;
    static constexpr std::array similar_settings{"dynaplan/price", "dynaplan/path", "dynaplan/gpus"};
    std::erase_if(names, [](const std::string& name) {
        const std::string lower = ascii_lower(name.substr(0, 2 * pause_annotation.size()));
        const bool resembles = edit_distance(lower, pause_annotation) <= most_typing_errors ||
                               (lower.starts_with("dynaplan") && lower.find("/pause") != std::string::npos);
        return !resembles || name == pause_annotation || std::ranges::count(similar_settings, name) > 0;
    });
    return names;
}

bool is_rollback_manager(std::string_view name) { return std::ranges::count(rollback_tools, name) > 0; }

PauseMarks read_pause_marks(std::string_view text) {
    const nlohmann::json object = json_of(text);
    const auto observed = count_at(object, {"status", "observedGeneration"});
    return {.value = pause_value_of(object),
            .misspelt = misspelt_pause_names(keys_at(object, {"metadata", "annotations"})),
            .stamp = text_at(object, {"metadata", "annotations", stamp_annotation}).value_or(""),
            .writers = writers_of(object),
            .version = version_of(object),
            .revision_lags = observed && observed < count_at(object, {"metadata", "generation"}),
            .uid = text_at(object, {"metadata", "uid"}).value_or(""),
            .api_version = text_at(object, {"apiVersion"}).value_or(""),
            .kind = text_at(object, {"kind"}).value_or(""),
            .resource_version = text_at(object, {"metadata", "resourceVersion"}).value_or("")};
}

}  // namespace dynaplan::wire
