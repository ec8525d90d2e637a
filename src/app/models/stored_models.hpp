// The file that lets a new process name the models that the previous one ran (proto/annotations.md).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "app/models/model_table.hpp"

namespace dynaplan::app {

// Of the models that have run.
[[nodiscard]] std::string stored_models_json(const ModelTable::Records&);
// Empty if the text is not such a file.
[[nodiscard]] std::optional<std::vector<ModelRecord>> parse_stored_models(std::string_view text);
// The same from the accepted annotations, which are all that release 0.5.0 stored.
[[nodiscard]] std::vector<ModelRecord> records_of(const std::vector<wire::ManagedWorkload>& accepted,
                                                  const std::string& home);

}  // namespace dynaplan::app
