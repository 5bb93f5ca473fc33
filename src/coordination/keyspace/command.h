// What the log holds for the keyspace (docs/formats/keyspace.md).
//
// Purity  Values only. Errors: the decoder is total.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "coordination/keyspace/types.h"
#include "coordination/keyspace/users.h"

namespace synod::keyspace {

inline constexpr std::int64_t lease_ttl_seconds_max = 9'000'000'000;

// Takes the place of a write whose caller was told that it timed out.
struct Abandoned {};

struct Compact {
  Revision revision = 0;
};

struct GrantLease {
  LeaseId id = 0;
  std::int64_t ttl_seconds = 0;
};

struct RenewLease {
  LeaseId id = 0;
};

struct RevokeLease {
  LeaseId id = 0;
};

// The leader's. Ignored if the lease was renewed meanwhile: it has another stamp then.
struct ExpireLease {
  LeaseId id = 0;
  std::uint64_t stamp = 0;
};

struct SetAlarm {
  bool no_space = false;
};

struct Command {
  Caller caller;
  // Of the server that took the request, so that all replicas decide alike; 0: none.
  std::uint64_t quota_bytes = 0;
  // The order is frozen: the index is the tag in the log.
  std::variant<Abandoned, Op, Compact, GrantLease, RenewLease, RevokeLease, ExpireLease, SetAlarm,
               AuthChange>
      request;
};

Bytes encode(const Command& command);
std::optional<Command> decode(ByteView bytes);

}  // namespace synod::keyspace
