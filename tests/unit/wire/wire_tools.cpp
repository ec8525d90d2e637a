#include "support/wire_tools.hpp"

#include <algorithm>
#include <cctype>

#include "wire/base/dom_parser.hpp"
#include "wire/base/json_at_path.hpp"
#include "wire/base/msgpack_cursor.hpp"
#include "wire/base/utf8.hpp"
#include "wire/discovery/model_card_json.hpp"
#include "wire/fpm/fpm_json_dom.hpp"

namespace dynaplan::wire {

namespace {

using Status = MsgpackCursor::Status;

// SipHash with one round for each word and three at the end; written after the description by Aumasson and
// Bernstein.
class SipHash13 {
public:
    void word(std::uint64_t m) {
        v3_ ^= m;
        round();
        v0_ ^= m;
    }
    std::uint64_t finish() {
        v2_ ^= 0xff;
        round();
        round();
        round();
        return v0_ ^ v1_ ^ v2_ ^ v3_;
    }

private:
    static std::uint64_t rotated(std::uint64_t x, unsigned by) { return (x << by) | (x >> (64U - by)); }
    void round() {
        v0_ += v1_;
        v1_ = rotated(v1_, 13) ^ v0_;
        v0_ = rotated(v0_, 32);
        v2_ += v3_;
        v3_ = rotated(v3_, 16) ^ v2_;
        v0_ += v3_;
        v3_ = rotated(v3_, 21) ^ v0_;
        v2_ += v1_;
        v1_ = rotated(v1_, 17) ^ v2_;
        v2_ = rotated(v2_, 32);
    }

    // The four initial words, "somepseudorandomlygeneratedbytes"; a zero key leaves them as they are.
    std::uint64_t v0_ = 0x736f6d6570736575ULL;
    std::uint64_t v1_ = 0x646f72616e646f6dULL;
    std::uint64_t v2_ = 0x6c7967656e657261ULL;
    std::uint64_t v3_ = 0x7465646279746573ULL;
};

}  // namespace

std::uint64_t kube_instance_id(std::string_view resource_name) {
    std::string bytes{resource_name};
    bytes += '\xff';  // how the publishers' hasher closes a text
    SipHash13 hash;
    std::uint64_t word = 0;
    for (std::size_t i = 0; i < bytes.size(); ++i) {
        word |= static_cast<std::uint64_t>(static_cast<unsigned char>(bytes[i])) << (8U * (i % 8));
        if (i % 8 == 7) {
            hash.word(word);
            word = 0;
        }
    }
    // The last word holds what is left over, and the length's low byte at its top.
    hash.word(word | static_cast<std::uint64_t>(bytes.size() & 0xffU) << 56U);
    constexpr std::uint64_t low_53_bits = (1ULL << 53U) - 1;
    return hash.finish() & low_53_bits;
}

bool agrees(const DiscoveryKey& key, const DiscoveryRecord& record) {
    if (const auto* channel = std::get_if<ChannelRecord>(&record)) {
        return key.bucket == Bucket::event_channels && key.scope == channel->scope &&
               key.topic == channel->topic && key.id == channel->instance_id;
    }
    const auto same_names = [&](const auto& named) {
        return key.scope.name_space == named.name_space && key.scope.component == named.component &&
               key.scope.endpoint == named.endpoint && key.id == named.instance_id;
    };
    if (const auto* model = std::get_if<ModelRecord>(&record)) {
        return key.bucket == Bucket::model_cards && same_names(*model) &&
               key.suffix.value_or("") == model->model_suffix.value_or("");
    }
    return key.bucket == Bucket::instances && same_names(std::get<EndpointRecord>(record));
}

ChannelUse use_of(const ChannelRecord& channel, std::string_view topic) {
    switch (channel.transport.kind) {
        case ChannelTransport::Kind::nats: return ChannelUse::not_zmq;
        case ChannelTransport::Kind::zmq_broker: return ChannelUse::broker;
        case ChannelTransport::Kind::zmq: break;
    }
    return channel.topic == topic ? ChannelUse::connect : ChannelUse::other_topic;
}

std::optional<ModelCard> parse_model_card(std::string_view json) {
    const auto card = json_of(json);
    if (card.is_discarded()) return std::nullopt;
    return model_card_of(card);
}

std::string trace_segment_path(std::string_view output_path, std::string_view producer_id,
                               std::uint64_t index) {
    if (output_path.ends_with(".jsonl.gz") || output_path.ends_with(".jsonl"))
        output_path = output_path.substr(0, output_path.rfind(".jsonl"));
    std::string path = std::string{output_path} + (producer_id.empty() ? ".unknown" : ".");
    for (const char c : producer_id) {
        const auto byte = static_cast<unsigned char>(c);
        const bool continues_a_character = (byte & 0xc0U) == 0x80U;
        if (!continues_a_character) path += std::isalnum(byte) != 0 || c == '-' ? c : '_';
    }
    const std::string digits = std::to_string(index);
    return path + '.' + std::string(6 - std::min<std::size_t>(6, digits.size()), '0') + digits + ".jsonl.gz";
}

bool scan_engine_key(std::string_view message, EngineKey& out) {
    MsgpackCursor cursor{message};
    std::uint64_t pairs = 0;
    if (cursor.read_map_head(pairs) != Status::ok) return false;
    bool worker_id_seen = false;
    bool dp_rank_seen = false;
    for (std::uint64_t i = 0; i < pairs; ++i) {
        std::string_view key;
        if (cursor.read_str(key) != Status::ok) return false;
        if (key == "worker_id") {
            std::string_view text;
            if (cursor.read_str(text) != Status::ok || !is_utf8(text)) return false;
            out.worker_id.assign(text);
            worker_id_seen = true;
        } else if (key == "dp_rank") {
            MsgpackCursor::Integer rank;
            if (cursor.read_integer(rank) != Status::ok || rank.beyond_int64) return false;
            out.dp_rank = rank.value;
            dp_rank_seen = true;
        } else if (cursor.skip() != Status::ok) {
            return false;
        }
        if (worker_id_seen && dp_rank_seen) return true;
    }
    return false;
}

Result<KubeRecords> parse_kube_records(std::string_view data) {
    if (json_of(data).is_discarded()) return failure("spec.data: invalid JSON");
    const auto worker =
        parse_kube_worker(R"({"metadata":{"name":"w"},"spec":{"data":)" + std::string{data} + "}}");
    if (!worker) return tl::unexpected{worker.error()};
    return worker->records;
}

FpmJsonReader::FpmJsonReader() : parser_{std::make_unique<DomParser>()} {}
FpmJsonReader::~FpmJsonReader() = default;

FpmResult FpmJsonReader::read(std::string_view text, Fpm& out) {
    simdjson::dom::element root;
    if (parser_->parse(text).get(root) != simdjson::SUCCESS) return tl::unexpected{FpmError::bad_json};
    return read_fpm_json(root, out);
}

}  // namespace dynaplan::wire
