#include "orchestration/agent/secrets/memory_folders.h"

#include <utility>
#include <vector>

#include "platform/ports/post.h"

namespace synod::agent {
namespace {

constexpr std::size_t held_size_max = 1 << 20;

std::map<std::string, Bytes> take_held(ports::Disk& disk, const std::string& directory,
                                       const std::set<std::string>& running) {
  std::map<std::string, Bytes> found;
  const auto there = disk.exists(directory);
  const auto names =
      there.ok() && *there && disk.make_own_directory(directory, ports::Disk::Passage::open).ok()
          ? disk.list(directory)
          : Result<std::vector<std::string>>(std::vector<std::string>());
  for (const std::string& name : names.ok() ? *names : std::vector<std::string>()) {
    const std::string own = directory + "/" + name;
    if (name == identities_folder) {
      continue;
    }
    if (!running.contains(name)) {
      (void)disk.remove_tree(own);
    } else if (auto text = ports::read_file(disk, own + held_file, held_size_max); text.ok()) {
      found[name] = std::move(*text);
    }
  }
  return found;
}

}  // namespace

void find_held(const LauncherPorts& ports, const std::string& directory,
               std::set<std::string> running,
               std::function<void(const std::map<std::string, Bytes>&)> found) {
  post_surely(ports.lane, ports.journal_lane,
              [disk = &ports.disk, lane = &ports.lane, journal_lane = &ports.journal_lane,
               directory, running = std::move(running), found = std::move(found)] {
                post_surely(*journal_lane, *lane,
                            [found, held = take_held(*disk, directory, running)] { found(held); });
              });
}

void remove_from_memory(const LauncherPorts& ports, const std::string& folder) {
  post_surely(ports.lane, ports.journal_lane,
              [disk = &ports.disk, folder] { (void)disk->remove_tree(folder); });
}

}  // namespace synod::agent
