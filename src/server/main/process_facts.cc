#include "server/main/process_facts.h"

#include <pwd.h>
#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace synod::cli {
namespace {

coordinator::MachineFacts::Descriptors count_descriptors() {
  coordinator::MachineFacts::Descriptors count;
  std::error_code error;
  for (std::filesystem::directory_iterator it("/proc/self/fd", error), end; !error && it != end;
       it.increment(error)) {
    ++count.open;
  }
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    count.max = limit.rlim_cur;
  }
  return count;
}

std::uint64_t size_of_files(const std::string& directory) {
  std::uint64_t size_bytes = 0;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator it(directory, error), end; !error && it != end;
       it.increment(error)) {
    std::error_code gone;
    const std::uint64_t one = it->is_regular_file(gone) ? it->file_size(gone) : 0;
    size_bytes += gone ? 0 : one;
  }
  return size_bytes;
}

std::uint64_t resident_memory_bytes() {
  std::uint64_t total_pages = 0;
  std::uint64_t resident_pages = 0;
  std::ifstream("/proc/self/statm") >> total_pages >> resident_pages;
  return resident_pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace

coordinator::MachineFacts machine_facts() {
  const passwd* entry = ::getpwuid(::geteuid());
  return {count_descriptors, size_of_files,
          entry == nullptr ? std::to_string(::geteuid()) : entry->pw_name, resident_memory_bytes};
}

}  // namespace synod::cli
