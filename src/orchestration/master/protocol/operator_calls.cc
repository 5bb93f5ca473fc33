#include "orchestration/master/protocol/operator_calls.h"

#include "orchestration/master/protocol/operator_messages.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/master.pb.h"
#include "orchestration/translate/amounts.h"
#include "orchestration/translate/resources.h"
#include "platform/base/text/strings.h"
#include "platform/http/message.h"
#include "platform/json/value.h"

namespace synod::master {

namespace {

using resources::Change;

constexpr std::int64_t grace_seconds_most = std::int64_t{365} * 86'400;

Error missing(const std::string& what) {
  return Error{ErrorCode::invalid_argument, "Expecting '" + what + "' to be present"};
}

template <typename Id>
Result<std::string> value_of(const Id& id, const char* field) {
  return id.value().empty() ? Result<std::string>(missing(std::string(field) + ".value"))
                            : Result<std::string>(id.value());
}

Result<core::EventBody> drain_of(const OperatorRequest::DrainAgent& call) {
  core::DrainAgent event;
  SYNOD_TRY_ASSIGN(event.agent.value, value_of(call.agent_id(), "agent_id"));
  if (call.has_max_grace_period()) {
    const auto& grace = call.max_grace_period();
    if (grace.seconds() < 0 || grace.seconds() > grace_seconds_most || grace.nanos() < 0) {
      return Error{ErrorCode::invalid_argument,
                   "Expecting 'max_grace_period' as {\"seconds\": N}, of a year at most"};
    }
    event.drain.grace_max = Duration::seconds(grace.seconds()) + Duration::nanos(grace.nanos());
  }
  event.drain.ends_tasks = true;
  event.drain.mark_gone = call.mark_gone();
  return core::EventBody(std::move(event));
}

Result<core::EventBody> change_of(Change change, const std::string& agent,
                                  const translate::ResourceMessages& named,
                                  const translate::ResourceMessages& source) {
  core::ChangeResources event;
  event.change = change;
  event.agent.value = agent;
  if (agent.empty()) {
    return missing("agent_id.value");
  }
  SYNOD_TRY_ASSIGN(event.resources, translate::resources_from(named));
  SYNOD_TRY_ASSIGN(event.source, translate::resources_from(source));
  return core::EventBody(std::move(event));
}

translate::ResourceMessages one(const mesos::v1::Resource& resource) {
  translate::ResourceMessages messages;
  *messages.Add() = resource;
  return messages;
}

Result<core::EventBody> change_event_of(const OperatorRequest& call) {
  switch (call.type()) {
    case OperatorRequest::RESERVE_RESOURCES:
      return change_of(Change::reserve, call.reserve_resources().agent_id().value(),
                       call.reserve_resources().resources(), call.reserve_resources().source());
    case OperatorRequest::UNRESERVE_RESOURCES:
      return change_of(Change::unreserve, call.unreserve_resources().agent_id().value(),
                       call.unreserve_resources().resources(), {});
    case OperatorRequest::CREATE_VOLUMES:
      return change_of(Change::create, call.create_volumes().agent_id().value(),
                       call.create_volumes().volumes(), {});
    case OperatorRequest::GROW_VOLUME: {
      const auto& grow = call.grow_volume();
      return change_of(Change::grow, grow.agent_id().value(), one(grow.volume()),
                       one(grow.addition()));
    }
    case OperatorRequest::SHRINK_VOLUME: {
      const auto& shrink = call.shrink_volume();
      SYNOD_TRY_ASSIGN(const auto less, translate::milli_from_double(shrink.subtract().value()));
      SYNOD_TRY_ASSIGN(auto event, change_of(Change::shrink, shrink.agent_id().value(),
                                             one(shrink.volume()), {}));
      auto& change = std::get<core::ChangeResources>(event);
      change.source = resources::disk_beside(change.resources, less);
      return event;
    }
    default:
      return change_of(Change::destroy, call.destroy_volumes().agent_id().value(),
                       call.destroy_volumes().volumes(), {});
  }
}

Status read_resources(const std::string& text, const char* name, translate::ResourceMessages& out) {
  auto list = json::parse(text);
  if (!list || !list->is_array()) {
    return Error{ErrorCode::invalid_argument, std::string("Expecting '") + name +
                                                  "' as a JSON array of resources" +
                                                  (list ? "" : ": " + list.error().message)};
  }
  for (const json::Value& item : list->items()) {
    mesos::v1::Resource& message = *out.Add();
    SYNOD_TRY(mesos::from_value(item, message));
  }
  return {};
}

// Amounts by name, as UPDATE_QUOTA has them.
template <typename Amounts>
Status read_amounts(const Amounts& from, std::map<std::string, resources::Milli>& to) {
  for (const auto& [name, scalar] : from) {
    SYNOD_TRY_ASSIGN(to[name], translate::milli_from_double(scalar.value()));
  }
  return {};
}

Result<core::EventBody> quotas_of(const OperatorRequest::UpdateQuota& call) {
  core::UpdateQuotas event;
  event.force = call.force();
  for (const auto& config : call.quota_configs()) {
    core::QuotaRecord& record = event.quotas.emplace_back();
    record.role = config.role();
    SYNOD_TRY(read_amounts(config.guarantees(), record.quota.guarantees));
    SYNOD_TRY(read_amounts(config.limits(), record.quota.limits));
  }
  return core::EventBody(std::move(event));
}

// The older call guarantees resources and limits the role to the same.
Result<core::EventBody> quota_of(const mesos::v1::quota::QuotaRequest& request) {
  core::UpdateQuotas event;
  event.how = core::UpdateQuotas::How::first;
  event.force = request.force();
  core::QuotaRecord& record = event.quotas.emplace_back();
  record.role = request.role();
  for (const auto& resource : request.guarantee()) {
    const bool is_plain = resource.has_scalar() && !resource.has_disk() &&
                          resource.reservations_size() == 0 && !resource.has_reservation() &&
                          (!resource.has_role() || resource.role() == "*");
    if (!is_plain || record.quota.guarantees.contains(resource.name())) {
      return Error{ErrorCode::invalid_argument,
                   "Expecting 'guarantee' as one plain amount of each resource"};
    }
    SYNOD_TRY_ASSIGN(record.quota.guarantees[resource.name()],
                     translate::milli_from_double(resource.scalar().value()));
  }
  if (record.quota.guarantees.empty()) {
    return missing("guarantee");
  }
  record.quota.limits = record.quota.guarantees;
  return core::EventBody(std::move(event));
}

template <typename Infos>
Result<core::EventBody> weights_of(const Infos& infos) {
  core::UpdateWeights event;
  for (const auto& info : infos) {
    core::WeightRecord& record = event.weights.emplace_back();
    record.role = text::trim(info.role());
    SYNOD_TRY_ASSIGN(record.weight, translate::milli_from_double(info.weight()));
  }
  return core::EventBody(std::move(event));
}

core::Machine machine_of(const mesos::v1::MachineID& machine) {
  return {machine.hostname(), machine.ip()};
}

template <typename Machines>
Result<core::EventBody> machines_of(const Machines& machines, bool down) {
  core::SetMachines event;
  event.down = down;
  for (const auto& machine : machines) {
    event.machines.push_back(machine_of(machine));
  }
  return core::EventBody(std::move(event));
}

Result<core::EventBody> schedule_of(const mesos::v1::maintenance::Schedule& schedule) {
  core::UpdateMaintenance event;
  for (const auto& window : schedule.windows()) {
    core::Window& made = event.windows.emplace_back();
    made.start_ns = window.unavailability().start().nanoseconds();
    if (window.unavailability().has_duration()) {
      made.duration = Duration::nanos(window.unavailability().duration().nanoseconds());
    }
    for (const auto& machine : window.machine_ids()) {
      made.machines.push_back(machine_of(machine));
    }
  }
  return core::EventBody(std::move(event));
}

}  // namespace

Result<core::EventBody> schedule_event_of(const std::string& body) {
  mesos::v1::maintenance::Schedule schedule;
  SYNOD_TRY(mesos::from_json(body, schedule));
  return schedule_of(schedule);
}

Result<core::EventBody> machines_event_of(const std::string& body, bool down) {
  SYNOD_TRY_ASSIGN(const json::Value list, json::parse(body));
  OperatorRequest::StartMaintenance call;
  if (!list.is_array()) {
    return Error{ErrorCode::invalid_argument, "Expecting a JSON array of machines"};
  }
  for (const json::Value& item : list.items()) {
    SYNOD_TRY(mesos::from_value(item, *call.add_machines()));
  }
  return machines_of(call.machines(), down);
}

Result<core::EventBody> removal_of_quota(const std::string& role) {
  core::UpdateQuotas event;
  event.how = core::UpdateQuotas::How::remove;
  event.quotas.push_back({role, {}});
  return core::EventBody(std::move(event));
}

Result<core::EventBody> quota_event_of(const std::string& body) {
  mesos::v1::quota::QuotaRequest request;
  SYNOD_TRY(mesos::from_json(body, request));
  return quota_of(request);
}

Result<core::EventBody> weights_event_of(const std::string& body) {
  SYNOD_TRY_ASSIGN(const json::Value list, json::parse(body));
  OperatorRequest::UpdateWeights call;
  if (!list.is_array()) {
    return Error{ErrorCode::invalid_argument, "Expecting a JSON array of weights"};
  }
  for (const json::Value& item : list.items()) {
    SYNOD_TRY(mesos::from_value(item, *call.add_weight_infos()));
  }
  return weights_of(call.weight_infos());
}

Result<core::EventBody> operator_event_of(const OperatorRequest& call) {
  switch (call.type()) {
    case OperatorRequest::DRAIN_AGENT: return drain_of(call.drain_agent());
    case OperatorRequest::DEACTIVATE_AGENT: {
      core::DrainAgent event;
      SYNOD_TRY_ASSIGN(event.agent.value, value_of(call.deactivate_agent().agent_id(), "agent_id"));
      return core::EventBody(std::move(event));
    }
    case OperatorRequest::REACTIVATE_AGENT: {
      SYNOD_TRY_ASSIGN(const std::string agent,
                       value_of(call.reactivate_agent().agent_id(), "agent_id"));
      return core::EventBody(core::ReactivateAgent{{agent}});
    }
    case OperatorRequest::MARK_AGENT_GONE: {
      SYNOD_TRY_ASSIGN(const std::string agent,
                       value_of(call.mark_agent_gone().agent_id(), "agent_id"));
      return core::EventBody(core::MarkAgentGone{{agent}});
    }
    case OperatorRequest::TEARDOWN: {
      SYNOD_TRY_ASSIGN(const std::string framework,
                       value_of(call.teardown().framework_id(), "framework_id"));
      return core::EventBody(core::OperatorTeardown{{framework}});
    }
    case OperatorRequest::UPDATE_QUOTA: return quotas_of(call.update_quota());
    case OperatorRequest::SET_QUOTA: return quota_of(call.set_quota().quota_request());
    case OperatorRequest::REMOVE_QUOTA: return removal_of_quota(call.remove_quota().role());
    case OperatorRequest::UPDATE_MAINTENANCE_SCHEDULE:
      return schedule_of(call.update_maintenance_schedule().schedule());
    case OperatorRequest::START_MAINTENANCE:
      return machines_of(call.start_maintenance().machines(), true);
    case OperatorRequest::STOP_MAINTENANCE:
      return machines_of(call.stop_maintenance().machines(), false);
    case OperatorRequest::UPDATE_WEIGHTS: return weights_of(call.update_weights().weight_infos());
    case OperatorRequest::RESERVE_RESOURCES:
    case OperatorRequest::UNRESERVE_RESOURCES:
    case OperatorRequest::CREATE_VOLUMES:
    case OperatorRequest::DESTROY_VOLUMES:
    case OperatorRequest::GROW_VOLUME:
    case OperatorRequest::SHRINK_VOLUME: return change_event_of(call);
    case OperatorRequest::UNKNOWN: return missing("type");
    default:
      return Error{ErrorCode::unsupported,
                   OperatorRequest::Type_Name(call.type()) +
                       " is not served; see /state, /tasks and /synod/v1/cluster"};
  }
}

Result<core::EventBody> form_event_of(const std::string& path, const std::string& body) {
  const auto form = http::parse_query(body);
  const auto field = [&form](const char* name) {
    const auto it = form.find(name);
    return it == form.end() ? std::string() : it->second;
  };
  const bool of_volumes = path.ends_with("-volumes");
  const char* const list = of_volumes ? "volumes" : "resources";
  for (const char* name : {"slaveId", list}) {
    if (field(name).empty()) {
      return Error{ErrorCode::invalid_argument,
                   std::string("Missing '") + name + "' in the form of the body"};
    }
  }
  translate::ResourceMessages named;
  translate::ResourceMessages source;
  SYNOD_TRY(read_resources(field(list), list, named));
  const Change change = path.starts_with("/reserve")     ? Change::reserve
                        : path.starts_with("/unreserve") ? Change::unreserve
                        : path.starts_with("/create")    ? Change::create
                                                         : Change::destroy;
  if (change == Change::reserve && !field("source").empty()) {
    SYNOD_TRY(read_resources(field("source"), "source", source));
  }
  return change_of(change, field("slaveId"), named, source);
}

}  // namespace synod::master
