// What a task may do by etcd's API: use the keys with its namespace's prefix ("/shop/"), and the
// leases that have no others. etcd's own permissions apply on top of this.
//
// Purity  Functions of their arguments.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "coordination/coordinator/quotas/namespace_quotas.h"
#include "coordination/etcdwire/messages.h"
#include "coordination/etcdwire/methods.h"
#include "coordination/keyspace/store.h"

namespace synod::coordinator::etcd {

// `method`: nullptr for a plain page.
bool task_may_call(const etcdwire::Method* method, std::string_view path);
// Of each message of such a call. A watch is checked when it is created, so that its stream lives.
bool task_may_request(const Bytes& prefix, etcdwire::MethodId method,
                      const etcdwire::Message& request, const keyspace::Store& store);
// The reverse, for a client of synod.etcd.port that is not trusted with all keys: the private
// namespaces that it would reach, or "/" for a request that reaches beyond one.
std::set<std::string> private_places_of(const NamespaceQuotas& quotas, etcdwire::MethodId method,
                                        const etcdwire::Message& request,
                                        const keyspace::Store& store);
// Always true of an empty prefix.
bool lies_within(const keyspace::KeyRange& keys, const Bytes& prefix);

// A MemberListResponse with the one URL that tasks reach: some clients connect to what it names.
Bytes members_for_task(const etcdwire::Header& header);

}  // namespace synod::coordinator::etcd
