#include "coordination/etcdwire/errors.h"

namespace synod::etcdwire {

WireError error_of(keyspace::Failure failure) {
  using enum keyspace::Failure;
  switch (failure) {
    case none: break;
    case malformed: return {3, "etcdserver: malformed request"};
    case key_missing: return {3, "etcdserver: key is not provided"};
    case key_not_found: return {3, "etcdserver: key not found"};
    case value_provided: return {3, "etcdserver: value is provided"};
    case lease_provided: return {3, "etcdserver: lease is provided"};
    case too_many_ops: return {3, "etcdserver: too many operations in txn request"};
    case duplicate_key: return {3, "etcdserver: duplicate key given in txn request"};
    case invalid_sort: return {3, "etcdserver: invalid sort option"};
    case too_large: return {3, "etcdserver: request is too large"};
    case compacted: return {11, "etcdserver: mvcc: required revision has been compacted"};
    case future_revision: return {11, "etcdserver: mvcc: required revision is a future revision"};
    case no_space: return {8, "etcdserver: mvcc: database space exceeded"};
    case namespace_full:
      return {8, "the namespace is at its limit of keys or leases (synod quota)"};
    case lease_not_found: return {5, "etcdserver: requested lease not found"};
    case lease_exists: return {9, "etcdserver: lease already exists"};
    case lease_ttl_too_large: return {11, "etcdserver: too large lease TTL"};
    case permission_denied: return {7, "etcdserver: permission denied"};
    case user_empty: return {3, "etcdserver: user name is empty"};
    case role_empty: return {3, "etcdserver: role name is empty"};
    case auth_failed: return {3, "etcdserver: authentication failed, invalid user ID or password"};
    case auth_not_enabled: return {9, "etcdserver: authentication is not enabled"};
    case invalid_token: return {16, "etcdserver: invalid auth token"};
    case invalid_auth_change: return {3, "etcdserver: invalid auth management"};
    case root_user_missing: return {9, "etcdserver: root user does not exist"};
    case root_role_missing: return {9, "etcdserver: root user does not have root role"};
    case user_exists: return {9, "etcdserver: user name already exists"};
    case user_not_found: return {9, "etcdserver: user name not found"};
    case role_exists: return {9, "etcdserver: role name already exists"};
    case role_not_found: return {9, "etcdserver: role name not found"};
    case role_not_granted: return {9, "etcdserver: role is not granted to the user"};
    case permission_not_granted: return {9, "etcdserver: permission is not granted to the role"};
    case permission_not_given: return {3, "etcdserver: permission not given"};
    case too_many_requests: return {8, "etcdserver: too many requests"};
    case no_leader: return {14, "etcdserver: no leader"};
    case timed_out: return {14, "etcdserver: request timed out"};
    case stopped: return {14, "etcdserver: server stopped"};
    case older_member:
      return {14, "a coordinator runs a release without etcd's API: upgrade all of them first"};
    case election_no_leader: return {2, "election: no leader"};
    case election_not_leader: return {2, "election: not leader"};
    case leader_key_missing: return {2, "\"leader\" field must be provided"};
    case session_expired: return {2, "mutex: session is expired"};
  }
  return {};
}

int http_status_of(int code) {
  switch (code) {
    case 0: return 200;
    case 3:
    case 9:
    case 11: return 400;
    case 5: return 404;
    case 7: return 403;
    case 8: return 429;
    case 12: return 501;
    case 14: return 503;
    case 16: return 401;
    default: return 500;
  }
}

}  // namespace synod::etcdwire
