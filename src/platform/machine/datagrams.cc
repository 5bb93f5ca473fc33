#include "platform/machine/datagrams.h"

#include <array>

#include "platform/machine/lane.h"
#include "platform/machine/posix/descriptor.h"
#include "platform/machine/posix/socket_address.h"
#include "platform/machine/watch.h"

namespace synod::machine {
namespace {

// More wait for the next turn, behind whatever else is to be done.
constexpr int turn_datagrams_max = 64;
constexpr std::size_t datagram_size_max = 65'536;

class UdpSocket final : public ports::Datagrams {
 public:
  UdpSocket(ThreadLane& lane, Descriptor socket, ports::DatagramNetwork::Received received)
      : socket_(std::move(socket)), received_(std::move(received)), waiter_(lane) {
    waiter_.assign(socket_.get());
    arm();
  }
  ~UdpSocket() override {
    *alive_ = false;
    waiter_.release();
  }

  ports::Address address() const override { return local_address_of(socket_.get()); }

  void send(const ports::Address& to, ByteView message) override {
    if (const auto target = to_socket_address(to); target.ok()) {
      (void)::sendto(socket_.get(), message.data(), message.size(), MSG_DONTWAIT | MSG_NOSIGNAL,
                     target->get(), target->size);
    }
  }

 private:
  void arm() {
    waiter_.wait_readable([this] { receive_some(); });
  }

  void receive_some() {
    const auto alive = alive_;  // the user may drop us in a callback
    std::array<char, datagram_size_max> buffer;
    for (int i = 0; i < turn_datagrams_max; ++i) {
      SocketAddress from;
      const ssize_t size = ::recvfrom(socket_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT,
                                      from.get(), &from.size);
      if (size < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) {
        break;
      }
      if (size < 0) {
        continue;  // what an earlier answer met: nobody listens there any more
      }
      received_(from_socket_address(from.get()),
                ByteView(buffer.data(), static_cast<std::size_t>(size)));
      if (!*alive) {
        return;
      }
    }
    arm();
  }

  Descriptor socket_;
  ports::DatagramNetwork::Received received_;
  Waiter waiter_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // outlives us in receive_some
};

class UdpNetwork final : public ports::DatagramNetwork {
 public:
  Result<std::unique_ptr<ports::Datagrams>> open(ports::Lane& lane, const ports::Address& at,
                                                 Received received) override {
    SYNOD_TRY_ASSIGN(const SocketAddress address, to_socket_address(at));
    Descriptor socket(::socket(address.family(), SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!socket.is_open()) {
      return last_error("socket");
    }
    const int on = 1;
    (void)::setsockopt(socket.get(), IPPROTO_IP, IP_FREEBIND, &on, sizeof(on));
    if (::bind(socket.get(), address.get(), address.size) != 0) {
      return last_error("listen on " + ports::to_string(at) + " (UDP)");
    }
    return make_datagrams(lane, std::move(socket), std::move(received));
  }
};

}  // namespace

std::unique_ptr<ports::Datagrams> make_datagrams(ports::Lane& lane, Descriptor socket,
                                                 ports::DatagramNetwork::Received received) {
  return std::make_unique<UdpSocket>(static_cast<ThreadLane&>(lane), std::move(socket),
                                     std::move(received));
}

std::unique_ptr<ports::DatagramNetwork> make_datagram_network() {
  return std::make_unique<UdpNetwork>();
}

}  // namespace synod::machine
