// Which files a trace of requests lies in, as load_predictor_warmup_trace and `forecast` name it.
#pragma once

#include <string>
#include <vector>

#include "core/result.hpp"

namespace dynaplan::app {

// Of a file that file; of a folder every *.jsonl and *.jsonl.gz below it, or else a load generator's report;
// of a glob what it matches, where ** stands for any folders, also none. Sorted by path. As in a shell, names
// that begin with a dot are left out: they hold the second copy of all that Kubernetes mounts. Links to
// folders are followed only by name.
//
// An error: nothing was found, a folder cannot be looked into, or a shard is there plain and compressed, so
// that its requests would count twice.
Result<std::vector<std::string>> find_trace_files(const std::string& source);

}  // namespace dynaplan::app
