// The fields of the `scrape` section, and their conflicts with other settings.
#pragma once

#include "app/config/config_gather.hpp"

namespace dynaplan::app {

// Call before the settings are applied. With scrape.targets, it drops those of the bus and discovery.
void drop_replaced_sources(Gathered&);
void check_scrape_settings(const AppConfig&, bool has_traffic_source, Gathered&);

}  // namespace dynaplan::app
