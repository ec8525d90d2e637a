#include "wire/trace/request_options.hpp"

#include <algorithm>

#include "wire/trace/request_columns.hpp"

namespace dynaplan::wire {

std::string RequestTraceOptions::name(std::string_view option) const {
    std::string text{option};
    if (!from_config) return "--" + text;
    std::replace(text.begin(), text.end(), '-', '_');
    return "warmup." + text;
}

Result<void> RequestTraceOptions::validate() const {
    if (columns && !parse_column_choices(*columns))
        return failure(
            name("columns") +
            ": expected ROLE=NAME,... with the roles time, date, requests or rate, isl or isl_total, "
            "and osl or osl_total");
    if (time_unit && find_time_unit(*time_unit) == nullptr)
        return failure(name("time-unit") + ": must be s, ms, us, ns, min, h or days");
    if (separator && separator != "tab" && (separator->size() != 1 || separator == "\""))
        return failure(name("separator") + ": must be tab, or one character other than a quote");
    if (decimal && decimal != "point" && decimal != "comma")
        return failure(name("decimal") + ": must be point or comma");
    if (date_order && date_order != "dmy" && date_order != "mdy" && date_order != "ymd")
        return failure(name("date-order") + ": must be dmy, mdy or ymd");
    if (header_line && *header_line < 0) return failure(name("header-line") + ": must not be negative");
    if (row_seconds && !(*row_seconds >= 0.001 && *row_seconds <= 1e7))
        return failure(name("row-seconds") + ": must be between 0.001 and 10000000");
    return {};
}

}  // namespace dynaplan::wire
