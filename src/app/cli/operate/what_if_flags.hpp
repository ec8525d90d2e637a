// The flags that `usage` and `estimate` share. Internal to .cpp files.
#pragma once

#include <vector>

#include <CLI/CLI.hpp>

#include "estimate/what_if.hpp"

namespace dynaplan::app {

struct WhatIfFlags {
    std::vector<double> slo_attainments;
    std::vector<double> startups_s;

    void add_to(CLI::App& command) {
        command
            .add_option("--if-slo-attainment", slo_attainments,
                        "Add a column for this slo_attainment; can be repeated")
            ->type_name("PERCENT")
            ->allow_extra_args(false);
        command
            .add_option("--if-startup-time", startups_s,
                        "Add a column for this startup time; can be repeated")
            ->type_name("SECONDS")
            ->allow_extra_args(false);
    }
    [[nodiscard]] Result<std::vector<estimate::WhatIf>> read() const {
        return estimate::what_ifs_of(slo_attainments, startups_s).map_error([](Error error) {
            error.message.insert(0, "--if-slo-attainment or --if-startup-time: ");
            return error;
        });
    }
};

}  // namespace dynaplan::app
