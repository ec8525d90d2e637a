// The report as one HTML file that opens offline: data, script, style and plot library are all in it, and its
// own policy lets nothing be fetched. The parts of the page stand in page/, as files of their own, and become
// part of the program when it is built (page/embed.py).
//
// What comes from outside is in the data alone. It goes in as JSON that cannot close its element, and the
// script puts it on the page as text, never as HTML. Nothing can fail. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace dynaplan::observe {

// `data`: the document of report::page_data(), that of a forecast's trial (app/cli/forecast),
// or that of a simulation (app/cli/simulate/simulate_json).
std::string report_page(std::string_view data);
// The page of a running planner: it asks the server that it came from for its data (/v1/events, /v1/run), and
// may ask nobody else.
std::string dashboard_page();
// The page of all deployments (/v1/status, /v1/usage). Their names need no escaping.
std::string overview_page(const std::vector<std::string>& deployments);

}  // namespace dynaplan::observe
