// `synod backup` gathers what one server of a live ensemble has on its disk, and verifies it;
// `synod restore` makes directories for a new ensemble from it, as of any moment that it covers.
#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <charconv>
#include <cstdio>
#include <ctime>
#include <optional>
#include <string>
#include <vector>

#include "cli/cluster/stored_cluster.h"
#include "cli/data/archive.h"
#include "cli/data/data_owner.h"
#include "cli/data/etcd_position.h"
#include "cli/data/recover.h"
#include "coordination/coordinator/config/tls_keys.h"
#include "coordination/storage/snapshot_file.h"
#include "platform/base/text/utc.h"
#include "platform/machine/posix/descriptor.h"
#include "platform/ports/entropy.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/zoo_config_file.h"
#include "server/node/node_file.h"
#include "server/session/session.h"
#include "server/session/word.h"

namespace synod::cli {
namespace {

constexpr Duration word_timeout = Duration::seconds(5);
constexpr int copies_max = 20;
constexpr Duration copy_pause = Duration::millis(200);

// "0x1000000a7" or "1000000a7".
Result<Zxid> parse_zxid(std::string text) {
  if (text.starts_with("0x")) {
    text = text.substr(2);
  }
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, 16);
  if (error != std::errc() || end != text.data() + text.size()) {
    return Error{ErrorCode::invalid_argument, "--zxid: hexadecimal, as in 0x1000000a7"};
  }
  return Zxid(static_cast<std::int64_t>(number));
}

// A server that serves only TLS is shown its own certificate. `password` is an empty file.
Status show_own_certificate(Session& session, const ports::Tls& own,
                            const machine::Descriptor& password) {
  const std::string& word = own.certificate_password.text;
  if (::write(password.get(), word.data(), word.size()) != static_cast<ssize_t>(word.size())) {
    return Error{ErrorCode::io, "the key store's password cannot be passed on"};
  }
  const std::string& named = own.certificate_password.path;
  session.reach_coordinators_as(fmt::format(
      "zk://localhost:2181?tls={}&ca=*&any_host=true&tls_password={}", own.certificate_path,
      named.empty() ? fmt::format("/proc/self/fd/{}", password.get()) : named));
  return {};
}

// What the server that runs has applied, so that it was chosen; nothing if none answers.
Result<std::optional<Zxid>> ask_applied(Session& session, const coordinator::ZooConfig& config) {
  const bool by_tls = !config.client_port.has_value();
  ports::HostPort at{by_tls ? config.secure_client_port_address : config.client_port_address,
                     (by_tls ? config.secure_client_port : config.client_port).value_or(0)};
  at.host = at.host == "0.0.0.0" || at.host == "::" ? "127.0.0.1" : at.host;
  const machine::Descriptor password(::memfd_create("password", MFD_CLOEXEC));
  if (by_tls) {
    SYNOD_TRY(show_own_certificate(session, coordinator::client_tls_of(config), password));
  }
  const auto answer = ask_word(session, at, "mntr", word_timeout);
  if (!answer) {
    return std::optional<Zxid>{};
  }
  const auto lines = lines_of_mntr(*answer);
  const auto line = lines.find("zk_last_zxid");
  if (line == lines.end()) {
    return Error{
        ErrorCode::unsupported,
        "the server does not report its last zxid: 4lw.commands.whitelist must allow mntr"};
  }
  SYNOD_TRY_ASSIGN(const Zxid zxid, parse_zxid(line->second));
  return std::optional<Zxid>(zxid);
}

// How far a backup must reach. Neither: the server is stopped, and all of its log counts, because
// a write is acknowledged before the log notes it as committed.
struct BackupEnd {
  std::optional<Zxid> zxid;
  std::optional<Slot> slot;
};

Result<BackupEnd> ask_backup_end(Session& session, const coordinator::ZooConfig& config) {
  BackupEnd end;
  if (config.client_port.has_value() || config.secure_client_port.has_value()) {
    SYNOD_TRY_ASSIGN(end.zxid, ask_applied(session, config));
  } else if (config.etcd.port.has_value()) {
    SYNOD_TRY_ASSIGN(end.slot, ask_etcd_position(session, config.etcd));
  }
  if (end.zxid.has_value() || end.slot.has_value()) {
    return end;
  }
  const auto lock = session.machine().disk().lock(config.data_log_dir + "/log");
  if (!lock && lock.error().code == ErrorCode::busy) {
    return Error{ErrorCode::unreachable,
                 "the server runs, but does not answer at its client port, so acknowledged writes "
                 "could be missing. Try again, or stop it to back up what it has"};
  }
  return end;
}

// "4 znodes, 5 keys at revision 6"
std::string contents_in_words(const znode::State& state) {
  const auto keys = state.key_counts();
  return fmt::format("{} znodes", state.counts().nodes) +
         (keys ? fmt::format(", {} keys at revision {}", keys->keys, keys->revision) : "");
}

// Copies until the copy reaches that far: what was applied a moment ago may not be written yet.
Result<coordinator::Replayed> gather(Session& session, const coordinator::DataPlace& from,
                                     const std::string& archive, const BackupEnd& end,
                                     const std::optional<ArchiveManifest>& before, Copied& copied) {
  ports::Disk& disk = session.machine().disk();
  for (int attempt = 1;; ++attempt) {
    const bool last_attempt = attempt >= copies_max;
    Result<Copied> done = copy_into_archive(disk, from, archive, before);
    if (!done && (done.error().code != ErrorCode::not_found || last_attempt)) {
      return done.error();
    }
    if (done) {
      copied = std::move(done).value();
      coordinator::ReplayLimit limit;
      limit.reached = end.zxid;
      limit.slot = end.slot;
      SYNOD_TRY_ASSIGN(auto replayed, coordinator::replay(disk, place_of_archive(archive), limit));
      if (before.has_value() && before->cluster != replayed.cluster) {
        return Error{ErrorCode::invalid_argument, archive + " is the backup of another ensemble"};
      }
      if (replayed.state.last_zxid() >= end.zxid.value_or(Zxid()) &&
          replayed.slot >= end.slot.value_or(Slot())) {
        return replayed;
      }
      if (last_attempt) {
        return Error{ErrorCode::corrupt,
                     fmt::format("the copy ends at zxid {}, the server is at {}",
                                 zxid_text(replayed.state.last_zxid()),
                                 end.zxid ? zxid_text(*end.zxid)
                                          : fmt::format("slot {}", end.slot->value()))};
      }
    }
    if (!session.wait(copy_pause)) {
      return Error{ErrorCode::closed, "interrupted"};
    }
  }
}

Result<int> back_up(Session& session, const std::string& config_path, const std::string& archive) {
  SYNOD_TRY_ASSIGN(const coordinator::ZooConfig config,
                   read_zoo_config(session.machine().disk(), config_path));
  SYNOD_TRY_ASSIGN(const BackupEnd end, ask_backup_end(session, config));
  SYNOD_TRY_ASSIGN(const auto before, read_manifest(session.machine().disk(), archive));
  Copied copied;
  SYNOD_TRY_ASSIGN(coordinator::Replayed replayed,
                   gather(session, {config.data_log_dir + "/log", config.data_dir + "/snapshots"},
                          archive, end, before, copied));
  ArchiveManifest manifest;
  manifest.open = copied.open;
  if (before.has_value()) {
    manifest.gaps = before->gaps;
  }
  if (copied.gap) {
    manifest.gaps.push_back(before->slot);
  }
  manifest.cluster = replayed.cluster;
  manifest.node = replayed.node;
  manifest.slot = replayed.slot;
  manifest.zxid = replayed.state.last_zxid();
  manifest.time = replayed.time;
  manifest.digest = replayed.state.digest();
  SYNOD_TRY(write_manifest(session.machine().disk(), archive, manifest));
  stdio::println("{}: through zxid {} (slot {}), {}, replayed and verified{}", archive,
                 zxid_text(manifest.zxid), manifest.slot.value(), contents_in_words(replayed.state),
                 end.zxid || end.slot
                     ? ""
                     : "; the server is not running: this is its whole log, without "
                       "what other servers have written since");
  if (copied.gap) {
    stdio::println(stderr,
                   "synod backup: gap after zxid {}: more was written since then than the "
                   "server retains for backups, so points in that range cannot be "
                   "restored. Back up more often, or raise synod.backupLog in {}",
                   zxid_text(before->zxid), config_path);
  }
  return exit_success;
}

struct RestoreFlags {
  std::string from;
  std::string to;
  std::string zxid;
  std::string time;
  std::string members;
  std::int64_t id = 0;
};

// "2026-11-22T21:05:00Z".
Result<WallTime> parse_time(const std::string& text) {
  const auto time = text::parse_utc(text);
  if (!time) {
    return Error{ErrorCode::invalid_argument, "--time: UTC, as in 2026-11-22T21:05:00Z"};
  }
  // All of that second.
  return WallTime{time->millis / 1000 * 1000 + 999};
}

Result<coordinator::ReplayLimit> limit_of(const RestoreFlags& flags,
                                          const ArchiveManifest& manifest) {
  coordinator::ReplayLimit limit;
  limit.slot = manifest.slot;
  limit.chosen = manifest.gaps;
  if (!flags.zxid.empty()) {
    SYNOD_TRY_ASSIGN(limit.zxid, parse_zxid(flags.zxid));
    if (*limit.zxid > manifest.zxid) {
      return Error{ErrorCode::invalid_argument,
                   "the backup ends at zxid " + zxid_text(manifest.zxid)};
    }
  }
  if (!flags.time.empty()) {
    SYNOD_TRY_ASSIGN(limit.time, parse_time(flags.time));
  }
  return limit;
}

// The first moment behind the slot that the backup has, in words; nothing if it has none.
std::string say_next_moment(ports::Disk& disk, const std::string& archive, Slot behind) {
  const coordinator::DataPlace place = place_of_archive(archive);
  const auto names = disk.list(place.snapshots);
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    const std::optional<Slot> slot = storage::snapshot_slot(name);
    if (!slot.has_value() || *slot < behind) {
      continue;
    }
    coordinator::ReplayLimit limit;
    limit.slot = slot;
    const auto next = coordinator::replay(disk, place, limit);
    if (next && next->slot == *slot) {
      return "; it is complete from zxid " + zxid_text(next->state.last_zxid()) + " on";
    }
  }
  return "";
}

