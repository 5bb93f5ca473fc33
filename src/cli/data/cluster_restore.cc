// `synod cluster restore`: the backup becomes the data of a new cluster, which is then started in
// the way in which the old one was made.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "cli/client/typed_secret.h"
#include "cli/cluster/stored_cluster.h"
#include "cli/data/cluster_backup.h"
#include "cli/data/recover.h"
#include "cli/nodes/join.h"
#include "orchestration/controllers/duties/backup_record.h"
#include "orchestration/controllers/duties/core/backup_jobs.h"
#include "orchestration/controllers/nodes/stored_nodes.h"
#include "orchestration/rights/keeper.h"
#include "platform/ports/entropy.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/installed.h"
#include "server/config/secret_file.h"
#include "server/config/secrets_key.h"
#include "server/config/typed.h"
#include "server/node/node_file.h"
#include "server/processes/join_plan.h"
#include "server/processes/join_start.h"
#include "server/processes/set_aside.h"

namespace synod::cli {
namespace {

// How the restored cluster is started; `main` is nullptr if its operator does that.
struct RestoredStart {
  CommandMain main = nullptr;
  std::vector<std::string> arguments;
};

class ClusterRestore {
 public:
  ClusterRestore(Session& session, const ClusterFlags& flags)
      : session_(session), disk_(session.machine().disk()), flags_(flags) {}

  Result<RestoredStart> run() {
    SYNOD_TRY(open());
    const bool is_joined = login_ != credentials_;
    const bool is_local = backup_.manifest["local"].as_bool();
    if (is_local ? !flags_.ip.empty() : flags_.base_port != 0) {
      return Error{ErrorCode::invalid_argument,
                   is_local ? "--ip does not apply: `synod up` made this cluster"
                            : "--base-port applies only to a cluster that `synod up` made"};
    }
    units_ = is_joined && flags_.target.directory.empty() && has_units(disk_);
    directory_ = absolute_path(flags_.target.directory.empty() ? default_directory()
                                                               : flags_.target.directory);
    if (is_local) {
      return restore_local();
    }
    if (is_joined) {
      return restore_joined();
    }
    SYNOD_TRY(write_data({directory_ + "/c1"}));
    stdio::println(" next     start server 1 with dataDir={}/c1, and masters with --secrets_key={}",
                   directory_, secrets_key_in(directory_));
    return RestoredStart();
  }

 private:
  Status open() {
    SYNOD_TRY(disk_.open(flags_.file, ports::OpenMode::read));
    std::string given = flags_.auth;
    if (given.empty() && ::isatty(STDIN_FILENO) != 0) {
      SYNOD_TRY_ASSIGN(given, typed_secret(session_, "Password of the old cluster's super user"));
    }
    if (given.empty()) {
      return Error{
          ErrorCode::invalid_argument,
          "the backup is encrypted with the password of the old cluster's super user: pass "
          "--auth digest:super:PASSWORD, or --auth file:///PATH of the file that you kept"};
    }
    credentials_ = credentials_in(given);
    Error last;
    for (const std::string& login : logins_of(credentials_)) {
      auto opened = open_backup(disk_, flags_.file, login);
      if (opened) {
        backup_ = *std::move(opened);
        login_ = login;
        return {};
      }
      last = with_context(flags_.file, opened.error());
      if (last.code != ErrorCode::permission_denied) {
        break;
      }
    }
    return last;
  }

  std::string masters_path() const { return std::string(backup_.manifest["path"].as_string()); }

