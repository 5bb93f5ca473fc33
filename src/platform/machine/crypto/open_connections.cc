#include "platform/machine/crypto/open_connections.h"

#include <sys/socket.h>

#include <map>
#include <mutex>
#include <ranges>
#include <utility>

#include "platform/machine/crypto/revocations.h"

namespace synod::machine {
namespace {

struct PeerCertificate {
  std::string name;
  WallTime issued;
};

struct ConnectionTable {
  std::mutex mutex;
  std::map<std::string, std::map<int, PeerCertificate>> by_authority;  // then by socket
};

// Never destroyed: other threads may close connections while the process exits.
ConnectionTable& connection_table() {
  static auto* const table = new ConnectionTable();
  return *table;
}

std::vector<std::string> authorities_in_use() {
  ConnectionTable& table = connection_table();
  const std::scoped_lock lock(table.mutex);
  return std::vector<std::string>(std::from_range, std::views::keys(table.by_authority));
}

}  // namespace

OpenConnection::OpenConnection(int socket, std::string authority_path, std::string name,
                               WallTime issued)
    : socket_(socket), authority_path_(std::move(authority_path)) {
  ConnectionTable& table = connection_table();
  const std::scoped_lock lock(table.mutex);
  table.by_authority[authority_path_][socket_] = {std::move(name), issued};
}

OpenConnection::~OpenConnection() {
  ConnectionTable& table = connection_table();
  const std::scoped_lock lock(table.mutex);
  auto& connections = table.by_authority[authority_path_];
  connections.erase(socket_);
  if (connections.empty()) {
    table.by_authority.erase(authority_path_);
  }
}

std::vector<std::string> close_revoked_connections() {
  ConnectionTable& table = connection_table();
  std::vector<std::string> names;
  for (const std::string& path : authorities_in_use()) {
    const Revocations revoked = read_revocations(path);  // without the lock: a disk may be slow
    const std::scoped_lock lock(table.mutex);
    const auto found = table.by_authority.find(path);
    if (revoked.empty() || found == table.by_authority.end()) {
      continue;
    }
    std::erase_if(found->second, [&](const auto& connection) {
      const auto& [socket, certificate] = connection;
      if (!is_revoked(revoked, certificate.name, certificate.issued)) {
        return false;
      }
      (void)::shutdown(socket, SHUT_RDWR);
      names.push_back(certificate.name);
      return true;
    });
  }
  return names;
}

}  // namespace synod::machine
