#include "cli/zk/zk_copy.h"

#include <algorithm>
#include <cstdio>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "platform/json/value.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

using Json = json::Value;
using zkclient::Answer;

// Nodes under way: each may hold a megabyte.
constexpr std::size_t nodes_under_way_max = 100;
constexpr std::size_t failures_named_max = 10;
constexpr std::string_view left_to_servers = "/zookeeper";

// What a server without ADMIN for us shows of a password's digest. Stored, it would lock all out.
bool is_hidden(const zkwire::Acl& acl) {
  return acl.id.scheme == "digest" && acl.id.id.ends_with(":x");
}

// Shared with the callbacks, which may come after we gave up.
class Copier : public std::enable_shared_from_this<Copier> {
 public:
  Copier(zkclient::Client& from, zkclient::Client& to, const std::string& root)
      : from_(&from), to_(&to), waiting_{root}, root_(root) {}

  void go_on() {
    while (from_ != nullptr && under_way_ < nodes_under_way_max && !waiting_.empty()) {
      auto node = std::make_shared<Node>();
      node->path = std::move(waiting_.front());
      waiting_.pop_front();
      ++under_way_;
      read(node);
    }
  }
  bool finished() const { return under_way_ == 0 && waiting_.empty(); }
  void give_up() { from_ = nullptr; }

  std::uint64_t heard() const { return heard_; }
  bool root_missing() const { return root_missing_; }
  TreeCopy& result() { return result_; }

 private:
  struct Node {
    std::string path;
    zkclient::Data data;
    zkwire::AclList acl;
    std::optional<zkclient::Failure> failure;
  };
  using NodePtr = std::shared_ptr<Node>;

  // The children come last: their own turn begins when the node itself is on its way.
  void read(const NodePtr& node) {
    const auto self = shared_from_this();
    from_->get_data(node->path, nullptr, [self, node](Answer<zkclient::Data> answer) {
      ++self->heard_;
      if (answer) {
        node->data = std::move(answer).value();
      } else {
        node->failure = answer.error();
      }
    });
    from_->get_acl(node->path,
                   [self, node](Answer<std::pair<zkwire::AclList, zkwire::Stat>> answer) {
                     if (answer) {
                       node->acl = std::move(answer).value().first;
                     } else {
                       node->failure = answer.error();
                     }
                   });
    from_->get_children(node->path, nullptr, [self, node](Answer<zkclient::Children> answer) {
      if (!answer) {
        node->failure = answer.error();
      }
      self->heard_node(node, answer ? std::move(answer->names) : std::vector<std::string>());
    });
  }

  void heard_node(const NodePtr& node, std::vector<std::string> children) {
    if (node->failure.has_value()) {
      const bool gone = node->failure->code == zkwire::Code::no_node;
      root_missing_ = root_missing_ || (gone && node->path == root_);
      end(node, gone ? "" : "cannot be read: " + zkclient::to_string(*node->failure));
      return;
    }
    if (node->data.stat.ephemeral_owner != 0) {
      ++result_.ephemeral;
      end(node, "");
      return;
    }
    if (std::any_of(node->acl.begin(), node->acl.end(), is_hidden)) {
      end(node, "no permission to read its ACL: pass a user with ADMIN permission in --auth");
      return;
    }
    write(node);
    const std::string above = node->path == "/" ? "" : node->path;
    for (const std::string& name : children) {
      std::string path = above + "/" + name;
      if (path != left_to_servers) {
        waiting_.push_back(std::move(path));
      }
    }
  }

  void write(const NodePtr& node) {
    if (from_ == nullptr) {
      return;
    }
    const auto self = shared_from_this();
    to_->create(
        node->path, node->data.data, zkclient::CreateMode::persistent,
        [self, node](const Answer<zkclient::Created>& answer) {
          if (!answer && answer.error().code == zkwire::Code::node_exists) {
            self->overwrite(node);
          } else {
            self->end(node, answer ? "" : zkclient::to_string(answer.error()), answer.has_value());
          }
        },
        node->acl);
  }

  void overwrite(const NodePtr& node) {
    if (from_ == nullptr) {
      return;
    }
    const auto self = shared_from_this();
    to_->set_data(node->path, node->data.data, -1, [node](const Answer<zkwire::Stat>& answer) {
      if (!answer) {
        node->failure = answer.error();
      }
    });
    to_->set_acl(node->path, node->acl, -1, [self, node](const Answer<zkwire::Stat>& answer) {
      if (!answer) {
        node->failure = answer.error();
      }
      self->end(node, node->failure ? zkclient::to_string(*node->failure) : "", !node->failure);
    });
  }

  void end(const NodePtr& node, const std::string& why, bool copied = false) {
    --under_way_;
    ++heard_;
    result_.copied += copied ? 1 : 0;
    if (!why.empty()) {
      result_.failed.push_back({node->path, why});
    }
    go_on();
  }

  zkclient::Client* from_;  // nullptr: nobody waits any more
  zkclient::Client* to_;
  std::deque<std::string> waiting_;
  const std::string root_;
  std::size_t under_way_ = 0;
  std::uint64_t heard_ = 0;
  bool root_missing_ = false;
  TreeCopy result_;
};

}  // namespace

Result<TreeCopy> copy_tree(Session& session, ZkConnection& from, ZkConnection& to,
                           const std::string& path, Duration timeout) {
  const auto copier = std::make_shared<Copier>(from.client(), to.client(), path);
  copier->go_on();
  std::uint64_t heard = copier->heard();
  Instant heard_at = session.lane().now();
  while (!copier->finished()) {
    const bool interrupted = !session.wait(Duration::millis(2));
    if (copier->heard() != heard) {
      heard = copier->heard();
      heard_at = session.lane().now();
    }
    if (interrupted || session.lane().now() - heard_at > timeout) {
      copier->give_up();
      return Error{interrupted ? ErrorCode::closed : ErrorCode::timed_out,
                   std::string(interrupted ? "interrupted" : "no answer") + ": " +
                       std::to_string(copier->result().copied) +
                       " nodes were copied; run the same command again to copy the rest"};
    }
  }
  if (copier->root_missing()) {
    return Error{ErrorCode::not_found, "no node " + path};
  }
  return std::move(copier->result());
}

int tell_copy(const TreeCopy& result, bool as_json) {
  const int code = result.failed.empty() ? exit_success : exit_failed;
  if (as_json) {
    Json failed = Json::array();
    for (const TreeCopy::Failed& one : result.failed) {
      failed.push(Json::object({{"path", one.path}, {"why", one.why}}));
    }
    Json whole = Json::object({{"copied", result.copied}, {"ephemeral", result.ephemeral}});
    stdio::println("{}", json::to_string(whole.set("failed", std::move(failed))));
    return code;
  }
  stdio::println("{} copied, {} ephemeral skipped", result.copied, result.ephemeral);
  std::fflush(stdout);
  for (std::size_t i = 0; i < std::min(result.failed.size(), failures_named_max); ++i) {
    stdio::println(stderr, "{}: {}", result.failed[i].path, result.failed[i].why);
  }
  if (result.failed.size() > failures_named_max) {
    stdio::println(stderr, "and {} others", result.failed.size() - failures_named_max);
  }
  return code;
}

}  // namespace synod::cli
