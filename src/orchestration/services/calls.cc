#include "orchestration/services/calls.h"

#include <fmt/format.h>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/last_line.h"
#include "orchestration/mesos/lease.h"
#include "orchestration/mesos/master_extras.h"
#include "orchestration/mesos/no_check.h"
#include "orchestration/mesos/probe_labels.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/scheduler.pb.h"
#include "orchestration/mesos/volume_labels.h"
#include "orchestration/services/explain/unchecked.h"
#include "orchestration/services/pod_tasks.h"
#include "orchestration/services/spec/pods.h"
#include "orchestration/services/task_info.h"
#include "orchestration/services/volumes.h"
#include "orchestration/translate/amounts.h"
#include "orchestration/translate/task_state.h"

namespace synod::services {
namespace {

namespace v1 = ::mesos::v1;
using v1::scheduler::Call;

bool free_for_all(const v1::Resource& resource) {
  return resource.reservations().empty() && (!resource.has_role() || resource.role() == "*") &&
         !resource.has_reservation() && !resource.has_revocable() && !resource.has_shared() &&
         !(resource.has_disk() && resource.disk().has_persistence());
}

// By the agent's flags, for this role.
bool is_static_reservation(const v1::Resource& resource, const std::string& role) {
  return role != "*" && resource.has_role() && resource.role() == role &&
         !resource.has_reservation() && !resource.has_revocable() && !resource.has_disk();
}

void add_to_pool(const v1::Resource& resource, core::Pool* pool) {
  const std::int64_t amount = translate::milli_from_double(resource.scalar().value()).value_or(0);
  pool->scalars.add(resource.name(), amount);
  if (resource.name() == "ports") {
    for (const v1::Value::Range& range : resource.ranges().range()) {
      if (range.begin() <= range.end() && range.end() <= 65535) {
        pool->ports.push_back(
            {static_cast<std::uint32_t>(range.begin()), static_cast<std::uint32_t>(range.end())});
      }
    }
  }
}

void add_disk(const v1::Resource& resource, std::vector<core::Disk>* disks) {
  using Source = v1::Resource::DiskInfo::Source;
  const Source& source = resource.disk().source();
  const std::int64_t size = translate::milli_from_double(resource.scalar().value()).value_or(0);
  if (source.type() == Source::PATH) {
    disks->push_back({core::DiskType::path, source.path().root(), size});
  } else if (source.type() == Source::MOUNT) {
    disks->push_back({core::DiskType::mount, source.mount().root(), size});
  }
}

// Turns as much of the unreserved `resources` into reserved ones as `share` still has.
void draw_reserved(core::ReservedShare* share,
                   google::protobuf::RepeatedPtrField<v1::Resource>* resources) {
  google::protobuf::RepeatedPtrField<v1::Resource> drawn;
  for (const v1::Resource& whole : *resources) {
    v1::Resource reserved = whole;
    v1::Resource rest = whole;
    reserved.set_role(share->role);
    if (whole.has_ranges()) {
      reserved.mutable_ranges()->clear_range();
      rest.mutable_ranges()->clear_range();
      for (const v1::Value::Range& range : whole.ranges().range()) {  // each is one port
        const bool is_reserved = share->ports.contains(static_cast<std::uint32_t>(range.begin()));
        *(is_reserved ? reserved : rest).mutable_ranges()->add_range() = range;
      }
    } else {
      const std::int64_t amount = translate::milli_from_double(whole.scalar().value()).value_or(0);
      const std::int64_t part = std::min(share->scalars.of(whole.name()), amount);
      share->scalars.subtract(whole.name(), part);
      reserved.mutable_scalar()->set_value(translate::milli_to_double(part));
      rest.mutable_scalar()->set_value(translate::milli_to_double(amount - part));
    }
    for (v1::Resource* part : {&reserved, &rest}) {
      if (part->scalar().value() > 0 || part->ranges().range_size() > 0) {
        *drawn.Add() = std::move(*part);
      }
    }
  }
  *resources = std::move(drawn);
}

// What is told to partition-aware frameworks alone means to this one that the task is lost.
core::TaskState state_from(v1::TaskState message) {
  const core::TaskState state = translate::task_state_from(message);
  return resources::is_for_partition_aware(state) ? core::TaskState::lost : state;
}

std::string source_in_words(const v1::TaskStatus& status) {
  switch (status.source()) {
    case v1::TaskStatus::SOURCE_EXECUTOR: return "executor";
    case v1::TaskStatus::SOURCE_AGENT: return "agent";
    case v1::TaskStatus::SOURCE_MASTER: return "master";
    default: return "";
  }
}

// "Command exited with status 3" -> "exit status 3": the words that this program uses everywhere.
std::string message_in_words(const std::string& message) {
  const std::string exited = "Command exited with status ";
  if (message.starts_with(exited)) {
    return "exit status " + message.substr(exited.size());
  }
  return message;
}

// As constraints compare it: 2.5, [1-3,7-9], {a,b}.
std::string text_of(const v1::Attribute& attribute) {
  if (attribute.type() == v1::Value::TEXT) {
    return attribute.text().value();
  }
  std::string text;
  if (attribute.type() == v1::Value::SCALAR) {
    return fmt::format("{}", attribute.scalar().value());
  }
  for (const v1::Value::Range& range : attribute.ranges().range()) {
    text += (text.empty() ? "" : ",") + fmt::format("{}-{}", range.begin(), range.end());
  }
  for (const std::string& item : attribute.set().item()) {
    text += (text.empty() ? "" : ",") + item;
  }
  return attribute.type() == v1::Value::SET ? "{" + text + "}" : "[" + text + "]";
}

// Fills the call; false if the effect is not for the master.
struct Fill {
  Call& call;
  const std::string& host;
  const std::string& framework_id;

