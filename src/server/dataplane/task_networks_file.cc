#include "server/dataplane/task_networks_file.h"

#include <pwd.h>

#include <csignal>
#include <cstdio>
#include <fstream>
#include <memory>

#include "platform/json/value.h"
#include "platform/machine/posix/proc.h"
#include "platform/machine/posix/user_number.h"

namespace synod::cli {
namespace {

constexpr char task_networks_file[] = "tasks.json";

std::vector<std::string> strings_of(const json::Value& list) {
  std::vector<std::string> strings;
  for (const json::Value& item : list.items()) {
    strings.emplace_back(item.as_string());
  }
  return strings;
}

}  // namespace

Result<std::function<void(const std::string&)>> task_networks_writer(machine::Machine& machine,
                                                                     const std::string& directory) {
  SYNOD_TRY_ASSIGN(DataplaneDirectory opened, DataplaneDirectory::open(directory));
  return [&processes = machine.processes(), boot_id = machine.host().boot_id(),
          in = std::make_shared<DataplaneDirectory>(std::move(opened))](const std::string& text) {
    // No flush: a launch would wait for it, and the tasks end with the machine.
    const std::string path = in->short_path(task_networks_file);
    if (std::ofstream(path + ".new") << text << std::flush) {
      static_cast<void>(std::rename((path + ".new").c_str(), path.c_str()));
    }
    if (const auto running = in->read_record("status.json", boot_id)) {
      static_cast<void>(processes.signal(running->process, SIGHUP));
    }
  };
}

std::optional<std::vector<dataplane::TaskNetwork>> read_task_networks(
    const DataplaneDirectory& directory) {
  const auto list =
      json::parse(machine::read_kernel_file(directory.short_path(task_networks_file)).value_or(""));
  if (!list) {
    return std::nullopt;
  }
  std::vector<dataplane::TaskNetwork> tasks;
  for (const json::Value& one : list->items()) {
    dataplane::TaskNetwork task{std::string(one["path"].as_string()),
                                std::string(one["user"].as_string()), strings_of(one["tasks"])};
    task.interfaces = strings_of(one["interfaces"]);
    for (const json::Value& range : one["ports"].items()) {
      const json::Value::Array& ends = range.items();
      for (std::int64_t port = ends.empty() ? 1 : std::max<std::int64_t>(ends.front().as_int(), 1);
           !ends.empty() && port <= std::min<std::int64_t>(ends.back().as_int(), UINT16_MAX);
           ++port) {
        task.ports.insert(static_cast<std::uint16_t>(port));
      }
    }
    if (task.path.starts_with('/')) {
      tasks.push_back(std::move(task));
    }
  }
  return tasks;
}

// The servers and the ingress run as root or as `synod`, and must reach every task.
std::optional<std::uint32_t> uid_of_tasks_user(const std::string& user) {
  std::optional<std::uint32_t> uid = machine::number_of_user(user);
  if (!uid && !user.empty() && user != "synod") {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread of a data plane looks users up
    if (const passwd* account = ::getpwnam(user.c_str())) {
      uid = account->pw_uid;
    }
  }
  return uid == 0U ? std::nullopt : uid;
}

}  // namespace synod::cli
