#include "cli/data/recover.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <ctime>
#include <memory>
#include <string_view>
#include <utility>

#include "cli/cluster/stored_cluster.h"
#include "coordination/coordinator/journal/owner.h"
#include "coordination/keyspace/store.h"
#include "platform/base/text/utc.h"
#include "platform/ports/entropy.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

constexpr std::uint32_t member_max = 255;
constexpr std::string_view recovering = ".recovering";
constexpr std::string_view member_mark = ".member-";

std::string parent_of(const std::string& path) {
  const std::size_t slash = path.find_last_of('/');
  return slash == std::string::npos ? "." : slash == 0 ? "/" : path.substr(0, slash);
}

std::string waiting(const std::string& path) { return path + std::string(recovering); }

// The directories of other members that are not yet under their names, without the suffix.
Result<std::vector<std::string>> waiting_members(ports::Disk& disk, const std::string& directory) {
  const std::string begin = directory + std::string(member_mark);
  std::vector<std::string> found;
  SYNOD_TRY_ASSIGN(const std::vector<std::string> names, disk.list(parent_of(directory)));
  for (const std::string& name : names) {
    std::string path = parent_of(directory) + "/" + name;
    if (!directory.contains('/')) {
      path = name;
    }
    if (path.starts_with(begin) && path.ends_with(recovering)) {
      found.push_back(path.substr(0, path.size() - recovering.size()));
    }
  }
  return found;
}

Status rename_durably(ports::Disk& disk, const std::string& from, const std::string& to) {
  SYNOD_TRY(disk.rename(from, to));
  return disk.sync_directory(parent_of(to));
}

// A name that nothing has.
Result<std::string> aside(ports::Disk& disk, const std::string& path) {
  for (int i = 1;; ++i) {
    std::string name = fmt::format("{}.before-recover-{}", path, i);
    SYNOD_TRY_ASSIGN(const bool taken, disk.exists(name));
    if (!taken) {
      return name;
    }
  }
}

// The new directories are whole (the marker says so): they take the place of the old ones, which
// stay under other names. Done again after a crash it goes on where it was.
Status take_place(ports::Disk& disk, const std::string& directory,
                  const coordinator::DataPlace& place) {
  SYNOD_TRY_ASSIGN(const std::vector<std::string> members, waiting_members(disk, directory));
  std::vector<std::string> paths = members;
  paths.push_back(place.snapshots);
  paths.push_back(place.log);
  for (const std::string& path : paths) {
    SYNOD_TRY_ASSIGN(const bool waits, disk.exists(waiting(path)));
    if (!waits) {
      continue;
    }
    SYNOD_TRY_ASSIGN(const bool old, disk.exists(path));
    if (old) {
      SYNOD_TRY_ASSIGN(const std::string kept, aside(disk, path));
      SYNOD_TRY(rename_durably(disk, path, kept));
      stdio::println("the old files are kept in {}", kept);
    }
    SYNOD_TRY(rename_durably(disk, waiting(path), path));
  }
  for (const std::string& path : members) {
    say_where_to_move(path);
  }
  SYNOD_TRY(disk.remove(coordinator::recovery_marker_of(directory)));
  return disk.sync_directory(directory);
}

