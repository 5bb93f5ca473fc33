// `synod etcd`: a coordinator configured as etcd is. Its settings become DATA_DIR/etcd.zoo.cfg.
#include <fmt/format.h>

#include <cstdio>
#include <set>

#include "coordination/coordinator/node.h"
#include "coordination/etcdwire/messages.h"
#include "platform/machine/disk.h"
#include "platform/machine/posix/service_notify.h"
#include "server/config/build_info.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/etcd/flag_table.h"
#include "server/etcd/forced_cluster.h"
#include "server/etcd/identity.h"
#include "server/etcd/translation.h"
#include "server/main/coordinator.h"
#include "server/main/etcd_member_directory.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

int print_etcd_help() {
  std::string text;
  bool toggle = false;
  Flags flags("etcd");
  for (const EtcdFlag& flag : listed_etcd_flags()) {
    const std::string name(flag.name);
    const std::string help(flag.help);
    switch (flag.kind) {
      case EtcdFlag::Kind::text: flags.text(name, &text, help); break;
      case EtcdFlag::Kind::path: flags.path(name, &text, help); break;
      case EtcdFlag::Kind::toggle: flags.toggle(name, &toggle, help); break;
      default: flags.without_meaning(name, help);
    }
  }
  return flags.parse({"--help"}).value_or(exit_success);
}

// Each once, and forgets them.
void print_etcd_lines(const char* prefix, std::vector<std::string>& lines) {
  std::set<std::string> printed;
  for (const std::string& line : std::exchange(lines, {})) {
    if (printed.insert(line).second) {
      stdio::println(stderr, "{}: {}", prefix, line);
    }
  }
}

// Published units have Type=notify: systemd kills a server that stays silent.
void notify_when_ready(machine::Machine& machine, coordinator::NodeOptions& options) {
  options.on_etcd_ready = [&log = machine.log(), socket = own_environment()["NOTIFY_SOCKET"]] {
    if (const Status told = socket.empty() ? Status() : machine::notify_ready(socket); !told) {
      log.warning("etcd", "systemd was not notified: {}", told.error().message);
    }
  };
}

// As in etcd a removed member exits; first it answers the call that has removed it.
void follow_members(machine::Machine& machine, coordinator::NodeOptions& options) {
  options.on_members = [&machine, directory = options.config.data_dir,
                        self = options.config.my_id.value_or(NodeId())](const std::string& text) {
    const Result<bool> is_member = store_etcd_members(machine.disk(), directory, self, text);
    if (!is_member) {
      machine.log().warning("etcd", "cannot save the members: {}", is_member.error().message);
    } else if (!*is_member) {
      machine.log().warning("etcd", "this member has been removed from the cluster: stopping");
      machine.main_lane().post([&machine] {
        machine.main_lane().after(Duration::seconds(1), [&machine] { machine.stop(); });
      });
    }
  };
}

Result<int> run_etcd_member(EtcdSettings& settings) {
  const std::string server_keys = etcd_server_keys(settings);
  EtcdPeers initial = initial_etcd_peers(settings);
  CoordinatorRun run{settings.directory() + "/etcd.zoo.cfg"};
  const bool is_forced = settings.is_on("force-new-cluster");
  run.log_level = etcd_log_level(settings);
  print_etcd_lines("warning", settings.warnings);
  if (!settings.problems.empty()) {
    print_etcd_lines("synod etcd", settings.problems);
    return exit_usage;
  }
  const auto disk = machine::make_disk();
  SYNOD_TRY(disk->make_directories(settings.directory()));
  const Status followed =
      follow_member_directory(*disk, settings.directory(), initial, settings.warnings);
  print_etcd_lines("warning", settings.warnings);
  SYNOD_TRY(followed);
  if (is_forced) {
    SYNOD_TRY(force_new_cluster(own_path(), absolute_path(settings.directory())));
  }
  const Result<EtcdPeers> peers = settle_etcd_peers(*disk, settings, std::move(initial));
  print_etcd_lines("warning", settings.warnings);
  if (!peers) {
    return peers.error().code == ErrorCode::closed ? Result<int>(exit_success) : peers.error();
  }
  SYNOD_TRY(mark_member_directory(*disk, settings.directory()));
  SYNOD_TRY(ports::write_file_atomically(*disk, run.config_path,
                                         "# Written by `synod etcd` at each start.\n" +
                                             (member_directory_line + server_keys) +
                                             etcd_peer_keys(*peers)));
  run.prepare = [](machine::Machine& machine, coordinator::NodeOptions& options) {
    notify_when_ready(machine, options);
    follow_members(machine, options);
  };
  return run_coordinator(run);
}

}  // namespace

int etcd_main(const std::vector<std::string>& arguments) {
  EtcdSettings settings(arguments, own_environment());
  if (settings.wants_help) {
    return print_etcd_help();
  }
  if (settings.is_on("version")) {
    stdio::println("etcd Version: {}\nSynod Version: {}", etcdwire::server_version,
                   build_info().version);
    return exit_success;
  }
  const Result<int> code = run_etcd_member(settings);
  if (!code) {
    stdio::println(stderr, "synod etcd: {}", code.error().message);
    return code.error().code == ErrorCode::invalid_argument ? exit_usage : exit_failed;
  }
  return *code;
}

}  // namespace synod::cli
