#include "platform/machine/callers.h"

#include <dirent.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <set>
#include <sstream>
#include <vector>

#include "platform/machine/user_behind.h"

namespace synod::machine {
namespace {

constexpr std::size_t callers_remembered = 16;
constexpr int ancestors_max = 16;
constexpr std::chrono::milliseconds search_time_max{50};

std::string folder_of(int pid) { return "/proc/" + std::to_string(pid); }

std::string text_in_proc(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

std::string link_in_proc(const std::string& path) {
  std::array<char, 64> target{};
  const ssize_t size = ::readlink(path.c_str(), target.data(), target.size());
  return {target.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

// The highest first: those are the youngest processes, and the newest descriptors.
std::vector<int> numbers_in(const std::string& path) {
  std::vector<int> numbers;
  if (DIR* const folder = ::opendir(path.c_str())) {
    while (const dirent* entry = ::readdir(folder)) {
      if (entry->d_name[0] >= '0' && entry->d_name[0] <= '9') {
        numbers.push_back(std::atoi(entry->d_name));
      }
    }
    ::closedir(folder);
  }
  std::sort(numbers.rbegin(), numbers.rend());
  return numbers;
}

bool has_descriptor(int pid, const std::string& target) {
  const std::string folder = folder_of(pid) + "/fd/";
  const std::vector<int> all = numbers_in(folder);
  return std::any_of(all.begin(), all.end(),
                     [&](int one) { return link_in_proc(folder + std::to_string(one)) == target; });
}

// Its name may hold anything, brackets too; its state and its parent follow the last one.
int parent_of(int pid) {
  const std::string stat = text_in_proc(folder_of(pid) + "/stat");
  const std::size_t end = stat.rfind(')');
  return end == std::string::npos || end + 4 > stat.size() ? 0 : std::atoi(&stat[end + 4]);
}

// Programs that change their titles (nginx, Redis) write over their environments.
std::optional<std::string> inherited_variable(int pid, const std::string& name) {
  const std::string wanted = '\0' + name + "=";
  for (int up = 0; up < ancestors_max && pid > 1; ++up) {
    const std::string all = '\0' + text_in_proc(folder_of(pid) + "/environ");
    if (const std::size_t at = all.find(wanted); at != std::string::npos) {
      return std::string(all.c_str() + at + wanted.size());
    }
    pid = parent_of(pid);
    if (pid == 0) {
      return std::nullopt;  // it has ended meanwhile
    }
  }
  return "";
}

class ProcCallers final : public ports::Callers {
 public:
  std::optional<std::string> variable_behind(const ports::Address& from, const ports::Address& to,
                                             const std::string& name) override {
    const int pid = ports::is_loopback(from) ? by_socket(from, to) : by_address(from);
    if (pid == 0) {
      return std::nullopt;
    }
    std::erase(recent_, pid);
    recent_.insert(recent_.begin(), pid);
    recent_.resize(std::min(recent_.size(), callers_remembered));
    return inherited_variable(pid, name);
  }

 private:
  int by_socket(const ports::Address& from, const ports::Address& to) const {
    const std::uint32_t inode = owner_of_socket(from, to).inode;
    const std::string target = "socket:[" + std::to_string(inode) + "]";
    return inode == 0 ? 0 : first([&](int pid) { return has_descriptor(pid, target); });
  }

  int by_address(const ports::Address& from) const {
    const std::string listed = "-- " + from.host + "\n";
    std::set<std::string> networks{"", link_in_proc("/proc/self/ns/net")};
    return first([&](int pid) {
      return networks.insert(link_in_proc(folder_of(pid) + "/ns/net")).second &&
             text_in_proc(folder_of(pid) + "/net/fib_trie").contains(listed);
    });
  }

  // 0: none.
  int first(const std::function<bool(int)>& is_it) const {
    const auto until = std::chrono::steady_clock::now() + search_time_max;
    if (const auto it = std::find_if(recent_.begin(), recent_.end(), is_it); it != recent_.end()) {
      return *it;
    }
    const int own = ::getpid();  // has a descriptor for each port of each app
    for (const int pid : numbers_in("/proc")) {
      if (pid != own && is_it(pid)) {
        return pid;
      }
      if (std::chrono::steady_clock::now() > until) {
        break;
      }
    }
    return 0;
  }

  std::vector<int> recent_;
};

}  // namespace

std::unique_ptr<ports::Callers> make_callers() { return std::make_unique<ProcCallers>(); }

}  // namespace synod::machine
