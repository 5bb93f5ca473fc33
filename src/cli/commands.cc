#include "cli/config/commands.h"

namespace synod::cli {

int agent_main(const std::vector<std::string>& arguments);
int attach_main(const std::vector<std::string>& arguments);
int audit_main(const std::vector<std::string>& arguments);
int backup_main(const std::vector<std::string>& arguments);
int bind_main(const std::vector<std::string>& arguments);
int coordinator_main(const std::vector<std::string>& arguments);
int data_main(const std::vector<std::string>& arguments);
int drain_main(const std::vector<std::string>& arguments);
int down_main(const std::vector<std::string>& arguments);
int export_main(const std::vector<std::string>& arguments);
int exec_main(const std::vector<std::string>& arguments);
int executor_main(const std::vector<std::string>& arguments);
int explain_main(const std::vector<std::string>& arguments);
int files_main(const std::vector<std::string>& arguments);
int apply_main(const std::vector<std::string>& arguments);
int job_main(const std::vector<std::string>& arguments);
int history_main(const std::vector<std::string>& arguments);
int join_main(const std::vector<std::string>& arguments);
int leave_main(const std::vector<std::string>& arguments);
int keep_main(const std::vector<std::string>& arguments);
int kill_main(const std::vector<std::string>& arguments);
int rollback_main(const std::vector<std::string>& arguments);
int restart_main(const std::vector<std::string>& arguments);
int scale_main(const std::vector<std::string>& arguments);
int start_main(const std::vector<std::string>& arguments);
int stop_main(const std::vector<std::string>& arguments);
int login_main(const std::vector<std::string>& arguments);
int logout_main(const std::vector<std::string>& arguments);
int logs_main(const std::vector<std::string>& arguments);
int names_main(const std::vector<std::string>& arguments);
int master_main(const std::vector<std::string>& arguments);
int mirror_main(const std::vector<std::string>& arguments);
int plan_main(const std::vector<std::string>& arguments);
int ps_main(const std::vector<std::string>& arguments);
int quota_main(const std::vector<std::string>& arguments);
int restore_main(const std::vector<std::string>& arguments);
int import_main(const std::vector<std::string>& arguments);
int rights_main(const std::vector<std::string>& arguments);
int run_main(const std::vector<std::string>& arguments);
int secret_main(const std::vector<std::string>& arguments);
int sentinel_main(const std::vector<std::string>& arguments);
int services_main(const std::vector<std::string>& arguments);
int shim_main(const std::vector<std::string>& arguments);
int status_main(const std::vector<std::string>& arguments);
int supervise_main(const std::vector<std::string>& arguments);
int tls_main(const std::vector<std::string>& arguments);
int token_main(const std::vector<std::string>& arguments);
int top_main(const std::vector<std::string>& arguments);
int up_main(const std::vector<std::string>& arguments);
int user_main(const std::vector<std::string>& arguments);
int version_main(const std::vector<std::string>& arguments);
int whoami_main(const std::vector<std::string>& arguments);
int ingress_main(const std::vector<std::string>& arguments);
int zk_main(const std::vector<std::string>& arguments);

std::span<const Command> commands() {
  static constexpr Command all[] = {
      // a cluster on this machine
      {"up", "start a highly available cluster on this machine", up_main},
      {"down", "end it; state is kept", down_main},
      {"join", "make this machine an agent of another one's cluster", join_main},
      {"leave", "take this machine out of its cluster", leave_main},
      // work
      {"run", "keep a command running", run_main},
      {"ps", "what runs, where, and how it fares", ps_main},
      {"logs", "what a task printed", logs_main},
      {"exec", "run a command beside a task, such as a shell", exec_main},
      {"attach", "what a task writes from now on, until it ends", attach_main},
      {"top", "what tasks use of the machines, or a task's processes", top_main},
      {"files", "list, print or copy what lies in a task's sandbox", files_main},
      {"plan", "what `apply` would change, and where it would go", plan_main},
      {"apply", "make apps what a file says, while they serve", apply_main},
      {"scale", "change how many instances an app has", scale_main},
      {"restart", "replace an app's instances, while it serves", restart_main},
      {"history", "what an app was, version by version", history_main},
      {"rollback", "make an app what it was, while it serves", rollback_main},
      {"stop", "end an app's instances, and keep the app for `synod start`", stop_main},
      {"start", "start a stopped app again", start_main},
      {"kill", "an app is wanted no longer", kill_main},
      {"job", "work that ends, by schedule or on demand: run, ls, show, history, stop, rm, apply",
       job_main},
      {"drain", "empty an agent, so that its machine can be worked on", drain_main},
      {"status", "the cluster in a few lines", status_main},
      {"explain", "why an app runs, fails or waits", explain_main},
      {"names", "by which names apps reach each other", names_main},
      {"zk", "a small ZooKeeper client: ls, get, set, create, rm, stat, watch", zk_main},
      // who may do what
      {"login", "show who you are at a cluster, from now on", login_main},
      {"logout", "forget that log-in", logout_main},
      {"whoami", "whom the cluster takes you for, and what you may do", whoami_main},
      {"rights", "who may do what, where: grant, revoke, who, may, on, open, rehearse, rehearsed",
       rights_main},
      {"user", "names of people and programs, with their groups: add, remove, list", user_main},
      {"token", "by which they show who they are: new, list, end", token_main},
      {"secret", "passwords and keys that apps and jobs are given: set, back, list, remove, rekey",
       secret_main},
      {"quota", "what the apps and jobs of a folder may want, and what they want", quota_main},
      {"audit", "who did what at a place, and who was refused", audit_main},
      // servers
      {"coordinator", "a server of the coordination service", coordinator_main},
      {"master", "a master of the resource manager", master_main},
      {"agent", "runs tasks on this machine: a Mesos agent", agent_main},
      {"services", "the service scheduler: keeps apps running", services_main},
      {"ingress", "the way in from outside: apps by host names and paths", ingress_main},
      {"data", "verify, dump, repair or recover what a coordinator keeps", data_main},
      {"backup", "gather what a coordinator keeps, while it runs", backup_main},
      {"restore", "make a new ensemble of a backup, as of any moment", restore_main},
      {"import", "make a coordinator's files of those of an Apache ZooKeeper", import_main},
      {"mirror", "keep in step with a live Apache ZooKeeper, and take its place", mirror_main},
      {"export", "make an Apache ZooKeeper's files of those of a coordinator", export_main},
      {"tls", "certificates for servers and clients: init, client", tls_main},
      {"version", "print the version", version_main},
      // started by other subcommands
      {"bind", "", bind_main},
      {"executor", "", executor_main},
      {"keep", "", keep_main},
      {"sentinel", "", sentinel_main},
      {"shim", "", shim_main},
      {"supervise", "", supervise_main},
  };
  return all;
}

}  // namespace synod::cli
