// From journals to what `dynaplan report` writes: the page, tables, lines of JSON. Problems and warnings are
// told on standard error, progress on a terminal.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ledger/time_range.hpp"

namespace dynaplan::app {

struct ReportRequest {
    std::vector<std::string> journals;   // files, folders, globs
    std::optional<std::string> out;      // the page
    std::optional<std::string> csv;      // folder
    std::optional<std::string> jsonl;    // file
    bool quiet = false;                  // standard output belongs to somebody else
    ledger::RangeRequest period{"30d"};  // of the costs; if it has times, of the whole report
};

// Exit code: 0 done, 1 something could not be read or written, 2 an output is an input, 130 interrupted.
int write_report(const ReportRequest&);

}  // namespace dynaplan::app
