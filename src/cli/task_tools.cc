// Internal commands that an agent runs beside a task (containerizer/debugging).
#include <fmt/format.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <thread>

#include "orchestration/containerizer/debugging/config.h"
#include "platform/machine/console.h"
#include "platform/machine/posix/descriptor.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

// Not open if it has failed.
machine::Descriptor connect_to_port(const std::string& host, const std::string& port) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), port.c_str(), &wanted, &found) != 0) {
    return {};
  }
  machine::Descriptor socket(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (socket.is_open() && ::connect(socket.get(), found->ai_addr, found->ai_addrlen) != 0) {
    socket.reset();
  }
  ::freeaddrinfo(found);
  return socket;
}

void copy_until_end(int from, int to) {
  std::array<char, 64 << 10> buffer{};
  while (true) {
    const ssize_t size = ::read(from, buffer.data(), buffer.size());
    if (size <= 0 ||
        !machine::Console::write(to, {buffer.data(), static_cast<std::size_t>(size)})) {
      return;
    }
  }
}

}  // namespace

// PORT ADDRESS...: the first address that accepts. Without any, it only shows that it can run.
int connect_port_main(const std::vector<std::string>& arguments) {
  if (arguments.size() < 2) {
    return arguments.empty() ? exit_usage : exit_success;
  }
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    if (const machine::Descriptor socket = connect_to_port(arguments[i], arguments[0]);
        socket.is_open()) {
      std::thread([to = socket.get()] {
        copy_until_end(STDIN_FILENO, to);
        ::shutdown(to, SHUT_WR);
      }).detach();
      copy_until_end(socket.get(), STDOUT_FILENO);
      ::_exit(exit_success);  // the other thread may still wait for input
    }
  }
  stdio::println(stderr, "the task accepts no connection on port {}", arguments[0]);
  return exit_failed;
}

// BUNDLE PID CGROUP tty|pipes NAME=VALUE... -- COMMAND...
int debug_config_main(const std::vector<std::string>& arguments) {
  const auto dashes = std::ranges::find(arguments, "--");
  if (dashes == arguments.end() || dashes - arguments.begin() < 4) {
    return exit_usage;
  }
  const auto text = read_content(arguments[0] + "/config.json");
  const auto target = text ? json::parse(*text) : text.error();
  if (!target) {
    return fail("debug", target.error());
  }
  stdio::println(
      "{}", json::to_string(containerizer::debug_config(*target, {arguments[1],
                                                                  arguments[2],
                                                                  arguments[3] == "tty",
                                                                  {arguments.begin() + 4, dashes},
                                                                  {dashes + 1, arguments.end()}})));
  return exit_success;
}

}  // namespace synod::cli
