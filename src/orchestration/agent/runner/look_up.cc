#include "orchestration/agent/runner/look_up.h"

#include <memory>
#include <set>
#include <utility>

#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/os/sweep.h"
#include "orchestration/agent/runner/strays.h"

namespace synod::agent {

namespace {

struct Answers {
  std::vector<core::ContainerFound> found;
  std::size_t awaited = 1;
  std::function<void(std::vector<core::ContainerFound>)> done;

  void arrive() {
    if (--awaited == 0) {
      done(std::move(found));
    }
  }
};

// `heard` is called once: at the end, or when the end cannot be had.
void end_container(const LookUp& what, const std::string& container, const std::string& sandbox,
                   std::function<void(std::optional<Bytes>)> heard) {
  auto told = std::make_shared<bool>(false);
  const auto tell = [told, heard = std::move(heard)](const std::optional<Bytes>& end) {
    if (!std::exchange(*told, true)) {
      heard(end);
    }
  };
  const auto stuck = [tell, disk = &what.disk, sandbox](const std::string&) {
    tell(sandbox.empty() ? std::nullopt : read_end(*disk, sandbox));
  };
  sweep_and_read({what.lane, what.disk, what.processes, what.cgroups, container, sandbox, stuck},
                 tell);
}

}  // namespace

void look_up(const LookUp& what, std::function<void(std::vector<core::ContainerFound>)> done) {
  auto answers = std::make_shared<Answers>();
  answers->found.resize(what.containers.size());
  answers->done = std::move(done);
  std::set<std::string> known;
  for (std::size_t i = 0; i < what.containers.size(); ++i) {
    const LookUp::Container& container = what.containers[i];
    known.insert({to_string(container.id), container.group});
    answers->found[i].container = container.id;
    const auto& process = container.process;
    if (process && process->boot_id == what.boot_id &&
        what.processes.alive(ports::ProcessId{process->pid, process->start_time})) {
      answers->found[i].alive = true;
      continue;
    }
    ++answers->awaited;
    end_container(what, container.cgroup, container.sandbox,
                  [answers, i, disk = &what.disk, cgroups = what.cgroups,
                   group = container.group](const std::optional<Bytes>& end) {
                    if (!group.empty()) {
                      remove_group(*disk, cgroups, group);  // if nothing else is in it
                    }
                    if (end) {
                      answers->found[i].exit = task_exit_from(*end);
                      answers->found[i].status = wait_status_from_end(*end);
                    }
                    answers->arrive();
                  });
  }
  const Strays strays =
      find_strays(what.disk, what.processes, what.work_dir, what.port,
                  what.cgroups.version != containerizer::CgroupVersion::none, known);
  for (const ports::ProcessId process : strays.unproven) {
    what.lane.log().warning("agent", "killing process {}: its container is unknown", process.pid);
    static_cast<void>(what.processes.signal_group(process, ports::signal_kill));
    static_cast<void>(what.processes.signal(process, ports::signal_kill));
  }
  for (const std::string& stray : strays.containers) {
    what.lane.log().warning("agent",
                            "killing container {}: an earlier agent left it on this work "
                            "directory, whose journal does not know it",
                            stray);
    ++answers->awaited;
    end_container(what, stray, "", [answers](const std::optional<Bytes>&) { answers->arrive(); });
  }
  answers->arrive();
}

}  // namespace synod::agent