  // One directory for each voter.
  Status write_data(const std::vector<std::string>& directories) {
    std::vector<NodeId> members;
    for (const std::string& directory : directories) {
      if (disk_.exists(directory + "/log").value_or(true)) {
        return Error{
            ErrorCode::already_exists,
            directory +
                " holds a coordinator's data, or cannot be read. Restore on a new "
                "machine or with another --dir, or stop the servers and move their state away"};
      }
      members.emplace_back(static_cast<std::uint32_t>(members.size() + 1));
    }
    const std::string contents = contents_in_words(backup_);
    const char* volumes =
        restores_volumes_
            ? "those that are still lost then come from the scheduled backups, as nodes have room"
            : "for those that are still lost then: synod volume restore APP FILE --yes";
    if (!restores_volumes_ && !(flags_.backup + flags_.time).empty()) {
      return Error{ErrorCode::invalid_argument,
                   "--backup and --time do not apply: this cluster had no scheduled backups"};
    }
    if (!flags_.yes) {
      stdio::println(
          " create   a cluster in {}\n from     {}\n volumes  wait until you confirm that "
          "all surviving nodes have joined;\n          {}",
          fmt::join(directories, ", "), contents, volumes);
      std::fflush(stdout);
      return Error{ErrorCode::invalid_argument,
                   "this is the plan. Nothing was changed; pass --yes to proceed"};
    }
    SYNOD_TRY(write_secrets_key());
    coordinator::Replayed replayed;
    replayed.state = std::move(backup_.state);
    SYNOD_TRY(await_nodes(replayed.state, masters_path(), session_.lane().wall()));
    SYNOD_TRY(forget_agents(replayed.state, masters_path(), session_.lane().wall()));
    SYNOD_TRY_ASSIGN(const bool is_suspended,
                     suspend_credentials(replayed.state, masters_path(), session_.lane().wall()));
    coordinator::Refounding founding = found_anew(session_.machine(), replayed, members);
    for (std::size_t i = 0; i < members.size(); ++i) {
      founding.node = members[i];
      SYNOD_TRY(coordinator::write_founded(disk_,
                                           {directories[i] + "/log", directories[i] + "/snapshots"},
                                           replayed, founding, session_.lane().entropy().next()));
    }
    stdio::println(
        " restored {}\n"
        " keep     the state of workers that survived; no task starts on a local volume yet\n"
        " confirm  once they all have joined, as an administrator: synod node set --all-returned\n"
        " volumes  {}\n"
        " lacks    the data of managed ensembles; `synod status` says what to do with each",
        contents, volumes);
    if (is_suspended) {
      const std::string master = " --master " + NodePaths(units_ ? "" : directory_).master_socket;
      stdio::println(
          " refused  are all users' credentials, since the backup lacks later revocations\n"
          " repeat   those here, such as: synod token revoke ID{0}\n"
          " accept   the others: synod acl confirm{0}",
          master);
    }
    std::fflush(stdout);
    return {};
  }

  Status write_secrets_key() {
    const std::string path = units_ ? installed_secrets_key : secrets_key_in(directory_);
    const std::string keys(backup_.manifest["secrets_keys"].as_string());
    if (!units_) {  // others pass through it to their tasks' sandboxes
      std::error_code error;
      std::filesystem::create_directories(directory_, error);
    }
    if (keys.empty()) {
      return {};
    }
    if (disk_.exists(path).value_or(false)) {
      SYNOD_TRY(set_aside(disk_, path));
    }
    return write_secret(path, keys, units_ ? installed_user : "");
  }

  Result<RestoredStart> restore_local() {
    const bool is_secure = backup_.manifest["tls"].as_bool();
    SYNOD_TRY(write_data({directory_ + "/c1", directory_ + "/c2", directory_ + "/c3"}));
    // `synod up` keeps the password and replaces the rest.
    SYNOD_TRY(write_secret(registry_file(directory_ + (is_secure ? "/tls" : "")),
                           "zk://" + login_ + "@127.0.0.1:2181/mesos"));
    RestoredStart start{
        up_main,
        {"--detach", "--dir=" + directory_, fmt::format("--base-port={}", flags_.base_port)}};
    if (is_secure) {
      start.arguments.emplace_back("--secure");
    }
    return start;
  }