void say_plan(const coordinator::Replayed& r, const std::vector<NodeId>& members) {
  std::string names;
  for (const NodeId member : members) {
    names += fmt::format("{}{}", names.empty() ? "" : ", ", member.value());
  }
  const znode::Counts counts = r.state.counts();
  std::string out = fmt::format(
      "This directory belongs to server {} of cluster {:016x}: {} znodes and {} sessions, as of "
      "zxid {} (slot {}), last written {}.\n",
      r.node.value(), r.cluster.value(), counts.nodes, counts.sessions,
      zxid_text(r.state.last_zxid()), r.slot.value(), time_text(r.time));
  if (const keyspace::Store* keys = r.state.keys()) {
    out += fmt::format("It has {} etcd keys at revision {}.\n", keys->history().index().live(),
                       keys->history().revision());
  }
  if (r.last == Slot() && r.slot > Slot()) {
    out += fmt::format(
        "The LOG is missing: the state is that of the snapshot of slot {}, and every write after "
        "it will be lost.\n",
        r.slot.value());
  }
  if (r.missing != Slot()) {
    out += fmt::format(
        "DAMAGE: slot {} cannot be read here: it and everything through slot {} will be lost.\n",
        r.missing.value(), r.last.value());
  }
  if (r.slot > r.chosen) {
    out += fmt::format(
        "Slots {}-{} were received and are kept; whether they were ever acknowledged is unknown "
        "here.\n",
        r.chosen.value() + 1, r.slot.value());
  }
  out += fmt::format(
      "What will be LOST: every write that the other servers acknowledged after slot {} and that "
      "never reached this one. Their number cannot be determined here: if any other server's disk "
      "is still readable, check it first (synod data verify) and recover the one with the highest "
      "slot.\n"
      "What will happen: a new cluster is created from this state, with server(s) {}. All sessions "
      "expire, and their ephemeral nodes are deleted. The zxid_epoch rises by 256. Servers of the "
      "old cluster are rejected: empty their dataDir before you start them again.\n"
      "Nothing is deleted: the current files are kept beside the new ones.\n",
      r.slot.value(), names);
  stdio::print("{}", out);
}

}  // namespace

std::string zxid_text(Zxid zxid) {
  return fmt::format("0x{:x}", static_cast<std::uint64_t>(zxid.value()));
}

std::string time_text(WallTime time) {
  if (time.millis == 0) {
    return "unknown";
  }
  return text::utc_seconds(time);
}

Result<std::vector<NodeId>> parse_members(const std::string& text, NodeId self) {
  std::vector<NodeId> members;
  const char* at = text.data();
  const char* const end = at + text.size();
  while (at != end) {
    std::uint32_t number = 0;
    const auto [next, error] = std::from_chars(at, end, number);
    const bool more = next != end && *next == ',';
    if (error != std::errc() || number < 1 || number > member_max || (next != end && !more)) {
      return Error{ErrorCode::invalid_argument, "--members: numbers from 1 to 255, as in 1,2,3"};
    }
    members.emplace_back(number);
    at = more ? next + 1 : next;
  }
  if (members.empty()) {
    members.push_back(self);
  }
  std::sort(members.begin(), members.end());
  members.erase(std::unique(members.begin(), members.end()), members.end());
  if (!std::ranges::contains(members, self)) {
    return Error{ErrorCode::invalid_argument,
                 fmt::format("--members: server {} itself must be among them", self.value())};
  }
  return members;
}

coordinator::Refounding found_anew(machine::Machine& machine, coordinator::Replayed& replayed,
                                   const std::vector<NodeId>& members) {
  coordinator::begin_anew(replayed.state, machine.main_lane().wall());
  return found_members(machine, members);
}

coordinator::Refounding found_members(machine::Machine& machine,
                                      const std::vector<NodeId>& members) {
  ports::Lane& lane = machine.main_lane();
  const auto draw = [&lane] { return std::max<std::uint64_t>(lane.entropy().next(), 1); };
  coordinator::Refounding founding;
  founding.cluster = ClusterId(draw());
  founding.boot_id = machine.host().boot_id();
  std::vector<paxos::Member> all;
  for (const NodeId node : members) {
    paxos::Member member;
    member.node = node;
    member.incarnation = Incarnation(draw());
    all.push_back(member);
  }
  founding.membership = paxos::Membership(std::move(all));
  return founding;
}

