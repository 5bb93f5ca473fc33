#include "cli/tasks/local_logs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "orchestration/services/core/names.h"
#include "platform/machine/posix/descriptor.h"
#include "server/config/escaped_output.h"
#include "server/config/installed.h"

namespace synod::cli {
namespace {

using LocalPaths = std::vector<std::filesystem::path>;

LocalPaths entries_below(const LocalPaths& parents, const char* name) {
  LocalPaths found;
  for (const auto& parent : parents) {
    std::error_code ignored;
    for (const auto& entry : std::filesystem::directory_iterator(parent / name, ignored)) {
      if (!entry.is_symlink(ignored)) {
        found.push_back(entry.path());
      }
    }
  }
  return found;
}

// By instance. An executor has its task's ID, "shop_db.1.5f3a-7".
std::map<std::string, std::filesystem::path> newest_executors(const Target& target,
                                                              const std::string& word) {
  const LocalPaths roots = target.directory.empty() ? LocalPaths{installed_work_dirs().front()}
                                                    : entries_below({target.directory}, ".");
  std::map<std::string, std::filesystem::path> newest;
  for (const auto& path :
       entries_below(entries_below(entries_below(roots, "slaves"), "frameworks"), "executors")) {
    const std::filesystem::path instance = path.stem();
    if (path.filename() == word || instance == word || instance.stem() == word) {
      std::error_code ignored;
      auto& known = newest.try_emplace(instance, path).first->second;
      known = last_write_time(path, ignored) > last_write_time(known, ignored) ? path : known;
    }
  }
  return newest;
}

// The task may have put a link or a pipe in its place.
std::optional<std::string> end_of_log(const std::filesystem::path& path) {
  constexpr off_t size_max = 64 << 20;
  const machine::Descriptor file(
      ::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat facts {};
  if (!file.is_open() || ::fstat(file.get(), &facts) != 0 || !S_ISREG(facts.st_mode)) {
    return std::nullopt;
  }
  const off_t size = std::min(facts.st_size, size_max);
  std::string text(static_cast<std::size_t>(size), '\0');
  const ssize_t read = ::pread(file.get(), text.data(), text.size(), facts.st_size - size);
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(read, 0)));
  return text;
}

bool print_log_file(const std::filesystem::path& path, std::int64_t tail) {
  const auto text = end_of_log(path);
  if (!text) {
    return false;
  }
  std::size_t start = text->size();
  for (std::int64_t lines = 0; lines != tail && start != 0; ++lines) {
    start = start == 1 ? 0 : text->rfind('\n', start - 2) + 1;
  }
  print_verbatim(path.filename() == "stderr" ? stderr : stdout, text->substr(start));
  return true;
}

}  // namespace

bool print_local_logs(const Target& target, const std::string& name, const std::string& only,
                      std::int64_t tail) {
  bool has_printed = false;
  for (const auto& [instance, executor] : newest_executors(target, services::core::as_word(name))) {
    for (const auto& sandbox : entries_below({executor}, "runs")) {
      for (const char* stream : {"stdout", "stderr"}) {
        has_printed |= (only.empty() || only == stream) && print_log_file(sandbox / stream, tail);
      }
    }
  }
  return has_printed;
}

}  // namespace synod::cli
