// The command executor: one task, whose command it forks, watches and ends.
//
// Source      Mesos 1.11's command executor, launcher/executor.cpp.
// Invariants  X1 the end of the command is synced to the sandbox before anybody is told of it.
//                If no agent takes it within 50 ms, the names above are synced, too: only then
//                does it outlive a power cut.
//             X2 after the terminal update nothing more is sent.
//             X3 a kill's deadline moves towards us only: a later kill may shorten it.
//             X4 when the end is told, all that the command printed is in its files.
// Threads     Confined to its Lane, which is also its disk's: nothing else happens in this process.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/executor/agent_link.h"
#include "orchestration/executor/checks.h"
#include "orchestration/executor/image_command.h"
#include "orchestration/executor/init_steps.h"
#include "orchestration/executor/mapped_ports.h"
#include "orchestration/executor/output.h"
#include "orchestration/executor/restarter.h"
#include "orchestration/mesos/task_setup.h"
#include "platform/base/instant.h"
#include "platform/base/result.h"
#include "platform/ports/disk.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/processes.h"
#include "platform/ports/scope.h"

namespace mesos::v1 {
class CheckStatusInfo;
class TaskInfo;
class TaskStatus;
enum TaskState : int;
}  // namespace mesos::v1

namespace synod::executor {

struct Options {
  AgentLinkOptions link;
  std::string sandbox;
  std::string state_directory;
  Duration shutdown_grace = Duration::seconds(5);
  // Runs the command as that user; empty: as ours.
  std::string command_user;
  ImageCommandOptions image;
  OutputOptions output;
  std::string network;  // "bridge", "none"; empty: the machine's
  std::vector<ports::MappedPort> ports;
  // Of the group's executor: whichever of its tasks comes first leads them in.
  std::vector<ports::MappedPort> shared_ports;
  ports::RedirectPorts redirect_ports;  // unset: they are all relayed
  // Which of Synod's servers has that port, and what to do; empty if none has. May be unset.
  std::function<std::string(const ports::MappedPort&)> server_in_the_way;
  // The pids in the task's cgroup; none if it has no cgroup.
  std::function<std::vector<std::int64_t>()> cgroup_members;
  // Of a network that the tasks of a group share; empty: there is none.
  std::string network_file;
  std::string network_directory;
  std::string files_script;  // puts the task's files in place, where there is no image
  std::string image_check;   // a serialized HealthCheck in place of the task's; empty: none
  std::string cannot_start;  // the task fails with this reason; empty: nothing is wrong
  // What the command inherits.
  std::map<std::string, std::string> environment;
};

// Reads what containerizer put into the environment. invalid_argument names what is missing.
Result<Options> options_from_environment(const std::map<std::string, std::string>& environment);

class Node {
 public:
  // `finished` is called once, on a later turn: the process may end with that exit code.
  Node(const Options& options, ports::Lane& lane, ports::Network& network,
       ports::DatagramNetwork& datagrams, ports::Disk& disk, ports::Processes& processes,
       std::function<void(int)> finished);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  void start();
  // As the agent's SHUTDOWN: ends the command within its grace, then ourselves.
  void shutdown();
  // The same on a signal. Its agent may be gone for good, so it does not wait for one in the end.
  void terminate();

 private:
  enum class Phase { waiting, starting, running, exited, ended };

  void on_event(const ::mesos::v1::executor::Event& event);
  void launch(const ::mesos::v1::TaskInfo& task);
  void launch_in_image();
  void run_command();
  void initialize(std::function<void()> then);
  std::vector<InitSteps::Step> init_steps();
  void signal_step(ports::ProcessId process, int number);
  void renew_lease(const std::string& message);
  void watch_lease();
  Status on_connected(const std::string& address);
  Status join_network();
  void on_running(ports::ProcessId command);
  void start_checks();
  void stop_checks();
  Ask ask_by(const ::mesos::v1::CommandInfo& command, const char* pid_file);
  void on_primary(bool passes);
  void on_health(const Health::Verdict& verdict, const std::string& why);
  void report_probe();
  void send_health(const std::string& message);
  void on_check(const ::mesos::v1::CheckStatusInfo& result);
  Status signal(int number);
  void kill(Duration grace);
  void hand_over_and_stop(Duration grace);
  void kill_now();
  void on_exit(const ports::ExitStatus& status);
  bool kill_leftovers();
  void restart(const ports::ExitStatus& status);
  void ended(const ports::ExitStatus& status);
  void end(::mesos::v1::TaskState state, const std::string& message,
           const ports::ExitStatus& status);
  void send(::mesos::v1::TaskState state, const std::string& message);
  void describe_container(::mesos::v1::TaskStatus& status) const;
  ::mesos::v1::TaskStatus make_status(::mesos::v1::TaskState state, const std::string& message);
  void finish_when_settled();
  void finish(int code);

  Options options_;
  ports::Lane& lane_;
  ports::Network& network_;
  ports::Disk& disk_;
  ports::Processes& processes_;
  std::function<void(int)> finished_;
  AgentLink link_;
  Output output_;
  std::unique_ptr<::mesos::v1::TaskInfo> task_;
  bool wants_killing_ = false;  // the framework understands TASK_KILLING
  Phase phase_ = Phase::waiting;
  std::unique_ptr<ports::Child> child_;
  std::unique_ptr<ports::ProcessWatch> watch_;
  std::unique_ptr<ImageCommand> in_image_;
  std::string address_;  // of a container with a network of its own
  MappedPorts mapped_ports_;
  mesos::TaskSetup setup_;
  std::unique_ptr<InitSteps> init_;
  std::optional<ports::ProcessId> command_;  // since it runs
  std::unique_ptr<Checks> checks_;           // while it runs and nobody ends it
  std::unique_ptr<::mesos::v1::CheckStatusInfo> check_status_;
  std::optional<bool> healthy_;
  std::int64_t primary_since_ms_ = 0;
  std::unique_ptr<Probe> handover_;
  std::string probe_failure_;  // of the last probe, if the task asks for that
  std::string reported_probe_failure_;
  bool is_probe_report_due_ = false;
  std::string unhealthy_;               // why it was ended for its health; empty: it was not
  std::optional<Duration> kill_asked_;  // before it ran
  bool killed_ = false;                 // asked to end it
  bool overtime_ = false;               // it ran for longer than its task allows
  std::optional<Instant> kill_deadline_;
  ports::TimerId kill_timer_;
  ports::TimerId overtime_timer_;
  std::optional<Instant> master_heard_;  // by the agent (mesos/lease.h)
  ports::TimerId lease_timer_;
  std::string lease_expired_;  // in words; empty: it has not
  Restarter restarter_{lane_};
  std::string restart_note_;  // about the last restart in place
  bool must_end_ = false;     // unlike after a failed health check
  bool link_gone_ = false;
  bool is_terminated_ = false;
  bool finishing_ = false;
  ports::Scope scope_;
};

}  // namespace synod::executor
