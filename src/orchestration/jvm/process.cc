#include "orchestration/jvm/process.h"

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <string_view>
#include <thread>

#include "platform/machine/log.h"
#include "platform/machine/network.h"

namespace synod::jvm {
namespace {

std::string_view variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? std::string_view() : value;
}

LogLevel wished_level() {
  const std::string_view quiet = variable("MESOS_QUIET");
  const std::string_view level = variable("MESOS_LOGGING_LEVEL");
  if (quiet == "1" || quiet == "true" || level == "ERROR") {
    return LogLevel::error;
  }
  return level == "WARNING" ? LogLevel::warning : LogLevel::info;
}

}  // namespace

Log& process_log() {
  static Log* const log = machine::open_log(wished_level()).release();
  return *log;
}

ports::Network& process_network() {
  static ports::Network* const network = machine::make_network(process_log()).release();
  return *network;
}

std::map<std::string, std::string> process_environment() {
  std::map<std::string, std::string> variables;
  for (char** entry = ::environ; entry != nullptr && *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    if (const std::size_t equals = text.find('='); equals != std::string_view::npos) {
      variables.emplace(text.substr(0, equals), text.substr(equals + 1));
    }
  }
  return variables;
}

std::string process_user() {
  std::array<char, 4096> room{};
  passwd entry{};
  passwd* found = nullptr;
  const uid_t user = ::geteuid();
  if (::getpwuid_r(user, &entry, room.data(), room.size(), &found) == 0 && found != nullptr) {
    return found->pw_name;
  }
  return std::to_string(user);
}

std::string host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "localhost";
}

void end_process_after(Duration grace) {
  std::thread([grace] {
    std::this_thread::sleep_for(std::chrono::nanoseconds(grace.nanos()));
    process_log().warning("driver",
                          "the process is still running after its grace period: killing it");
    ::_exit(EXIT_FAILURE);
  }).detach();
}

}  // namespace synod::jvm
