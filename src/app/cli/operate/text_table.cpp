#include "app/cli/operate/text_table.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

#include "core/printable.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::app {

namespace {

// In characters, as the cell is printed.
std::size_t width_of(const std::string& cell) {
    const auto begins_character = [](unsigned char byte) { return std::countl_one(byte) != 1; };
    return static_cast<std::size_t>(std::ranges::count_if(printable(cell), begins_character));
}

}  // namespace

std::string table_text(const std::vector<TextRow>& rows) {
    constexpr std::size_t gap = 2;
    std::vector<std::size_t> widths;
    for (const TextRow& row : rows) {
        widths.resize(std::max(widths.size(), row.size()));
        for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], width_of(row[i]));
    }
    std::string out;
    for (const TextRow& row : rows) {
        for (std::size_t i = 0; i < row.size(); ++i) {
            out += printable(row[i]);
            if (i + 1 < row.size()) out.append(widths[i] - width_of(row[i]) + gap, ' ');
        }
        out += '\n';
    }
    return out;
}

std::optional<double> number_at(const nlohmann::ordered_json& object, const char* key) {
    const auto found = object.find(key);
    return found != object.end() && found->is_number() ? std::optional{found->get<double>()} : std::nullopt;
}

std::string figure_text(std::optional<double> value) { return value ? wire::brief(*value) : "-"; }

std::string share_text(std::optional<double> share) {
    constexpr double per_mille = 1000.0;
    constexpr double rounding = 1e-6;
    return share ? wire::percent(std::floor(per_mille * *share + rounding) / per_mille) : "-";
}

std::string what_if_heading(const nlohmann::ordered_json& entry) {
    return entry.contains("slo_attainment")
               ? "IF SET TO " + entry.at("slo_attainment").dump() + "%"
               : "IF STARTED IN " + figure_text(number_at(entry, "startup_time_s")) + " S";
}

}  // namespace dynaplan::app
