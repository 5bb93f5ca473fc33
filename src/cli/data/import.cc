// `synod import`: the dataDir of an Apache ZooKeeper, or a snapshot of etcd, becomes the dataDir of
// a coordinator, or of several.
#include <fmt/format.h>

#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "cli/data/data_owner.h"
#include "cli/data/moved_in.h"
#include "cli/data/recover.h"
#include "coordination/etcdwire/snapshot_file.h"
#include "coordination/mirror/data_files.h"
#include "platform/ports/entropy.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

struct ImportFlags {
  std::string from;
  std::string logs;
  std::string etcd;
  std::string to;
  std::string members;
  std::int64_t id = 0;
  std::int64_t bump_revision = 0;
  bool anyway = false;
};

Result<int> import_etcd(machine::Machine& machine, const ImportFlags& flags,
                        const NewDirectories& directories) {
  constexpr std::size_t snapshot_size_max = std::size_t{16} << 30;
  SYNOD_TRY_ASSIGN(const Bytes file,
                   ports::read_file(machine.disk(), flags.etcd, snapshot_size_max));
  ByteWriter token_key;
  for (int i = 0; i < 4; ++i) {
    token_key.u64(machine.main_lane().entropy().next());
  }
  std::vector<std::string> warnings;
  auto keys = etcdwire::read_snapshot(file, token_key.bytes(), &warnings);
  if (!keys) {
    return with_context(flags.etcd, keys.error());
  }
  for (const std::string& warning : warnings) {
    stdio::println(stderr, "warning: {}", warning);
  }
  if (flags.bump_revision > 0) {
    (*keys)->skip_revisions(flags.bump_revision);
  }
  coordinator::Replayed replayed;
  replayed.state.exchange_keys(std::move(keys).value());
  SYNOD_TRY(make_directories(machine, directories, replayed,
                             found_members(machine, directories.members)));
  const keyspace::Store& store = *replayed.state.keys();
  stdio::println(
      "{} is the dataDir of server {}: {} keys ({} bytes of synod.etcd.quota) "
      "and {} leases at revision {}; authentication is {}.",
      flags.to, directories.self.value(), store.history().index().live(), store.size_bytes(),
      store.leases().size(), store.history().revision(),
      store.users().enabled() ? "enabled" : "disabled");
  return exit_success;
}

Result<int> import_data(machine::Machine& machine, const ImportFlags& flags) {
  ports::Disk& disk = machine.disk();
  NewDirectories directories;
  directories.to = flags.to;
  SYNOD_TRY_ASSIGN(directories.self,
                   own_id(disk, flags.id, flags.etcd.empty() ? flags.from : flags.to));
  SYNOD_TRY_ASSIGN(directories.members, parse_members(flags.members, directories.self));
  SYNOD_TRY(check_free(disk, directories));
  if (!flags.etcd.empty()) {
    return import_etcd(machine, flags, directories);
  }
  SYNOD_TRY_ASSIGN(const std::string snapshots, mirror::versioned(disk, flags.from));
  SYNOD_TRY_ASSIGN(const std::string logs,
                   mirror::versioned(disk, flags.logs.empty() ? flags.from : flags.logs));
  SYNOD_TRY_ASSIGN(zkdata::DataTree tree,
                   mirror::read_data(
                       disk, snapshots, logs,
                       [](const std::string& note) { stdio::println(stderr, "{}", note); },
                       flags.anyway ? mirror::Lacking::passed_over : mirror::Lacking::refused));
  const bool compared = tree.agrees();
  coordinator::Replayed replayed;
  SYNOD_TRY_ASSIGN(replayed.state, tree.state(!flags.anyway));
  SYNOD_TRY(make_directories(machine, directories, replayed,
                             found_members(machine, directories.members)));
  stdio::println(
      "{} is the dataDir of server {}: {} znodes and {} sessions as of zxid {}{}. zxids "
      "continue, and clients that reconnect in time keep their sessions.",
      flags.to, directories.self.value(), replayed.state.counts().nodes,
      replayed.state.sessions().size(), zxid_text(replayed.state.last_zxid()),
      compared ? ", matching ZooKeeper's digest" : "");
  return exit_success;
}

}  // namespace

int import_main(const std::vector<std::string>& arguments) {
  ImportFlags options;
  Flags flags("import");
  flags.text("from=DIR", &options.from, "the dataDir of a stopped ZooKeeper");
  flags.text("logs=DIR", &options.logs, "its dataLogDir, if that differs");
  flags.text("etcd=FILE", &options.etcd, "instead of --from: a file of etcdctl snapshot save");
  flags.number(
      "bump-revision", &options.bump_revision,
      "with --etcd: raise the revision by this much, so that clients discard their caches");
  flags.text("to=DIR", &options.to, "the coordinator dataDir to create");
  flags.number("id", &options.id, "the server ID (default: from myid)");
  flags.text("members=ID,...", &options.members,
             "server IDs of the new ensemble, such as 1,2,3; the others get DIR.member-N (default: "
             "this server only)");
  flags.toggle("anyway", &options.anyway,
               "import even if a snapshot is missing or the digest does not match; data that the "
               "files lack is lost");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (!options.etcd.empty() && (!options.from.empty() || !options.logs.empty() || options.anyway)) {
    stdio::println(stderr, "synod import: --etcd cannot be used with --from, --logs or --anyway");
    return exit_usage;
  }
  if (options.bump_revision < 0 ||
      options.bump_revision > (options.etcd.empty() ? 0 : std::int64_t{1} << 48)) {
    stdio::println(stderr, "synod import: --bump-revision needs --etcd, and must be 0 to 2^48");
    return exit_usage;
  }
  if ((options.from.empty() && options.etcd.empty()) || options.to.empty()) {
    stdio::println(stderr, "synod import: --from=DIR (or --etcd=FILE) and --to=DIR are required");
    return exit_usage;
  }
  machine::Machine machine(
      {.log_path = "", .log_level = LogLevel::error, .others = machine::Others::nothing});
  const Result<int> done = leave_to_owner({options.to}, import_data(machine, options));
  if (!done) {
    const bool has_way_out =
        !options.anyway && options.etcd.empty() &&
        (done.error().code == ErrorCode::corrupt || done.error().code == ErrorCode::not_found);
    stdio::println(stderr, "synod import: {}{}", done.error().message,
                   has_way_out ? ". --anyway imports what is readable and loses the rest" : "");
    return done.error().code == ErrorCode::invalid_argument ? exit_usage : exit_failed;
  }
  return *done;
}

}  // namespace synod::cli
