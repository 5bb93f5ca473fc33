#include "platform/machine/posix/service_notify.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <cstddef>
#include <string_view>

#include "platform/machine/posix/descriptor.h"

namespace synod::machine {

Status notify_ready(const std::string& socket) {
  sockaddr_un address{};
  const bool is_abstract = socket.starts_with('@');
  if ((!is_abstract && !socket.starts_with('/')) || socket.size() >= sizeof(address.sun_path)) {
    return Error{ErrorCode::invalid_argument, socket + " is not the address of a Unix socket"};
  }
  address.sun_family = AF_UNIX;
  socket.copy(address.sun_path, socket.size());
  if (is_abstract) {
    address.sun_path[0] = '\0';
  }
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket.size());
  constexpr std::string_view ready = "READY=1";
  const Descriptor sender(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!sender.is_open() || ::sendto(sender.get(), ready.data(), ready.size(), MSG_NOSIGNAL,
                                    reinterpret_cast<const sockaddr*>(&address), size) < 0) {
    return last_error(socket);
  }
  return {};
}

}  // namespace synod::machine
