// What a member of a managed ensemble is to the rest: an app that holds its resources, and an order
// to its agent.
//
// Source   docs/decisions/scheduler.md.
// Threads  plain functions.
#pragma once

#include "orchestration/controllers/ensembles/core/types.h"
#include "orchestration/mesos/member_order.h"
#include "orchestration/services/core/types.h"

namespace synod::services {

// How far from the other members a new one is placed; each is tried for a moment.
enum class Spread { zone, machine, agent };

// "shop/zk/member-2"
std::string app_of_member(const std::string& ensemble, ensembles::MemberId id);
// A single run, so that the scheduler never moves it by itself.
core::App reservation_of(const ensembles::Ensemble& ensemble, const ensembles::Member& member,
                         Spread spread);

std::string key_of_member(const ensembles::Ensemble& ensemble, ensembles::MemberId id);
// For a reconfiguration: "server.2=10.0.0.2:31001:31002:participant;10.0.0.2:31000,...".
std::string server_lines(const ensembles::Ensemble& ensemble,
                         const std::set<ensembles::MemberId>& voters);
// `super_digest`: the hash of its super user's name and password.
mesos::MemberOrder order_for(const ensembles::Ensemble& ensemble, const ensembles::Member& member,
                             const std::string& super_digest);

}  // namespace synod::services
