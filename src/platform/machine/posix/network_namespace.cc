#include "platform/machine/posix/network_namespace.h"

#include <fcntl.h>
#include <sched.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>

namespace synod::machine {
namespace {

Result<Descriptor> network_of_thread() {
  Descriptor space(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
  if (!space.is_open()) {
    return last_error("open the network namespace");
  }
  return space;
}

// A thread that stayed would open all later sockets in the wrong network.
void return_to_network(const Descriptor& home) {
  if (::setns(home.get(), CLONE_NEWNET) != 0) {
    std::abort();
  }
}

}  // namespace

Result<NetworkNamespace> NetworkNamespace::make() {
  SYNOD_TRY_ASSIGN(const Descriptor home, network_of_thread());
  // Root of a user namespace may be able to leave a network, but not to come back.
  if (::setns(home.get(), CLONE_NEWNET) != 0 || ::unshare(CLONE_NEWNET) != 0) {
    return last_error("make a network namespace");
  }
  auto made = network_of_thread();
  return_to_network(home);
  SYNOD_TRY_ASSIGN(Descriptor space, std::move(made));
  return NetworkNamespace(std::move(space));
}

std::string NetworkNamespace::path() const {
  return "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(space_.get());
}

Status NetworkNamespace::visit(const std::function<Status()>& work) const {
  SYNOD_TRY_ASSIGN(const Descriptor home, network_of_thread());
  if (::setns(space_.get(), CLONE_NEWNET) != 0) {
    return last_error("enter a network namespace");
  }
  Status done = work();
  return_to_network(home);
  return done;
}

bool NetworkNamespace::has_tcp_sockets() const {
  int count = 0;
  const Status read = visit([&count] {
    std::ifstream counts("/proc/thread-self/net/sockstat");
    for (std::string word; counts >> word && word != "TCP:";) {
    }
    std::string name;
    counts >> name >> count;
    return Status();
  });
  return !read || count > 0;
}

}  // namespace synod::machine
