#include "app/usage/stored_usage.hpp"

#include <filesystem>
#include <map>

#include "app/usage/ledger_file.hpp"

namespace dynaplan::app {

namespace {

// Their paths, by deployment.
std::map<std::string, std::string> ledgers_in(const std::string& journal_dir) {
    namespace fs = std::filesystem;
    std::map<std::string, std::string> ledgers;
    std::error_code error;
    for (fs::directory_iterator at{journal_dir, error}; !error && at != fs::directory_iterator{};
         at.increment(error)) {
        if (at->path().extension() == ".ledger") ledgers[at->path().stem()] = at->path();
    }
    if (const fs::path own = ledger_path_of(journal_dir); ledgers.empty() && fs::exists(own, error))
        ledgers[own.has_extension() ? own.stem() : own.parent_path().filename()] = own;
    return ledgers;
}

}  // namespace

Result<std::string> stored_usage(const std::string& journal_dir, const std::optional<std::string>& deployment,
                                 const usage::Period& period) {
    const std::map<std::string, std::string> ledgers = ledgers_in(journal_dir);
    if (ledgers.empty())
        return failure(journal_dir + ": has no ledger; name the journal.dir of a planner that has run");
    usage::UsageJson json{period};
    std::string names;
    for (const auto& [name, path] : ledgers) {
        names += (names.empty() ? "" : ", ") + name;
        if (name == deployment.value_or(name)) json.add(name, LedgerFile{path}.read(period));
    }
    if (deployment && !ledgers.contains(*deployment))
        return failure(journal_dir + ": has no ledger of '" + *deployment + "'; choose one of: " + names);
    return json.finish();
}

}  // namespace dynaplan::app
