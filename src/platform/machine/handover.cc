#include "platform/machine/handover.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <span>
#include <vector>

#include "platform/machine/datagrams.h"
#include "platform/machine/lane.h"
#include "platform/machine/network.h"
#include "platform/machine/posix/socket_address.h"
#include "platform/ports/socket_path.h"

namespace synod::machine {
namespace {

// Each message is one of these bytes.
constexpr char handover_sockets = 'S';
constexpr char handover_end = 'E';
constexpr char handover_taken = 'T';

constexpr std::size_t sockets_in_a_message = 250;  // the kernel takes 253
constexpr int handover_timeout_seconds = 5;
// For responses to queries that arrived before the handover.
constexpr Duration udp_sends_after_handover = Duration::seconds(10);

struct HandoverMessage {
  HandoverMessage() {
    header.msg_iov = &piece;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }
  HandoverMessage(const HandoverMessage&) = delete;
  HandoverMessage& operator=(const HandoverMessage&) = delete;

  char kind = 0;
  iovec piece{&kind, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sockets_in_a_message * sizeof(int))> control{};
  msghdr header{};
};

void limit_waiting(int socket) {
  const timeval timeout{handover_timeout_seconds, 0};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    ::setsockopt(socket, SOL_SOCKET, option, &timeout, sizeof(timeout));
  }
}

bool send_handover(int socket, char kind, std::span<const int> descriptors = {}) {
  HandoverMessage message;
  message.kind = kind;
  if (!descriptors.empty()) {
    cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(descriptors.size_bytes());
    std::memcpy(CMSG_DATA(rights), descriptors.data(), descriptors.size_bytes());
  }
  message.header.msg_controllen = descriptors.empty() ? 0 : CMSG_SPACE(descriptors.size_bytes());
  ssize_t sent = 0;
  do {
    sent = ::sendmsg(socket, &message.header, MSG_NOSIGNAL);
  } while (sent < 0 && errno == EINTR);
  return sent == 1;
}

// The kind of the message; 0: none came, or not all of its descriptors.
char receive_handover(int socket, std::vector<Descriptor>* descriptors) {
  HandoverMessage message;
  ssize_t got = 0;
  do {
    got = ::recvmsg(socket, &message.header, MSG_CMSG_CLOEXEC);
  } while (got < 0 && errno == EINTR);
  if (got != 1) {
    return 0;
  }
  cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
  if (rights != nullptr && rights->cmsg_type == SCM_RIGHTS) {
    for (std::size_t at = 0; CMSG_LEN(at) < rights->cmsg_len; at += sizeof(int)) {
      int number = -1;
      std::memcpy(&number, CMSG_DATA(rights) + at, sizeof(number));
      descriptors->emplace_back(number);
    }
  }
  return (message.header.msg_flags & MSG_CTRUNC) != 0 ? '\0' : message.kind;
}

}  // namespace

// What its user holds. The socket inside goes when a successor takes over.
class Handover::Socket final : public ports::Listener, public ports::Datagrams {
 public:
  Socket(Handover& owner, ports::Address at) : owner_(owner), at_(std::move(at)) {
    owner_.sockets_.insert(this);
  }
  ~Socket() override { owner_.sockets_.erase(this); }

  ports::Address address() const override { return at_; }
  void send(const ports::Address& to, ByteView message) override {
    if (datagrams != nullptr) {
      datagrams->send(to, message);
    } else if (const auto target = to_socket_address(to); target && sender.is_open()) {
      (void)::sendto(sender.get(), message.data(), message.size(), MSG_DONTWAIT | MSG_NOSIGNAL,
                     target->get(), target->size);
    }
  }

  void stop_receiving() {
    if (datagrams != nullptr) {
      sender = Descriptor(::fcntl(descriptor, F_DUPFD_CLOEXEC, 0));
    }
    listener.reset();
    datagrams.reset();
  }

  int descriptor = -1;  // owned by one of the next two
  std::unique_ptr<ports::Listener> listener;
  std::unique_ptr<ports::Datagrams> datagrams;
  Descriptor sender;

 private:
  Handover& owner_;
  const ports::Address at_;
};

Handover::Handover(ports::Lane& lane, ports::Network& network, std::string path)
    : lane_(lane),
      network_(network),
      path_(std::move(path)),
      control_waiter_(static_cast<ThreadLane&>(lane)),
      successor_waiter_(static_cast<ThreadLane&>(lane)) {}

Handover::~Handover() { lane_.cancel(timer_); }

Result<bool> Handover::inherit() {
  SYNOD_TRY_ASSIGN(const SocketAddress address, to_socket_address({path_, 0}));
  Descriptor socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  limit_waiting(socket.get());
  if (::connect(socket.get(), address.get(), address.size) != 0) {
    if (errno == ENOENT || errno == ECONNREFUSED) {
      return false;
    }
    return last_error("connect to the running process");
  }
  std::vector<Descriptor> received;
  for (char kind = handover_sockets; kind != handover_end;) {
    kind = receive_handover(socket.get(), &received);
    if (kind != handover_sockets && kind != handover_end) {
      return Error{ErrorCode::io, "the running process did not hand over its sockets"};
    }
  }
  for (Descriptor& one : received) {
    int type = 0;
    socklen_t size = sizeof(type);
    ::getsockopt(one.get(), SOL_SOCKET, SO_TYPE, &type, &size);
    const ports::Address at = local_address_of(one.get());
    inherited_[{at, type == SOCK_DGRAM}] = std::move(one);
  }
  predecessor_ = std::move(socket);
  return true;
}

