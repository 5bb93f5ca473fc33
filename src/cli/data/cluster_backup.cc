#include "cli/data/cluster_backup.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "cli/cluster/stored_cluster.h"
#include "cli/data/backup_file.h"
#include "cli/data/new_file.h"
#include "cli/upgrade/cluster_upgrade.h"
#include "cli/upgrade/node_trial.h"
#include "coordination/coordinator/journal/offline.h"
#include "coordination/coordinator/zookeeper/authentication.h"
#include "coordination/znode/loader.h"
#include "orchestration/rights/keeper.h"
#include "platform/base/saved_text.h"
#include "platform/base/text/strings.h"
#include "platform/base/text/utc.h"
#include "platform/ports/entropy.h"
#include "server/calls/zk_connection.h"
#include "server/config/backup_order.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/installed.h"
#include "server/config/secret_file.h"
#include "server/config/secrets_key.h"
#include "server/config/typed.h"
#include "server/config/zoo_config_file.h"
#include "server/processes/join_plan.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

// Written first: a state that has this write has all that was acknowledged before the backup began.
constexpr char backup_start_node[] = "backup-started";
constexpr std::size_t backup_slice_size = 1 << 20;
constexpr Duration backup_write_patience = Duration::seconds(10);
constexpr Duration backup_master_patience = Duration::seconds(1800);
constexpr std::string_view backup_prefix = "synod-";
constexpr std::string_view backup_suffix = ".backup";

using ByteSink = std::function<Status(ByteView)>;

// Empty if it is not set.
std::string backup_variable(const char* name) {
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing here sets one
  return value == nullptr ? "" : value;
}

// ---- on a machine with a coordinator

// `directory`: of `synod up` or `synod join --dir`; empty with the package.
std::vector<std::string> local_zoo_configs(ports::Disk& disk, const std::string& directory) {
  std::vector<std::string> paths;
  const auto file = read_cluster_file(disk, directory);
  if (!directory.empty() && file) {
    for (const ClusterProcess* process : file->of_role("coordinator")) {
      paths.push_back(directory + "/" + process->id + "/zoo.cfg");
    }
    return paths;
  }
  const std::string named = backup_variable("SYNOD_ZOO_CFG");
  return {named.empty() ? installed_zoo_config(disk) : named};
}

Result<znode::State> state_after_start(Session& session, const std::string& config_path,
                                       const json::Value& order) {
  ports::Disk& disk = session.machine().disk();
  SYNOD_TRY_ASSIGN(const coordinator::ZooConfig config, read_zoo_config(disk, config_path));
  const coordinator::DataPlace place{config.data_log_dir + "/log", config.data_dir + "/snapshots"};
  SYNOD_TRY(disk.list(place.log));
  const std::string path(order["path"].as_string());
  coordinator::ReplayLimit limit;
  limit.reached = Zxid(order["zxid"].as_int());
  Error last;
  constexpr int attempts = 10;  // a follower writes its log a moment after the quorum
  for (int attempt = 0; attempt < attempts; ++attempt) {
    auto replayed = coordinator::replay(disk, place, limit);
    const znode::Node* start =
        replayed
            ? replayed->state.tree().find(path + rights::records_path + "/" + backup_start_node)
            : nullptr;
    if (start != nullptr && start->mzxid >= limit.reached->value() &&
        stored_cluster(replayed->state, path).is_open_to(std::string(order["login"].as_string()))) {
      return std::move(replayed->state);
    }
    last = replayed ? Error{ErrorCode::not_found,
                            "the coordinator of " + config_path + " lacks the latest writes"}
                    : replayed.error();
    if (!session.wait(Duration::millis(200))) {
      break;
    }
  }
  return last;
}

