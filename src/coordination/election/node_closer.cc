#include "coordination/election/node_closer.h"

#include <algorithm>

namespace synod::election {
namespace {

using zkwire::Code;

constexpr Duration refused_pause = Duration::seconds(10);
constexpr std::size_t closed_at_once = 100;

// What anybody may do.
std::int32_t world_permissions(const zkwire::AclList& acl) {
  std::int32_t all = 0;
  for (const zkwire::Acl& entry : acl) {
    all |= entry.id.scheme == "world" ? entry.perms : 0;
  }
  return all;
}

}  // namespace

NodeCloser::NodeCloser(ports::Lane& lane, zkclient::Client& client, zkwire::AclList wanted)
    : lane_(lane), client_(client), wanted_(std::move(wanted)) {}

void NodeCloser::close(const std::string& path) {
  using Found = std::pair<zkwire::AclList, zkwire::Stat>;
  client_.get_acl(path, scope_.wrap([this, path](const zkclient::Answer<Found>& found) {
    if (!found) {
      failed(path, found.error());
    } else if ((world_permissions(found->first) & ~world_permissions(wanted_)) != 0) {
      change(path);
    } else {
      look_below(path);
    }
  }));
}

void NodeCloser::change(const std::string& path) {
  constexpr std::int32_t any_version = -1;
  client_.set_acl(path, wanted_, any_version,
                  scope_.wrap([this, path](const zkclient::Answer<zkwire::Stat>& changed) {
                    if (!changed) {
                      failed(path, changed.error());
                      return;
                    }
                    if (!std::exchange(told_, true)) {
                      lane_.log().info(
                          "election",
                          "restricted the ACLs of world-accessible znodes, starting at {}", path);
                    }
                    look_below(path);
                  }));
}

void NodeCloser::look_below(const std::string& path) {
  client_.get_children(
      path, nullptr, scope_.wrap([this, path](zkclient::Answer<zkclient::Children> found) {
        if (!found) {
          failed(path, found.error());
          return;
        }
        close_some(path, std::make_shared<const Names>(std::move(found->names)), 0);
      }));
}

// Twenty thousand questions at once would keep the Lane, and all others who use the client,
// waiting. Answers come in order: so that to one more question says when the next ones may go.
void NodeCloser::close_some(const std::string& path, const std::shared_ptr<const Names>& names,
                            std::size_t first) {
  const std::size_t end = std::min(first + closed_at_once, names->size());
  for (std::size_t i = first; i < end; ++i) {
    close(path + "/" + (*names)[i]);
  }
  if (end < names->size()) {
    client_.exists(
        path, nullptr,
        scope_.wrap([this, path, names, end](const zkclient::Answer<std::optional<zkwire::Stat>>&) {
          close_some(path, names, end);
        }));
  }
}

void NodeCloser::failed(const std::string& path, const zkclient::Failure& failure) {
  switch (failure.code) {
    case Code::no_node:
    case Code::session_expired: return;
    case Code::no_auth:
      lane_.log().warning(
          "election",
          "{} is world-accessible or has another owner: our credentials cannot change its ACL",
          path);
      return;
    case Code::connection_loss: close(path); return;  // waits for the next server
    default: break;
  }
  lane_.log().warning("election", "cannot restrict the ACL of {} yet: {}", path,
                      zkclient::to_string(failure));
  lane_.after(refused_pause, scope_.wrap([this, path] { close(path); }));
}

}  // namespace synod::election
