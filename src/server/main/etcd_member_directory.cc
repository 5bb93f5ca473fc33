#include "server/main/etcd_member_directory.h"

#include <fmt/format.h>

#include <random>

#include "coordination/coordinator/config/zoo_config.h"
#include "coordination/coordinator/journal/offline.h"
#include "coordination/coordinator/journal/same_founding.h"
#include "coordination/etcdwire/snapshot_file.h"
#include "platform/base/checksum.h"

namespace synod::cli {
namespace {

// Both begin with the same random ID. The second goes wherever the state goes.
constexpr const char* member_mark = "/member/synod";
constexpr const char* state_mark = "/snapshots/member-id";
constexpr const char* etcd_database = "/member/snap/db";
// These two leave together with that database.
constexpr const char* ignored_mark = "/member/snap/ignored-by-synod";
constexpr const char* importing_mark = "/member/snap/importing";

Result<Bytes> text_or_nothing(ports::Disk& disk, const std::string& path) {
  SYNOD_TRY_ASSIGN(const bool exists, disk.exists(path));
  return exists ? ports::read_file(disk, path, limits::zoo_cfg_size) : Result<Bytes>(Bytes());
}

Result<std::string> id_in_mark(ports::Disk& disk, const std::string& path) {
  SYNOD_TRY_ASSIGN(const Bytes text, text_or_nothing(disk, path));
  return text.substr(0, text.find_first_not_of("0123456789abcdef"));
}

std::uint64_t random_member_word() {
  std::random_device device;
  return std::uint64_t{device()} << 32 | device();
}

class MemberDirectory {
 public:
  MemberDirectory(ports::Disk& disk, std::string directory, std::vector<std::string>& warnings)
      : disk_(disk), directory_(std::move(directory)), warnings_(warnings) {}

  Status follow(const EtcdPeers& initial) {
    SYNOD_TRY_ASSIGN(state_id_, id_in_mark(disk_, directory_ + state_mark));
    SYNOD_TRY_ASSIGN(const std::string member_id, id_in_mark(disk_, directory_ + member_mark));
    SYNOD_TRY_ASSIGN(const Bytes config, text_or_nothing(disk_, directory_ + "/etcd.zoo.cfg"));
    SYNOD_TRY_ASSIGN(has_state_, has("/snapshots"));
    was_followed_ = config.contains(member_directory_line);
    SYNOD_TRY_ASSIGN(const bool has_database, has(etcd_database));
    SYNOD_TRY_ASSIGN(const bool is_ignored, has(ignored_mark));
    if (has_database && !(is_ignored && has_state_)) {
      return take_database(initial);
    }
    if (!has_state_ && !member_id.empty()) {
      warnings_.emplace_back(
          "this member starts empty: its data was in log/ and snapshots/, not in member/");
    }
    if (!was_followed_ || state_id_.empty() || member_id == state_id_) {
      return {};
    }
    if (!member_id.empty()) {
      return Error{
          ErrorCode::invalid_argument,
          fmt::format("{0}/member belongs to another state, and holds no data. To return to that "
                      "state, replace the other files of {0} "
                      "with those of set-aside-{1}. To keep the present one, remove {0}{2}",
                      directory_, member_id, state_mark)};
    }
    warnings_.push_back(directory_ + "/member was removed: this member starts empty");
    return set_state_aside();
  }

 private:
  Result<bool> has(const std::string& name) const { return disk_.exists(directory_ + name); }

  Status take_database(const EtcdPeers& initial) {
    SYNOD_TRY_ASSIGN(const bool was_interrupted, has(importing_mark));
    if (has_state_ && !was_followed_ && !was_interrupted) {
      return ignore_database();  // it may be years older than the state
    }
    constexpr std::size_t database_size_max = std::size_t{16} << 30;
    SYNOD_TRY_ASSIGN(const Bytes file,
                     ports::read_file(disk_, directory_ + etcd_database, database_size_max));
    const Result<etcdwire::DatabaseOrigin> origin = etcdwire::read_origin(file);
    // A restore logs one entry for each member, in term 1. Once etcd has run there, its WAL may
    // hold writes that the database lacks.
    SYNOD_TRY_ASSIGN(const bool is_restored, has(fmt::format("/member/snap/{:016x}-{:016x}.snap", 1,
                                                             origin ? origin->applied_index : 0)));
    if (origin && is_restored) {
      return restore(file, *origin, initial);
    }
    if (has_state_ && state_id_.empty() && !was_interrupted) {
      return ignore_database();  // `synod import` has made the state
    }
    return Error{ErrorCode::invalid_argument,
                 directory_ +
                     " holds etcd's data, which must be imported first: etcdctl snapshot save "
                     "FILE, then etcdctl snapshot restore FILE or synod import --etcd FILE"};
  }

  Status ignore_database() {
    warnings_.push_back(fmt::format(
        "{0}{1} is ignored, because it may be older than this member's state. If you have just "
        "restored it, stop all members, remove {0}{2} on each, and start them again",
        directory_, etcd_database, ignored_mark));
    return ports::write_file_atomically(disk_, directory_ + ignored_mark, "");
  }

