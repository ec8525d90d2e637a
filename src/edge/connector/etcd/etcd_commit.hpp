// A transaction of the decision store as etcd is asked for it. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "connector/etcd/etcd_keys.hpp"
#include "connector/etcd/etcd_picture.hpp"
#include "core/result.hpp"
#include "net/etcd/etcd_message.hpp"
#include "port/decision_store.hpp"

namespace dynaplan::connector {

// How a process writes to the store.
struct EtcdTerms {
    std::optional<net::EtcdCompare> fence{};  // what the leader key must be; none: anyone writes
    std::int64_t lease = 0;                   // that the coordinator's keys hang on; 0: none, and they stay
};

// `known` is the newest picture there is: the acknowledgement is raised only as long as it stands as shown
// there. Fails where etcd would refuse the size of it. The failure branch lists everything.
Result<net::EtcdTransaction> make_etcd_commit(const port::Transaction& wanted, const EtcdKeys& keys,
                                              const EtcdPicture& known, const EtcdTerms& terms,
                                              std::size_t record_bytes_max);

// Puts these keys of the coordinator on the lease of the terms, or takes their lease off, as long as they and
// the decision are what `known` shows; both branches list everything.
net::EtcdTransaction make_etcd_rehanging(const std::vector<net::EtcdPair>& pairs, const EtcdKeys& keys,
                                         const EtcdPicture& known, const EtcdTerms& terms);

}  // namespace dynaplan::connector