Status write_other_members(machine::Machine& machine, const std::string& directory,
                           coordinator::Replayed& replayed, const coordinator::Refounding& founding,
                           NodeId self, const std::string& suffix) {
  for (const paxos::Member& member : founding.membership.members()) {
    if (member.node == self) {
      continue;
    }
    const std::string path =
        fmt::format("{}{}{}{}", directory, member_mark, member.node.value(), suffix);
    coordinator::Refounding other = founding;
    other.node = member.node;
    SYNOD_TRY(coordinator::write_founded(machine.disk(), {path + "/log", path + "/snapshots"},
                                         replayed, other, machine.main_lane().entropy().next()));
    SYNOD_TRY(ports::write_file_atomically(machine.disk(), path + "/myid",
                                           fmt::format("{}\n", member.node.value())));
  }
  return {};
}

void say_where_to_move(const std::string& path) {
  const std::string number = path.substr(path.rfind(member_mark) + member_mark.size());
  stdio::println("{} is the dataDir of server {}: move it there, and empty its dataLogDir, if any",
                 path, number);
}

Status await_nodes(znode::State& state, const std::string& path, WallTime now) {
  if (state.tree().find(path + ".services") == nullptr) {
    return {};
  }
  const json::Value search = json::Value::object({{"searched_epoch", 0}, {"awaits_nodes", true}});
  return replace_data(state, path + ".services/@replicated:search", json::to_string(search), now);
}

Result<int> recover_data(machine::Machine& machine, const std::string& directory,
                         const coordinator::DataPlace& place, const RecoverOptions& options) {
  ports::Disk& disk = machine.disk();
  SYNOD_TRY_ASSIGN(const bool log_there, disk.exists(place.log));
  std::unique_ptr<ports::DirectoryLock> lock;
  if (log_there) {
    SYNOD_TRY_ASSIGN(lock, disk.lock(place.log));
  }
  SYNOD_TRY_ASSIGN(const bool interrupted, coordinator::recovery_was_interrupted(disk, directory));
  if (interrupted) {
    stdio::println("resuming an interrupted recovery");
    SYNOD_TRY(take_place(disk, directory, place));
    return exit_success;
  }
  SYNOD_TRY_ASSIGN(coordinator::Replayed replayed, coordinator::replay(disk, place, {}));
  NodeId self = options.id == 0 ? replayed.node : NodeId(static_cast<std::uint32_t>(options.id));
  if (self == NodeId()) {
    const auto owner = coordinator::read_owner(disk, place.snapshots);
    self = owner && owner->has_value() ? (*owner)->node : NodeId();
  }
  if (self == NodeId()) {
    return Error{ErrorCode::invalid_argument, "the log does not record its server ID: pass --id=N"};
  }
  SYNOD_TRY_ASSIGN(const std::vector<NodeId> members, parse_members(options.members, self));
  replayed.node = self;
  say_plan(replayed, members);
  if (!options.yes) {
    stdio::println("Nothing was changed. Pass --yes to proceed.");
    return exit_usage;
  }
  if (!options.masters_path.empty()) {
    SYNOD_TRY(await_nodes(replayed.state, options.masters_path, machine.main_lane().wall()));
  }
  SYNOD_TRY_ASSIGN(std::vector<std::string> unfinished, waiting_members(disk, directory));
  unfinished.push_back(place.log);
  unfinished.push_back(place.snapshots);
  for (const std::string& path : unfinished) {
    SYNOD_TRY(disk.remove_tree(waiting(path)));  // of an attempt that came to nothing
  }
  coordinator::Refounding founding = found_anew(machine, replayed, members);
  founding.node = self;
  SYNOD_TRY(write_other_members(machine, directory, replayed, founding, self, waiting("")));
  SYNOD_TRY(coordinator::write_founded(disk, {waiting(place.log), waiting(place.snapshots)},
                                       replayed, founding, machine.main_lane().entropy().next()));
  SYNOD_TRY(ports::write_file_atomically(disk, coordinator::recovery_marker_of(directory), "1\n"));
  SYNOD_TRY(take_place(disk, directory, place));
  stdio::println("recovered: cluster {:016x} begins at zxid {}{}", founding.cluster.value(),
                 zxid_text(replayed.state.last_zxid()),
                 options.starts_it ? "" : fmt::format("; start server {}", self.value()).c_str());
  return exit_success;
}

}  // namespace synod::cli
