#include "platform/machine/datagrams.h"

#include <array>
#include <cstring>
#include <map>
#include <variant>

#include "platform/machine/lane.h"
#include "platform/machine/posix/descriptor.h"
#include "platform/machine/posix/socket_address.h"
#include "platform/machine/watch.h"

namespace synod::machine {
namespace {

// More wait for the next turn, behind whatever else is to be done.
constexpr int turn_datagrams_max = 64;
constexpr std::size_t datagram_size_max = 65'536;

constexpr std::size_t dialed_addresses_max = 4096;

using PacketInfo = std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))>;

// A message header with room for an IP_PKTINFO or IPV6_PKTINFO.
struct PacketHeader {
  PacketHeader(SocketAddress& peer, char* bytes, std::size_t size) : part{bytes, size} {
    header.msg_name = peer.get();
    header.msg_namelen = peer.size;
    header.msg_iov = &part;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }

  iovec part;
  alignas(cmsghdr) PacketInfo control{};
  msghdr header{};
};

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
    auto target = to_socket_address(to);
    if (!target) {
      return;
    }
    PacketHeader packet(*target, const_cast<char*>(message.data()), message.size());
    if (const auto dialed = dialed_.find(to); dialed != dialed_.end()) {
      cmsghdr* control = CMSG_FIRSTHDR(&packet.header);
      const auto set = [&](int level, int type, const auto& source) {
        control->cmsg_level = level;
        control->cmsg_type = type;
        control->cmsg_len = CMSG_LEN(sizeof(source));
        std::memcpy(CMSG_DATA(control), &source, sizeof(source));
        packet.header.msg_controllen = CMSG_SPACE(sizeof(source));
      };
      if (const auto* v4 = std::get_if<in_addr>(&dialed->second)) {
        set(IPPROTO_IP, IP_PKTINFO, in_pktinfo{0, *v4, {}});
      } else {
        set(IPPROTO_IPV6, IPV6_PKTINFO, std::get<in6_pktinfo>(dialed->second));
      }
    } else {
      packet.header.msg_control = nullptr;
      packet.header.msg_controllen = 0;
    }
    (void)::sendmsg(socket_.get(), &packet.header, MSG_DONTWAIT | MSG_NOSIGNAL);
  }

 private:
  void arm() {
    waiter_.wait_readable([this] { receive_some(); });
  }

  // A client accepts a reply only from the address that it has sent to.
  void note_dialed_address(const ports::Address& peer, const msghdr& header) {
    const cmsghdr* control = CMSG_FIRSTHDR(&header);
    if (control == nullptr) {
      return;
    }
    if (dialed_.size() >= dialed_addresses_max && !dialed_.contains(peer)) {
      dialed_.clear();  // active clients are noted again with their next datagram
    }
    if (control->cmsg_level == IPPROTO_IP && control->cmsg_type == IP_PKTINFO) {
      in_pktinfo info{};
      std::memcpy(&info, CMSG_DATA(control), sizeof(info));
      dialed_[peer] = info.ipi_spec_dst;
    } else if (control->cmsg_level == IPPROTO_IPV6 && control->cmsg_type == IPV6_PKTINFO) {
      in6_pktinfo info{};
      std::memcpy(&info, CMSG_DATA(control), sizeof(info));
      in_addr mapped{};
      std::memcpy(&mapped, &info.ipi6_addr.s6_addr[12], sizeof(mapped));
      dialed_[peer] = IN6_IS_ADDR_V4MAPPED(&info.ipi6_addr) ? Dialed(mapped) : Dialed(info);
    }
  }

  void receive_some() {
    const auto alive = alive_;  // the user may drop us in a callback
    std::array<char, datagram_size_max> buffer;
    for (int i = 0; i < turn_datagrams_max; ++i) {
      SocketAddress from;
      PacketHeader packet(from, buffer.data(), buffer.size());
      const ssize_t size = ::recvmsg(socket_.get(), &packet.header, MSG_DONTWAIT);
      if (size < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) {
        break;
      }
      if (size < 0) {
        continue;  // what an earlier answer met: nobody listens there any more
      }
      const ports::Address peer = from_socket_address(from.get());
      note_dialed_address(peer, packet.header);
      received_(peer, ByteView(buffer.data(), static_cast<std::size_t>(size)));
      if (!*alive) {
        return;
      }
    }
    arm();
  }

  Descriptor socket_;
  ports::DatagramNetwork::Received received_;
  Waiter waiter_;
  using Dialed = std::variant<in_addr, in6_pktinfo>;
  std::map<ports::Address, Dialed> dialed_;  // by peer, if it listens at all addresses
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
    if (at.host == "0.0.0.0" && at.port != 0) {
      (void)::setsockopt(socket.get(), IPPROTO_IP, IP_PKTINFO, &on, sizeof(on));
    }
    if (at.host == "::" && at.port != 0) {
      const int off = 0;
      (void)::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
      (void)::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof(on));
    }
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
