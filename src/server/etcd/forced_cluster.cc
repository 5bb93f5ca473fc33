#include "server/etcd/forced_cluster.h"

#include "coordination/coordinator/journal/offline.h"
#include "platform/machine/machine.h"

namespace synod::cli {
namespace {

Result<bool> has_other_members(ports::Disk& disk, const std::string& directory) {
  SYNOD_TRY_ASSIGN(const bool was_interrupted,
                   coordinator::recovery_was_interrupted(disk, directory));
  SYNOD_TRY_ASSIGN(const bool has_log, disk.exists(directory + "/log"));
  if (was_interrupted || !has_log) {
    return was_interrupted;
  }
  const auto stored = coordinator::replay(disk, {directory + "/log", directory + "/snapshots"}, {});
  if (!stored) {
    return stored.error().code == ErrorCode::not_found ? Result<bool>(false) : stored.error();
  }
  return stored->membership.members().size() != 1;
}

}  // namespace

Status force_new_cluster(const std::string& program, const std::string& directory) {
  machine::Machine machine({.log_path = ""});
  SYNOD_TRY_ASSIGN(const bool is_needed, has_other_members(machine.disk(), directory));
  if (!is_needed) {
    return {};
  }
  const std::string log = directory + "/recover.log";
  ports::ProcessSpec spec;
  spec.argv = {program, "data", "recover", "--dir=" + directory, "--yes"};
  spec.descriptors = {{1, ports::Descriptor::Kind::append_file, log},
                      {2, ports::Descriptor::Kind::append_file, log}};
  SYNOD_TRY_ASSIGN(const auto child, machine.processes().spawn(machine.main_lane(), spec));
  bool has_recovered = false;
  const auto watch = machine.processes().watch(machine.main_lane(), child->id(),
                                               [&](const ports::ExitStatus& exit) {
                                                 has_recovered = exit.code == 0;
                                                 machine.stop();
                                               });
  if (machine.run() != 0 || !has_recovered) {
    return Error{ErrorCode::io, "--force-new-cluster has failed; see " + log};
  }
  machine.log().warning("etcd", "--force-new-cluster has removed the other members; see {}", log);
  return {};
}

}  // namespace synod::cli
