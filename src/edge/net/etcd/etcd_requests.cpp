// The half that is written: requests.
#include <utility>

#include "net/base64.hpp"
#include "net/etcd/etcd_json.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::net {

EtcdSpan etcd_prefix(std::string_view prefix) {
    // The first key behind all that begin so: the last byte that can be counted up is, and those after it go.
    std::string end{prefix};
    while (!end.empty() && static_cast<unsigned char>(end.back()) == 0xffU) end.pop_back();
    const std::string zero(1, '\0');  // as a key: the first there can be; as a range_end: without an end
    if (end.empty()) return {prefix.empty() ? zero : std::string{prefix}, zero};
    end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1U);
    return {std::string{prefix}, std::move(end)};
}

namespace {

using wire::JsonWriter;

void bytes_member(JsonWriter& w, std::string_view name, std::string_view bytes) {
    w.member(name, std::string_view{base64_encode(bytes)});
}
void number_member(JsonWriter& w, std::string_view name, std::int64_t number) {
    w.member(name, std::string_view{std::to_string(number)});
}
void write_span(JsonWriter& w, const EtcdSpan& span) {
    bytes_member(w, "key", span.key);
    if (!span.range_end.empty()) bytes_member(w, "range_end", span.range_end);
}

// An object whose members are written by `members(w)`.
std::string object_with(const auto& members) {
    std::string out;
    JsonWriter w{out};
    w.begin_object();
    members(w);
    w.end_object();
    return out;
}

// Each of these leaves the object of its operation open.
void begin_operation(JsonWriter& w, const EtcdPut& put) {
    bytes_member(w.key("request_put").begin_object(), "key", put.key);
    bytes_member(w, "value", put.value);
    if (put.lease != 0) number_member(w, "lease", put.lease);
}
void begin_operation(JsonWriter& w, const EtcdDelete& erase) {
    write_span(w.key("request_delete_range").begin_object(), erase.span);
}
void begin_operation(JsonWriter& w, const EtcdRead& read) {
    write_span(w.key("request_range").begin_object(), read.span);
}

void write_item(JsonWriter& w, const EtcdOperation& operation) {
    std::visit([&w](const auto& one) { begin_operation(w, one); }, operation);
    w.end_object();
}
void write_item(JsonWriter& w, const EtcdCompare& compare) {
    const bool created = compare.field == EtcdField::create_revision;
    bytes_member(w, "key", compare.key);
    w.member("target", created ? "CREATE" : "MOD").member("result", "EQUAL");
    number_member(w, created ? "create_revision" : "mod_revision", compare.number);
}

void write_items(JsonWriter& w, std::string_view name, const auto& items) {
    if (items.empty()) return;
    w.key(name).begin_array();
    for (const auto& item : items) {
        write_item(w.begin_object(), item);
        w.end_object();
    }
    w.end_array();
}

}  // namespace

std::string etcd_range_request(const EtcdSpan& span) {
    return object_with([&](JsonWriter& w) { write_span(w, span); });
}

std::string etcd_probe_request() { return R"({"key":"AA==","count_only":true})"; }  // the key is a zero byte

std::string etcd_transaction_request(const EtcdTransaction& transaction) {
    return object_with([&](JsonWriter& w) {
        write_items(w, "compare", transaction.compare);
        write_items(w, "success", transaction.success);
        write_items(w, "failure", transaction.failure);
    });
}

std::string etcd_grant_request(std::chrono::seconds ttl) {
    return object_with([&](JsonWriter& w) { number_member(w, "TTL", ttl.count()); });
}

std::string etcd_lease_request(std::int64_t lease) {
    return object_with([&](JsonWriter& w) { number_member(w, "ID", lease); });
}

std::string etcd_watch_request(const EtcdSpan& span, std::int64_t from_revision) {
    return object_with([&](JsonWriter& w) {
        write_span(w.key("create_request").begin_object(), span);
        number_member(w, "start_revision", from_revision);
        w.end_object();
    });
}

std::string etcd_authenticate_request(std::string_view name, std::string_view password) {
    return object_with([&](JsonWriter& w) { w.member("name", name).member("password", password); });
}

}  // namespace dynaplan::net
