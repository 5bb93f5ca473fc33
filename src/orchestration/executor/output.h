// What a task prints, on its way from its pipes to its files.
//
// The process that starts a task copies it, since that outlives the agent and ends after the task.
// The task never waits for anything but the disk, as it would with files of its own.
//
// Threads  Confined to its Lane, which is also its disk's.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/executor/output_file.h"
#include "orchestration/executor/output_times.h"
#include "platform/ports/lane.h"
#include "platform/ports/processes.h"
#include "platform/ports/scope.h"

namespace synod::executor {

struct OutputOptions {
  std::string sandbox;
  std::string owner;  // of the files; empty: us
  Rotation output;
  Rotation errors;
  std::string program = "logrotate";
  std::string path;  // the variable PATH, by which that is found
  // The task writes to one of this size in place of pipes, and all of that goes to `stdout`.
  std::optional<ports::TerminalSize> terminal;
};

// Reads what containerizer wrote into the environment, and takes it out: it is no business of the
// task.
OutputOptions take_output_options(std::map<std::string, std::string>* environment);

class Output {
 public:
  Output(OutputOptions options, ports::Lane& lane, ports::Disk& disk, ports::Processes& processes);
  ~Output();
  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;

  // Makes both files.
  void open();
  // What a process needs that writes there; then hand over its ends.
  static std::vector<ports::Descriptor> descriptors();
  void take(ports::Child& child);
  // The same for the task itself: pipes, or its terminal.
  void connect(ports::ProcessSpec& spec) const;
  bool wants_terminal() const { return options_.terminal.has_value(); }
  // Our side of one that somebody else has made.
  void take_terminal(std::unique_ptr<ports::Stream> terminal);
  // A line of ours among the errors.
  void complain(const std::string& text);
  // Calls when everything that was written by now is in the files: at once, unless a program is
  // just moving one.
  void settle(std::function<void()> then);
  // Of both streams, for the status of a failed task. `own` is a first complaint that is left out.
  std::vector<std::string> last_lines(const std::string& own) const;

 private:
  class Source;
  struct Target {
    OutputFile file;
    Bytes held;  // while a program moves it
    std::unique_ptr<ports::Child> program;
    std::unique_ptr<ports::ProcessWatch> watch;
    ports::TimerId deadline;
  };

  void print(std::size_t which, ByteView bytes);
  void write(std::size_t which, ByteView bytes);
  void move(std::size_t which);
  void go_on(std::size_t which);
  void settle_now();

  OutputOptions options_;
  ports::Lane& lane_;
  ports::Disk& disk_;
  ports::Processes& processes_;
  std::array<Target, 2> targets_;
  OutputTimes times_;
  std::array<Instant, 2> printed_at_;
  std::vector<std::unique_ptr<Source>> sources_;
  std::function<void()> settled_;
  ports::Scope scope_;
};

}  // namespace synod::executor
