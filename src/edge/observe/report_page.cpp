#include "observe/report_page.hpp"

#include <array>
#include <utility>

#include "observe/page_parts.hpp"

namespace dynaplan::observe {

namespace {

// In JSON a less-than sign stands only inside of texts, where this is the same letter. Without it there is no
// end tag and no comment.
void append_data(std::string& out, std::string_view json) {
    for (const char c : json) {
        if (c == '<') {
            out += "\\u003c";
        } else {
            out += c;
        }
    }
}

std::string page(std::string_view data, std::string_view more_policy, std::string_view links = {}) {
    const std::array<std::pair<std::string_view, std::string_view>, 5> parts{{
        {"<!--LINKS-->", links},
        {"<!--POLICY-->", more_policy},
        {"<!--STYLE-->", page_parts::style},
        {"<!--PLOTLY-->", page_parts::plotly},
        {"<!--SCRIPT-->", page_parts::script},
    }};
    constexpr std::string_view data_mark = "<!--DATA-->";
    std::string out;
    out.reserve(page_parts::html.size() + page_parts::plotly.size() + 2 * data.size());
    std::string_view rest = page_parts::html;
    while (!rest.empty()) {
        const std::size_t mark = rest.find("<!--");
        out += rest.substr(0, mark);
        if (mark == std::string_view::npos) break;
        rest.remove_prefix(mark);
        std::size_t length = rest.find("-->") + 3;
        if (rest.starts_with(data_mark)) append_data(out, data);
        for (const auto& [name, part] : parts) {
            if (rest.starts_with(name)) out += part;
        }
        rest.remove_prefix(length);
    }
    return out;
}

}  // namespace

std::string report_page(std::string_view data) { return page(data, ""); }

std::string dashboard_page() { return page(R"({"live":true})", "; connect-src 'self'"); }

std::string overview_page(const std::vector<std::string>& deployments) {
    std::string links;
    for (const std::string& name : deployments)
        links.append(" <a href=\"deployments/").append(name).append("/\">").append(name).append("</a>");
    return page(R"({"live":true,"overview":true})", "; connect-src 'self'", links);
}

}  // namespace dynaplan::observe