Result<json::Value> manifest_of(Session& session, const znode::State& state,
                                const json::Value& order, const std::string& directory) {
  const std::string key_file(order["secrets_key"].as_string());
  const auto keys = read_secrets_key(key_file);
  if (!keys && keys.error().code != ErrorCode::not_found) {
    return keys.error();
  }
  const access::SecretKeys all = keys ? *keys : access::SecretKeys();
  std::set<std::string> missing =
      stored_cluster(state, std::string(order["path"].as_string())).key_ids;
  for (const Bytes& key : all) {
    missing.erase(access::id_of_secret_key(key));
  }
  ports::Disk& disk = session.machine().disk();
  const bool is_local =
      !directory.empty() && (disk.exists(registry_file(directory)).value_or(false) ||
                             disk.exists(registry_file(directory + "/tls")).value_or(false));
  return json::Value::object({{"release", SYNOD_VERSION},
                              {"at", session.lane().wall().millis},
                              {"path", order["path"]},
                              {"tls", order["tls"]},
                              {"local", is_local},
                              {"secrets_keys", access::text_of_secret_keys(all)},
                              {"lacks_keys", !missing.empty()}});
}

Status write_local_backup(Session& session, const json::Value& order, const std::string& directory,
                          const ByteSink& sink) {
  Result<znode::State> state = Error{ErrorCode::not_found, "this machine has no coordinator"};
  for (const std::string& config : local_zoo_configs(session.machine().disk(), directory)) {
    if (!state) {
      state = state_after_start(session, config, order);
    }
  }
  if (!state) {
    return state.error();
  }
  SYNOD_TRY_ASSIGN(const json::Value manifest, manifest_of(session, *state, order, directory));
  ByteWriter salt;
  salt.u64(session.lane().entropy().next());
  salt.u64(session.lane().entropy().next());
  BackupEncoder encoder(backup_key_of(std::string(order["login"].as_string())), salt.take());
  SYNOD_TRY(sink(encoder.encode(json::to_string(manifest))));
  state->begin_snapshot();
  for (bool more = true; more;) {
    const Bytes slice = state->next_slice(backup_slice_size);
    SYNOD_TRY(sink(encoder.encode(slice)));
    more = !slice.empty();
  }
  return {};
}

// As the child of a master.
int serve_backup_order(const std::string& order) {
  Session session;
  Status done = write_local_backup(
      session, json::parse(order).value_or({}), backup_variable("SYNOD_CLUSTER"),
      [](ByteView bytes) {
        const bool written = print_verbatim(stdout, bytes);
        return written ? Status() : Error{ErrorCode::io, "the master has stopped reading"};
      });
  stdio::print(stderr, "{}", done ? "" : done.error().message.c_str());
  return done ? exit_success : exit_failed;
}

// ---- on any machine

class ClusterBackup {
 public:
  ClusterBackup(Session& session, const Target& target, const ClusterFlags& flags)
      : session_(session), disk_(session.machine().disk()), target_(target), flags_(flags) {}

  Status run() {
    SYNOD_TRY(choose_file());
    SYNOD_TRY(log_in());
    SYNOD_TRY_ASSIGN(NewFile file, fetch());
    SYNOD_TRY_ASSIGN(const OpenedBackup backup, open_backup(disk_, file.temporary_path(), login_));
    SYNOD_TRY(file.commit());
    if (backup.manifest["lacks_keys"].as_bool()) {
      report(backup);
      return Error{
          ErrorCode::corrupt,
          "this backup is incomplete, so it does not count and no older one is deleted. Copy the "
          "secrets key to all masters, or set the secrets again that cannot be decrypted"};
    }
    const json::Value last = json::Value::object({{"format", 1}, {"at", backup.manifest["at"]}});
    SYNOD_TRY(write_node(last_backup_node, json::to_string(last)));
    report(backup);
    return remove_oldest();
  }

 private:
  Status choose_file() {
    std::error_code unknown;
    path_ = absolute_path(flags_.file);
    if (flags_.file.ends_with('/') || std::filesystem::is_directory(path_, unknown)) {
      directory_ = path_;
      std::string stamp = text::utc_millis(session_.lane().wall());
      std::erase_if(stamp, [](char c) { return c == '-' || c == ':'; });
      path_ += fmt::format("/{}{}{}", backup_prefix, stamp, backup_suffix);
      return disk_.make_directories(directory_);
    }
    return flags_.keep == 0
               ? Status()
               : Error{ErrorCode::invalid_argument, "--keep needs a directory as FILE"};
  }

