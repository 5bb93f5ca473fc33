// Operations on resources: RESERVE, UNRESERVE, CREATE, DESTROY and those that resize volumes, of a
// framework within an ACCEPT and of the operator. The books change here at once; the agent is told
// what it keeps from now on, before anything that uses it.
#include <algorithm>

#include "orchestration/master/core/core.h"
#include "orchestration/master/core/validate.h"
#include "platform/base/check.h"

namespace synod::master::core {
namespace {

using resources::Conversion;

std::optional<resources::Change> change_of(OperationType type) {
  switch (type) {
    case OperationType::reserve: return resources::Change::reserve;
    case OperationType::unreserve: return resources::Change::unreserve;
    case OperationType::create: return resources::Change::create;
    case OperationType::destroy: return resources::Change::destroy;
    case OperationType::grow_volume: return resources::Change::grow;
    case OperationType::shrink_volume: return resources::Change::shrink;
    default: return std::nullopt;
  }
}

// Its id tells a volume from all others of its role there.
Violation volume_taken(const Resources& total, const Resources& wanted) {
  for (const resources::Resource& volume : wanted) {
    const bool taken = std::any_of(total.begin(), total.end(), [&](const resources::Resource& r) {
      return r.is_persistent_volume() && r.reserved_role() == volume.reserved_role() &&
             r.disk->persistence->id == volume.disk->persistence->id;
    });
    if (taken) {
      return "the agent has a volume '" + volume.disk->persistence->id + "' of the role '" +
             std::string(volume.reserved_role()) + "' already";
    }
  }
  return std::nullopt;
}

}  // namespace

// Why the framework may not have the operation carried out on what its offers still hold.
Violation Core::operation_violation(const Agent& agent, const std::string& role,
                                    const Operation& operation, const Resources& remaining) const {
  const std::optional<resources::Change> change = change_of(operation.type);
  if (!change) {
    return std::string(to_string(operation.type)) + " is not supported";
  }
  if (!operation.malformed.empty()) {
    return operation.malformed;
  }
  for (const resources::Resource& item : operation.resources) {
    if (!item.allocation_role.empty() && item.allocation_role != role) {
      return "resource '" + item.name + "' is allocated to role '" + item.allocation_role +
             "', the offer to '" + role + "'";
    }
    if (*change == resources::Change::reserve && item.reserved_role() != role) {
      return "resource '" + item.name + "' is to be reserved for role '" +
             std::string(item.reserved_role()) + "', the offer is to '" + role + "'";
    }
  }
  const Resources named = operation.resources.unallocated();
  const auto conversion = resources::conversion_of(*change, named, operation.beside.unallocated());
  if (!conversion) {
    return conversion.error().message;
  }
  const Resources& from = conversion->from;
  const Resources& total = ledger_.find(agent.key)->total;
  if (!remaining.contains(from) || !total.contains(from)) {
    return "it needs " + to_string(from) + ", but the offer has only " +
           (remaining.empty() ? "nothing" : to_string(remaining));
  }
  return *change == resources::Change::create ? volume_taken(total, named) : std::nullopt;
}

// What it makes is added to `made`.
void Core::carry_out(Framework& framework, Agent& agent, const Operation& operation, OfferKey pool,
                     Resources& made) {
  const Holder offer = Holder::of_offer(framework.key, pool);
  const std::string role = offers_.at(pool).role;
  const Resources remaining = *ledger_.holding(agent.key, offer);
  if (Violation broken = operation_violation(agent, role, operation, remaining)) {
    refuse_operation(framework, agent.id, operation, *broken);
    return;
  }
  const Conversion conversion =
      *resources::conversion_of(*change_of(operation.type), operation.resources.unallocated(),
                                operation.beside.unallocated());
  ledger_.convert(agent.key, offer, conversion);
  allocate(allocator::Convert{agent.key, framework.key, role, conversion});
  made.subtract(conversion.from);
  made.add(conversion.to);
  resources_changed(agent);
  ++counters_.operations_finished[*change_of(operation.type)];
  tell_done(framework, agent.id, role, operation, conversion.to);
}

void Core::refuse_operation(const Framework& framework, const AgentId& agent,
                            const Operation& operation, const std::string& why) {
  note(NoteLevel::warning, std::string(to_string(operation.type)) + " of framework " +
                               framework.id.value + " was not carried out: " + why);
  if (const auto change = change_of(operation.type)) {
    ++counters_.operations_rejected[*change];
  }
  if (!operation.id.empty()) {
    tell(framework, UpdateOperation{operation.id, why, agent});
  }
}

void Core::resources_changed(Agent& agent) {
  changed(agent);
  tell(agent, Keep{resources::kept_of(ledger_.find(agent.key)->total)});
}

Result<Conversion> Core::conversion_of(const ChangeResources& event) const {
  return resources::conversion_of(event.change, event.resources.unallocated(),
                                  event.source.unallocated());
}

std::optional<Core::OperatorError> Core::change_refusal(const ChangeResources& event) const {
  const Agent* agent = find(event.agent);
  const Account* account = agent == nullptr ? nullptr : ledger_.find(agent->key);
  if (account == nullptr) {
    return OperatorError{400, "No agent found with specified ID " + event.agent.value};
  }
  const auto conversion = conversion_of(event);
  if (!conversion) {
    return OperatorError{400, conversion.error().message};
  }
  if (agent->state != AgentState::connected) {
    return OperatorError{409, "Agent " + event.agent.value + " is not connected"};
  }
  if (event.change != resources::Change::reserve && event.change != resources::Change::unreserve &&
      event.change != resources::Change::create) {
    const Resources volumes = event.resources.unallocated();
    if (!account->total.contains(volumes)) {
      return OperatorError{400, "No such volume: " + to_string(volumes)};
    }
    if (!(account->total - account->allocated).contains(volumes)) {
      return OperatorError{400, "A task uses it: " + to_string(volumes)};
    }
  }
  if (event.change == resources::Change::create) {
    if (Violation broken = volume_taken(account->total, conversion->to)) {
      return OperatorError{400, *broken};
    }
  }
  // Offers are taken back for it, tasks are not.
  if (account->over_committed() ||
      !(account->total - account->allocated).contains(conversion->from)) {
    return OperatorError{409, "The agent has too little that no task uses: " +
                                  to_string(conversion->from) + " is needed"};
  }
  return std::nullopt;
}

void Core::on(const ChangeResources& event) {
  if (change_refusal(event)) {
    return;
  }
  Agent& agent = *find(event.agent);
  const Conversion conversion = *conversion_of(event);
  const std::set<OfferKey> offers = agent.offers;
  for (const OfferKey key : offers) {
    const Resources free = ledger_.find(agent.key)->free();
    if (free.contains(conversion.from)) {
      break;
    }
    const Holder offer = Holder::of_offer(offers_.at(key).framework, key);
    if (!intersect(conversion.from - free, *ledger_.holding(agent.key, offer)).empty()) {
      rescind(key);
    }
  }
  ++counters_.operations_finished[event.change];
  ledger_.convert_free(agent.key, conversion);
  allocate(allocator::Convert{agent.key, {}, "", conversion});
  resources_changed(agent);
}

}  // namespace synod::master::core
