#include "runtime/removals.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/role_name.hpp"

namespace dynaplan::runtime {

using nlohmann::ordered_json;

std::string with_removals(std::string why_json, const Removals& removals) {
    ordered_json named;
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < std::max(removals.prefill.size(), removals.decode.size()); ++i) {
        for (const Role role : all_roles) {
            if (i >= removals[role].size()) continue;
            const ordered_json id = removals[role][i];
            const std::string quoted = id.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
            const std::size_t stored = ordered_json(quoted).dump().size();  // stores quote the text again
            if (bytes + stored > removals_max_bytes || ordered_json::parse(quoted) != id) continue;
            bytes += stored;
            named[std::string{to_string(role)}].push_back(id);
        }
    }
    if (named.empty()) return why_json;
    ordered_json why = ordered_json::parse(why_json, nullptr, false);
    if (!why.is_object()) why = ordered_json::object();
    why[removals_key] = std::move(named);
    return why.dump();
}

Removals removals_of(const decision::DecisionRecord& record) {
    Removals removals;
    if (record.why_json.find(removals_key) == std::string::npos) return removals;
    const ordered_json why = ordered_json::parse(record.why_json, nullptr, false);
    if (!why.contains(removals_key)) return removals;
    const ordered_json& named = why[removals_key];
    for (const Role role : all_roles) {
        const auto ids = named.find(std::string{to_string(role)});
        if (ids == named.end() || !ids->is_array()) continue;
        for (const ordered_json& id : *ids) {
            if (id.is_string()) removals[role].push_back(id.get<std::string>());
        }
    }
    return removals;
}

std::string shell_words(const std::vector<std::string>& ids) {
    constexpr std::string_view punctuation = "._:/@";
    std::string words;
    for (const std::string& id : ids) {
        if (!words.empty()) words += ' ';
        for (std::size_t i = 0; i < id.size(); ++i) {
            const char c = id[i];
            const bool plain = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                               (c == '-' && i > 0) || punctuation.find(c) != std::string_view::npos;
            words += plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
        }
    }
    return words;
}

std::string removals_suffix(Mode mode, const Removals& removals) {
    std::string text;
    for (const Role role : all_roles) {
        if (removals[role].empty()) continue;
        text += fmt::format("{} {} {}", text.empty() ? "; remove" : ",",
                            RoleName{mode, role}.or_else(removals[role].size() == 1 ? "worker" : "workers"),
                            shell_words(removals[role]));
    }
    return text;
}

}  // namespace dynaplan::runtime