  // From --auth, else from the files of this machine.
  std::vector<std::string> candidate_logins() {
    if (!flags_.auth.empty()) {
      password_place_ = "the password that you gave";
      return logins_of(credentials_in(flags_.auth));
    }
    const std::string& own = target_.directory;
    for (const std::string& path :
         own.empty()
             ? std::vector<std::string>{joined_super_path, installed_super_path}
             : std::vector{own + "/super", registry_file(own), registry_file(own + "/tls")}) {
      if (const std::string kept = read_secret(path); !kept.empty()) {
        password_place_ = short_path(path);
        return logins_of(credentials_in(kept));
      }
    }
    password_place_ = "the password of the cluster state, or of the super user that it is made of";
    zkclient::ConnectString named = zk_;
    return take_login(&named) && !named.digest.empty() ? std::vector{named.digest}
                                                       : std::vector<std::string>();
  }

  Status log_in() {
    if (target_.zk.empty()) {
      return Error{ErrorCode::invalid_argument, "a backup needs the coordinators: pass --zk"};
    }
    SYNOD_TRY_ASSIGN(zk_, zkclient::parse_connect_string(target_.zk));
    zk_.path = zk_.path.empty() ? "/mesos" : zk_.path;
    const std::vector<std::string> logins = candidate_logins();
    for (const std::string& login : logins) {
      login_ = login;
      const auto zxid = write_node(backup_start_node, R"({"format":1})");
      if (zxid || zxid.error().code != ErrorCode::permission_denied) {
        zxid_ = zxid ? *zxid : 0;
        return zxid ? Status() : zxid.error();
      }
    }
    return Error{ErrorCode::permission_denied,
                 logins.empty()
                     ? "the backup is encrypted with the super user's password, which this machine "
                       "does not keep, or only for root: pass --auth digest:super:PASSWORD"
                     : password_place_ + " does not open this cluster's state"};
  }

  // The certificate of the node that created the records opens them with any password.
  Status check_login(ZkConnection& connection) const {
    const auto acl = std::make_shared<std::optional<zkwire::AclList>>();
    connection.client().get_acl(zk_.path + rights::records_path, [acl](const auto& answer) {
      *acl = answer ? answer->first : zkwire::AclList();
    });
    connection.turn_until([&] { return acl->has_value(); }, backup_write_patience);
    std::set<std::string> logins;
    for (const zkwire::Acl& entry : acl->value_or(zkwire::AclList())) {
      if (entry.id.scheme == "digest") {
        logins.insert(entry.id.id);
      }
    }
    if (logins.empty() || logins.contains(coordinator::digest_identity(login_))) {
      return {};
    }
    connection.leave();
    return Error{ErrorCode::permission_denied, "another password protects the cluster state"};
  }

  // Returns the zxid of the write.
  Result<std::int64_t> write_node(const std::string& name, const std::string& data) {
    ZkConnection connection(session_, target_,
                            {backup_write_patience, "digest:" + login_, false, true});
    if (auto error = connection.connect()) {
      return *std::move(error);
    }
    // Not the scheme `auth`: it adds the certificate's name, and any password would then pass.
    const zkwire::AclList only_login = {
        {zkwire::perm::all, {"digest", coordinator::digest_identity(login_)}}};
    SYNOD_TRY(check_login(connection));
    const std::string path = zk_.path + rights::records_path + "/" + name;
    const auto answer = std::make_shared<std::optional<zkclient::Answer<zkwire::Stat>>>();
    connection.client().create(
        path, data, zkclient::CreateMode::persistent, [](const auto&) {}, only_login);
    connection.client().set_data(path, data, -1,
                                 [answer](auto stat) { answer->emplace(std::move(stat)); });
    connection.turn_until([&] { return answer->has_value(); }, backup_write_patience);
    connection.leave();
    if (answer->has_value() && (*answer)->has_value()) {
      return (*answer)->value().mzxid;
    }
    if (!answer->has_value()) {
      return Error{ErrorCode::timed_out, "the coordinators accept no write: they have no quorum"};
    }
    const zkwire::Code code = (*answer)->error().code;
    // A create that was denied shows as a missing node.
    const bool is_denied = code == zkwire::Code::no_auth || code == zkwire::Code::no_node;
    return Error{is_denied ? ErrorCode::permission_denied : ErrorCode::io,
                 path + ": " + zkclient::to_string((*answer)->error())};
  }

