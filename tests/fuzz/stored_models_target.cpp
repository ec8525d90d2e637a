// Whatever the file says, each model in it is removed or forgotten once nothing desires it, and reads back.
#include <string>

#include "app/models/stored_models.hpp"
#include "fuzz/targets.hpp"

namespace dynaplan::fuzz {

std::string try_stored_models(std::string_view bytes) {
    const auto records = app::parse_stored_models(bytes);
    if (!records) return "";
    const TimePoint now = at_seconds(2e9);
    app::ModelTable table{{}};
    table.begin({}, *records, now);
    table.take({}, now);
    for (auto& [name, record] : table.records()) {
        app::conclude(record, now);
        if (record.state != app::ModelState::removed) return "a model that nothing desires stays";
    }
    const auto again = app::parse_stored_models(app::stored_models_json(table.records()));
    return again && again->size() == table.records().size() ? "" : "the stored models do not read back";
}

}  // namespace dynaplan::fuzz
