#include "platform/machine/server_ports.h"

#include <fmt/format.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <fstream>
#include <optional>
#include <random>
#include <thread>

#include "platform/machine/posix/socket_address.h"

namespace synod::machine {
namespace {

// Then "NONCE/ROLE/HOST:PORT" and "NONCE". With the nonce nobody can take a name first.
constexpr std::string_view announcement_prefix = "synod/server/";
constexpr std::string_view reader_prefix = "synod/agent/";

SocketAddress abstract_address(const std::string& name) {
  SocketAddress address;
  auto* local = reinterpret_cast<sockaddr_un*>(&address.storage);
  local->sun_family = AF_UNIX;
  local->sun_path[0] = '\0';
  const std::size_t size = name.copy(local->sun_path + 1, sizeof(local->sun_path) - 1);
  address.size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + size);
  return address;
}

Descriptor unix_stream_socket() {
  return Descriptor(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
}

// Nothing is ever accepted: a reader connects only to learn whose it is.
Descriptor announce(std::string_view prefix, const std::string& rest) {
  Descriptor socket = unix_stream_socket();
  const SocketAddress at =
      abstract_address(fmt::format("{}{:08x}{}", prefix, std::random_device()(), rest));
  if (::bind(socket.get(), at.get(), at.size) != 0 || ::listen(socket.get(), SOMAXCONN) != 0) {
    socket.reset();
  }
  return socket;
}

// The inode of each, by name.
std::map<std::string, std::string> abstract_sockets(std::string_view prefix) {
  std::map<std::string, std::string> found;
  const std::string mark = " @" + std::string(prefix);
  std::ifstream file("/proc/net/unix");
  for (std::string line; std::getline(file, line);) {
    if (const std::size_t at = line.find(mark); at != std::string::npos && at > 0) {
      const std::size_t inode = line.rfind(' ', at - 1) + 1;
      // Connections that wait in its queue are listed under the same name, without an inode.
      std::string& known = found[line.substr(at + 2)];
      known = std::max(known, line.substr(inode, at - inode));
    }
  }
  return found;
}

// The pid behind the socket; nullopt unless its user is trusted.
std::optional<pid_t> trusted_announcer(const std::string& name) {
  const Descriptor socket = unix_stream_socket();
  const SocketAddress at = abstract_address(name);
  ucred peer{};
  socklen_t size = sizeof(peer);
  if (::connect(socket.get(), at.get(), at.size) != 0 ||
      ::getsockopt(socket.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) {
    return std::nullopt;
  }
  if (peer.uid == 0 || peer.uid == ::geteuid()) {
    return peer.pid;
  }
  passwd entry{};
  passwd* user = nullptr;
  std::array<char, 4096> buffer{};
  const bool is_synod = ::getpwnam_r("synod", &entry, buffer.data(), buffer.size(), &user) == 0 &&
                        user != nullptr && user->pw_uid == peer.uid;
  return is_synod ? std::optional(peer.pid) : std::nullopt;
}

bool has_listener(const ports::Address& address) {
  const auto at = to_socket_address(address);
  if (!at) {
    return false;
  }
  const Descriptor socket(::socket(at->family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  return ::bind(socket.get(), at->get(), at->size) != 0 && errno == EADDRINUSE;
}

// Not if another server has announced the port: agents of one machine share that of DNS.
bool may_be_held_by_agent(const ports::Address& address) {
  if (!has_listener(address)) {
    return false;
  }
  const auto all = abstract_sockets(announcement_prefix);
  return std::none_of(all.begin(), all.end(), [&address](const auto& one) {
    return one.first.ends_with("/" + ports::to_string(address)) &&
           trusted_announcer(one.first).value_or(::getpid()) != ::getpid();
  });
}

}  // namespace

ServerPorts::ServerPorts(const std::string& role, const std::vector<ports::Address>& addresses) {
  std::vector<ports::Address> announced;
  for (ports::Address at : addresses) {
    at.host = to_socket_address(at) ? at.host : "0.0.0.0";
    if (at.port != 0) {
      sockets_.push_back(announce(announcement_prefix, "/" + role + "/" + ports::to_string(at)));
      announced.push_back(std::move(at));
    }
  }
  constexpr int pause_ms = 50;
  for (int waited = 0; waited < 3 * server_ports_interval_ms; waited += pause_ms) {
    if (std::none_of(announced.begin(), announced.end(), may_be_held_by_agent) ||
        abstract_sockets(reader_prefix).empty()) {
      return;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));
  }
}

ServerPortsReader::ServerPortsReader() : presence_(announce(reader_prefix, "")) {}

std::map<ports::Address, std::string> ServerPortsReader::read() {
  std::map<ports::Address, std::string> servers;
  std::map<std::string, bool> seen;
  for (const auto& [name, inode] : abstract_sockets(announcement_prefix)) {
    const std::string key = inode + " " + name;
    const auto known = is_trusted_.find(key);
    // A server between bind() and listen() is not trusted yet: only a yes is remembered.
    const bool is_trusted =
        (known != is_trusted_.end() && known->second) || trusted_announcer(name).has_value();
    seen[key] = is_trusted;
    const std::size_t role = name.find('/', announcement_prefix.size()) + 1;
    const std::size_t address = name.rfind('/') + 1;
    const auto at = ports::parse_host_port(name.substr(address), 0);
    if (is_trusted && at && role != 0 && role < address) {
      servers[{at->host, at->port}] = name.substr(role, address - 1 - role);
    }
  }
  is_trusted_ = std::move(seen);
  return servers;
}

}  // namespace synod::machine
