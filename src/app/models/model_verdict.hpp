// Puts the state of a model into the words of its Event and of `status`.
#pragma once

#include "app/models/model_record.hpp"

namespace dynaplan::app {

[[nodiscard]] ModelVerdict verdict_on(const ModelRecord&);

}  // namespace dynaplan::app
