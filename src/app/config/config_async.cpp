// The settings of the `llm_d_async` section.
#include "app/config/config_table.hpp"
#include "core/fields/config_field_row.hpp"

namespace dynaplan::app {

std::vector<AppField> async_rows() {
    using fields::row_of;
    using A = AsyncConfig;
    constexpr auto section = &AppConfig::llm_d_async;
    return {
        row_of<AppConfig, section, &A::url>(
            "llm_d_async", "url", {},
            "Metrics URL of a processor of llm-d-async, which then gets a lease. See docs/guides/batch.md."),
        row_of<AppConfig, section, &A::pool>("llm_d_async", "pool", {},
                                             "Its worker pool for this model. null: all pools."),
        row_of<AppConfig, section, &A::batch_size>(
            "llm_d_async", "batch_size", {.unit = "requests", .minimum = 1, .maximum = 1e6},
            "The batch_size of its transport, which its gate multiplies."),
        row_of<AppConfig, section, &A::token_file>(
            "llm_d_async", "token_file", {},
            "File with a bearer token for its metrics. Changes apply without a restart."),
    };
}

}  // namespace dynaplan::app
