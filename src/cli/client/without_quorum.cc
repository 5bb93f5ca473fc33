#include "cli/client/without_quorum.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <set>
#include <vector>

#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/installed.h"
#include "server/session/cluster_view.h"
#include "server/session/word.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// Spent only where too few serve: a busy machine needs a while for a handshake, and a quorum that
// is there must never be called lost.
constexpr Duration quorum_patience = Duration::seconds(2);
constexpr Duration agent_answer_patience = Duration::millis(500);
constexpr std::uint16_t installed_agent_port = 5051;

enum class Standing { silent, serves, does_not_serve };

Standing standing_of(const WordQuestion* question) {
  if (question == nullptr || !question->answer() || !question->answer()->has_value()) {
    return Standing::silent;
  }
  auto lines = lines_of_mntr(**question->answer());
  if (lines.contains("zk_synod_serving")) {
    return lines["zk_synod_serving"] == "1" ? Standing::serves : Standing::does_not_serve;
  }
  // A genuine ZooKeeper: it may not answer this word, and says so.
  return !question->answer()->value().contains("not currently serving") ? Standing::serves
                                                                        : Standing::does_not_serve;
}

// Slow disks make elections slow. Empty if no server reports one.
std::string slow_flushes(const std::vector<std::unique_ptr<WordQuestion>>& questions) {
  constexpr std::int64_t slow_ms = 100;
  std::int64_t slowest = 0;
  for (const auto& question : questions) {
    if (standing_of(question.get()) != Standing::silent) {
      const std::string ms = lines_of_mntr(**question->answer())["zk_p99_fsynctime"];
      slowest = std::max<std::int64_t>(slowest, std::strtoll(ms.c_str(), nullptr, 10));
    }
  }
  return slowest < slow_ms ? "" : fmt::format(" (disk flushes take up to {} ms)", slowest);
}

// A coordinator whose certificate begins after this machine's time is not silent.
bool is_of_own_clock(std::string_view error) { return error.contains("this machine's clock"); }

std::string why_none_responds(const std::vector<std::unique_ptr<WordQuestion>>& questions) {
  for (const auto& question : questions) {
    if (question != nullptr && question->answer() && !question->answer()->has_value() &&
        is_of_own_clock(question->answer()->error().message)) {
      return question->answer()->error().message;
    }
  }
  return fmt::format("none of {} coordinators responds", questions.size());
}

// "web.1" of "web.1.5f3a1c22-7"; other frameworks' ids as they are.
std::string instance_in(const std::string& task) {
  const std::size_t last = task.rfind('.');
  const std::size_t before =
      last == std::string::npos || last == 0 ? std::string::npos : task.rfind('.', last - 1);
  return before == std::string::npos ? task : task.substr(0, last);
}

// By this machine's processes. Without a master, an agent may be unable to check who asks it.
std::string tasks_by_processes(Session& session, const std::string& agent) {
  std::set<std::string> tasks;
  for (const std::string& endpoint : {agent, "127.0.0.1" + agent.substr(agent.rfind(':'))}) {
    for (ports::RunningProcess& process :
         session.machine().processes().find_by_environment("MESOS_AGENT_ENDPOINT", endpoint)) {
      tasks.insert(instance_in(process.env["MESOS_EXECUTOR_ID"]));
    }
  }
  return fmt::format("{}", fmt::join(tasks, ", "));
}

}  // namespace

