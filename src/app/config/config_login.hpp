// Rules between the fields that say how to get in: to NATS, to etcd.
#pragma once

#include <vector>

#include "app/config/config_app.hpp"
#include "app/config/config_gather.hpp"
#include "core/fields/config_field.hpp"

namespace dynaplan::app {

// How to log in to NATS is one setting in several fields: a token in the file does away with a user and a
// password in the environment.
void keep_one_login(Gathered&);

// Half a login, and one inside an address, which would be shown: in the log, in `config show`, at the head of
// each journal.
[[nodiscard]] std::vector<Problem> login_problems(const AppConfig&);

}  // namespace dynaplan::app
