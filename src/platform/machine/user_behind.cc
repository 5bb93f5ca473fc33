#include "platform/machine/user_behind.h"

#include <arpa/inet.h>
#include <grp.h>
#include <ifaddrs.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <pwd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstring>
#include <memory>

#include "platform/machine/posix/descriptor.h"
#include "platform/machine/posix/socket_address.h"
#include "platform/ports/socket_path.h"

namespace synod::machine {
namespace {

struct Question {
  nlmsghdr header;
  inet_diag_req_v2 body;
};

void set_address(const SocketAddress& address, __be32* host, __be16* port) {
  if (address.family() == AF_INET6) {
    const auto* v6 = reinterpret_cast<const sockaddr_in6*>(address.get());
    std::memcpy(host, &v6->sin6_addr, sizeof(v6->sin6_addr));
    *port = v6->sin6_port;
  } else {
    const auto* v4 = reinterpret_cast<const sockaddr_in*>(address.get());
    std::memcpy(host, &v4->sin_addr, sizeof(v4->sin_addr));
    *port = v4->sin_port;
  }
}

// For the socket at `theirs` that is connected with `ours`.
std::optional<Question> question_about(const ports::Address& theirs, const ports::Address& ours) {
  const auto from = to_socket_address(theirs);
  const auto to = to_socket_address(ours);
  if (!from || !to || from->family() != to->family()) {
    return std::nullopt;
  }
  Question question{};
  question.header.nlmsg_len = sizeof(question);
  question.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.header.nlmsg_flags = NLM_F_REQUEST;
  question.body.sdiag_family = static_cast<__u8>(from->family());
  question.body.sdiag_protocol = IPPROTO_TCP;
  question.body.idiag_states = ~0U;
  inet_diag_sockid& id = question.body.id;
  set_address(*from, id.idiag_src, &id.idiag_sport);
  set_address(*to, id.idiag_dst, &id.idiag_dport);
  id.idiag_cookie[0] = INET_DIAG_NOCOOKIE;
  id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  return question;
}

template <typename Body>
struct KernelAnswer {
  // 0 if it is absent.
  template <typename Number>
  Number attribute(int type) const {
    Number value = 0;
    rtattr head{};
    for (std::size_t at = 0; at + RTA_LENGTH(sizeof(value)) <= attributes.size();
         at += std::max<std::size_t>(RTA_ALIGN(head.rta_len), sizeof(head))) {
      std::memcpy(&head, &attributes[at], sizeof(head));
      if (head.rta_type == type) {
        std::memcpy(&value, &attributes[at + sizeof(head)], sizeof(value));
      }
    }
    return value;
  }

  Body body{};
  std::string attributes;
};

template <typename Body, typename Request>
std::optional<KernelAnswer<Body>> ask_kernel(int family, const Request& question) {
  const Descriptor kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, family));
  if (!kernel.is_open() || ::send(kernel.get(), &question, sizeof(question), 0) < 0) {
    return std::nullopt;
  }
  // The answer is made during the question.
  alignas(nlmsghdr) std::array<char, 4096> buffer{};
  const ssize_t size = ::recv(kernel.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
  const auto* header = reinterpret_cast<const nlmsghdr*>(buffer.data());
  constexpr ssize_t fixed = NLMSG_SPACE(sizeof(Body));
  if (size < fixed || header->nlmsg_type < NLMSG_MIN_TYPE) {
    return std::nullopt;
  }
  KernelAnswer<Body> answer;
  std::memcpy(&answer.body, NLMSG_DATA(header), sizeof(Body));
  answer.attributes.assign(buffer.data() + fixed, buffer.data() + size);
  return answer;
}

struct Close {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using File = std::unique_ptr<std::FILE, Close>;

// By the machine's own files: a directory service may take seconds, and the Lane waits.
void name_user(ports::UnixUser* user) {
  user->name = std::to_string(user->id);
  std::optional<gid_t> own_group;
  std::array<char, 16384> buffer{};
  if (const File users{std::fopen("/etc/passwd", "re")}) {
    passwd entry{};
    passwd* found = nullptr;
    while (::fgetpwent_r(users.get(), &entry, buffer.data(), buffer.size(), &found) == 0) {
      if (entry.pw_uid == user->id) {
        user->name = entry.pw_name;
        own_group = entry.pw_gid;
        break;
      }
    }
  }
  if (const File groups{std::fopen("/etc/group", "re")}) {
    group entry{};
    group* found = nullptr;
    while (::fgetgrent_r(groups.get(), &entry, buffer.data(), buffer.size(), &found) == 0) {
      bool is_in = own_group == entry.gr_gid;
      for (char** member = entry.gr_mem; !is_in && *member != nullptr; ++member) {
        is_in = user->name == *member;
      }
      if (is_in) {
        user->groups.emplace_back(entry.gr_name);
      }
    }
  }
}

bool is_of_this_machine(const ports::Address& address) {
  ifaddrs* all = nullptr;
  bool found = ports::is_loopback(address);
  if (!found && ::getifaddrs(&all) == 0) {
    for (const ifaddrs* one = all; one != nullptr && !found; one = one->ifa_next) {
      found = one->ifa_addr != nullptr && from_socket_address(one->ifa_addr).host == address.host;
    }
    ::freeifaddrs(all);
  }
  return found;
}

ports::UnixUser with_name(std::uint32_t id) {
  ports::UnixUser user;
  user.id = id;
  user.is_owner = user.id == 0 || user.id == ::geteuid();
  name_user(&user);
  return user;
}

// Who has opened the connection.
ports::UnixUser user_of_file(int socket) {
  ucred who{};
  socklen_t size = sizeof(who);
  const bool is_told = ::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &who, &size) == 0;
  return is_told ? with_name(who.uid) : ports::UnixUser();
}

}  // namespace