// Why the replay ended before what was asked for.
Error missing_error(ports::Disk& disk, const std::string& archive,
                    const coordinator::Replayed& replayed) {
  if (replayed.missing_through == Slot()) {
    return Error{ErrorCode::corrupt, fmt::format("the backup is corrupt: slot {} cannot be read",
                                                 replayed.missing.value())};
  }
  return Error{
      ErrorCode::not_found,
      fmt::format(
          "the backup has a gap at that point: more was written between two backups than the "
          "server retained (synod.backupLog). The last restorable point before it is zxid {}{}",
          zxid_text(replayed.state.last_zxid()),
          say_next_moment(disk, archive, replayed.missing_through))};
}

void print_cluster_needs(const znode::State& state) {
  const StoredCluster stored = stored_cluster(state, "/mesos");
  if (stored.has_masters && !stored.logins.empty()) {
    stdio::println(
        "It holds the state of a Synod cluster, whose masters need their old password{}. If `synod "
        "join` made that cluster: synod join --first ADDRESS --auth digest:super:OLD_PASSWORD",
        stored.secrets == 0 ? "" : " and the old secrets key");
  }
}

Result<int> restore(machine::Machine& machine, const RestoreFlags& flags) {
  ports::Disk& disk = machine.disk();
  SYNOD_TRY_ASSIGN(const auto manifest, read_manifest(disk, flags.from));
  if (!manifest.has_value()) {
    return Error{ErrorCode::not_found, flags.from + " is not a backup: it has no backup.json"};
  }
  SYNOD_TRY_ASSIGN(const coordinator::ReplayLimit limit, limit_of(flags, *manifest));
  const coordinator::DataPlace to{flags.to + "/log", flags.to + "/snapshots"};
  for (const std::string& path : {to.log, to.snapshots}) {
    SYNOD_TRY_ASSIGN(const bool taken, disk.exists(path));
    if (taken) {
      return Error{ErrorCode::already_exists,
                   path + " already exists: restore only creates new directories"};
    }
  }
  const bool whole = flags.zxid.empty() && flags.time.empty();
  auto found = coordinator::replay(disk, place_of_archive(flags.from), limit);
  if (!found && found.error().code == ErrorCode::not_found && !whole) {
    return Error{ErrorCode::not_found, "the backup does not go back that far" +
                                           say_next_moment(disk, flags.from, Slot())};
  }
  SYNOD_TRY_ASSIGN(auto replayed, std::move(found));
  if (replayed.missing != Slot() && (whole || replayed.missing <= limit.slot.value_or(Slot()))) {
    return missing_error(disk, flags.from, replayed);
  }
  if (whole && replayed.state.digest() != manifest->digest) {
    return Error{ErrorCode::corrupt, "the backup is corrupt: digest mismatch"};
  }
  if (limit.time && *limit.time > manifest->time) {
    stdio::println(
        stderr,
        "warning: --time is after the last write that this backup has ({}). If there were "
        "later ones, they are missing.",
        time_text(manifest->time));
  }
  const std::string as_of = zxid_text(replayed.state.last_zxid());
  const NodeId self = flags.id == 0 ? manifest->node : NodeId(static_cast<std::uint32_t>(flags.id));
  SYNOD_TRY_ASSIGN(const std::vector<NodeId> members, parse_members(flags.members, self));
  SYNOD_TRY_ASSIGN(const bool is_suspended,
                   suspend_credentials(replayed.state, "/mesos", machine.main_lane().wall()));
  coordinator::Refounding founding = found_anew(machine, replayed, members);
  founding.node = self;
  SYNOD_TRY(write_other_members(machine, flags.to, replayed, founding, self, ""));
  for (const NodeId member : members) {
    if (member != self) {
      say_where_to_move(fmt::format("{}.member-{}", flags.to, member.value()));
    }
  }
  SYNOD_TRY(coordinator::write_founded(disk, to, replayed, founding,
                                       machine.main_lane().entropy().next()));
  SYNOD_TRY(
      ports::write_file_atomically(disk, flags.to + "/myid", fmt::format("{}\n", self.value())));
  stdio::println(
      "{} is the dataDir of server {}: the state as of zxid {} ({}), {}. It is a new "
      "cluster; all sessions are closed, and the next zxid is above {}.",
      flags.to, self.value(), as_of, time_text(whole ? manifest->time : replayed.time),
      contents_in_words(replayed.state), zxid_text(replayed.state.last_zxid()));
  print_cluster_needs(replayed.state);
  if (is_suspended) {
    stdio::println(
        "The backup lacks later revocations, so no user's credential counts yet. Repeat those "
        "as root beside a master, with --master SOCKET, and then run: synod acl confirm --master "
        "SOCKET\nA joined node's socket is {}.",
        NodePaths("").master_socket);
  }
  return exit_success;
}

