// The only translation from apps, instances and offers to the values of placement/.
//
// Purity  Functions of their arguments.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/placement/peers.h"
#include "orchestration/services/placement/preemption.h"

namespace synod::services::core {

using Apps = std::map<std::string, Core::Entry>;

// In the order in which they are checked.
std::vector<resources::Quantity> resources_of(const App& app);
std::vector<placement::HostPort> host_ports_of(const App& app);

// Named volumes belong to an agent: two instances with stable identities would share them there.
bool needs_own_agent(const App& app);

// What the instance needs by itself. The request borrows from `app`.
placement::Request request_for(const App& app, const Instance& instance);
// The same, with what the other instances of its app rule out. `required`: its only agent, or "".
placement::Request request_for(const Core& core, const Core::Entry& entry, const Instance& instance,
                               const std::string& required);

// The only agent on which the instance may run; without an ID: any.
Node required_agent(const Core& core, const Core::Entry& entry, const Instance& instance);
// Of the colocated apps of a group: the agent that has volumes of theirs; else one on which they
// run and may stay.
Node agent_of_group(const Apps& apps, const std::string& group);

// Where the instances of that version of the app are.
placement::Peers peers_of(const Core::Entry& entry, const App& app, const Machines& machines);

// What the end of its task releases.
placement::Allocation allocation_of(const Core::Entry& entry, const Instance& instance);
// It runs, is not being stopped, and is no member of an ensemble.
bool is_preemptible(const Core& core, const Core::Entry& entry, const Instance& instance);
bool can_preempt_all(const Core& core, const Core::Entry& preemptor, const Nomination& nomination);
bool has_nominee(const Core& core, const std::string& app);
// The highest priority first: capacity that is held for one is not left to those behind it.
std::vector<Core::Place> nominees_by_priority(const Core& core);
// By agent, the requests that capacity is held for.
std::multimap<std::string, placement::Request> holds_of(const Core& core);
// The app's name, or that of the job whose run it is.
std::string shown_name(const App& app);
// It stays without a task while it waits for its dependencies.
bool is_held_back(const Core::Entry& entry);
// Our tasks on the agent that may be preempted, the youngest first.
std::vector<placement::Candidate> candidates_on(const Core& core, const std::string& agent_id);
// Whether the instance may preempt others if it fits nowhere.
bool may_preempt(const Core::Entry& entry, const Instance& instance);

// Such an offer is only for the apps whose replicated volumes are there.
bool is_cordoned(const Offer& offer);
placement::Node node_of(const std::shared_ptr<const Offer>& offer);
Allotment allotment_of(const placement::Allocation& allocation);
void claim_ports(const App& app, placement::PortClaims* claims);
// The reason that Marathon's API gives for it.
Misfit misfit_of(const placement::Rejection& rejection);
// The agents that were offered last, and did not fit.
std::vector<placement::RejectedNode> rejected_offers(const Core::Entry& entry);

}  // namespace synod::services::core
