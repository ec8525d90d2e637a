// Tables for a terminal, from the JSON of a planner. Internal to .cpp files.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/printable.hpp"

namespace dynaplan::app {

using TextRow = std::vector<std::string>;

// Aligned columns. Control characters, which a model's name may have, become question marks.
[[nodiscard]] std::string table_text(const std::vector<TextRow>&);

[[nodiscard]] std::optional<double> number_at(const nlohmann::ordered_json& object, const char* key);
// Three significant digits, with all whole ones; a dash if it is unknown.
[[nodiscard]] std::string figure_text(std::optional<double>);
// Rounded down, so that only a full share reads 100%.
[[nodiscard]] std::string share_text(std::optional<double>);

// The heading for an entry of the list `what_if`.
[[nodiscard]] std::string what_if_heading(const nlohmann::ordered_json& entry);

// Each text once, with the models that have it.
class Notes {
public:
    void add(const std::string& text, const std::string& model) {
        const auto same = std::ranges::find(notes_, text, &Note::first);
        if (same != notes_.end()) same->second += ", " + model;
        if (same == notes_.end() && !text.empty()) notes_.emplace_back(text, model);
    }
    [[nodiscard]] std::string lines() const {
        std::string out;
        for (const auto& [text, models] : notes_)
            out.append(printable(models)).append(": ").append(printable(text)).append(".\n");
        return out;
    }

private:
    using Note = std::pair<std::string, std::string>;
    std::vector<Note> notes_;
};

}  // namespace dynaplan::app
