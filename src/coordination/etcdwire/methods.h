// Every call of etcd's v3 API, those that are refused included.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace synod::etcdwire {

enum class MethodId : std::uint8_t {
  range,
  put,
  delete_range,
  txn,
  compact,
  watch,
  lease_grant,
  lease_revoke,
  lease_keep_alive,
  lease_time_to_live,
  lease_leases,
  member_list,
  member_add,
  member_remove,
  member_update,
  member_promote,
  status,
  alarm,
  hash,
  hash_kv,
  defragment,
  snapshot,
  move_leader,
  health,
  auth_enable,
  auth_disable,
  auth_status,
  authenticate,
  user_add,
  user_get,
  user_list,
  user_delete,
  user_change_password,
  user_grant_role,
  user_revoke_role,
  role_add,
  role_get,
  role_list,
  role_delete,
  role_grant_permission,
  role_revoke_permission,
  lock,
  unlock,
  campaign,
  proclaim,
  leader,
  observe,
  resign,
  refused,
};

struct Method {
  MethodId id;
  std::string_view grpc_path;
  std::string_view gateway_path;  // behind /v3/; empty: none
  // Names of messages, for gateway.h.
  std::string_view request = {};
  std::string_view response = "Headed";
  std::string_view refusal = {};  // why it is not served

  std::string_view name() const { return grpc_path.substr(grpc_path.rfind('/') + 1); }
  bool streams_requests() const {
    return id == MethodId::watch || id == MethodId::lease_keep_alive;
  }
};

std::span<const Method> all_methods();
// nullptr: none has that path.
const Method* find_grpc_method(std::string_view path);
const Method* find_gateway_method(std::string_view path);

}  // namespace synod::etcdwire
