// The namespaces' quotas of znodes and keys, as the masters have stored them in this tree.
//
// A namespace's own quota binds every client. The default binds only tasks: other clients keep
// trees that belong to no team, such as Kubernetes' /registry.
//
// Source   docs/decisions/client-apis.md.
// Threads  Each edge has a copy of its own.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coordination/keyspace/store.h"
#include "coordination/znode/state.h"

namespace synod::coordinator {

// A namespace may be named like these, even like one that the cluster has not created yet.
bool is_reserved_znode(std::string_view top, std::string_view rights);

// What a top-level znode and all below it take.
std::uint64_t znode_bytes_of(const znode::Tree& tree, std::string_view top);

class NamespaceQuotas {
 public:
  // Of the whole stores; 0: they have no limit.
  struct Capacity {
    std::uint64_t znode_bytes = 0;
    std::uint64_t key_bytes = 0;
  };

  // `rights`: synod.rights; empty: there are no quotas. Where tasks are admitted, a default that
  // is not stored is the built-in one, so that it does not depend on the cluster's age.
  NamespaceQuotas(std::string rights, Capacity capacity, bool admits_tasks = false);

  // One lookup, unless the records have changed.
  void refresh(const znode::Tree& tree);

  // False: no write of such a client needs a check.
  bool binds(bool is_task) const {
    return is_task ? admits_tasks_ || has_records_ : has_own_quotas_;
  }
  // `name`: "/shop". nullopt: no limit.
  std::optional<std::uint64_t> znode_bytes_max(std::string_view name, bool is_task) const;
  std::optional<std::uint64_t> key_bytes_max(std::string_view name, bool is_task) const;
  // False of a top-level znode that is no namespace's.
  bool is_private(std::string_view name) const;

  // Whether its prefix of etcd's keys is closed to anonymous clients of synod.etcd.port.
  bool has_private_keys(std::string_view name) const;
  // Whether the range reaches into such a prefix.
  bool reaches_private_keys(const keyspace::KeyRange& keys) const;

  // Lines for mntr; none on a cluster without tasks or quotas.
  std::string report(const znode::State& state, bool has_etcd_port) const;

 private:
  struct Settings {
    std::optional<std::uint64_t> znode_bytes;
    std::optional<std::uint64_t> key_bytes;
    std::optional<bool> is_private;
  };

  void take(const znode::Node& record);
  Settings built_in_defaults() const;
  Settings settings_of(std::string_view name, bool with_defaults) const;

  const std::string rights_;
  const std::string version_path_;
  const Capacity capacity_;
  const bool admits_tasks_;
  std::int64_t read_at_zxid_ = 0;
  bool has_records_ = false;
  bool has_own_quotas_ = false;
  std::vector<std::string> private_prefixes_;  // sorted
  Settings defaults_;
  std::map<std::string, Settings, std::less<>> namespaces_;
};

}  // namespace synod::coordinator
