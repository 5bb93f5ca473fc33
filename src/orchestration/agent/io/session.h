// A command that an operator runs beside a task, and talks with: a nested container with a session,
// as Mesos calls it.
//
// Invariants  S1 it ends with the client that launched it, and at the latest with its task.
//             S2 it is over only when no process is left that carries its variable, and what they
//                wrote has been handed on.
// Threads     Confined to the main Lane; processes are looked for on the journal Lane.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/agent/io/process_io.h"
#include "orchestration/agent/os/launcher_ports.h"
#include "platform/ports/scope.h"

namespace synod::agent {

class Session {
 public:
  Session(const LauncherPorts& ports, std::string id);
  ~Session();  // ends what runs
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Once; it must live until it has been told the outcome.
  void start(const ports::ProcessSpec& spec, std::function<void(const Status&)> done);

  // It goes on whoever leaves. What it writes while nobody follows it is lost.
  void stay() { stays_ = true; }
  // One more client that is told what it writes. It ends with the first, unless it stays.
  void add_output(std::unique_ptr<ProcessOutput> output);

  void write_input(ByteView bytes);
  // The command reads an end of file: by a pipe once and for all, by a terminal as after Ctrl-D.
  void end_input();
  // So much was not taken yet.
  std::size_t input_waiting() const;
  void on_input_taken(std::function<void()> callback) { input_taken_ = std::move(callback); }
  Status resize(const ports::TerminalSize& size);

  // SIGKILL reaches all its processes, any other signal the group of the first.
  void signal(int number);
  // Kills it, after a moment in which it may hand on what its task said last.
  void end_soon();

  std::int64_t pid() const { return child_ == nullptr ? 0 : child_->id().pid; }
  bool is_over() const { return over_; }
  // Once it is over; nothing in it if nobody saw how.
  const ports::ExitStatus& status() const { return status_; }
  // Called once, on a later turn, when it is over (or at once, if it is).
  void when_over(std::function<void()> callback);

 private:
  struct End;  // our side of a pipe or of the terminal

  void started(std::unique_ptr<ports::Child> child);
  void take_end(int number);
  void heard(int number, ByteView bytes);
  void flow();
  void hang_up();
  void on_exit(const ports::ExitStatus& status);
  void kill_all(std::function<void()> done);
  void sweep();
  void read_no_more_later();
  void finish_if_over();

  LauncherPorts ports_;
  const std::string id_;
  bool has_terminal_ = false;
  std::unique_ptr<ports::Child> child_;
  std::optional<ports::ProcessId> first_;  // leads the process group
  std::unique_ptr<ports::ProcessWatch> watch_;
  std::vector<std::unique_ptr<End>> ends_;
  std::vector<std::unique_ptr<ProcessOutput>> outputs_;
  std::function<void()> input_taken_;
  std::vector<std::function<void()>> waiting_;
  ports::ExitStatus status_;
  bool stays_ = false;
  bool held_ = false;    // a client is behind
  bool exited_ = false;  // its first process
  bool swept_ = false;
  bool over_ = false;
  ports::Scope scope_;
};

// Ends all processes that have the variable with that value; calls back on `lane` when there are
// none. Looks on the journal Lane.
void end_by_variable(const LauncherPorts& ports, const std::string& variable,
                     const std::string& value, std::function<void()> done);

}  // namespace synod::agent