  // The only one that is left of the machine's addresses, by its settings.
  Result<std::string> own_address() {
    const std::string set = flags_.ip.empty() && units_ ? installed_ip(disk_) : "";
    if (!flags_.ip.empty() || (!set.empty() && !ports::is_loopback({set, 0}))) {
      return flags_.ip.empty() ? set : flags_.ip;
    }
    std::vector<std::string> found;
    for (const ports::Address& one : session_.machine().network().local_addresses()) {
      if (!one.host.contains(':') && !ports::is_loopback(one)) {
        found.push_back(one.host);
      }
    }
    if (found.size() == 1) {
      return found.front();
    }
    return Error{ErrorCode::invalid_argument,
                 "by which address do the others reach this machine? Pass --ip ADDRESS"};
  }

  Status pause_scheduled_backups() {
    const std::string path = masters_path() + rights::records_path + "/" + duties::backups_name;
    const znode::Node* stored = backup_.state.tree().find(path);
    if (stored == nullptr) {
      return {};
    }
    SYNOD_TRY_ASSIGN(const json::Value record, json::parse(stored->data()));
    json::Value paused = duties::paused_record(record);
    restores_volumes_ = paused["paused"].as_bool();
    if (restores_volumes_) {
      const json::Value request =
          json::Value::object({{"id", to_string(session_.lane().entropy().uuid())},
                               {"paths", json::Value::Array{"/"}},
                               {"backup", flags_.backup},
                               {"time", flags_.time},
                               {"yes", true},
                               {"lost", true},
                               {"restricted", false},
                               {"after_cluster", true}});
      duties::BackupSchedule schedule = duties::schedule_from(paused);
      duties::add_job(schedule,
                      {.kind = duties::BackupJob::Kind::restore,
                       .request = json::to_string(request),
                       .author = "the restore of the cluster"},
                      session_.lane().wall());
      paused = duties::with_schedule(paused, schedule);
    }
    return replace_data(backup_.state, path, json::to_string(paused), session_.lane().wall());
  }

  Result<RestoredStart> restore_joined() {
    const std::string nodes_path = masters_path() + rights::records_path + "/" + nodes::nodes_node;
    const znode::Node* records = backup_.state.tree().find(nodes_path);
    nodes::StoredNodes nodes =
        nodes::decode_nodes(records == nullptr ? "" : std::string(records->data())).value_or({});
    SYNOD_TRY_ASSIGN(const std::string address, own_address());
    // The removal of an earlier node at this address would take the restored one.
    const auto removals = std::erase_if(nodes.records.operations, [&address](const auto& one) {
      return one.second.host == address;
    });
    // Join tokens may have been revoked since. `join` prints new ones.
    if (!std::exchange(nodes.tokens, {}).empty() || removals != 0) {
      SYNOD_TRY(replace_data(backup_.state, nodes_path, nodes::encode_nodes(nodes),
                             session_.lane().wall()));
    }
    SYNOD_TRY(pause_scheduled_backups());
    const std::string data = units_ ? installed_data_dir : directory_ + "/c1";
    SYNOD_TRY(write_data({data}));
    SYNOD_TRY(write_secret(units_ ? joined_super_path : directory_ + "/super", credentials_));
    RestoredStart start{join_main, {"--first", address, "--path=" + masters_path()}};
    if (units_) {
      SYNOD_TRY(run_program(session_, {"chown", "-R", std::string(installed_user) + ":", data}));
    } else {
      start.arguments.push_back("--dir=" + directory_);
    }
    return start;
  }

  Session& session_;
  ports::Disk& disk_;
  const ClusterFlags& flags_;
  std::string credentials_;
  std::string login_;
  OpenedBackup backup_;
  bool units_ = false;
  bool restores_volumes_ = false;
  std::string directory_;
};

}  // namespace

int restore_cluster(const ClusterFlags& flags) {
  const Result<RestoredStart> start = [&flags] {
    Session session(LogLevel::error, machine::Others::nothing);
    return ClusterRestore(session, flags).run();
  }();
  if (!start) {
    return fail("cluster", start.error());
  }
  const int code = start->main == nullptr ? exit_success : start->main(start->arguments);
  if (code != exit_success) {
    stdio::println(stderr, "The data is restored. Once that is fixed: synod {} {}",
                   start->main == join_main ? "join" : "up", fmt::join(start->arguments, " "));
  }
  return code;
}

}  // namespace synod::cli
