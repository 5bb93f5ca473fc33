#include "platform/machine/terminal_socket.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <cstring>

#include "platform/machine/posix/descriptor.h"
#include "platform/machine/posix/socket_address.h"
#include "platform/machine/stream.h"

namespace synod::machine {

namespace {

class UnixTerminalSocket final : public ports::TerminalSocket {
 public:
  explicit UnixTerminalSocket(Descriptor listener) : listener_(std::move(listener)) {}

  // The kernel keeps the connection and its message, also when who sent it has gone.
  Result<std::unique_ptr<ports::Stream>> receive() override {
    const Descriptor from(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
    char name[256];
    iovec piece{name, sizeof(name)};
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))];
    msghdr message{};
    message.msg_iov = &piece;
    message.msg_iovlen = 1;
    message.msg_control = control;
    message.msg_controllen = sizeof(control);
    if (!from.is_open() || ::recvmsg(from.get(), &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC) < 0) {
      return last_error("receive a terminal");
    }
    const cmsghdr* sent = CMSG_FIRSTHDR(&message);
    if (sent == nullptr || sent->cmsg_level != SOL_SOCKET || sent->cmsg_type != SCM_RIGHTS) {
      return Error{ErrorCode::malformed, "the runtime has sent no terminal"};
    }
    int number = -1;
    std::memcpy(&number, CMSG_DATA(sent), sizeof(number));
    terminal_ = Descriptor(number);
    listener_.reset();
    Descriptor read_end(::fcntl(number, F_DUPFD_CLOEXEC, 3));
    if (!read_end.is_open()) {
      return last_error("receive a terminal");
    }
    return make_stream(make_pipe_transport(std::move(read_end)), ports::Peer{});
  }

 private:
  Descriptor listener_;
  Descriptor terminal_;  // a program that closes its side must not be hung up on
};

}  // namespace

Result<std::unique_ptr<ports::TerminalSocket>> listen_for_terminal(const std::string& directory,
                                                                   const std::string& name) {
  // The path of a socket is short; this one leads there however deep the directory lies.
  const Descriptor folder(::open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!folder.is_open()) {
    return last_error("open " + directory);
  }
  const std::string path = "/proc/self/fd/" + std::to_string(folder.get()) + "/" + name;
  SYNOD_TRY_ASSIGN(const SocketAddress address, to_socket_address({path, 0}));
  Descriptor listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!listener.is_open() || ::bind(listener.get(), address.get(), address.size) != 0 ||
      ::chmod(path.c_str(), 0600) != 0 || ::listen(listener.get(), 1) != 0) {
    return last_error("listen on " + directory + "/" + name);
  }
  return std::unique_ptr<ports::TerminalSocket>(
      std::make_unique<UnixTerminalSocket>(std::move(listener)));
}

}  // namespace synod::machine
