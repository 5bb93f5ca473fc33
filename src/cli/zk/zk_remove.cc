#include "cli/zk/zk_remove.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <functional>
#include <memory>
#include <utility>

#include "platform/json/value.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr std::size_t kept_named_max = 10;

// Requests under way: enough to keep a server busy, and few for its memory.
constexpr std::size_t under_way_max = 500;
constexpr std::string_view servers_own = "/zookeeper";

// Shared with the callbacks, which may come after we gave up.
class Remover : public std::enable_shared_from_this<Remover> {
 public:
  Remover(zkclient::Client& client, const std::string& root) : client_(&client), all_{root} {}

  void list_more() {
    while (under_way_ < under_way_max && listed_ < all_.size()) {
      const std::size_t parent = listed_++;
      ++under_way_;
      client_->get_children(
          all_[parent], nullptr,
          [self = shared_from_this(), parent](const zkclient::Answer<zkclient::Children>& answer) {
            self->heard_children(parent, answer);
          });
    }
  }
  bool listed() const { return under_way_ == 0 && listed_ == all_.size(); }

  // From the end: a node stands behind its parent, and a server keeps the order of requests.
  void remove_more() {
    while (under_way_ < under_way_max && to_remove_ > 0) {
      const std::size_t which = --to_remove_;
      if (all_[which] == "/") {
        continue;
      }
      ++under_way_;
      client_->remove(all_[which], -1,
                      [self = shared_from_this(), which](const zkclient::Answer<void>& answer) {
                        self->heard_removed(which, answer);
                      });
    }
  }
  void begin_removal() { to_remove_ = all_.size(); }
  bool finished() const { return under_way_ == 0 && to_remove_ == 0; }

  void give_up() { client_ = nullptr; }
  bool there() const { return !root_missing_; }
  std::uint64_t heard() const { return heard_; }
  TreeRemoval& result() { return result_; }

 private:
  void heard_children(std::size_t parent, const zkclient::Answer<zkclient::Children>& answer) {
    --under_way_;
    ++heard_;
    if (client_ == nullptr) {
      return;
    }
    if (!answer) {  // gone meanwhile, or closed to us: its removal will tell
      root_missing_ =
          root_missing_ || (parent == 0 && answer.error().code == zkwire::Code::no_node);
      list_more();
      return;
    }
    const std::string above = all_[parent] == "/" ? "" : all_[parent];
    for (const std::string& name : answer.value().names) {
      std::string path = above + "/" + name;
      if (path != servers_own) {
        all_.push_back(std::move(path));
      }
    }
    list_more();
  }

  void heard_removed(std::size_t which, const zkclient::Answer<void>& answer) {
    --under_way_;
    ++heard_;
    if (answer) {
      ++result_.removed;
    } else if (answer.error().code == zkwire::Code::not_empty) {
      full_.push_back(all_[which]);
    } else if (answer.error().code != zkwire::Code::no_node) {  // somebody else was faster
      result_.kept.push_back({all_[which], zkclient::to_string(answer.error())});
    }
    if (client_ != nullptr) {
      remove_more();
    }
    if (finished() && result_.kept.empty() && !full_.empty()) {
      result_.kept.push_back({full_.front(), "another client keeps creating children under it"});
    }
  }

  zkclient::Client* client_;      // nullptr: nobody waits any more
  std::vector<std::string> all_;  // parents before their children
  std::size_t listed_ = 0;
  std::size_t to_remove_ = 0;
  std::size_t under_way_ = 0;
  std::uint64_t heard_ = 0;
  bool root_missing_ = false;
  std::vector<std::string> full_;
  TreeRemoval result_;
};

}  // namespace

Result<TreeRemoval> remove_tree(ZkConnection& connection, const std::string& path,
                                Duration timeout) {
  const auto remover = std::make_shared<Remover>(connection.client(), path);
  // False if nothing is heard for so long.
  const auto wait_for = [&](const std::function<bool()>& done) {
    while (!done()) {
      const std::uint64_t heard = remover->heard();
      if (!connection.turn_until([&] { return done() || remover->heard() != heard; }, timeout)) {
        remover->give_up();
        return false;
      }
    }
    return true;
  };
  remover->list_more();
  bool answered = wait_for([&] { return remover->listed(); });
  if (answered && !remover->there()) {
    return Error{ErrorCode::not_found, "no node " + path};
  }
  if (answered) {
    remover->begin_removal();
    remover->remove_more();
    answered = wait_for([&] { return remover->finished(); });
  }
  if (!answered) {
    return Error{ErrorCode::timed_out,
                 fmt::format("no response within {} ms; {} nodes were removed, and the outcome for "
                             "the others is unknown",
                             timeout.millis(), remover->result().removed)};
  }
  return std::move(remover->result());
}

int tell_removal(const TreeRemoval& result, const std::string& path, bool as_json) {
  if (as_json) {
    Json kept = Json::array();
    for (const TreeRemoval::Kept& one : result.kept) {
      kept.push(Json::object({{"path", one.path}, {"why", one.why}}));
    }
    stdio::println(
        "{}",
        json::to_string(Json::object({{"removed", result.removed}, {"kept", std::move(kept)}})));
    return result.kept.empty() ? exit_success : exit_failed;
  }
  stdio::println("{} removed{}", result.removed,
                 path == "/" ? "; /zookeeper is reserved and was kept" : "");
  std::fflush(stdout);
  for (std::size_t i = 0; i < std::min(result.kept.size(), kept_named_max); ++i) {
    stdio::println(stderr, "{} was not removed: {}", result.kept[i].path, result.kept[i].why);
  }
  if (result.kept.size() > kept_named_max) {
    stdio::println(stderr, "{} more were not removed", result.kept.size() - kept_named_max);
  }
  return result.kept.empty() ? exit_success : exit_failed;
}

}  // namespace synod::cli
