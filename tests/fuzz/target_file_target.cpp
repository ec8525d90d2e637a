// Errors of a target file are one line and start with a line number. Accepted URLs read back unchanged.
#include <string>

#include "app/config/target_file.hpp"
#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"

namespace dynaplan::fuzz {

std::string try_target_file(std::string_view bytes) {
    const auto listed = app::parse_target_file(bytes);
    if (!listed) {
        const std::string& message = listed.error().message;
        return message.find_first_of("0123456789") == 0 ? one_line_problem(message)
                                                        : "no line number: " + message;
    }
    if (listed->size() > app::max_scrape_targets) return "too many targets";
    for (const app::TargetLine& target : *listed) {
        const std::string address = target.url.substr(0, target.url.find("?model="));
        if (address.find_first_of("@? \r\n") != std::string::npos) return "unsafe URL: " + target.url;
        if (app::target_url(target.url).value_or("") != target.url) return "the URL changes: " + target.url;
        if (target.worker_id && !app::check_worker_id(*target.worker_id)) return "invalid worker_id";
    }
    return "";
}

}  // namespace dynaplan::fuzz
