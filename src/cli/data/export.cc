// `synod export`: what a coordinator or a backup holds becomes the dataDir of an Apache ZooKeeper.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>

#include "cli/data/archive.h"
#include "cli/data/data_owner.h"
#include "cli/data/recover.h"
#include "coordination/coordinator/journal/offline.h"
#include "coordination/zkdata/data_tree.h"
#include "coordination/zkdata/snapshot_writer.h"
#include "coordination/znode/node.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

constexpr char versions[] = "/version-2";

struct ExportFlags {
  std::string from;
  std::string logs;
  std::string to;
};

// As of its end. A server that runs would go on behind it.
Result<coordinator::Replayed> read_stopped(ports::Disk& disk, const ExportFlags& flags) {
  const coordinator::DataPlace place{(flags.logs.empty() ? flags.from : flags.logs) + "/log",
                                     flags.from + "/snapshots"};
  SYNOD_TRY_ASSIGN(const bool there, disk.exists(place.log));
  if (!there) {
    return Error{ErrorCode::invalid_argument,
                 place.log +
                     " is missing: --from takes the dataDir of a coordinator (with --logs its "
                     "dataLogDir, if that differs) or a backup"};
  }
  const auto lock = disk.lock(place.log);
  if (!lock && lock.error().code == ErrorCode::busy) {
    return Error{ErrorCode::busy, "a coordinator uses " + flags.from +
                                      ": stop it, or export a backup made by `synod backup`"};
  }
  return coordinator::replay(disk, place, {});
}

Result<coordinator::Replayed> read_backup(ports::Disk& disk, const ExportFlags& flags,
                                          const ArchiveManifest& manifest) {
  coordinator::ReplayLimit limit;
  limit.slot = manifest.slot;
  limit.chosen = manifest.gaps;
  SYNOD_TRY_ASSIGN(coordinator::Replayed replayed,
                   coordinator::replay(disk, place_of_archive(flags.from), limit));
  if (replayed.state.digest() != manifest.digest) {
    return Error{ErrorCode::corrupt, "the backup is corrupt: digest mismatch"};
  }
  return replayed;
}

Status write_file(ports::Disk& disk, const std::string& directory, const znode::State& state) {
  SYNOD_TRY(disk.make_directories(directory));
  const std::string path = directory + "/" + zkdata::snapshot_name(state.last_zxid());
  const std::string unfinished = directory + "/unfinished";
  SYNOD_TRY_ASSIGN(const auto file, disk.open(unfinished, ports::OpenMode::create));
  SYNOD_TRY(file->truncate(0));
  std::uint64_t size = 0;
  SYNOD_TRY(zkdata::write_snapshot(state, [&](ByteView piece) {
    return file->write_at(std::exchange(size, size + piece.size()), piece);
  }));
  SYNOD_TRY(file->flush());
  SYNOD_TRY(disk.rename(unfinished, path));
  return disk.sync_directory(directory);
}

void say_what_it_is(const ExportFlags& flags, const znode::State& state) {
  const auto goes_on = [](const auto& session) {
    return session.second.password == zkdata::password_of(session.first.value());
  };
  const auto& sessions = state.sessions();
  const auto kept = std::count_if(sessions.begin(), sessions.end(), goes_on);
  stdio::println(
      "{}{} holds {} znodes as of zxid {}. Copy it into the dataDir of every server of the "
      "ensemble before any of them starts: a server without it could become the leader and "
      "replicate its empty tree.",
      flags.to, versions, state.counts().nodes, zxid_text(state.last_zxid()));
  stdio::println(
      "{} of {} sessions are preserved, those that ZooKeeper created; the others expire, and "
      "their ephemeral nodes are deleted when they time out.",
      kept, sessions.size());
  const auto& expiring = state.expiring();
  if (std::any_of(expiring.begin(), expiring.end(), [&state](const std::string& path) {
        return znode::ttl_of_owner(state.tree().find(path)->owner) >= 0;
      })) {
    stdio::println(
        "There are TTL nodes: start ZooKeeper with -Dzookeeper.extendedTypesEnabled=true, or it "
        "deletes them.");
  }
}

Result<int> export_data(const ExportFlags& flags) {
  machine::Machine machine(
      {.log_path = "", .log_level = LogLevel::error, .others = machine::Others::nothing});
  ports::Disk& disk = machine.disk();
  const std::string directory = flags.to + versions;
  SYNOD_TRY_ASSIGN(const bool taken, disk.exists(directory));
  if (taken) {
    return Error{
        ErrorCode::already_exists,
        directory + " already exists: ZooKeeper would mix its contents with the new snapshot"};
  }
  SYNOD_TRY_ASSIGN(const auto manifest, read_manifest(disk, flags.from));
  SYNOD_TRY_ASSIGN(const coordinator::Replayed replayed, manifest.has_value()
                                                             ? read_backup(disk, flags, *manifest)
                                                             : read_stopped(disk, flags));
  if (replayed.missing != Slot()) {
    return Error{ErrorCode::corrupt,
                 fmt::format("slot {} cannot be read there: export another server's dataDir",
                             replayed.missing.value())};
  }
  SYNOD_TRY(write_file(disk, directory, replayed.state));
  say_what_it_is(flags, replayed.state);
  if (replayed.state.keys() != nullptr) {
    stdio::println(
        stderr,
        "synod export: the keys of etcd's API are not exported; save them with etcdctl snapshot "
        "save");
  }
  return exit_success;
}

}  // namespace

int export_main(const std::vector<std::string>& arguments) {
  ExportFlags options;
  Flags flags("export");
  flags.text("from=DIR", &options.from, "the dataDir of a stopped coordinator, or a backup");
  flags.text("logs=DIR", &options.logs, "its dataLogDir, if that differs");
  flags.text("to=DIR", &options.to, "ZooKeeper's dataDir; it must not contain version-2");
  flags.footer("ZooKeeper 3.8 to 3.10 load it.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (options.from.empty() || options.to.empty()) {
    stdio::println(stderr, "synod export: --from=DIR and --to=DIR are required");
    return exit_usage;
  }
  const Result<int> done = leave_to_owner({options.to}, export_data(options));
  if (!done) {
    stdio::println(stderr, "synod export: {}", done.error().message);
    return done.error().code == ErrorCode::invalid_argument ? exit_usage : exit_failed;
  }
  return *done;
}

}  // namespace synod::cli
