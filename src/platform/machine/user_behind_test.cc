#include "platform/machine/user_behind.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include "platform/machine/posix/descriptor.h"
#include "platform/machine/posix/socket_address.h"

namespace synod::machine {
namespace {

Descriptor listening_socket(const std::string& host) {
  const SocketAddress at = to_socket_address({host, 0}).value();
  Descriptor socket(::socket(at.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  EXPECT_EQ(::bind(socket.get(), at.get(), at.size), 0);
  EXPECT_EQ(::listen(socket.get(), 1), 0);
  return socket;
}

TEST(UserBehind, AListenerOnTheCallersPortIsNotTheCaller) {
  const Descriptor server = listening_socket("127.0.0.1");
  const Descriptor bystander = listening_socket("0.0.0.0");
  const std::uint16_t port = local_address_of(bystander.get()).port;
  const ports::Address remote{"198.51.100.7", port};
  EXPECT_EQ(owner_of_socket(remote, local_address_of(server.get())).inode, 0U);
  EXPECT_FALSE(user_behind(server.get(), remote).has_value());
  EXPECT_FALSE(user_behind(server.get(), {"127.0.0.1", port}).value().is_owner);
  EXPECT_TRUE(can_identify_local_users());
}

TEST(UserBehind, ARouteNamesItsInterface) {
  EXPECT_EQ(interface_towards("127.0.0.9"), "lo");
  EXPECT_EQ(interface_towards("::1"), "");
}

}  // namespace
}  // namespace synod::machine
