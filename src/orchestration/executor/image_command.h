// A task's command in the container that its agent prepared: started by an OCI runtime, then a
// child of ours, which we wait for like any other.
//
//   create   in a mount namespace of its own: the overlay over the image's files is mounted there,
//            and the container takes it along. Nothing is ever mounted where others see it.
//            Meanwhile the machine is made ready for its network.
//   connect  a network of its own, if it has one, gets its address by the agent's script
//   ready    the task's init steps run in it
//   start    the command runs
//
// What a container leaves (groups, files) is the agent's to remove, however it ended.
//
// Source   runc(8); prctl(2), PR_SET_CHILD_SUBREAPER: which must be set, or the end is not seen.
// Threads  Confined to its Lane, which is also its disk's.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/executor/output.h"
#include "platform/ports/disk.h"
#include "platform/ports/lane.h"
#include "platform/ports/processes.h"
#include "platform/ports/scope.h"
#include "platform/ports/terminal_socket.h"

namespace synod::executor {

struct ImageCommandOptions {
  std::string bundle;      // directory with config.json; empty: there is no image
  std::string image_root;  // from there
  std::string runtime;     // "runc"
  std::string container;   // its id
  int stop_signal = ports::signal_terminate;
  // Its first process has a network of its own, which the bundle's script `connect` joins to ours.
  bool connects = false;
  std::string unmounted_volumes = {};  // the image's VOLUMEs that end with the container
  ports::ListenForTerminal listen_for_terminal = {};  // needed if the output is a terminal's
  std::string exposed = {};                           // the image's ports
  bool is_held = false;                               // a session runs its command
  std::string kept_volumes = {};                      // the names of its anonymous volumes, "A,B"
};

// The line that precedes the command's own errors; empty if there is none.
std::string volume_warning(const ImageCommandOptions& options);

// What the agent has put into the environment; without an image nothing.
ImageCommandOptions image_from_environment(const std::map<std::string, std::string>& environment);

struct ImageCommandHandler {
  // The container has this address, and nothing runs in it yet. An error: nothing will.
  std::function<Status(const std::string& address)> connected;
  std::function<void(ports::ProcessId)> running;
  std::function<void(const std::string& why)> failed;  // then nothing more
  std::function<void(const ports::ExitStatus&)> exited;
  // Programs can be run in the container; its own waits until `start` is called. Unset: no wait.
  std::function<void(std::function<void()> start)> ready = {};
};

class ImageCommand {
 public:
  ImageCommand(ImageCommandOptions options, Output& output,
               std::map<std::string, std::string> environment, ports::Lane& lane, ports::Disk& disk,
               ports::Processes& processes, ImageCommandHandler handler);

  void start();
  // In a bundle whose container has ended. `address`: the one that it had, if any.
  void start_again(const std::string& address);

 private:
  void run(std::vector<std::string> argv, std::vector<ports::Descriptor> descriptors,
           std::function<void()> then);
  void open_host();
  void created();
  void connected(ports::ProcessId process);
  void ready(ports::ProcessId process);
  void start_it(ports::ProcessId process);
  void hold(Instant until);
  void fail(const std::string& otherwise);

  ImageCommandOptions options_;
  Output& output_;  // the container's, and of the runtime's complaints
  std::map<std::string, std::string> environment_;
  ports::Lane& lane_;
  ports::Disk& disk_;
  ports::Processes& processes_;
  ImageCommandHandler handler_;
  std::unique_ptr<ports::TerminalSocket> terminal_;
  std::unique_ptr<ports::Child> runtime_;
  std::unique_ptr<ports::ProcessWatch> runtime_watch_;
  std::unique_ptr<ports::ProcessWatch> opening_watch_;
  std::unique_ptr<ports::ProcessWatch> watch_;
  bool running_ = false;
  std::optional<ports::ExitStatus> ended_early_;  // before the runtime had said that it started
  ports::Scope scope_;
};

// The process whose pid a runtime wrote there.
Result<ports::ProcessId> process_in(ports::Disk& disk, ports::Processes& processes,
                                    const std::string& pid_path);

// "SIGQUIT", "QUIT", "3"; SIGTERM for what is no signal.
int signal_from(const std::string& text);

}  // namespace synod::executor