  // From this machine's coordinator, else through a master; the leader is asked last.
  Result<NewFile> fetch() {
    std::vector<std::string> sources;
    std::string failures;
    const bool is_named = !flags_.target.zk.empty() || !flags_.target.master.empty();
    const std::string key =
        target_.directory.empty() ? installed_secrets_key : secrets_key_in(target_.directory);
    if (!is_named && read_secrets_key(key)) {
      SYNOD_TRY_ASSIGN(NewFile file, NewFile::create(disk_, path_));
      const json::Value order = json::Value::object({{"login", login_},
                                                     {"path", zk_.path},
                                                     {"zxid", zxid_},
                                                     {"tls", session_.tls().enabled()},
                                                     {"secrets_key", key}});
      const Status local =
          write_local_backup(session_, order, target_.directory,
                             [&file](ByteView bytes) { return file.append(bytes); });
      if (local) {
        return file;
      }
      failures = "\n  this machine: " + local.error().message;
    }
    for (const std::string& master : masters()) {
      SYNOD_TRY_ASSIGN(NewFile file, NewFile::create(disk_, path_));
      const Status remote = download(master, file);
      if (remote) {
        return file;
      }
      failures += "\n  " + master + ": " + remote.error().message;
    }
    return Error{ErrorCode::io,
                 "no machine with a master and a coordinator made the backup" + failures};
  }

  // With access control on, the list of masters needs a login; their usual places do not.
  std::vector<std::string> masters() {
    std::vector<std::string> all = target_.masters;
    for (const ports::HostPort& coordinator :
         all.empty() ? zk_.servers : std::vector<ports::HostPort>()) {
      constexpr std::uint16_t usual_port = 5050;
      all.push_back(ports::to_string(ports::HostPort{coordinator.host, usual_port}));
    }
    const auto view = read_cluster_view(session_, target_);
    if (view) {
      all.clear();
      for (const json::Value& master : view->json["masters"].items()) {
        all.emplace(master["leader"].as_bool() ? all.end() : all.begin(),
                    master["address"].as_string());
      }
    }
    return all;
  }

  Status download(const std::string& master, NewFile& file) {
    SYNOD_TRY_ASSIGN(const ports::HostPort to, ports::parse_host_port(master, 0));
    http::Request request;
    request.method = "POST";
    request.target = backup_route;
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(json::Value::object(
        {{"zxid", zxid_}, {"proof", backup_proof(login_, std::to_string(zxid_))}}));
    http::Response head;
    Status written;
    std::optional<Status> ended;
    http::Client client(session_.lane(), session_.machine().network(), {.tls = session_.tls()});
    const auto call =
        client.stream(to, std::move(request),
                      {.timeout = backup_master_patience,
                       .connect_timeout = Duration::seconds(3),
                       .silence_max = Duration::seconds(60)},
                      {[&](const http::Response& response) { head = response; },
                       [&](ByteView piece) {
                         head.body += head.status == 200 ? ByteView() : piece;
                         written = written && head.status == 200 ? file.append(piece) : written;
                       },
                       [&](const Status& end) {
                         ended = end;
                         session_.machine().stop();
                       }});
    if (session_.interrupted() || !session_.turn() || !ended) {
      return Error{ErrorCode::closed, "interrupted"};
    }
    if (head.status != 200) {
      return Error{ErrorCode::refused, sentence_of(head)};
    }
    return ended->has_value() ? written : *ended;
  }

