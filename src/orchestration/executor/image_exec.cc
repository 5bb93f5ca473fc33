#include "orchestration/executor/image_exec.h"

#include <utility>

namespace synod::executor {

namespace {

constexpr Duration end_interval = Duration::millis(50);

}  // namespace

std::vector<std::string> exec_arguments(const ImageCommandOptions& image, const ImageExec& exec) {
  // Its log is for the container's own start; what goes wrong here it says on stderr as well.
  std::vector<std::string> arguments = {image.runtime, "--root=state", "--log=/dev/null", "exec",
                                        "--pid-file=" + exec.pid_file};
  for (const auto& [name, value] : exec.environment) {
    arguments.push_back("--env=" + name + "=" + value);
  }
  arguments.push_back(image.container);
  arguments.append_range(exec.argv);
  return arguments;
}

void end_exec(ports::Lane& lane, ports::Disk& disk, ports::Processes& processes,
              ports::ProcessId runtime, const std::string& pid_path) {
  if (!processes.alive(runtime)) {
    (void)disk.remove(pid_path);
    return;
  }
  if (const auto program = process_in(disk, processes, pid_path); program) {
    (void)processes.signal_group(*program, ports::signal_kill);
  }
  lane.after(end_interval, [&lane, &disk, &processes, runtime, pid_path] {
    end_exec(lane, disk, processes, runtime, pid_path);
  });
}

Ask ask_in_image(ports::Lane& lane, ports::Disk& disk, ports::Processes& processes,
                 const ImageCommandOptions& image, const ImageExec& exec, ports::ProcessSpec spec) {
  spec.directory = image.bundle;
  return [&lane, &disk, &processes, image, exec, spec, count = 0](Answered answered) mutable {
    // One that is being ended still has its own.
    ImageExec next = exec;
    next.pid_file += "-" + std::to_string(++count);
    const std::string pid_path = image.bundle + "/" + next.pid_file;
    spec.argv = exec_arguments(image, next);
    return ask_by_command(
        lane, processes, spec, [&lane, &disk, &processes, pid_path](ports::ProcessId runtime) {
          end_exec(lane, disk, processes, runtime, pid_path);
        })([&disk, pid_path, answered = std::move(answered)](const Answer& answer) {
      (void)disk.remove(pid_path);
      answered(answer);
    });
  };
}

}  // namespace synod::executor
