#include "server/processes/local_volumes.h"

#include <algorithm>
#include <filesystem>

namespace synod::cli {
namespace {

// Adds what lies `depth` levels below the directory and is not empty.
void find_volumes(const std::filesystem::path& directory, int depth,
                  std::vector<std::string>* found) {
  std::error_code error;
  std::filesystem::directory_iterator it(directory, error);
  const std::filesystem::directory_iterator end;
  if (depth == 0 && it != end) {
    found->push_back(directory);
    return;
  }
  for (; !error && it != end; it.increment(error)) {
    find_volumes(it->path(), depth - 1, found);
  }
  if (error && error != std::errc::no_such_file_or_directory &&
      error != std::errc::not_a_directory) {
    found->push_back(directory);
  }
}

}  // namespace

std::vector<std::string> volumes_with_data(const std::string& work_dir) {
  std::vector<std::string> found;
  find_volumes(work_dir + "/volumes", 1, &found);     // NAME
  find_volumes(work_dir + "/persistent", 2, &found);  // ROLE/ID
  find_volumes(work_dir + "/members", 1, &found);     // of managed ensembles
  std::sort(found.begin(), found.end());
  return found;
}

std::vector<std::string> unreplicated_volumes(const std::string& work_dir) {
  std::vector<std::string> found = volumes_with_data(work_dir);
  std::erase_if(found, [](const std::string& path) {
    std::error_code error;
    return std::filesystem::read_symlink(path, error).string().starts_with("/run/drbd-synod/");
  });
  return found;
}

}  // namespace synod::cli
