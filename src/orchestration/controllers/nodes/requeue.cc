#include "orchestration/controllers/nodes/requeue.h"

#include <algorithm>
#include <memory>

#include "coordination/election/address.h"
#include "coordination/election/names.h"

namespace synod::nodes {
namespace {

// From the last candidate to the first, on the session's Lane.
struct QueueWalk {
  zkclient::Client& client;
  Log& log;
  Requeue order;
  std::string leader;  // our candidate
  bool has_successor = false;

  void visit(const std::string& path, const Bytes& data) {
    const std::string host = election::candidate_address(data).value_or(ports::HostPort()).host;
    has_successor = has_successor || order.reached.contains(host);
    if (has_successor && order.isolated.contains(host)) {
      log.warning("nodes", "no other node reaches {}: removing its candidate {}", host, path);
      client.multi({zkclient::check_part(leader, -1), zkclient::remove_part(path, -1)},
                   [](const auto&) {});
    }
  }
};

void walk_queue(const std::shared_ptr<QueueWalk>& walk, std::vector<std::string> names) {
  std::erase_if(names, [](const std::string& name) { return !election::candidate_sequence(name); });
  std::ranges::sort(names, std::greater(), election::candidate_sequence);
  for (const std::string& name : names) {  // a session's answers come in order
    const std::string path = walk->order.path + "/" + name;
    walk->client.get_data(path, nullptr,
                          [walk, path](const zkclient::Answer<zkclient::Data>& read) {
                            if (read) {
                              walk->visit(path, read->data);
                            }
                          });
  }
}

}  // namespace

void requeue(const operations::LeaderSession& session, Log& log, const Requeue& order) {
  session([&log, order](zkclient::Client& client, const std::string& leader) {
    const auto walk = std::make_shared<QueueWalk>(QueueWalk{client, log, order, leader});
    client.get_children(order.path, nullptr,
                        [walk](const zkclient::Answer<zkclient::Children>& listed) {
                          if (listed) {
                            walk_queue(walk, listed->names);
                          }
                        });
  });
}

}  // namespace synod::nodes