  void report(const OpenedBackup& backup) const {
    const bool lacks_keys = backup.manifest["lacks_keys"].as_bool();
    if (flags_.target.output == "json") {
      const json::Value result = json::Value::object({{"file", path_},
                                                      {"at_ms", backup.manifest["at"]},
                                                      {"znodes", backup.state.counts().nodes},
                                                      {"lacks_keys", lacks_keys}});
      stdio::println("{}", json::to_string(result));
      return;
    }
    stdio::println(
        " saved    {}, encrypted and verified\n contains {}\n keep     {}, apart from the backup: "
        "nothing else opens it",
        short_path(path_), contents_in_words(backup), password_place_);
    if (backup.manifest["tls"].as_bool() && !backup.manifest["local"].as_bool()) {
      stdio::println(" keep     the CA's directory, for the certificates of new machines");
    }
    stdio::print(
        " lacks    volumes (synod volume backup), managed ensembles, task logs, the audit log and "
        "/etc/synod/synod.conf\n{}",
        lacks_keys ? " lacks    the key of some secrets, which that machine did not have\n" : "");
  }

  Status remove_oldest() {
    if (flags_.keep == 0) {
      return {};
    }
    SYNOD_TRY_ASSIGN(std::vector<std::string> names, disk_.list(directory_));
    const std::size_t size = path_.size() - directory_.size() - 1;
    std::erase_if(names, [size](const std::string& name) {
      return name.size() != size || !name.starts_with(backup_prefix) ||
             !name.ends_with(backup_suffix);
    });
    for (std::size_t i = 0; i + static_cast<std::size_t>(flags_.keep) < names.size(); ++i) {
      if (const std::string old = directory_ + "/" + names[i]; old != path_) {
        SYNOD_TRY(disk_.remove(old));
      }
    }
    return {};
  }

  Session& session_;
  ports::Disk& disk_;
  const Target& target_;
  const ClusterFlags& flags_;
  std::string path_;
  std::string directory_;  // empty: FILE names the file itself
  zkclient::ConnectString zk_;
  std::string login_;
  std::string password_place_;
  std::int64_t zxid_ = 0;
};

// A master that was named knows the coordinators.
Result<Target> target_with_coordinators(Session& session, const TargetOptions& options) {
  SYNOD_TRY_ASSIGN(Target target, find_target(session, options));
  if (!target.zk.empty()) {
    return target;
  }
  if (session.tls().enabled() && session.tls().certificate_path.empty()) {
    return Error{ErrorCode::unreachable,
                 "the coordinators need a user certificate: pass --tls backup.pem. To create it, "
                 "on the first node: synod tls client backup --dir /etc/synod/ca"};
  }
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session, target));
  std::string servers;
  for (const json::Value& one : view.json["coordinators"].items()) {
    servers += (servers.empty() ? "" : ",") + std::string(one["address"].as_string());
  }
  TargetOptions named = options;
  named.master.clear();
  named.zk = "zk://" + servers + "/mesos" + (target.tls.empty() ? "" : "?tls=" + target.tls);
  return servers.empty() ? Result<Target>(target) : find_target(session, named);
}

int back_up_cluster(const ClusterFlags& flags) {
  if (const std::string order = backup_variable(backup_order_variable); !order.empty()) {
    return serve_backup_order(order);
  }
  if (flags.file == "-") {
    return fail("cluster",
                {ErrorCode::invalid_argument, "FILE must be a file: it is read back to verify it"});
  }
  Session session(LogLevel::error, machine::Others::nothing);
  const auto target = target_with_coordinators(session, flags.target);
  const Status done = target ? ClusterBackup(session, *target, flags).run() : target.error();
  return done ? exit_success : fail("cluster", done.error());
}

}  // namespace

std::string credentials_in(const std::string& text) {
  const std::string saved = to_utf8(text);
  std::string_view given = text::trim(saved);
  if (given.starts_with("zk://")) {
    return zkclient::parse_connect_string(std::string(given)).value_or({}).digest;
  }
  constexpr std::string_view scheme = "digest:";
  given.remove_prefix(given.starts_with(scheme) ? scheme.size() : 0);
  return (!given.contains(':') ? "super:" : "") + std::string(given);
}

std::vector<std::string> logins_of(const std::string& credentials) {
  return {registry_login(credentials), credentials};
}