  // Each member does this alone, and all arrive at the same cluster.
  Status restore(const Bytes& file, const etcdwire::DatabaseOrigin& origin, EtcdPeers peers) {
    const bool drops_others = origin.applied_index == 1 && peers.members.size() > 1;
    std::erase_if(peers.members,
                  [&](const auto& one) { return drops_others && one.id != peers.self; });
    std::vector<NodeId> members(peers.members.empty() ? 1 : 0, peers.self);
    for (const coordinator::EtcdMember& member : peers.members) {
      members.push_back(member.id);
    }
    std::ranges::sort(members);
    if (members.size() != origin.applied_index) {
      return Error{
          ErrorCode::invalid_argument,
          fmt::format("{}/member was restored for {} members: pass the same --initial-cluster here",
                      directory_, origin.applied_index)};
    }
    auto keys = etcdwire::read_snapshot(file, origin.fingerprint, &warnings_);
    if (!keys) {
      return with_context(directory_ + etcd_database, keys.error());
    }
    const std::int64_t count = (*keys)->history().index().live();
    coordinator::Replayed replayed;
    replayed.state.exchange_keys(std::move(keys).value());
    coordinator::Refounding founding =
        coordinator::same_founding(hash64(origin.fingerprint), members);
    founding.node = peers.self;
    // The others may have run since an earlier restore of this file: it votes once they have
    // answered.
    founding.boot_id = "restored";
    SYNOD_TRY(ports::write_file_atomically(disk_, directory_ + importing_mark, ""));
    SYNOD_TRY(set_state_aside());
    SYNOD_TRY(coordinator::write_founded(disk_, {directory_ + "/log", directory_ + "/snapshots"},
                                         replayed, founding, random_member_word()));
    SYNOD_TRY(ports::write_file_atomically(
        disk_, directory_ + "/myid", fmt::format("{}\n", coordinator::number_of(peers.self))));
    if (drops_others) {
      SYNOD_TRY(
          ports::write_file_atomically(disk_, directory_ + "/etcd.members", etcd_peer_keys(peers)));
    }
    SYNOD_TRY(move_beside("/member/snap", "/member/snap.imported"));
    warnings_.push_back(fmt::format(
        "imported {} keys from the snapshot that was restored to {}/member", count, directory_));
    return disk_.sync_directory(directory_ + "/member");
  }

  // Replaces nothing.
  Status move_beside(const std::string& from, const std::string& to) {
    for (int i = 0;; ++i) {
      const std::string name = i == 0 ? to : fmt::format("{}.{}", to, i);
      SYNOD_TRY_ASSIGN(const bool is_taken, has(name));
      if (!is_taken) {
        return disk_.rename(directory_ + from, directory_ + name);
      }
    }
  }

  Status set_state_aside() {
    std::unique_ptr<ports::DirectoryLock> lock;  // a running server holds it
    SYNOD_TRY_ASSIGN(const bool has_log, has("/log"));
    if (has_log) {
      SYNOD_TRY_ASSIGN(lock, disk_.lock(directory_ + "/log"));
    }
    const std::string aside = "/set-aside-" + (state_id_.empty() ? "0" : state_id_);
    // The last two tell the next start that this is unfinished.
    for (const char* name :
         {"/log", "/etcd.members", "/myid", "/recovering", "/snapshots", "/etcd.zoo.cfg"}) {
      SYNOD_TRY_ASSIGN(const bool is_there, has(name));
      if (is_there) {
        SYNOD_TRY(disk_.make_directories(directory_ + aside));
        SYNOD_TRY(move_beside(name, aside + name));
        SYNOD_TRY(disk_.sync_directory(directory_ + aside));
        SYNOD_TRY(disk_.sync_directory(directory_));
      }
    }
    if (has_state_) {
      warnings_.push_back(
          fmt::format("the previous state is kept in {}{} until you delete it", directory_, aside));
    }
    return {};
  }

  ports::Disk& disk_;
  const std::string directory_;
  std::vector<std::string>& warnings_;
  std::string state_id_;
  bool has_state_ = false;
  bool was_followed_ = false;  // the last start was by a release that knows member/
};

}  // namespace

Status follow_member_directory(ports::Disk& disk, const std::string& directory,
                               const EtcdPeers& initial, std::vector<std::string>& warnings) {
  SYNOD_TRY_ASSIGN(const auto lock, disk.lock(directory));
  return MemberDirectory(disk, directory, warnings).follow(initial);
}

Status mark_member_directory(ports::Disk& disk, const std::string& directory) {
  SYNOD_TRY_ASSIGN(const auto lock, disk.lock(directory));
  SYNOD_TRY_ASSIGN(const std::string state_id, id_in_mark(disk, directory + state_mark));
  SYNOD_TRY_ASSIGN(const std::string member_id, id_in_mark(disk, directory + member_mark));
  if (!state_id.empty() && state_id == member_id) {
    return {};
  }
  const std::string id = state_id.empty() ? fmt::format("{:016x}", random_member_word()) : state_id;
  SYNOD_TRY(disk.make_directories(directory + "/member"));
  SYNOD_TRY(ports::write_file_atomically(disk, directory + member_mark,
                                         id + "\nThe data is in ../log and ../snapshots. Without "
                                              "this file the member starts empty.\n"));
  SYNOD_TRY(disk.make_directories(directory + "/snapshots"));
  return ports::write_file_atomically(disk, directory + state_mark, id + "\n");
}

}  // namespace synod::cli
