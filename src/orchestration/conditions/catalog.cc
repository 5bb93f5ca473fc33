#include "orchestration/conditions/catalog.h"

#include <algorithm>
#include <utility>

namespace synod::conditions {
namespace {

using enum Severity;

// Those without advice come with their own.
constexpr Type types[] = {
    {"QuorumLost", "cluster", critical, true, "On a control plane node, see: synod status"},
    {"CoordinatorDown", "cluster", warning, true,
     "Start the coordinator, or remove its node: synod nodes"},
    {"MasterDown", "cluster", warning, true, "Start it, or remove its node: synod nodes"},
    {"SchedulerDown", "cluster", warning, true, "Start it, or remove its node: synod nodes"},
    {"ControlPlaneDegraded", "cluster", warning, true, "See: synod nodes"},
    {"SchedulerUnresponsive", "cluster", critical, true,
     "On its node, see: journalctl -u synod-services"},
    {"FrameworkDisconnected", "cluster", warning, true, "Start the scheduler."},
    {"EtcdNoSpace", "cluster", critical, true,
     "Delete keys, compact, and run: etcdctl alarm disarm"},
    {"StateFull", "cluster", critical, true, "Delete znodes, or raise synod.stateLimit."},
    {"StateNotWritten", "cluster", critical, true, "Check the coordinators' disks and logs."},
    {"NoAgents", "cluster", critical, true, "Start an agent, or add a node: synod join"},
    {"AgentsDrained", "cluster", warning, true, "End a drain: synod drain --off NODE"},
    {"NodesAwaited", "cluster", warning, true,
     "Once all nodes that survived have joined again: synod node set --all-returned"},
    {"OverlayBroken", "cluster", critical, true, "Check the firewalls between the nodes."},
    {"PortBlocked", "cluster", critical, true, "Open it in the firewall."},
    {"ServiceTableStale", "cluster", warning, true,
     "Check that the node reaches the app schedulers."},
    {"SubnetConflict", "cluster", warning, true, "See: synod nodes"},
    {"IngressDegraded", "cluster", warning, true, "See: synod ingress status"},
    {"IngressDown", "cluster", critical, true,
     "On an ingress node, see: journalctl -u synod-ingress"},
    {"WebhookFailing", "cluster", warning, false, "See: synod alerts status"},
    {"IngressBlocked", "node", critical, true, "Open it in the node's firewall."},
    {"AgentUnresponsive", "node", warning, true, "Check the machine and its network."},
    {"AgentUnreachable", "node", warning, true,
     "Start it. If it is gone for good: synod node remove {}"},
    {"AgentAcceptsNoTasks", "node", warning, true, "See: synod nodes"},
    {"DiskLow", "node", warning, false, "Free space on its disk."},
    {"ClockSkew", "node", warning, false, "On that node: timedatectl set-ntp true"},
    {"NodeLacksFeature", "node", info, false,
     "Remove the cause. The node checks again every minute."},
    {"NodeUpgrading", "node", info, false,
     "Wait: it returns to its old release unless the new one works."},
    {"NodeRemoved", "node", info, false, ""},
    {"AppDown", "app", critical, true, "See: synod explain {}"},
    {"NoPrimary", "app", critical, true, "See: synod explain {}"},
    {"AppUnhealthy", "app", warning, true, "See: synod explain {}"},
    {"PortNotPublished", "app", warning, false,
     "Free the port, or publish another: synod explain {}"},
    {"CallerRefused", "app", info, false, ""},
    {"JobFailed", "job", warning, false, "See: synod logs {}"},
    {"JobBlocked", "job", warning, false, "See: synod job ls"},
    {"RouteBackendMissing", "route", critical, true,
     "Deploy that app, or change the route: synod ingress routes"},
    {"CertificateExpired", "certificate", critical, true,
     "Replace it. See: synod ingress certificates"},
    {"CertificateProblem", "certificate", warning, false, "See: synod ingress certificates"},
    {"CertificateExpiry", "certificate", warning, false, ""},
    {"CertificateRenewal", "certificate", warning, false, ""},
    {"CertificateClock", "certificate", warning, false, ""},
    {"EnsembleUnhealthy", "ensemble", warning, false, "See: synod ensemble show {}"},
    {"VolumeNotReplicated", "volume", warning, true,
     "Remove the cause, or the label synod.storage.replicas."},
    {"ReplicaDegraded", "replica", warning, true, "See: synod volume ls"},
    {"ReplicaDamaged", "replica", critical, true, "Run: synod volume repair {}"},
    {"ReplicaUnavailable", "replica", critical, true,
     "Start both nodes. If one is lost for good: synod volume promote {} NODE --lose-data"},
    {"VolumeDeleting", "volume", warning, false, "Start that node, or remove it."},
    {"VolumeUnavailable", "volume", warning, false,
     "Start that node, or restore the volume on another one."},
    {"BackupFailing", "backup", warning, false, "See: synod backups status"},
    {"BackupMissing", "backup", warning, false, "See: synod backups status"},
    {"ApplyFailed", "operation", warning, false, "Correct the files, and apply them again."},
    {"UpgradeHalted", "operation", warning, false,
     "Run it again, undo it with `synod cluster upgrade --rollback`, or dismiss it with --cancel."},
};

}  // namespace

std::span<const Type> catalog() { return types; }

Condition make(std::string_view code, std::string cause, std::string object, std::string path) {
  const auto* const found = std::ranges::find(types, code, &Type::code);
  const Type type = found == std::end(types)
                        ? Type{code, "cluster", warning, true, "See: synod explain"}
                        : *found;
  std::string advice(type.advice);
  if (const std::size_t at = advice.find("{}"); at != std::string::npos) {
    advice.replace(at, 2, object);
  }
  return {std::string(code), type.severity,   type.degrades,    std::string(type.kind),
          std::move(object), std::move(path), std::move(cause), std::move(advice)};
}

bool needs_app_scheduler(const Condition& condition) {
  return condition.path.size() > 1 || condition.code == "ApplyFailed" ||
         condition.code == "CertificateProblem" || condition.code == "CertificateExpired" ||
         condition.code == "OverlayBroken" || condition.code == "PortBlocked" ||
         condition.code == "NodesAwaited";
}

}  // namespace synod::conditions