std::optional<ports::UnixUser> user_behind(int socket, const ports::Address& from) {
  if (from.host.empty()) {
    return std::nullopt;
  }
  if (ports::is_socket_path(from.host)) {
    return user_of_file(socket);
  }
  const SocketOwner owner = owner_of_socket(from, local_address_of(socket));
  if (owner.inode == 0) {
    return is_of_this_machine(from) ? std::optional(ports::UnixUser()) : std::nullopt;
  }
  return with_name(owner.user);
}

// For a connection that it does not have, the kernel answers with a listener on that port. One
// that only begins is another connection than ours. What no program holds any more belongs to
// nobody, and the kernel says "0" then, as for root.
SocketOwner owner_of_socket(const ports::Address& theirs, const ports::Address& ours) {
  const auto question = question_about(theirs, ours);
  const auto answer =
      question ? ask_kernel<inet_diag_msg>(NETLINK_SOCK_DIAG, *question) : std::nullopt;
  if (!answer) {
    return {};
  }
  const inet_diag_msg& found = answer->body;
  if (found.idiag_state == TCP_LISTEN || found.id.idiag_dport != question->body.id.idiag_dport ||
      found.idiag_state == TCP_SYN_SENT || found.idiag_inode == 0) {
    return {};
  }
  return {found.idiag_inode, found.idiag_uid,
          answer->attribute<std::uint64_t>(INET_DIAG_CGROUP_ID)};
}

std::string interface_towards(const std::string& host) {
  struct {
    nlmsghdr header;
    rtmsg body;
    rtattr destination;
    in_addr address;
  } question{};
  question.header = {sizeof(question), RTM_GETROUTE, NLM_F_REQUEST, 0, 0};
  question.body.rtm_family = AF_INET;
  question.body.rtm_dst_len = 32;
  question.destination = {RTA_LENGTH(sizeof(in_addr)), RTA_DST};
  const auto route = ::inet_pton(AF_INET, host.c_str(), &question.address) == 1
                         ? ask_kernel<rtmsg>(NETLINK_ROUTE, question)
                         : std::nullopt;
  std::array<char, IF_NAMESIZE> name{};
  if (route) {
    ::if_indextoname(route->attribute<std::uint32_t>(RTA_OIF), name.data());
  }
  return name.data();
}

// The kernel's error is the same for a missing module and a missing socket, so this makes a socket.
bool can_identify_local_users() {
  const Descriptor listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const auto loopback = to_socket_address({"127.0.0.1", 0});
  if (!listener.is_open() || !loopback ||
      ::bind(listener.get(), loopback->get(), loopback->size) != 0 ||
      ::listen(listener.get(), 1) != 0) {
    return true;  // another fault, which the servers report
  }
  const auto question = question_about(local_address_of(listener.get()), {"0.0.0.0", 0});
  return question && ask_kernel<inet_diag_msg>(NETLINK_SOCK_DIAG, *question);
}

}  // namespace synod::machine