  bool operator()(const core::Accept& e) const {
    call.set_type(Call::ACCEPT);
    call.mutable_accept()->add_offer_ids()->set_value(e.offer_id);
    add_operations(e, call.mutable_accept());
    v1::Offer::Operation* operation = call.mutable_accept()->add_operations();
    operation->set_type(v1::Offer::Operation::LAUNCH);
    operation->mutable_launch();
    for (const core::AppLaunch& launch : e.apps) {
      for (const core::TaskLaunch& task : launch.tasks) {
        if (is_pod(launch.app)) {
          add_group(e, launch.app, task);
        } else {
          v1::TaskInfo* info = operation->mutable_launch()->add_task_infos();
          fill_task(launch.app, task, e.agent_id, host, info);
          if (core::ReservedShare share = task.reserved; !share.role.empty()) {
            draw_reserved(&share, info->mutable_resources());
          }
        }
      }
    }
    // What is left of the offer may come back at once for the next app.
    call.mutable_accept()->mutable_filters()->set_refuse_seconds(0);
    return true;
  }
  void add_group(const core::Accept& e, const core::App& pod, const core::TaskLaunch& task) const {
    v1::Offer::Operation* operation = call.mutable_accept()->add_operations();
    operation->set_type(v1::Offer::Operation::LAUNCH_GROUP);
    fill_group(pod, task, {framework_id, e.agent_id, host}, operation->mutable_launch_group());
    if (core::ReservedShare share = task.reserved; !share.role.empty()) {
      auto* group = operation->mutable_launch_group();
      draw_reserved(&share, group->mutable_executor()->mutable_resources());
      for (v1::TaskInfo& info : *group->mutable_task_group()->mutable_tasks()) {
        draw_reserved(&share, info.mutable_resources());
      }
    }
  }
  bool operator()(const core::Decline& e) const {
    call.set_type(Call::DECLINE);
    call.mutable_decline()->add_offer_ids()->set_value(e.offer_id);
    call.mutable_decline()->mutable_filters()->set_refuse_seconds(
        static_cast<double>(e.refuse.millis()) / 1000);
    return true;
  }
  bool operator()(const core::Suppress&) const {
    call.set_type(Call::SUPPRESS);
    return true;
  }
  bool operator()(const core::Kill& e) const {
    call.set_type(Call::KILL);
    call.mutable_kill()->mutable_task_id()->set_value(e.task_id);
    if (!e.agent_id.empty()) {
      call.mutable_kill()->mutable_agent_id()->set_value(e.agent_id);
    }
    call.mutable_kill()->mutable_kill_policy()->mutable_grace_period()->set_nanoseconds(
        e.grace.nanos());
    return true;
  }
  bool operator()(const core::Acknowledge& e) const {
    call.set_type(Call::ACKNOWLEDGE);
    call.mutable_acknowledge()->mutable_agent_id()->set_value(e.agent_id);
    call.mutable_acknowledge()->mutable_task_id()->set_value(e.task_id);
    call.mutable_acknowledge()->set_uuid(e.uuid);
    return true;
  }
  bool operator()(const core::Reconcile& e) const {
    call.set_type(Call::RECONCILE);
    call.mutable_reconcile();
    for (const auto& [task, agent] : e.tasks) {
      Call::Reconcile::Task* asked = call.mutable_reconcile()->add_tasks();
      asked->mutable_task_id()->set_value(task);
      if (!agent.empty()) {
        asked->mutable_agent_id()->set_value(agent);
      }
    }
    return true;
  }
  template <typename Other>
  bool operator()(const Other&) const {
    return false;
  }
};

}  // namespace

core::Offer offer_from(const v1::Offer& message) {
  core::Offer offer;
  offer.id = message.id().value();
  offer.agent_id = message.agent_id().value();
  offer.agent_name = message.hostname();
  offer.host = message.hostname();
  offer.address = message.url().address().ip();
  offer.traits["hostname"] = message.hostname();
  offer.traits["@agent"] = offer.agent_id;
  if (message.has_domain() && message.domain().has_fault_domain()) {
    offer.traits["@region"] = message.domain().fault_domain().region().name();
    offer.traits["@zone"] = message.domain().fault_domain().zone().name();
  }
  for (const v1::Attribute& attribute : message.attributes()) {
    if (attribute.name() == "name" && attribute.has_text()) {
      offer.agent_name = attribute.text().value();
    }
    offer.traits[attribute.name()] = text_of(attribute);
  }
  offer.kept = kept_in(message);
  core::Pool unreserved;
  for (const v1::Resource& resource : message.resources()) {
    if (is_static_reservation(resource, message.allocation_info().role())) {
      add_to_pool(resource, &offer.reserved);
    } else if (free_for_all(resource) && resource.disk().has_source()) {
      add_disk(resource, &offer.disks);
    } else if (free_for_all(resource)) {
      add_to_pool(resource, &unreserved);
    }
  }
  offer.scalars = std::move(unreserved.scalars);
  offer.ports = std::move(unreserved.ports);
  return offer;
}

core::Update update_from(const v1::TaskStatus& status, Instant now) {
  core::Update update;
  update.now = now;
  update.task_id = status.task_id().value();
  update.agent_id = status.agent_id().value();
  update.state = state_from(status.state());
  update.uuid = status.uuid();
  update.message = message_in_words(status.message());
  update.source = source_in_words(status);
  update.at_ms = static_cast<std::int64_t>(status.timestamp() * 1000);
  if (status.has_healthy()) {
    update.healthy = status.healthy();
  }
  if (status.check_status().http().has_status_code()) {
    update.answered = status.check_status().http().status_code();
  }
  // The second is how a master says so that did not know the task.
  update.agent_gone =
      status.reason() == v1::TaskStatus::REASON_AGENT_REMOVED || status.has_unreachable_time();
  update.never_began = status.reason() == v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED ||
                       status.reason() == v1::TaskStatus::REASON_EXECUTOR_REGISTRATION_TIMEOUT;
  update.unknown = update.state == core::TaskState::lost &&
                   status.reason() == v1::TaskStatus::REASON_RECONCILIATION;
  update.drained = status.reason() == v1::TaskStatus::REASON_AGENT_DRAINING;
  update.agent_restarted = status.reason() == v1::TaskStatus::REASON_AGENT_RESTARTED;
  for (const v1::Label& label : status.labels().labels()) {
    update.agent_restarted |= label.key() == mesos::agent_restarted_label;
  }
  update.probe = mesos::probe_result_of(status);
  if (update.probe == mesos::no_check_result) {
    update.probe = unchecked_probe;
  }
  for (const v1::NetworkInfo& network : status.container_status().network_infos()) {
    for (const v1::Label& label : network.labels().labels()) {
      constexpr std::size_t size_max = 1000;
      if (label.key() == "exposed" && label.value().size() <= size_max) {
        update.exposed = label.value();
      }
    }
    for (const v1::NetworkInfo::IPAddress& address : network.ip_addresses()) {
      if (update.address.empty() && address.protocol() != v1::NetworkInfo::IPv6) {
        update.address = address.ip_address();
      }
    }
  }
  if (update.state == core::TaskState::lost && status.source() == v1::TaskStatus::SOURCE_MASTER) {
    update.lease_age = mesos::lease_age_of(status);
  }
  update.primary_since_ms = mesos::primary_since_of(status);
  update.may_have_volumes = mesos::may_have_volumes(status);
  update.volumes = mesos::reported_volumes(status);
  update.last_lines = mesos::last_lines_of(status);
  return update;
}

std::optional<Bytes> call_of(const core::Effect& effect, const std::string& framework_id,
                             const std::string& host) {
  Call call;
  if (!std::visit(Fill{call, host, framework_id}, effect)) {
    return std::nullopt;
  }
  call.mutable_framework_id()->set_value(framework_id);
  return mesos::encode_protobuf(call);
}

}  // namespace synod::services
