#include "coordination/etcdwire/methods.h"

namespace synod::etcdwire {
namespace {

constexpr Method refused_method(std::string_view grpc_path, std::string_view gateway_path,
                                std::string_view why) {
  return {MethodId::refused, grpc_path, gateway_path, "", "", why};
}

using enum MethodId;

// The most frequent first.
constexpr Method method_table[] = {
    {range, "/etcdserverpb.KV/Range", "kv/range", "RangeRequest", "RangeResponse"},
    {txn, "/etcdserverpb.KV/Txn", "kv/txn", "TxnRequest", "TxnResponse"},
    {put, "/etcdserverpb.KV/Put", "kv/put", "PutRequest", "PutResponse"},
    {delete_range, "/etcdserverpb.KV/DeleteRange", "kv/deleterange", "DeleteRequest",
     "DeleteResponse"},
    {compact, "/etcdserverpb.KV/Compact", "kv/compaction", "CompactRequest"},
    {watch, "/etcdserverpb.Watch/Watch", "watch", "WatchRequest", "WatchResponse"},
    {lease_grant, "/etcdserverpb.Lease/LeaseGrant", "lease/grant", "GrantRequest", "LeaseResponse"},
    {lease_revoke, "/etcdserverpb.Lease/LeaseRevoke", "lease/revoke", "LeaseRequest"},
    {lease_keep_alive, "/etcdserverpb.Lease/LeaseKeepAlive", "lease/keepalive", "LeaseRequest",
     "LeaseResponse"},
    {lease_time_to_live, "/etcdserverpb.Lease/LeaseTimeToLive", "lease/timetolive", "LeaseRequest",
     "LeaseResponse"},
    {lease_leases, "/etcdserverpb.Lease/LeaseLeases", "lease/leases", "Empty", "LeasesResponse"},
    {member_list, "/etcdserverpb.Cluster/MemberList", "cluster/member/list", "MembersRequest",
     "MembersResponse"},
    {member_add, "/etcdserverpb.Cluster/MemberAdd", "cluster/member/add", "MemberAddRequest",
     "MemberAddResponse"},
    {member_remove, "/etcdserverpb.Cluster/MemberRemove", "cluster/member/remove", "MemberRequest",
     "MembersResponse"},
    {member_update, "/etcdserverpb.Cluster/MemberUpdate", "cluster/member/update", "MemberRequest",
     "MembersResponse"},
    {member_promote, "/etcdserverpb.Cluster/MemberPromote", "cluster/member/promote",
     "MemberRequest", "MembersResponse"},
    {status, "/etcdserverpb.Maintenance/Status", "maintenance/status", "Empty", "StatusResponse"},
    {alarm, "/etcdserverpb.Maintenance/Alarm", "maintenance/alarm", "AlarmRequest",
     "AlarmResponse"},
    {hash, "/etcdserverpb.Maintenance/Hash", "maintenance/hash", "Empty", "HashResponse"},
    {hash_kv, "/etcdserverpb.Maintenance/HashKV", "maintenance/hashkv", "CompactRequest",
     "HashResponse"},
    {defragment, "/etcdserverpb.Maintenance/Defragment", "maintenance/defragment", "Empty"},
    {snapshot, "/etcdserverpb.Maintenance/Snapshot", "maintenance/snapshot", "Empty",
     "SnapshotResponse"},
    {move_leader, "/etcdserverpb.Maintenance/MoveLeader", "maintenance/transfer-leadership",
     "MoveLeaderRequest"},
    {health, "/grpc.health.v1.Health/Check", ""},
    {auth_enable, "/etcdserverpb.Auth/AuthEnable", "auth/enable", "Empty"},
    {auth_disable, "/etcdserverpb.Auth/AuthDisable", "auth/disable", "Empty"},
    {auth_status, "/etcdserverpb.Auth/AuthStatus", "auth/status", "Empty", "AuthStatus"},
    {authenticate, "/etcdserverpb.Auth/Authenticate", "auth/authenticate", "Login", "Token"},
    {user_add, "/etcdserverpb.Auth/UserAdd", "auth/user/add", "UserAdd"},
    {user_get, "/etcdserverpb.Auth/UserGet", "auth/user/get", "Named", "Roles"},
    {user_list, "/etcdserverpb.Auth/UserList", "auth/user/list", "Empty", "Users"},
    {user_delete, "/etcdserverpb.Auth/UserDelete", "auth/user/delete", "Named"},
    {user_change_password, "/etcdserverpb.Auth/UserChangePassword", "auth/user/changepw", "Login"},
    {user_grant_role, "/etcdserverpb.Auth/UserGrantRole", "auth/user/grant", "GrantRole"},
    {user_revoke_role, "/etcdserverpb.Auth/UserRevokeRole", "auth/user/revoke", "RevokeRole"},
    {role_add, "/etcdserverpb.Auth/RoleAdd", "auth/role/add", "Named"},
    {role_get, "/etcdserverpb.Auth/RoleGet", "auth/role/get", "RoleRequest", "Permissions"},
    {role_list, "/etcdserverpb.Auth/RoleList", "auth/role/list", "Empty", "Roles"},
    {role_delete, "/etcdserverpb.Auth/RoleDelete", "auth/role/delete", "RoleRequest"},
    {role_grant_permission, "/etcdserverpb.Auth/RoleGrantPermission", "auth/role/grant",
     "GrantPermission"},
    {role_revoke_permission, "/etcdserverpb.Auth/RoleRevokePermission", "auth/role/revoke",
     "RoleRequest"},
    {lock, "/v3lockpb.Lock/Lock", "lock/lock", "Campaign", "LockResponse"},
    {unlock, "/v3lockpb.Lock/Unlock", "lock/unlock", "Unlock"},
    {campaign, "/v3electionpb.Election/Campaign", "election/campaign", "Campaign", "Elected"},
    {proclaim, "/v3electionpb.Election/Proclaim", "election/proclaim", "Proclaim"},
    {leader, "/v3electionpb.Election/Leader", "election/leader", "Campaign", "LeaderResponse"},
    {observe, "/v3electionpb.Election/Observe", "election/observe", "Campaign", "LeaderResponse"},
    {resign, "/v3electionpb.Election/Resign", "election/resign", "Proclaim"},
    refused_method("/etcdserverpb.KV/RangeStream", "", "use Range with a limit"),
    refused_method("/etcdserverpb.Maintenance/Downgrade", "maintenance/downgrade",
                   "there is only one storage version"),
    refused_method("/grpc.health.v1.Health/Watch", "", "use Check"),
};

}  // namespace

std::span<const Method> all_methods() { return method_table; }

const Method* find_grpc_method(std::string_view path) {
  for (const Method& method : method_table) {
    if (method.grpc_path == path) {
      return &method;
    }
  }
  return nullptr;
}

const Method* find_gateway_method(std::string_view path) {
  if (!path.starts_with("/v3/") && !path.starts_with("/v3beta/")) {
    return nullptr;
  }
  path.remove_prefix(path.find('/', 1) + 1);
  if (path.starts_with("kv/lease/")) {  // their older paths
    path.remove_prefix(path.find('/') + 1);
  }
  for (const Method& method : method_table) {
    if (!path.empty() && method.gateway_path == path) {
      return &method;
    }
  }
  return nullptr;
}

}  // namespace synod::etcdwire
