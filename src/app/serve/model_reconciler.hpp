// Brings each model of a running process to what the file and the labels ask of it, one step at a time.
//
//     file entries ---+
//                     +--> desired models --> queue --> reconcile(name) --> the model's record
//     workloads ------+                         ^             |
//                                               +--- retry ---+
//
// app/models/model_record.hpp says which step is next. Whatever blocks runs beside the loop, so no model
// waits for another. A new list of desired models changes the shared budget once, before any model.
//
// The loop's thread.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "app/models/model_table.hpp"
#include "app/serve/label_watch.hpp"
#include "app/serve/model_check.hpp"
#include "app/serve/model_reader.hpp"
#include "app/serve/serve_budget.hpp"
#include "app/serve/served_deployment.hpp"
#include "app/serve/unplanned_pods.hpp"
#include "app/serve/worker_lanes.hpp"

namespace dynaplan::app {

class ModelReconciler {
public:
    using Open = std::function<Result<std::unique_ptr<ServedDeployment>>(
        const LoadedConfig&, RestoredPlanner, const GraphFacts&, const std::string& lease_denial)>;
    struct Parts {
        boost::asio::io_context& io;
        ModelTable& table;
        std::vector<std::unique_ptr<ServedDeployment>>& deployments;
        ServeBudget* budget;  // null for a file of one model, which has its own
        Open open;            // a deployment that only lacks start()
        std::optional<std::string> last_good;
        LabelWatch* labels = nullptr;  // null if no models are discovered
        bool watches_file = true;      // otherwise only reload_all() reads it
    };
    ModelReconciler(Parts, const DesiredModelReader::Start&);

    // Also undoes the changes that were made over HTTP.
    void reload_all();
    void quiet();
    void finish(std::chrono::steady_clock::time_point until) { reader_.finish(until); }

private:
    // No namespace has this name.
    static constexpr const char* disk_lane = "(disk)";

    struct Prepared {
        LoadedConfig loaded;
        Result<RestoredPlanner> planner;
        bool reapplies = false;  // so it lacks the changes over HTTP
    };
    struct Stopped {
        std::unique_ptr<ServedDeployment> deployment;
        boost::asio::steady_timer linger;
    };

    [[nodiscard]] TimePoint now() const;
    [[nodiscard]] ServedDeployment& deployment_of(const ModelRecord&) const;
    [[nodiscard]] LoadedConfig with_budget(const ModelVersion&) const;

    void tick();
    [[nodiscard]] bool follow_budget();
    void watch_labels(LabelWatch&);
    void watch_engine_search(ModelRecord&, LabelWatch&);
    void delete_old_data();
    void regain_journals();
    void read_desired();
    void take(const DesiredModels&);
    void report_removal(const ModelRecord&) const;
    void report_problem(const ModelRecord&);
    void seat_models(bool with_minimums);
    void note_held_gpus();

    void enqueue(const std::string& name);
    void work_soon();
    void work();
    void reconcile(const std::string& name);
    void fail(ModelRecord&, ModelCandidate&, ModelFailure);
    void check(const ModelRecord&, ModelCandidate&);
    void take_check(const std::string& name, const VersionPtr&, const std::shared_ptr<const CheckResult>&);
    void update(ModelRecord&, ModelCandidate&);
    void prepare(ModelRecord&, const ModelCandidate&);
    void start(ModelRecord&, const CheckResult&, Prepared);
    void stop(ModelRecord&);
    void destroy_later(std::list<Stopped>::iterator);

    Parts parts_;
    Environment environment_;
    LoadedConfig process_;  // has the settings of the process
    TimePoint retention_due_{};
    std::chrono::system_clock::time_point begun_wall_ = std::chrono::system_clock::now();
    std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();

    bool reads_file_ = true;
    std::optional<TimePoint> file_due_;  // while the file is held back
    bool reapplies_all_ = false;
    bool round_is_due_ = true;
    bool in_round_ = false;
    bool file_is_kept_ = true;
    bool records_changed_ = false;
    std::map<std::string, std::string> listed_workloads_;
    std::vector<std::string> logged_problems_;
    std::map<std::string, std::string> logged_refusals_;  // by model

    std::deque<std::function<void()>> queue_;  // of work for the loop
    std::set<std::string> queued_;             // the models that wait in it
    std::set<std::string> waiting_;            // for a place that another model is leaving
    bool is_working_ = false;
    bool seats_changed_ = false;
    bool stopping_ = false;
    std::list<Stopped> stopped_;

    std::shared_ptr<void> file_watch_;
    std::optional<traffic::Ticker> ticker_;
    UnplannedPods unplanned_{parts_.io, process_.config, environment_};
    TimePoint writes_due_{};
    bool tries_journals_ = false;
    ModelReader reader_;
    WorkerLanes workers_;
};

}  // namespace dynaplan::app
