// What one edge lets a namespace use of the keyspace, and how the whole is kept below its quota.
//
// Source   docs/decisions/client-apis.md.
// Threads  Confined to the edge's Lane.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordination/coordinator/quotas/holdings.h"
#include "coordination/coordinator/quotas/namespace_quotas.h"
#include "coordination/keyspace/store.h"

namespace synod::coordinator::etcd {

// The compaction, or the end of the alarm, that the store needs now.
std::optional<keyspace::Command> relief_for(const keyspace::Store& store,
                                            std::uint64_t quota_bytes);

// `task`: the namespace of a caller that is a task; else empty.
class KeyBudgets {
 public:
  explicit KeyBudgets(NamespaceQuotas quotas) : quotas_(std::move(quotas)) {}

  void refresh(const znode::Tree& tree) { quotas_.refresh(tree); }
  const NamespaceQuotas& quotas() const { return quotas_; }
  bool binds(std::string_view task) const { return quotas_.binds(!task.empty()); }

  // nullopt: it exceeds a quota. Else the caller keeps the holds until the command is decided.
  using Holds = std::vector<Holdings::Hold>;
  std::optional<Holds> admit(std::string_view task, const keyspace::Command& command,
                             const keyspace::Store& store);

  bool may_watch(std::string_view task) const { return watches_.of(task) < count_max(task); }
  Holdings::Hold count_watch(std::string_view task) {
    return task.empty() ? nullptr : watches_.add(task, 1);
  }

 private:
  struct Granted {
    keyspace::LeaseId id = 0;
    std::weak_ptr<const void> undecided;
  };

  // Of leases, and of watches.
  std::uint64_t count_max(std::string_view task) const;
  std::optional<Holds> admit_lease(std::string_view task, keyspace::LeaseId id,
                                   const keyspace::Store& store);

  NamespaceQuotas quotas_;
  Holdings growth_;
  Holdings watches_;
  // The store knows no owners of leases. Some of these may have ended.
  std::map<std::string, std::deque<Granted>> leases_;
};

}  // namespace synod::coordinator::etcd
