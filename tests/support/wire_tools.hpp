// The parts of Dynamo's formats that golden vectors, protocol pages and test publishers need, and the program
// does not.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/engine.hpp"
#include "core/fpm.hpp"
#include "wire/base/percent.hpp"
#include "wire/discovery/discovery_record.hpp"
#include "wire/fpm/fpm_error.hpp"
#include "wire/kube/kube_metadata.hpp"

namespace dynaplan::wire {

// The id under which a Kubernetes worker registers: SipHash-1-3 with a zero key over the resource's name and
// one byte 0xff, its low 53 bits (7.8). Prefer the id in the records where there are any.
std::uint64_t kube_instance_id(std::string_view resource_name);

// Do key and value say the same, ids and names? Where they do not, the key's id counts (a delete shows only
// the key), and the disagreement is worth a count.
bool agrees(const DiscoveryKey& key, const DiscoveryRecord& record);

// What to do about an event channel when looking for one topic.
enum class ChannelUse : std::uint8_t {
    connect,  // a publisher of this topic: connect to transport.endpoint
    broker,   // a broker; its record's topic says nothing
    not_zmq,  // informational
    other_topic,
};
ChannelUse use_of(const ChannelRecord& channel, std::string_view topic);

// From the text of `card_json`. Nothing when it is not JSON; a card that is not an object says nothing.
std::optional<ModelCard> parse_model_card(std::string_view json);

// What parse_kube_worker reads from an object that has this JSON as its `spec.data`.
Result<KubeRecords> parse_kube_records(std::string_view data);

// The inverse of key_of_file_name.
inline std::string file_name_of(std::string_view relative_key) {
    return percent_encoded(relative_key, Kept::letters_digits);
}

// The path of one segment. Of `output_path` one trailing ".jsonl.gz" or ".jsonl" is cut; characters of the
// producer id outside A-Z a-z 0-9 - _ become '_', an empty id becomes "unknown"; the index has at least six
// digits.
std::string trace_segment_path(std::string_view output_path, std::string_view producer_id,
                               std::uint64_t index);

// The engine key that Dynamo's tracker takes from a message on arrival, before it decodes the message.
// It stops as soon as worker_id and dp_rank are both known, so that broken messages have one too, and
// repeated keys may answer otherwise than the decoder. Only for comparison with the reference: we take the
// key from the decoded message. False when there is none; `out` is meaningless then.
bool scan_engine_key(std::string_view message, EngineKey& out);

class DomParser;

// read_fpm_json on a text. Keeps its buffers between calls.
class FpmJsonReader {
public:
    FpmJsonReader();
    ~FpmJsonReader();

    FpmResult read(std::string_view text, Fpm& out);

private:
    std::unique_ptr<DomParser> parser_;
};

}  // namespace dynaplan::wire