int say_outcome(const char* command, const Result<int>& done) {
  if (!done) {
    stdio::println(stderr, "synod {}: {}", command, done.error().message);
    return done.error().code == ErrorCode::invalid_argument ? exit_usage : exit_failed;
  }
  return *done;
}

// Most who type `synod backup NAME` or `synod restore NAME` do not mean a coordinator.
std::optional<int> redirect_name(const std::string& verb,
                                 const std::vector<std::string>& arguments) {
  if (arguments.empty() || arguments.front().starts_with('-')) {
    return std::nullopt;
  }
  const std::string& name = arguments.front();
  const bool is_file = name.ends_with(".tar") || name.ends_with(".backup");
  const bool has_file = arguments.size() > 1 && !arguments[1].starts_with('-');
  const std::string app = is_file ? "APP" : name;
  const std::string file = is_file ? name : has_file ? arguments[1] : "FILE";
  const std::string scheduled = verb == "backup" ? "now" : "restore " + app;
  return fail(verb, {ErrorCode::invalid_argument,
                     fmt::format("this command is for the data of one coordinator. Use:\n"
                                 "  synod volume {0} {1} {2}   (an app's volumes, and a file)\n"
                                 "  synod backups {3}   (the repository of scheduled backups)\n"
                                 "  synod cluster {0} {2}   (apps, users and secrets)",
                                 verb, app, file, scheduled)});
}

}  // namespace

