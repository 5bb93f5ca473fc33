#include "cli/data/moved_in.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "cli/data/recover.h"
#include "coordination/coordinator/journal/same_founding.h"
#include "platform/base/checksum.h"
#include "platform/base/input_limits.h"
#include "platform/base/text/strings.h"
#include "platform/ports/entropy.h"

namespace synod::cli {
namespace {

constexpr std::uint32_t id_max = 255;
constexpr char making[] = ".making";

std::vector<std::string> others_of(const NewDirectories& directories) {
  std::vector<std::string> paths;
  for (const NodeId member : directories.members) {
    if (member != directories.self && !directories.own_only) {
      paths.push_back(fmt::format("{}.member-{}", directories.to, member.value()));
    }
  }
  return paths;
}

Status name_durably(ports::Disk& disk, const std::string& path) {
  SYNOD_TRY(disk.rename(path + making, path));
  const std::size_t slash = path.find_last_of('/');
  return disk.sync_directory(slash == std::string::npos ? "."
                             : slash == 0               ? "/"
                                                        : path.substr(0, slash));
}

}  // namespace

Result<NodeId> own_id(ports::Disk& disk, std::int64_t given, const std::string& directory) {
  if (given != 0) {
    return given >= 1 && given <= std::int64_t{id_max}
               ? Result<NodeId>(NodeId(static_cast<std::uint32_t>(given)))
               : Result<NodeId>(
                     Error{ErrorCode::invalid_argument, "--id=N: the server ID, 1 to 255"});
  }
  const auto text = ports::read_file(disk, directory + "/myid", limits::my_id_size);
  std::uint32_t id = 1;  // of a server that is alone
  if (text) {
    const std::string_view digits = text::trim(*text);
    id = 0;  // what is no number is refused below
    std::from_chars(digits.data(), digits.data() + digits.size(), id);
  }
  return id >= 1 && id <= id_max ? Result<NodeId>(NodeId(id))
                                 : Result<NodeId>(Error{ErrorCode::invalid_argument,
                                                        "--id=N: the server ID, 1 to 255"});
}

Status check_free(ports::Disk& disk, const NewDirectories& directories) {
  std::vector<std::string> paths = others_of(directories);
  paths.push_back(directories.to + "/log");
  paths.push_back(directories.to + "/snapshots");
  for (const std::string& path : paths) {
    SYNOD_TRY_ASSIGN(const bool taken, disk.exists(path));
    if (taken) {
      return Error{ErrorCode::already_exists,
                   path + " already exists: only new directories are created"};
    }
  }
  return {};
}

coordinator::Refounding found_alike(machine::Machine& machine, const znode::State& state,
                                    const std::vector<NodeId>& members) {
  const auto last = static_cast<std::uint64_t>(state.last_zxid().value());
  coordinator::Refounding founding =
      coordinator::same_founding(hash_mix(state.digest(), last), members);
  founding.boot_id = machine.host().boot_id();
  return founding;
}

Status make_directories(machine::Machine& machine, const NewDirectories& directories,
                        coordinator::Replayed& replayed, coordinator::Refounding founding) {
  ports::Disk& disk = machine.disk();
  SYNOD_TRY(check_free(disk, directories));
  const std::string& to = directories.to;
  const std::vector<std::string> others = others_of(directories);
  std::vector<std::string> made = others;
  made.push_back(to + "/snapshots");
  made.push_back(to + "/log");
  for (const std::string& path : made) {
    SYNOD_TRY(disk.remove_tree(path + making));  // of an attempt that came to nothing
  }
  founding.node = directories.self;
  if (!directories.own_only) {
    SYNOD_TRY(write_other_members(machine, to, replayed, founding, directories.self, making));
  }
  SYNOD_TRY(coordinator::write_founded(disk, {to + "/log" + making, to + "/snapshots" + making},
                                       replayed, founding, machine.main_lane().entropy().next()));
  SYNOD_TRY(ports::write_file_atomically(disk, to + "/myid",
                                         fmt::format("{}\n", directories.self.value())));
  for (const std::string& path : made) {
    SYNOD_TRY(name_durably(disk, path));
  }
  for (const std::string& path : others) {
    say_where_to_move(path);
  }
  return {};
}

}  // namespace synod::cli
