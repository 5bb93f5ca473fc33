// The lowest release among a master's agents (operations/release_gate.h).
//
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/master/core/view.h"
#include "orchestration/operations/release_gate.h"

namespace synod::mesos::internal {
class Versions;
}

namespace synod::master {

// Of an agent that subscribes; empty if it is older than previous_release.
std::string release_of(const mesos::internal::Versions& versions);

// Unreachable agents count, with the release that they had last: they may return.
operations::LowestRelease lowest_release(const core::View& view);

}  // namespace synod::master
