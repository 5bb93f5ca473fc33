#include "platform/machine/posix/netfilter.h"

#include <arpa/inet.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace synod::machine::netfilter {
namespace {

constexpr std::size_t answer_size_max = 64 << 10;
constexpr timeval answer_timeout{5, 0};

std::size_t aligned(std::size_t size) { return (size + 3) / 4 * 4; }

template <typename Header>
Bytes bytes_of_header(const Header& header) {
  Bytes bytes(sizeof(header), '\0');
  std::memcpy(bytes.data(), &header, sizeof(header));
  return bytes;
}

template <typename Header>
Header header_in(ByteView bytes) {
  Header header{};
  const ByteView part = bytes.substr(0, sizeof(header));
  std::memcpy(&header, part.data(), part.size());
  return header;
}

}  // namespace

Bytes attribute(int type, ByteView value) {
  const nlattr header{static_cast<std::uint16_t>(sizeof(nlattr) + value.size()),
                      static_cast<std::uint16_t>(type)};
  Bytes bytes = bytes_of_header(header).append(value);
  bytes.resize(aligned(bytes.size()));
  return bytes;
}

Bytes text(int type, ByteView value) { return attribute(type, Bytes(value) + '\0'); }
Bytes number(int type, std::uint32_t value) { return attribute(type, big_endian(value)); }
Bytes nested(int type, ByteView attributes) { return attribute(type | NLA_F_NESTED, attributes); }

Bytes big_endian(std::uint32_t value, std::size_t size) {
  return bytes_of_header(htonl(value)).substr(sizeof(value) - size);
}

std::vector<ByteView> find_all(ByteView attributes, int type) {
  std::vector<ByteView> found;
  while (attributes.size() >= sizeof(nlattr)) {
    const auto header = header_in<nlattr>(attributes);
    if (header.nla_len < sizeof(nlattr)) {
      break;
    }
    if ((header.nla_type & NLA_TYPE_MASK) == type) {
      found.push_back(attributes.substr(sizeof(nlattr), header.nla_len - sizeof(nlattr)));
    }
    attributes.remove_prefix(std::min(aligned(header.nla_len), attributes.size()));
  }
  return found;
}

ByteView find(ByteView attributes, int type) {
  const std::vector<ByteView> found = find_all(attributes, type);
  return found.empty() ? ByteView() : found.front();
}

ByteView find_text(ByteView attributes, int type) {
  const ByteView value = find(attributes, type);
  return value.substr(0, value.find('\0'));
}

Result<Socket> Socket::open() {
  Descriptor socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
  sockaddr_nl address{};
  address.nl_family = AF_NETLINK;
  socklen_t size = sizeof(address);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  if (!socket.is_open() || ::bind(socket.get(), generic, size) != 0 ||
      ::getsockname(socket.get(), generic, &size) != 0) {
    return last_error("open a netfilter socket");
  }
  (void)::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &answer_timeout,
                     sizeof(answer_timeout));
  return Socket(std::move(socket), address.nl_pid);
}

Bytes Socket::encode(const Message& message, std::uint16_t resource) {
  nlmsghdr header{};
  header.nlmsg_len =
      static_cast<std::uint32_t>(sizeof(nlmsghdr) + sizeof(nfgenmsg) + message.attributes.size());
  header.nlmsg_type = static_cast<std::uint16_t>(message.subsystem << 8 | message.type);
  header.nlmsg_flags = static_cast<std::uint16_t>(NLM_F_REQUEST | message.flags);
  header.nlmsg_seq = ++sequence_;
  const nfgenmsg generic{static_cast<std::uint8_t>(message.family), NFNETLINK_V0, htons(resource)};
  return bytes_of_header(header) + bytes_of_header(generic) + message.attributes;
}

Status Socket::request(Message message) {
  message.flags |= NLM_F_ACK;
  const Bytes bytes = encode(message);
  return exchange(bytes, sequence_, sequence_, {});
}

Status Socket::dump(Message message, const Each& each) {
  message.flags |= NLM_F_DUMP;
  const Bytes bytes = encode(message);
  return exchange(bytes, sequence_, sequence_, each);
}

Status Socket::commit(std::vector<Message> messages) {
  messages.back().flags |= NLM_F_ACK;
  Bytes bytes = encode({.type = NFNL_MSG_BATCH_BEGIN}, NFNL_SUBSYS_NFTABLES);
  const std::uint32_t first = sequence_;
  for (const Message& message : messages) {
    bytes += encode(message);
  }
  const std::uint32_t last = sequence_;
  bytes += encode({.type = NFNL_MSG_BATCH_END}, NFNL_SUBSYS_NFTABLES);
  const int size = static_cast<int>(bytes.size());  // it must leave in one piece
  (void)::setsockopt(socket_.get(), SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size));
  return exchange(bytes, first, last, {});
}

Status Socket::exchange(const Bytes& bytes, std::uint32_t first, std::uint32_t last,
                        const Each& each) {
  if (::send(socket_.get(), bytes.data(), bytes.size(), 0) < 0) {
    return last_error("netfilter");
  }
  Bytes buffer(answer_size_max, '\0');
  while (true) {
    const ssize_t size = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
    if (size < 0 && errno != EINTR) {
      return last_error("netfilter");
    }
    ByteView rest(buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    while (rest.size() >= sizeof(nlmsghdr)) {
      const auto header = header_in<nlmsghdr>(rest);
      const std::size_t length = std::max<std::size_t>(header.nlmsg_len, sizeof(header));
      const ByteView body = rest.substr(sizeof(header), length - sizeof(header));
      rest.remove_prefix(std::min(aligned(length), rest.size()));
      if (header.nlmsg_seq < first) {
        continue;  // left over from a failure
      }
      if (header.nlmsg_type != NLMSG_ERROR && header.nlmsg_type != NLMSG_DONE) {
        if (each && body.size() >= sizeof(nfgenmsg)) {
          each(body.substr(sizeof(nfgenmsg)));
        }
      } else if (const int code = header_in<int>(body); code < 0) {
        return error_of(-code, "netfilter");
      } else if (header.nlmsg_seq == last) {
        return {};
      }
    }
  }
}

}  // namespace synod::machine::netfilter