int backup_main(const std::vector<std::string>& arguments) {
  if (const auto exit = redirect_name("backup", arguments)) {
    return *exit;
  }
  std::string config;
  std::string to;
  Flags flags("backup");
  flags.text("config=FILE", &config, "the zoo.cfg of the server on this machine");
  flags.text("to=DIR", &to, "the backup directory; later backups to it are incremental");
  flags.footer("Every backup is verified by reading it back and replaying it.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (config.empty() || to.empty()) {
    stdio::println(stderr, "synod backup: --config=ZOO_CFG and --to=DIR are required");
    return exit_usage;
  }
  Session session(LogLevel::error, machine::Others::nothing);
  return say_outcome("backup", back_up(session, config, to));
}

int restore_main(const std::vector<std::string>& arguments) {
  if (const auto exit = redirect_name("restore", arguments)) {
    return *exit;
  }
  RestoreFlags options;
  Flags flags("restore");
  flags.text("from=DIR", &options.from, "the backup directory");
  flags.text("to=DIR", &options.to, "the dataDir to create");
  flags.text("zxid=ZXID", &options.zxid,
             "restore the state just after this zxid (default: the latest)");
  flags.text("time=TIME", &options.time,
             "restore the state at the end of this second, such as 2026-11-22T21:05:00Z");
  flags.number("id", &options.id, "the server ID (default: that of the backed-up server)");
  flags.text("members=ID,...", &options.members,
             "server IDs of the new ensemble, such as 1,2,3; the others get DIR.member-N (default: "
             "this server only)");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (options.from.empty() || options.to.empty()) {
    stdio::println(stderr, "synod restore: --from=DIR and --to=DIR are required");
    return exit_usage;
  }
  machine::Machine machine(
      {.log_path = "", .log_level = LogLevel::error, .others = machine::Others::nothing});
  return say_outcome("restore", leave_to_owner({options.to}, restore(machine, options)));
}

}  // namespace synod::cli
