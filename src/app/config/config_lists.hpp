// The few fields that are lists or maps: reading them from a document, and writing them down again.
#pragma once

#include <string>
#include <vector>

#include "app/config/config_gather.hpp"

namespace dynaplan::app {

// Schedules are checked against the planner's settings, which must be in place.
void take_list(const ListField&, const Setting&, AppConfig&, std::vector<PlacedProblem>&);

// In YAML's flow form, which is JSON as well. Not for the pools, which contain a list.
std::string plain_list_text(const ListField&, const AppConfig&);

// How the entries of a list are written.
struct EntryForm {
    bool single = false;        // a single value stands for a map that has only the first field
    const char* required = "";  // the field without which an entry is not checked further
    const char* expected = "";  // for the message about a value of another form
    const char* schema = "{}";  // JSON Schema keywords beyond those that the fields give
};
struct EntryShape {
    EntryForm form;
    std::vector<FieldInfo> fields;  // none: the entries are text
};
EntryShape plain_entry_shape(const ListField&);

}  // namespace dynaplan::app
