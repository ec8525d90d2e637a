// What `dynaplan profile` says to programs: one object; units are in the names.
#include <utility>

#include "app/cli/profile/command_profile_query.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

namespace {

using wire::JsonWriter;

void write_notes(JsonWriter& w, const LoadedProfile& loaded) {
    for (const auto& [name, lines] :
         {std::pair{"notes", &loaded.notes}, std::pair{"problems", &loaded.problems}}) {
        w.key(name).begin_array();
        for (const std::string& line : *lines) w.value(std::string_view{line});
        w.end_array();
    }
}

void write_need(JsonWriter& w, const profile::Need& need, Gpus gpus, bool rated) {
    w.member("target_met", need.target_met).member("measured", need.measured);
    w.member("gpus_per_replica", gpus.count()).member("requests_per_s_per_replica", need.engine_rps);
    if (rated) w.member("replicas", need.replicas.count());
}

}  // namespace

std::string profile_json(const ReadyProfile& ready) {
    std::string out;
    JsonWriter w{out};
    w.begin_object();
    if (ready.prefill) {
        w.key("prefill").begin_object().member("file", std::string_view{ready.loaded.prefill.file});
        w.key("points").begin_array();
        for (const auto& p : ready.prefill->sweep().points) {
            w.begin_object().member("isl", p.isl).member("ttft_ms", p.ttft.count());
            w.member("tokens_per_s_per_gpu", p.throughput_per_gpu).end_object();
        }
        w.end_array().end_object();
    }
    if (ready.decode) {
        const auto& sweep = ready.decode->sweep();
        w.key("decode").begin_object().member("file", std::string_view{ready.loaded.decode.file});
        w.member("max_kv_tokens", sweep.max_kv_tokens).key("points").begin_array();
        for (const auto& p : sweep.points) {
            w.begin_object().member("kv_usage", p.kv_usage).member("context_length", p.context_length);
            w.member("itl_ms", p.itl.count())
                .member("tokens_per_s_per_gpu", p.throughput_per_gpu)
                .end_object();
        }
        w.end_array().end_object();
    }
    write_notes(w, ready.loaded);
    w.end_object();
    return out + '\n';
}

std::string answer_json(const ReadyProfile& ready, const ProfileQuery& q) {
    const ProfileAnswer a = answer(ready, q);
    std::string out;
    JsonWriter w{out};
    w.begin_object().member("isl", q.isl).member("osl", q.osl).member_or_null("requests_per_s", q.rate);
    if (a.prefill) {
        w.key("prefill").begin_object().member("ttft_ms", a.prefill->latency.count());
        w.member("ttft_target_ms", q.ttft_target.count());
        w.member("tokens_per_s_per_gpu", ready.prefill->throughput_per_gpu(q.isl));
        write_need(w, *a.prefill, q.gpus.prefill, q.rate.has_value());
        w.end_object();
    }
    if (a.decode) {
        w.key("decode").begin_object().member("itl_ms", a.load.itl.count());
        w.member("itl_target_ms", q.itl_target.count()).member("context_length", a.context_length);
        w.member("kv_usage", a.load.kv_usage).member("concurrency", a.concurrency);
        w.member("tokens_per_s_per_gpu", a.load.throughput_per_gpu);
        write_need(w, *a.decode, q.gpus.decode, q.rate.has_value());
        w.end_object();
    }
    write_notes(w, ready.loaded);
    w.end_object();
    return out + '\n';
}

}  // namespace dynaplan::app
