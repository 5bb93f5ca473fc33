#include "platform/machine/posix/proc.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <memory>

#include "platform/machine/posix/descriptor.h"

namespace synod::machine {

Result<std::string> read_kernel_file(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open()) {
    return last_error("open " + path);
  }
  std::string text;
  char buffer[8192];
  while (true) {
    const ssize_t got = ::read(file.get(), buffer, sizeof(buffer));
    if (got == 0) {
      return text;
    }
    if (got < 0 && errno != EINTR) {
      return last_error("read " + path);
    }
    if (got > 0) {
      text.append(buffer, static_cast<std::size_t>(got));
    }
  }
}

std::optional<ProcessStat> parse_process_stat(const std::string& line) {
  const std::size_t close = line.rfind(')');
  ProcessStat stat;
  const auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), stat.pid);
  if (close == std::string::npos || error != std::errc()) {
    return std::nullopt;
  }
  // Fields 3 to 51, by their numbers in proc(5).
  std::array<std::string_view, 52> fields;
  std::string_view rest = std::string_view(line).substr(std::min(close + 2, line.size()));
  for (std::size_t number = 3; number < fields.size(); ++number) {
    fields[number] = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(fields[number].size() + 1, rest.size()));
  }
  const auto take = [&fields](std::size_t number, auto& value) {
    const std::string_view field = fields[number];
    return std::from_chars(field.data(), field.data() + field.size(), value).ec == std::errc();
  };
  if (fields[3].empty() || !take(4, stat.parent) || !take(6, stat.session) ||
      !take(14, stat.user_ticks) || !take(15, stat.system_ticks) || !take(22, stat.start_time) ||
      !take(24, stat.resident_pages)) {
    return std::nullopt;
  }
  stat.state = fields[3].front();
  // It has memory, but no code yet: exec sets that last.
  stat.is_in_exec = fields[23] != "0" && fields[26] == "0";
  std::uint64_t begin = 0;
  std::uint64_t past = 0;
  if (take(50, begin) && take(51, past) && past > begin) {
    stat.environment_bytes = past - begin;
  }
  return stat;
}

std::optional<ProcessStat> stat_of(std::int64_t pid) {
  const auto text = read_kernel_file("/proc/" + std::to_string(pid) + "/stat");
  return text ? parse_process_stat(*text) : std::nullopt;
}

void add_usage(const ProcessStat& process, ports::Usage& usage) {
  usage.processes += 1;
  usage.cpu_user = usage.cpu_user + of_ticks(process.user_ticks);
  usage.cpu_system = usage.cpu_system + of_ticks(process.system_ticks);
  usage.memory_bytes +=
      process.resident_pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

Duration of_ticks(std::uint64_t ticks) {
  static const std::int64_t nanos_per_tick = 1'000'000'000 / ::sysconf(_SC_CLK_TCK);
  return Duration::nanos(static_cast<std::int64_t>(ticks) * nanos_per_tick);
}

std::vector<std::int64_t> all_pids() {
  std::vector<std::int64_t> pids;
  const std::unique_ptr<DIR, int (*)(DIR*)> directory(::opendir("/proc"), &::closedir);
  while (const dirent* entry = directory ? ::readdir(directory.get()) : nullptr) {
    const std::string name = entry->d_name;
    std::int64_t pid = 0;
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), pid);
    if (error == std::errc() && end == name.data() + name.size()) {
      pids.push_back(pid);
    }
  }
  return pids;
}

std::vector<std::string> split_zero_ended(const std::string& text) {
  std::vector<std::string> parts;
  std::size_t begin = 0;
  while (begin < text.size()) {
    const std::size_t end = std::min(text.find('\0', begin), text.size());
    parts.push_back(text.substr(begin, end - begin));
    begin = end + 1;
  }
  return parts;
}

}  // namespace synod::machine
