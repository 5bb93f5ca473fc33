// Keys, the requests that read and change them, and what these answer.
//
// Source  etcd's v3 API, whose numbers the enumerations keep.
// Purity  Values only.
#pragma once

#include <cstdint>
#include <memory>
#include <variant>
#include <vector>

#include "platform/base/bytes.h"

namespace synod::keyspace {

using Revision = std::int64_t;
using LeaseId = std::int64_t;  // 0: none

// One version of a key. Never changed once stored, so readers share it outside the gate.
struct Record {
  Bytes key;
  Bytes value;
  Revision created = 0;
  Revision modified = 0;
  std::int64_t version = 0;  // 0: the key was deleted
  LeaseId lease = 0;
  std::uint64_t hash = 0;  // of the fields above; set by History

  bool is_deletion() const { return version == 0; }
};
using RecordPtr = std::shared_ptr<const Record>;

struct Event {
  RecordPtr record;
  RecordPtr previous;  // nullptr: the key was created
};

// [key, end). An empty end means the one key; a single zero byte means no end.
struct KeyRange {
  Bytes key;
  Bytes end;

  bool is_single() const { return end.empty(); }
  bool is_open() const { return end.size() == 1 && end[0] == '\0'; }
  bool is_empty() const { return !is_single() && !is_open() && end <= key; }
  // Whether a key that is not before the range lies inside it.
  bool reaches(ByteView other) const {
    return is_single() ? other == key : is_open() || other < end;
  }
  bool contains(ByteView other) const { return other >= key && reaches(other); }
  // Exclusive. Precondition: !is_open().
  Bytes limit() const { return is_single() ? key + '\0' : end; }

  static KeyRange prefix(const Bytes& prefix) {
    Bytes end = prefix;
    while (!end.empty() && end.back() == '\xff') {
      end.pop_back();
    }
    if (end.empty()) {
      return {prefix, Bytes(1, '\0')};
    }
    end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
    return {prefix, end};
  }

  friend auto operator<=>(const KeyRange&, const KeyRange&) = default;
};

enum class SortOrder : std::uint8_t { none, ascend, descend };
enum class SortTarget : std::uint8_t { key, version, created, modified, value };

struct Range {
  KeyRange keys;
  std::int64_t limit = 0;  // 0: none
  Revision revision = 0;   // 0: the newest
  SortOrder order = SortOrder::none;
  SortTarget target = SortTarget::key;
  bool serializable = false;
  bool keys_only = false;
  bool count_only = false;
  // Filters; 0: none.
  Revision modified_min = 0;
  Revision modified_max = 0;
  Revision created_min = 0;
  Revision created_max = 0;

  bool filters() const {
    return modified_min != 0 || modified_max != 0 || created_min != 0 || created_max != 0;
  }
  bool reorders() const { return target != SortTarget::key || order == SortOrder::descend; }
};

struct Put {
  Bytes key;
  Bytes value;
  LeaseId lease = 0;
  bool wants_previous = false;
  bool keeps_value = false;
  bool keeps_lease = false;
};

struct Remove {
  KeyRange keys;
  bool wants_previous = false;
};

struct Compare {
  enum class Relation : std::uint8_t { equal, greater, less, not_equal };
  enum class Target : std::uint8_t { version, created, modified, value, lease };
  Relation relation = Relation::equal;
  Target target = Target::version;
  KeyRange keys;
  std::int64_t number = 0;
  Bytes value;
};

struct Op;
struct Txn {
  std::vector<Compare> compares;
  std::vector<Op> success;
  std::vector<Op> failure;
};
struct Op {
  std::variant<Range, Put, Remove, Txn> request;
};
inline constexpr int txn_depth_max = 128;

struct OpResult {
  enum class Kind : std::uint8_t { range, put, remove, txn };
  Kind kind = Kind::range;
  Revision revision = 0;           // of the store, after the operation
  std::vector<RecordPtr> records;  // found, or the previous versions
  std::int64_t count = 0;          // of keys in the range, or deleted
  bool more = false;
  bool keys_only = false;
  bool succeeded = false;
  std::vector<OpResult> children;
};

// Why a call fails; etcdwire/errors.h has their codes and texts. Never stored.
enum class Failure : std::uint8_t {
  none,
  malformed,
  key_missing,
  key_not_found,
  value_provided,
  lease_provided,
  too_many_ops,
  duplicate_key,
  invalid_sort,
  too_large,
  compacted,
  future_revision,
  no_space,
  lease_not_found,
  lease_exists,
  lease_ttl_too_large,
  // Users and roles.
  permission_denied,
  user_empty,
  role_empty,
  auth_failed,
  auth_not_enabled,
  invalid_token,
  invalid_auth_change,
  root_user_missing,
  root_role_missing,
  user_exists,
  user_not_found,
  role_exists,
  role_not_found,
  role_not_granted,
  permission_not_granted,
  permission_not_given,
  // The server.
  too_many_requests,
  namespace_full,
  no_leader,
  timed_out,
  stopped,
  older_member,
  // Locks and elections.
  election_no_leader,
  election_not_leader,
  leader_key_missing,
  session_expired,
};

}  // namespace synod::keyspace
