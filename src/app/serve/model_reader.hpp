// Reads the desired models beside the loop, and keeps what a later process needs: the accepted annotations,
// the names of the models that ran, and the last good configuration.
//
// The loop's thread. read() and keep_file() take effect in order, on one other thread. The records are
// written on a third, so that no read waits for them.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>

#include "app/models/desired_models.hpp"
#include "app/serve/config_copy.hpp"

namespace dynaplan::app {

class ModelReader {
public:
    // `folder` has the journals. Reads the stored files, which blocks.
    ModelReader(boost::asio::io_context&, const DesiredModelReader::Start&, std::optional<std::string> folder,
                std::optional<std::string> last_good);

    // Both only before the first read().
    [[nodiscard]] const std::vector<DesiredModel>& entries() const { return reader_.entries(); }
    [[nodiscard]] std::vector<ModelRecord> take_stored_records() { return std::move(stored_records_); }

    void read(DesiredModelReader::Input, std::function<void(const DesiredModels&)> done);
    // Of several that wait for the disk, only the last is written.
    void store_records(std::string json);
    // Tries the writes again that have failed.
    void retry_writes();
    // The file is in force as it was last read.
    void keep_file();
    // Before the program ends: waits for the writes that have been asked for.
    void finish(std::chrono::steady_clock::time_point until);

private:
    struct StoredFile {
        std::string name;
        std::string text{};
        bool is_written = true;
    };
    [[nodiscard]] bool load(StoredFile&) const;
    void store(StoredFile&, std::string text, const char* consequence);
    void write(StoredFile&, const char* consequence);

    boost::asio::io_context& io_;
    ConfigRequest request_;
    std::optional<std::string> folder_;
    std::optional<std::string> last_good_;
    bool discovers_;
    std::vector<ModelRecord> stored_records_;
    // From the first read() on, only `thread_` uses these.
    DesiredModelReader reader_;
    std::optional<ConfigCopy> copy_;
    StoredFile annotations_{"_annotations.json"};
    StoredFile records_{"_models.json"};  // after the constructor, only `records_thread_` uses it
    std::mutex mutex_;
    std::optional<std::string> waiting_records_;  // under `mutex_`
    boost::asio::thread_pool thread_{1};
    boost::asio::thread_pool records_thread_{1};
};

}  // namespace dynaplan::app
