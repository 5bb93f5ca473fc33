#include "orchestration/master/registry/policy_records.h"

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/registry.pb.h"

namespace synod::master {

namespace {

namespace wire = mesos::registry;

}  // namespace

Result<std::vector<core::QuotaRecord>> read_quotas(ByteView bytes) {
  wire::Quotas read;
  SYNOD_TRY(mesos::decode_protobuf(bytes, read));
  std::vector<core::QuotaRecord> quotas;
  for (const auto& quota : read.quotas()) {
    core::QuotaRecord& record = quotas.emplace_back();
    record.role = quota.role();
    for (const auto& amount : quota.guarantees()) {
      record.quota.guarantees[amount.name()] = amount.milli();
    }
    for (const auto& amount : quota.limits()) {
      record.quota.limits[amount.name()] = amount.milli();
    }
  }
  return quotas;
}

Bytes quotas_to_bytes(const std::vector<core::QuotaRecord>& quotas) {
  wire::Quotas out;
  const auto fill_amounts = [](const std::map<std::string, resources::Milli>& from, auto& to) {
    for (const auto& [name, amount] : from) {
      auto* added = to.Add();
      added->set_name(name);
      added->set_milli(amount);
    }
  };
  for (const core::QuotaRecord& record : quotas) {
    auto* quota = out.add_quotas();
    quota->set_role(record.role);
    fill_amounts(record.quota.guarantees, *quota->mutable_guarantees());
    fill_amounts(record.quota.limits, *quota->mutable_limits());
  }
  return mesos::encode_protobuf(out);
}

namespace {

core::Machine machine_of(const wire::Maintenance::Machine& machine) {
  return {machine.hostname(), machine.ip()};
}

}  // namespace

Result<core::MaintenanceRecord> read_maintenance(ByteView bytes) {
  wire::Maintenance read;
  SYNOD_TRY(mesos::decode_protobuf(bytes, read));
  core::MaintenanceRecord record;
  for (const auto& window : read.windows()) {
    core::Window& made = record.windows.emplace_back();
    made.start_ns = window.start_ns();
    if (window.has_duration_ns()) {
      made.duration = Duration::nanos(window.duration_ns());
    }
    for (const auto& machine : window.machines()) {
      made.machines.push_back(machine_of(machine));
    }
  }
  for (const auto& machine : read.down()) {
    record.down.insert(machine_of(machine));
  }
  return record;
}

Bytes maintenance_to_bytes(const core::MaintenanceRecord& record) {
  wire::Maintenance out;
  const auto fill_machine = [](const core::Machine& machine, wire::Maintenance::Machine& to) {
    to.set_hostname(machine.hostname);
    to.set_ip(machine.ip);
  };
  for (const core::Window& window : record.windows) {
    auto& made = *out.add_windows();
    made.set_start_ns(window.start_ns);
    if (window.duration) {
      made.set_duration_ns(window.duration->nanos());
    }
    for (const core::Machine& machine : window.machines) {
      fill_machine(machine, *made.add_machines());
    }
  }
  for (const core::Machine& machine : record.down) {
    fill_machine(machine, *out.add_down());
  }
  return mesos::encode_protobuf(out);
}

}  // namespace synod::master
