#include "core/edit_distance.hpp"

#include <algorithm>
#include <vector>

namespace dynaplan {

std::size_t edit_distance(std::string_view a, std::string_view b) {
    // cell(i, j) is the distance between the first i bytes of a and the first j bytes of b. Only the last
    // three rows are kept.
    const std::size_t width = b.size() + 1;
    std::vector<std::size_t> rows(3 * width);
    const auto cell = [&](std::size_t i, std::size_t j) -> std::size_t& { return rows[(i % 3) * width + j]; };

    for (std::size_t j = 0; j <= b.size(); ++j) cell(0, j) = j;
    for (std::size_t i = 1; i <= a.size(); ++i) {
        cell(i, 0) = i;
        for (std::size_t j = 1; j <= b.size(); ++j) {
            const std::size_t replaced = cell(i - 1, j - 1) + (a[i - 1] == b[j - 1] ? 0 : 1);
            cell(i, j) = std::min({cell(i - 1, j) + 1, cell(i, j - 1) + 1, replaced});
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
                cell(i, j) = std::min(cell(i, j), cell(i - 2, j - 2) + 1);
            }
        }
    }
    return cell(a.size(), b.size());
}

}  // namespace dynaplan
