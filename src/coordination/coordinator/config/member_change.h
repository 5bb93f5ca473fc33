// A change of one member through etcd's API, on top of reconfiguration
// (docs/decisions/consensus.md).
//
// It travels as a Reconfigure without a sequence, and names the version of the members that it was
// made for: it takes effect at most once, and never after another change.
//
// Purity  Values in, values out.
#pragma once

#include <optional>

#include "coordination/coordinator/config/etcd_members.h"
#include "coordination/coordinator/config/reconfig.h"

namespace synod::coordinator {

struct MemberChange {
  enum class Kind { add_voter, add_learner, remove, update, promote };

  Kind kind = Kind::remove;
  NodeId id = {};
  ports::HostPort peer = {};  // to add or update
  std::uint64_t version = 0;
};

zkwire::ReconfigRequest encode_member_change(const MemberChange& change);
std::optional<MemberChange> decode_member_change(const zkwire::ReconfigRequest& request);

// Above all that were used, as long as there are such; nullopt: all 255 are members.
std::optional<NodeId> next_member_id(const EnsembleSettings& settings);

struct MembersChanged {
  // bad_version, or new_config_no_quorum if what would result is no ensemble.
  zkwire::Code code = zkwire::Code::ok;
  std::string why = {};
  paxos::Membership members = {};
  EnsembleSettings settings = {};  // to update in the same entry
};
// Precondition: the members in `now` have addresses. The new version is above `last_zxid`.
MembersChanged change_member(const paxos::Membership& now, const EnsembleSettings& settings,
                             const MemberChange& change, Zxid last_zxid);

}  // namespace synod::coordinator
