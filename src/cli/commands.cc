#include "server/config/commands.h"
#include "cli/duties/ingress_setting.h"

#include "cli/apps/ingress_hosts.h"
#include "cli/upgrade/preflight.h"
#include "server/config/catalog.h"

namespace synod::cli {

int agent_main(const std::vector<std::string>& arguments);
int apply_main(const std::vector<std::string>& arguments);
int attach_main(const std::vector<std::string>& arguments);
int audit_main(const std::vector<std::string>& arguments);
int backup_main(const std::vector<std::string>& arguments);
int backups_main(const std::vector<std::string>& arguments);
int bind_main(const std::vector<std::string>& arguments);
int filter_layer_main(const std::vector<std::string>& arguments);
int userns_main(const std::vector<std::string>& arguments);
int cluster_main(const std::vector<std::string>& arguments);
int complete_main(const std::vector<std::string>& arguments);
int completion_main(const std::vector<std::string>& arguments);
int compose_main(const std::vector<std::string>& arguments);
int move_command_main(const std::vector<std::string>& arguments);
int connect_port_main(const std::vector<std::string>& arguments);
int context_main(const std::vector<std::string>& arguments);
int coordinator_main(const std::vector<std::string>& arguments);
int cp_main(const std::vector<std::string>& arguments);
int data_main(const std::vector<std::string>& arguments);
int dataplane_main(const std::vector<std::string>& arguments);
int debug_main(const std::vector<std::string>& arguments);
int debug_config_main(const std::vector<std::string>& arguments);
int doctor_main(const std::vector<std::string>& arguments);
int ensemble_main(const std::vector<std::string>& arguments);
int etcd_main(const std::vector<std::string>& arguments);
int down_main(const std::vector<std::string>& arguments);
int drain_main(const std::vector<std::string>& arguments);
int alerts_main(const std::vector<std::string>& arguments);
int get_main(const std::vector<std::string>& arguments);
int events_main(const std::vector<std::string>& arguments);
int export_volume_main(const std::vector<std::string>& arguments);
int restore_marker_main(const std::vector<std::string>& arguments);
int exchange_paths_main(const std::vector<std::string>& arguments);
int exec_main(const std::vector<std::string>& arguments);
int executor_main(const std::vector<std::string>& arguments);
int explain_main(const std::vector<std::string>& arguments);
int export_main(const std::vector<std::string>& arguments);
int files_main(const std::vector<std::string>& arguments);
int help_main(const std::vector<std::string>& arguments);
int history_main(const std::vector<std::string>& arguments);
int import_main(const std::vector<std::string>& arguments);
int ingress_main(const std::vector<std::string>& arguments);
int init_main(const std::vector<std::string>& arguments);
int inspect_main(const std::vector<std::string>& arguments);
int job_main(const std::vector<std::string>& arguments);
int join_main(const std::vector<std::string>& arguments);
int keep_main(const std::vector<std::string>& arguments);
int kill_main(const std::vector<std::string>& arguments);
int leave_main(const std::vector<std::string>& arguments);
int login_main(const std::vector<std::string>& arguments);
int logout_main(const std::vector<std::string>& arguments);
int logs_main(const std::vector<std::string>& arguments);
int master_main(const std::vector<std::string>& arguments);
int mirror_main(const std::vector<std::string>& arguments);
int mount_share_main(const std::vector<std::string>& arguments);
int names_main(const std::vector<std::string>& arguments);
int restart_in_turn_main(const std::vector<std::string>& arguments);
int node_backup_main(const std::vector<std::string>& arguments);
int node_role_main(const std::vector<std::string>& arguments);
int nodes_main(const std::vector<std::string>& arguments);
int plan_main(const std::vector<std::string>& arguments);
int port_forward_main(const std::vector<std::string>& arguments);
int promote_main(const std::vector<std::string>& arguments);
int ps_main(const std::vector<std::string>& arguments);
int quota_main(const std::vector<std::string>& arguments);
int rebalance_main(const std::vector<std::string>& arguments);
int restart_main(const std::vector<std::string>& arguments);
int restore_main(const std::vector<std::string>& arguments);
int rights_main(const std::vector<std::string>& arguments);
int rollback_main(const std::vector<std::string>& arguments);
int run_main(const std::vector<std::string>& arguments);
int scale_main(const std::vector<std::string>& arguments);
int secret_main(const std::vector<std::string>& arguments);
int sentinel_main(const std::vector<std::string>& arguments);
int services_main(const std::vector<std::string>& arguments);
int shim_main(const std::vector<std::string>& arguments);
int start_main(const std::vector<std::string>& arguments);
int status_main(const std::vector<std::string>& arguments);
int stop_main(const std::vector<std::string>& arguments);
int supervise_main(const std::vector<std::string>& arguments);
int tls_main(const std::vector<std::string>& arguments);
int token_main(const std::vector<std::string>& arguments);
int top_main(const std::vector<std::string>& arguments);
int up_main(const std::vector<std::string>& arguments);
int user_main(const std::vector<std::string>& arguments);
int validate_main(const std::vector<std::string>& arguments);
int version_main(const std::vector<std::string>& arguments);
int volume_main(const std::vector<std::string>& arguments);
int wait_main(const std::vector<std::string>& arguments);
int whoami_main(const std::vector<std::string>& arguments);
int keys_main(const std::vector<std::string>& arguments);
int zk_main(const std::vector<std::string>& arguments);

namespace {

// With a verb it is a client's command, without one the server.
int ingress_command(const std::vector<std::string>& arguments) {
  if (const auto exit = ingress_setting_main(arguments)) {
    return *exit;
  }
  const auto exit = ingress_hosts_main(arguments);
  return exit ? *exit : ingress_main(arguments);
}

int version_command(const std::vector<std::string>& arguments) {
  return staged_package_fits() ? version_main(arguments) : exit_failed;
}

}  // namespace

constexpr Command all_commands[] = {
    {"agent", agent_main},
    {"alerts", alerts_main},
    {"apply", apply_main},
    {"attach", attach_main},
    {"audit", audit_main},
    {"backup", backup_main},
    {"backups", backups_main},
    {"bind", bind_main},
    {"cluster", cluster_main},
    {"complete", complete_main},
    {"completion", completion_main},
    {"compose", compose_main},
    {"connect-port", connect_port_main},
    {"context", context_main},
    {"coordinator", coordinator_main},
    {"cp", cp_main},
    {"data", data_main},
    {"dataplane", dataplane_main},
    {"debug", debug_main},
    {"debug-config", debug_config_main},
    {"doctor", doctor_main},
    {"down", down_main},
    {"drain", drain_main},
    {"ensemble", ensemble_main},
    {"etcd", etcd_main},
    {"events", events_main},
    {"restore-marker", restore_marker_main},
    {"exchange-paths", exchange_paths_main},
    {"exec", exec_main},
    {"executor", executor_main},
    {"explain", explain_main},
    {"export", export_main},
    {"export-volume", export_volume_main},
    {"files", files_main},
    {"filter-layer", filter_layer_main},
    {"get", get_main},
    {"help", help_main},
    {"history", history_main},
    {"import", import_main},
    {"ingress", ingress_command},
    {"init", init_main},
    {"inspect", inspect_main},
    {"job", job_main},
    {"join", join_main},
    {"keep", keep_main},
    {"kill", kill_main},
    {"leave", leave_main},
    {"login", login_main},
    {"logout", logout_main},
    {"logs", logs_main},
    {"master", master_main},
    {"mirror", mirror_main},
    {"mount-share", mount_share_main},
    {"move-command", move_command_main},
    {"names", names_main},
    {"restart-in-turn", restart_in_turn_main},
    {"node-backup", node_backup_main},
    {"node-role", node_role_main},
    {"nodes", nodes_main},
    {"plan", plan_main},
    {"port-forward", port_forward_main},
    {"promote", promote_main},
    {"ps", ps_main},
    {"quota", quota_main},
    {"rebalance", rebalance_main},
    {"restart", restart_main},
    {"restore", restore_main},
    {"rights", rights_main},
    {"rollback", rollback_main},
    {"run", run_main},
    {"scale", scale_main},
    {"secret", secret_main},
    {"sentinel", sentinel_main},
    {"services", services_main},
    {"shim", shim_main},
    {"start", start_main},
    {"status", status_main},
    {"stop", stop_main},
    {"supervise", supervise_main},
    {"tls", tls_main},
    {"token", token_main},
    {"top", top_main},
    {"up", up_main},
    {"user", user_main},
    {"userns", userns_main},
    {"validate", validate_main},
    {"version", version_command},
    {"volume", volume_main},
    {"wait", wait_main},
    {"whoami", whoami_main},
    {"keys", keys_main},
    {"zk", zk_main},
};

std::span<const Command> commands() { return all_commands; }

CommandMain find_main(std::string_view name) {
  const CommandInfo* info = find_command(name);
  const std::string wanted = info == nullptr ? std::string(name) : first_name(info->names);
  for (const Command& command : commands()) {
    if (command.name == wanted) {
      return command.main;
    }
  }
  return nullptr;
}

}  // namespace synod::cli
