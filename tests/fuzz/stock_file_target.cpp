#include <string>

#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "wire/trace/stock_file.hpp"

namespace dynaplan::fuzz {

std::string try_stock_file(std::string_view bytes) {
    const auto file = wire::read_stock_file(bytes);
    if (!file) {
        const std::string& message = file.error().message;
        return message.starts_with("line ") ? one_line_problem(message) : "an error without a line";
    }
    double last = -1.0;
    for (const auto& [seconds, replicas] : file->rows) {
        if (!(seconds > last) || replicas < 0) return "rows out of order, or a negative count";
        last = seconds;
    }
    return file->rows.empty() ? "no rows" : "";
}

}  // namespace dynaplan::fuzz
