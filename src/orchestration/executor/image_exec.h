// More programs in a container that runs already: `runc exec`.
//
// Source   runc-exec(8). The program gets a session, and what the container's own process has:
// user,
//          environment, directory, rights.
// Threads  Called on the Lane that is passed, which is also the disk's.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "orchestration/executor/image_command.h"
#include "orchestration/executor/probe.h"

namespace synod::executor {

struct ImageExec {
  std::vector<std::string> argv;
  std::map<std::string, std::string> environment;  // over the container's own
  std::string pid_file;                            // below the bundle; who removes it is not said
};

// The runtime's own command line, to be run in the bundle's directory. It ends as the program ends.
std::vector<std::string> exec_arguments(const ImageCommandOptions& image, const ImageExec& exec);

// Kills the program and its session, as soon as it exists. The runtime itself is not killed: it
// must take the program's end, or the container could not end either.
void end_exec(ports::Lane& lane, ports::Disk& disk, ports::Processes& processes,
              ports::ProcessId runtime, const std::string& pid_path);

// As ask_by_command. `spec` is how the runtime is started: environment and descriptors.
Ask ask_in_image(ports::Lane& lane, ports::Disk& disk, ports::Processes& processes,
                 const ImageCommandOptions& image, const ImageExec& exec, ports::ProcessSpec spec);

}  // namespace synod::executor
