// What a client may do whose only proof is a task's identity. ACLs apply on top of this.
//
// Open znodes were protected by the need for a certificate, so an open ACL alone lets a task read,
// but not write. A user with a ticket counts as a task of one namespace, or of all.
// A user with a certificate is limited only in private namespaces, unless granted `change` there.
//
// Purity  Functions of their arguments.
#pragma once

#include <functional>
#include <string_view>

#include "coordination/coordinator/config/client_auth.h"
#include "coordination/coordinator/quotas/namespace_quotas.h"
#include "coordination/znode/acl.h"
#include "coordination/znode/reads.h"
#include "coordination/znode/tree.h"

namespace synod::coordinator {

bool is_task(const znode::Identities& identities);
// "/shop"; empty: it is no task.
std::string_view namespace_of_task(const znode::Identities& identities);
// Tasks are admitted, and the client has no other proof: it is a task, or still anonymous.
bool has_task_limits(const znode::Identities& identities, const ClientAuth& auth);

struct TaskView {
  const znode::Tree& tree;
  znode::Reader reader;
  const ClientAuth& auth;
  const NamespaceQuotas& quotas;
  // Set only for a user with a certificate: whether they may change a namespace.
  std::function<bool(std::string_view top)> has_grant = {};
};

// Within its namespace's znode, or within one whose ACL lets it write by name.
bool task_may_write(const zkwire::Request& request, const TaskView& task);
// Not the cluster's records, some of which every certificate may read; the masters' election is not
// among them. In another namespace's private tree, only within a znode whose ACL names it.
// `acl`: that of a znode which may be deleted by now.
bool task_may_read(std::string_view path, const TaskView& task, const zkwire::AclList& acl = {});
// The same of each path in a request that reads.
bool task_may_read(zkwire::OpCode op, ByteView body, const TaskView& task);
// Those that say nothing of other clients, their paths, or the configuration.
bool task_may_ask(std::string_view four_letter_word, const znode::Identities& identities);

}  // namespace synod::coordinator
