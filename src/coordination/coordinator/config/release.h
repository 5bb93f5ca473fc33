// What a release of this program knows, and what the others may therefore be told.
//
// Servers of different releases run side by side while they are replaced one by one, forwards or
// back. Each says in its hello which rules it knows, and rules that a member does not know are not
// used (docs/decisions/consensus.md). What was written by rules unknown here is refused, never
// guessed at.
#pragma once

#include <cstdint>
#include <string>

#include "coordination/coordinator/peer/messages.h"
#include "coordination/paxos/membership.h"
#include "coordination/znode/command.h"
#include "platform/base/ids.h"
#include "platform/base/result.h"

namespace synod::coordinator {

// Lowered by tests and the simulator only: a server as if of an older release.
struct Release {
  RulesVersion rules = znode::rules_version_max;
};

// By which rules the entry was proposed; 0 where it says none.
RulesVersion rules_of(const paxos::Entry& entry);
// The oldest that can have brought it about.
RulesVersion rules_of(const paxos::Membership& members);
// An error that tells an operator what to do, if `rules` are newer than `known`.
Status check_rules(Slot slot, RulesVersion rules, RulesVersion known);

}  // namespace synod::coordinator
