#include "platform/machine/posix/socket_address.h"

#include <arpa/inet.h>
#include <sys/un.h>

#include <cstring>

#include "platform/machine/posix/descriptor.h"
#include "platform/ports/socket_path.h"

namespace synod::machine {

namespace {

Result<SocketAddress> to_socket_path(const std::string& path) {
  sockaddr_un file{};
  if (path.size() >= sizeof(file.sun_path)) {
    return Error{ErrorCode::invalid_argument, path + ": the path of a socket has at most " +
                                                  std::to_string(sizeof(file.sun_path) - 1) +
                                                  " characters"};
  }
  file.sun_family = AF_UNIX;
  path.copy(file.sun_path, path.size());
  SocketAddress result;
  std::memcpy(&result.storage, &file, sizeof(file));
  result.size = sizeof(file);
  return result;
}

}  // namespace

Result<SocketAddress> to_socket_address(const ports::Address& address) {
  if (ports::is_socket_path(address.host)) {
    return to_socket_path(address.host);
  }
  SocketAddress result;
  sockaddr_in v4{};
  if (::inet_pton(AF_INET, address.host.c_str(), &v4.sin_addr) == 1) {
    v4.sin_family = AF_INET;
    v4.sin_port = htons(address.port);
    std::memcpy(&result.storage, &v4, sizeof(v4));
    result.size = sizeof(v4);
    return result;
  }
  sockaddr_in6 v6{};
  if (::inet_pton(AF_INET6, address.host.c_str(), &v6.sin6_addr) == 1) {
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(address.port);
    std::memcpy(&result.storage, &v6, sizeof(v6));
    result.size = sizeof(v6);
    return result;
  }
  return Error{ErrorCode::invalid_argument, "not a numeric address: \"" + address.host + "\""};
}

ports::Address from_socket_address(const sockaddr* address) {
  char text[INET6_ADDRSTRLEN] = "";
  if (address->sa_family == AF_INET) {
    sockaddr_in v4;
    std::memcpy(&v4, address, sizeof(v4));
    ::inet_ntop(AF_INET, &v4.sin_addr, text, sizeof(text));
    return {text, ntohs(v4.sin_port)};
  }
  if (address->sa_family == AF_INET6) {
    sockaddr_in6 v6;
    std::memcpy(&v6, address, sizeof(v6));
    if (IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr)) {
      ::inet_ntop(AF_INET, &v6.sin6_addr.s6_addr[12], text, sizeof(text));
    } else {
      ::inet_ntop(AF_INET6, &v6.sin6_addr, text, sizeof(text));
    }
    return {text, ntohs(v6.sin6_port)};
  }
  return {};
}

ports::Address local_address_of(int socket) {
  SocketAddress address;
  if (::getsockname(socket, address.get(), &address.size) != 0) {
    return {};
  }
  return from_socket_address(address.get());
}

Result<std::string> own_address_towards(const ports::Address& other) {
  SYNOD_TRY_ASSIGN(const SocketAddress target, to_socket_address(other));
  const Descriptor socket(::socket(target.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket.is_open() || ::connect(socket.get(), target.get(), target.size) != 0) {
    return last_error("no route to " + ports::to_string(other));
  }
  return local_address_of(socket.get()).host;
}

}  // namespace synod::machine
