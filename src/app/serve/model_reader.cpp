#include "app/serve/model_reader.hpp"

#include <cerrno>
#include <future>
#include <utility>

#include <spdlog/spdlog.h>
#include <boost/asio/post.hpp>
#include <boost/asio/use_future.hpp>

#include "app/input/files.hpp"
#include "app/models/stored_models.hpp"
#include "port/posix_disk.hpp"

namespace dynaplan::app {

ModelReader::ModelReader(boost::asio::io_context& io, const DesiredModelReader::Start& start,
                         std::optional<std::string> folder, std::optional<std::string> last_good)
    : io_{io},
      request_{start.request},
      folder_{std::move(folder)},
      last_good_{std::move(last_good)},
      discovers_{start.defaults.has_value()},
      reader_{start} {
    const bool has_annotations = load(annotations_);
    const std::vector<wire::ManagedWorkload> accepted = wire::parse_accepted_workloads(annotations_.text);
    if (has_annotations && discovers_ && accepted.empty() &&
        annotations_.text != wire::accepted_workloads_json({}))
        spdlog::warn(
            "discovery: {}/{} is unreadable and will be replaced; a model with wrong annotations is not "
            "scaled "
            "until you correct them",
            folder_.value_or(""), annotations_.name);
    reader_.restore(accepted);
    const bool has_records = load(records_);
    auto records = parse_stored_models(records_.text);
    if (has_records && !records)
        spdlog::warn("{}/{} is unreadable and will be replaced; status may lack models that were removed",
                     folder_.value_or(""), records_.name);
    stored_records_ = records ? std::move(*records) : records_of(accepted, start.home);
}

bool ModelReader::load(StoredFile& file) const {
    constexpr std::size_t bytes_max = std::size_t{64} << 20U;
    return folder_ && port::read_file(*folder_ + '/' + file.name, bytes_max, file.text) != ENOENT;
}

void ModelReader::store(StoredFile& file, std::string text, const char* consequence) {
    if (!folder_ || file.text == text) return;
    file.text = std::move(text);
    write(file, consequence);
}

void ModelReader::write(StoredFile& file, const char* consequence) {
    const auto written = write_whole(folder_.value_or("") + '/' + file.name, file.text);
    if (std::exchange(file.is_written, written.has_value()) && !written)
        spdlog::warn("{}; after a restart, {}", written.error().message, consequence);
}

void ModelReader::retry_writes() {
    boost::asio::post(thread_, [this] {
        if (!annotations_.is_written) write(annotations_, "");
    });
    boost::asio::post(records_thread_, [this] {
        if (!records_.is_written) write(records_, "");
    });
}

void ModelReader::read(DesiredModelReader::Input input, std::function<void(const DesiredModels&)> done) {
    boost::asio::post(thread_, [this, input = std::move(input), done = std::move(done)]() mutable {
        if (input.reads_file) copy_.emplace(request_, last_good_);
        DesiredModels desired = reader_.read(std::move(input));
        if (discovers_)
            store(annotations_, wire::accepted_workloads_json(reader_.accepted()),
                  "a model with wrong annotations is not scaled");
        boost::asio::post(io_, [done = std::move(done), desired = std::move(desired)] { done(desired); });
    });
}

void ModelReader::store_records(std::string json) {
    const std::lock_guard lock{mutex_};
    if (std::exchange(waiting_records_, std::move(json))) return;
    boost::asio::post(records_thread_, [this] {
        std::unique_lock taking{mutex_};
        std::string newest = std::exchange(waiting_records_, std::nullopt).value_or("");
        taking.unlock();
        store(records_, std::move(newest), "status lacks the models that were removed");
    });
}

void ModelReader::keep_file() {
    boost::asio::post(thread_, [this] {
        if (copy_) copy_->keep();
    });
}

void ModelReader::finish(std::chrono::steady_clock::time_point until) {
    for (boost::asio::thread_pool* thread : {&records_thread_, &thread_}) {
        if (boost::asio::post(*thread, boost::asio::use_future).wait_until(until) !=
            std::future_status::ready)
            spdlog::warn("the list of models: the last write timed out");
    }
}

}  // namespace dynaplan::app