Result<OpenedBackup> open_backup(ports::Disk& disk, const std::string& path,
                                 const std::string& login) {
  SYNOD_TRY_ASSIGN(const auto file, disk.open(path, ports::OpenMode::read));
  json::Value manifest;
  znode::Loader loader{znode::State::Options{}};
  BackupDecoder decoder(backup_key_of(login), [&](ByteView record) -> Status {
    if (!manifest.is_null()) {
      return loader.feed(record);
    }
    SYNOD_TRY_ASSIGN(manifest, json::parse(record));
    return {};
  });
  for (std::uint64_t at = 0;; at += backup_slice_size) {
    SYNOD_TRY_ASSIGN(const Bytes piece, file->read_at(at, backup_slice_size));
    if (piece.empty()) {
      break;
    }
    SYNOD_TRY(decoder.feed(piece));
  }
  SYNOD_TRY(decoder.finish());
  SYNOD_TRY_ASSIGN(znode::State state, loader.finish());
  return OpenedBackup{std::move(manifest), std::move(state)};
}

std::string contents_in_words(const OpenedBackup& backup) {
  const StoredCluster stored =
      stored_cluster(backup.state, std::string(backup.manifest["path"].as_string()));
  const auto count = [](std::uint64_t number, const char* noun) {
    return fmt::format("{} {}{}", number, noun, number == 1 ? "" : "s");
  };
  return fmt::format("{}, {}, {}, {}, {} with their key, and all {}, as of {}",
                     count(stored.apps, "app"), count(stored.jobs, "job"),
                     count(stored.users, "user"), count(stored.tokens, "token"),
                     count(stored.secrets, "secret"), count(backup.state.counts().nodes, "znode"),
                     text::utc_seconds(WallTime{backup.manifest["at"].as_int()}));
}

int cluster_main(const std::vector<std::string>& arguments) {
  if (!arguments.empty() && arguments.front() == "self-test") {
    return self_test_main({arguments.begin() + 1, arguments.end()});
  }
  ClusterFlags given;
  std::vector<std::string> words;
  Flags flags("cluster");
  add_target_flags(flags, &given.target);
  flags.rest("VERB", &words, "");
  flags.text("auth=CREDENTIALS", &given.auth,
             "digest:super:PASSWORD, or file:///PATH of a file with it; it encrypts the backup");
  flags.number("keep", &given.keep,
               "backup: if FILE is a directory, keep only this many backups in it");
  flags.text("ip=ADDRESS", &given.ip,
             "restore, recover: this machine's address, if it has several or a new one");
  flags.number("base-port", &given.base_port,
               "restore: as for `synod up`, if that made the cluster");
  flags.toggle("yes", &given.yes, "restore, recover: proceed; without it, only print the plan");
  flags.text("backup=ID", &given.backup,
             "restore: take lost volumes from this scheduled backup, and not from the newest");
  flags.text("time=TIME", &given.time,
             "restore: likewise, from the last one up to this time in UTC");
  UpgradeFlags upgrade;
  add_upgrade_flags(flags, &upgrade);
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (const auto exit = upgrade_cluster(flags, words, given.target, upgrade)) {
    return *exit;
  }
  given.file = words.back();
  const bool backs_up = words.front() == "backup";
  const bool recovers = words.front() == "recover";
  for (const char* flag : backs_up   ? std::vector{"ip", "base-port", "yes", "backup", "time"}
                          : recovers ? std::vector{"base-port", "auth", "keep", "zk", "master",
                                                   "output", "backup", "time"}
                                     : std::vector{"keep", "zk", "master", "tls", "output"}) {
    if (flags.given().contains(flag)) {
      return fail("cluster", {ErrorCode::invalid_argument,
                              fmt::format("--{} does not apply to {}", flag, words.front())});
    }
  }
  if (const std::size_t end = given.file.find("://");
      end != std::string::npos && ::access(given.file.substr(0, end + 1).c_str(), F_OK) != 0) {
    return fail("cluster", {ErrorCode::unsupported,
                            "URLs are not supported: name a local file, and copy that"});
  }
  if (given.keep < 0) {
    return fail("cluster", {ErrorCode::invalid_argument, "--keep must be positive"});
  }
  return backs_up   ? back_up_cluster(given)
         : recovers ? recover_cluster(given)
                    : restore_cluster(given);
}

}  // namespace synod::cli
