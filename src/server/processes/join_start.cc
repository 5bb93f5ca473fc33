#include "server/processes/join_start.h"

#include <sys/stat.h>

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>

#include "server/config/commands.h"
#include "server/config/flags.h"
#include "server/config/installed.h"
#include "server/processes/down.h"
#include "server/processes/host_name.h"
#include "server/processes/supervisor.h"
#include "server/session/cluster_file.h"

namespace synod::cli {
namespace {

// A plan of what cluster.json lists.
UpPlan plan_of(const ClusterFile& file, const std::string& directory) {
  UpPlan plan;
  plan.directory = directory;
  plan.zk = file.zk;
  plan.tls = file.tls;
  for (const ClusterProcess& process : file.processes) {
    plan.processes.push_back({process.role, process.id, process.address, process.log,
                              process.command, directory + "/" + process.id});
  }
  return plan;
}

// What is kept in the directory must be what is planned, or an earlier form of it.
Status check_kept(ports::Disk& disk, const UpPlan& plan) {
  const auto kept = read_cluster_file(disk, plan.directory);
  if (!kept) {
    return {};
  }
  for (const ClusterProcess& process : kept->processes) {
    const bool planned =
        std::any_of(plan.processes.begin(), plan.processes.end(), [&](const PlannedProcess& one) {
          return one.id == process.id && one.address == process.address;
        });
    if (!planned) {
      return Error{ErrorCode::already_exists,
                   fmt::format("{} holds another cluster ({} at {}); name another --dir",
                               plan.directory, process.id, process.address)};
    }
  }
  return {};
}

}  // namespace

Status run_program(Session& session, const std::vector<std::string>& argv) {
  using Kind = ports::Descriptor::Kind;
  ports::ProcessSpec spec;
  spec.argv = argv;
  spec.env = own_environment();
  spec.descriptors = {{1, Kind::inherit, ""}, {2, Kind::inherit, ""}};
  ports::Processes& processes = session.machine().processes();
  SYNOD_TRY_ASSIGN(const auto child, processes.spawn(session.lane(), spec));
  std::optional<ports::ExitStatus> ended;
  const auto watch =
      processes.watch(session.lane(), child->id(), [&](const ports::ExitStatus& status) {
        ended = status;
        session.machine().stop();
      });
  session.machine().run();
  if (!ended.has_value()) {
    return Error{ErrorCode::closed, "interrupted"};
  }
  return ended->code == 0 ? Status()
                          : Status(Error{ErrorCode::internal, argv.front() + " " + argv.back() +
                                                                  ": " + ports::to_string(*ended)});
}

namespace {

// The units' user reads these, whatever root's umask is.
Status write_unit_settings(ports::Disk& disk, const std::string& path, const std::string& text) {
  SYNOD_TRY(ports::write_file_atomically(disk, path, text));
  return ::chmod(path.c_str(), 0644) == 0
             ? Status()
             : Status(Error{ErrorCode::io, path + " cannot be made readable"});
}

}  // namespace

Status start_units(Session& session, const JoinPlan& plan, bool starts_agent) {
  ports::Disk& disk = session.machine().disk();
  SYNOD_TRY(write_unit_settings(disk, joined_settings_path, with_node_name(disk, plan.settings)));
  const auto systemctl = [&](const char* verb, const std::vector<std::string>& units) {
    std::vector<std::string> argv = {"systemctl", "--quiet", verb};
    argv.append_range(units);
    return run_program(session, argv);
  };
  std::vector<std::string> told = {"synod-agent.service"};  // of other coordinators
  std::vector<std::string> all = told;
  if (plan.coordinator) {
    told.insert(told.end(), {"synod-master.service", "synod-services.service"});
    all = told;
    all.insert(all.end(), {"synod.target", "synod-coordinator.service"});
  }
  SYNOD_TRY(systemctl("enable", all));
  if (plan.coordinator && plan.zoo_config.empty()) {
    // A coordinator that is there already has nothing to read anew.
    SYNOD_TRY(systemctl("start", {"synod-coordinator.service"}));
    return systemctl("restart", told);
  }
  if (plan.coordinator) {
    SYNOD_TRY(write_unit_settings(disk, joined_zoo_config_path, plan.zoo_config));
  }
  if (!starts_agent) {  // the target would restart it
    std::erase(all, "synod-agent.service");
    std::erase(all, "synod.target");
  }
  return all.empty() ? Status() : systemctl("restart", all);
}

Status start_own(Session& session, const JoinPlan& plan) {
  SYNOD_TRY(check_kept(session.machine().disk(), plan.own));
  return restart_own(session, plan);
}

Status restart_own(Session& session, const JoinPlan& plan) {
  const std::string& directory = plan.own.directory;
  ports::Disk& disk = session.machine().disk();
  end_servers(session, directory);
  SYNOD_TRY(make_closed_directories(disk, directory, plan.own.processes));
  ClusterFile file;
  file.zk = plan.zk;
  file.tls = plan.own.tls;
  for (const PlannedProcess& process : plan.own.processes) {
    file.processes.push_back(
        {process.role, process.id, {}, process.address, process.log, process.command});
  }
  for (const auto& [path, content] : plan.own.files) {
    SYNOD_TRY(ports::write_file_atomically(disk, path, content));
  }
  SYNOD_TRY(write_cluster_file(disk, directory, file));
  return start_keeper(session, directory, file.tls);
}

Status start_keeper(Session& session, const std::string& directory, const std::string& tls) {
  using Kind = ports::Descriptor::Kind;
  const std::string log = directory + "/logs/up.log";
  ports::ProcessSpec spec;
  spec.argv = {own_path(), "keep", "--dir=" + directory};
  spec.env = own_environment();
  spec.env["SYNOD_CLUSTER"] = directory;
  spec.env.erase("SYNOD_TOKEN");  // a person's, and no matter of servers and tasks
  spec.env["SYNOD_TLS"] = tls;
  spec.directory = directory;
  spec.new_session = true;
  spec.descriptors = {{1, Kind::append_file, log}, {2, Kind::append_file, log}};
  SYNOD_TRY_ASSIGN(const auto child, session.machine().processes().spawn(session.lane(), spec));
  return {};
}

int keep_main(const std::vector<std::string>& arguments) {
  std::string directory;
  Flags flags("keep", "keep running what cluster.json lists (started by synod join)");
  flags.text("dir=DIR", &directory, "the cluster's directory");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  machine::Machine machine({});
  const auto file = read_cluster_file(machine.disk(), directory);
  if (!file) {
    return fail("keep", file.error());
  }
  const UpPlan plan = plan_of(*file, directory);
  Supervisor supervisor(machine.main_lane(), machine.processes(), machine.disk(), plan,
                        {.restart = true, .environment = own_environment()});
  if (const Status started = supervisor.start(); !started) {
    machine.log().error("join", "{}", started.error().message);
  }
  machine.run();
  supervisor.stop([&] { machine.stop(); });
  machine.run();
  return exit_success;
}

}  // namespace synod::cli