Status Handover::keep_copies(const std::set<ports::Address>& addresses) {
  const Result<bool> copied = inherit();
  predecessor_.reset();
  std::erase_if(inherited_, [&](const auto& one) { return !addresses.contains(one.first.first); });
  return copied ? Status() : copied.error();
}

Status Handover::take_over(std::function<void()> replaced) {
  const std::string next = path_ + ".new";
  SYNOD_TRY_ASSIGN(const SocketAddress address, to_socket_address({next, 0}));
  control_ = Descriptor(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  (void)::unlink(next.c_str());
  if (::bind(control_.get(), address.get(), address.size) != 0 ||
      ::listen(control_.get(), 4) != 0 || ::rename(next.c_str(), path_.c_str()) != 0) {
    return last_error("listen for a successor");
  }
  if (predecessor_.is_open()) {
    // Fails only if it has exited. The connection stays open, so that it notices our exit.
    send_handover(predecessor_.get(), handover_taken);
  }
  replaced_ = std::move(replaced);
  control_waiter_.assign(control_.get());
  await_successor();
  return {};
}

void Handover::await_successor() {
  control_waiter_.wait_readable([this] { on_successor(); });
}

void Handover::on_successor() {
  Descriptor socket(::accept4(control_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  limit_waiting(socket.get());
  std::vector<int> all;
  all.reserve(sockets_.size() + inherited_.size());
  for (const Socket* one : sockets_) {
    all.push_back(one->descriptor);
  }
  for (const auto& [key, unclaimed] : inherited_) {
    all.push_back(unclaimed.get());
  }
  bool is_sent = socket.is_open();
  for (std::size_t at = 0; is_sent && at < all.size(); at += sockets_in_a_message) {
    const std::size_t count = std::min(sockets_in_a_message, all.size() - at);
    is_sent = send_handover(socket.get(), handover_sockets, std::span(all).subspan(at, count));
  }
  if (!is_sent || !send_handover(socket.get(), handover_end)) {
    return await_successor();
  }
  successor_ = std::move(socket);
  successor_waiter_.assign(successor_.get());
  successor_waiter_.wait_readable([this] { on_confirmation(); });
}

void Handover::on_confirmation() {
  std::vector<Descriptor> none;
  const char kind = receive_handover(successor_.get(), &none);
  if (kind != handover_taken) {
    successor_waiter_.release();
    successor_.reset();
    return await_successor();
  }
  control_waiter_.release();
  control_.reset();
  is_replaced_ = true;
  inherited_.clear();
  for (Socket* socket : sockets_) {
    socket->stop_receiving();
  }
  const auto stop_sending = [this] {
    for (Socket* socket : sockets_) {
      socket->sender.reset();
    }
  };
  timer_ = lane_.after(udp_sends_after_handover, stop_sending);
  // If the successor crashes, the next process must be able to bind the same ports.
  successor_waiter_.wait_readable(stop_sending);
  replaced_();
}

Result<Descriptor> Handover::claim(const ports::Address& at, bool is_udp, int backlog) {
  if (auto inherited = inherited_.extract({at, is_udp})) {
    return std::move(inherited.mapped());
  }
  SYNOD_TRY_ASSIGN(const SocketAddress address, to_socket_address(at));
  const int type = is_udp ? SOCK_DGRAM : SOCK_STREAM;
  Descriptor socket(::socket(address.family(), type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket.is_open()) {
    return last_error("socket");
  }
  const int on = 1;
  ::setsockopt(socket.get(), IPPROTO_IP, IP_FREEBIND, &on, sizeof(on));
  if (!is_udp) {
    ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  }
  if (::bind(socket.get(), address.get(), address.size) != 0 ||
      (!is_udp && ::listen(socket.get(), backlog) != 0)) {
    return last_error("listen on " + ports::to_string(at) + (is_udp ? " (UDP)" : ""));
  }
  return socket;
}

Result<std::unique_ptr<ports::Listener>> Handover::listen(ports::Lane& lane,
                                                          const ports::Address& at,
                                                          const ports::ListenOptions& options,
                                                          Accepted accepted) {
  if (options.tls.enabled() || ports::is_socket_path(at.host) || at.port == 0) {
    return network_.listen(lane, at, options, std::move(accepted));
  }
  auto socket = std::make_unique<Socket>(*this, at);
  if (!is_replaced_) {
    SYNOD_TRY_ASSIGN(Descriptor bound, claim(at, false, options.backlog));
    socket->descriptor = bound.get();
    socket->listener = make_listener(lane, std::move(bound), std::move(accepted));
  }
  return std::unique_ptr<ports::Listener>(std::move(socket));
}

Result<std::unique_ptr<ports::Datagrams>> Handover::open(ports::Lane& lane,
                                                         const ports::Address& at,
                                                         Received received) {
  auto socket = std::make_unique<Socket>(*this, at);
  if (!is_replaced_) {
    SYNOD_TRY_ASSIGN(Descriptor bound, claim(at, true, 0));
    socket->descriptor = bound.get();
    socket->datagrams = make_datagrams(lane, std::move(bound), std::move(received));
  }
  return std::unique_ptr<ports::Datagrams>(std::move(socket));
}

}  // namespace synod::machine