std::optional<std::string> quorum_trouble(Session& session, const Target& target,
                                          bool* any_responds) {
  std::vector<std::unique_ptr<WordQuestion>> questions;
  for (const std::string& server : target.coordinators) {
    const auto at = ports::parse_host_port(server, 2181);
    questions.push_back(at ? std::make_unique<WordQuestion>(session, *at, "mntr", quorum_patience)
                           : nullptr);
  }
  const std::size_t all = questions.size();
  const Instant deadline = session.lane().now() + quorum_patience;
  std::size_t silent = 0;
  std::size_t serving = 0;
  do {
    silent = serving = 0;
    std::size_t open = 0;
    for (const auto& question : questions) {
      const Standing standing = standing_of(question.get());
      silent += standing == Standing::silent ? 1 : 0;
      serving += standing == Standing::serves ? 1 : 0;
      open += question != nullptr && !question->answer() ? 1 : 0;
    }
    if (2 * serving > all || all == 0) {
      return std::nullopt;
    }
    if (open == 0) {
      break;
    }
  } while (session.lane().now() < deadline && session.wait(Duration::millis(2)));
  if (serving > 0) {
    return std::nullopt;  // whoever serves has a quorum, or observes one
  }
  if (any_responds != nullptr) {
    *any_responds = silent < all;
  }
  if (silent == all) {
    return why_none_responds(questions);
  }
  const std::size_t responding = all - silent;
  const std::string count = fmt::format("{} of {} coordinators {}", responding, all,
                                        responding == 1 ? "responds" : "respond");
  if (2 * responding <= all) {
    return count + ", which is not a quorum";
  }
  return count + ", but they have not formed a quorum" + slow_flushes(questions);
}

std::string tasks_of_agents(Session& session, const Target& target) {
  std::vector<std::string> agents;
  for (const ClusterProcess* agent :
       target.file ? target.file->of_role("agent") : std::vector<const ClusterProcess*>()) {
    agents.push_back(agent->address);
  }
  if (!target.file) {
    agents.push_back(ports::to_string(
        ports::HostPort{installed_ip(session.machine().disk()), installed_agent_port}));
  }
  std::string text;
  for (const std::string& agent : agents) {
    const auto answer = session.get(agent, "/synod/v1/agent", agent_answer_patience);
    const std::string name = name_of(target, agent);
    if (!answer) {
      const std::string found = tasks_by_processes(session, agent);
      if (found.empty() && answer.error().code == ErrorCode::permission_denied) {
        text += fmt::format(
            " {:<8} responds; no task was found among the processes that you can see\n", name);
        continue;
      }
      text +=
          found.empty()
              ? fmt::format(" {:<8} does not respond: {}\n", name, answer.error().message)
              : fmt::format(" {:<8} runs {} (found among this machine's processes)\n", name, found);
      continue;
    }
    std::string tasks;
    for (const Json& task : (*answer)["tasks"].items()) {
      if (task["state"].as_string() == "TASK_RUNNING") {
        tasks += (tasks.empty() ? "" : ", ") + instance_in(std::string(task["id"].as_string()));
      }
    }
    text += fmt::format(" {:<8} runs {}\n", name, tasks.empty() ? "nothing" : tasks);
  }
  return text;
}

std::optional<int> tell_lost_quorum(Session& session, const Target& target,
                                    const std::string& command) {
  bool any_responds = false;
  const auto trouble = quorum_trouble(session, target, &any_responds);
  if (!trouble || (target.file && !may_recover(session, target))) {
    return std::nullopt;
  }
  if (is_of_own_clock(*trouble)) {
    return fail(command, Error{ErrorCode::unreachable, *trouble}, "timedatectl set-ntp true");
  }
  stdio::println(
      " Attention: {}. No master can be elected: no task is started or replaced. Running tasks "
      "keep running.",
      *trouble);
  stdio::print("{}", tasks_of_agents(session, target));
  if (!target.file) {
    stdio::println(" (This covers this machine only; run the command on the others too.)");
  }
  if (!target.file && any_responds) {
    stdio::println(
        " The other machines are down, or this one is cut off from them: check the network.\n"
        " If most control plane nodes are lost for good, run on a surviving one: synod cluster "
        "recover");
  }
  std::fflush(stdout);
  const bool may_start = !target.file && !any_responds && has_units(session.machine().disk());
  return fail(command, Error{ErrorCode::unreachable, *trouble},
              may_start ? "systemctl start synod.target" : "");
}

}  // namespace synod::cli
