#include "coordination/coordinator/messages/state_limit.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <variant>

namespace synod::coordinator {
namespace {

using zkwire::OpCode;

std::int64_t signed_size(std::uint64_t bytes) { return static_cast<std::int64_t>(bytes); }

std::int64_t size_of(const zkwire::AclList& list) {
  std::int64_t size = 0;
  for (const zkwire::Acl& acl : list) {
    size += signed_size(acl.id.scheme.size() + acl.id.id.size());
  }
  return size;
}

std::int64_t size_of(const zkwire::Buffer& data) {
  return data.has_value() ? signed_size(data->size()) : 0;
}

// In the order in which their writes are refused as the state grows.
enum class Tier : std::uint8_t { secrets, clients, apps, control };

// Other servers admit this much of their clients' writes before they see that the state is full.
constexpr std::uint64_t reserve_bytes_min = 32 << 20;
constexpr std::uint64_t control_reserve_bytes = 16 << 20;

// What a cluster keeps beside the masters' path. The first that matches counts.
constexpr std::array<std::pair<std::string_view, Tier>, 8> own_trees{{
    {".rights/secrets", Tier::secrets},
    {".rights/sealed", Tier::secrets},
    {".rights", Tier::apps},
    {".services", Tier::apps},
    {".names", Tier::apps},
    {".services.election", Tier::control},
    {".services.epoch", Tier::control},
    {".synod", Tier::control},
}};

class Growth {
 public:
  Growth(const znode::State& state, const StateLimit& limit) : state_(state), limit_(limit) {}

  std::int64_t of(Tier tier) const { return by_tier_[static_cast<std::size_t>(tier)]; }
  std::int64_t total() const { return total_; }
  const GrowthByTop& by_top() const { return by_top_; }

  // What is there already, or missing, fails as ever; unless an earlier write deletes it.
  void add(OpCode /*op*/, const zkwire::CreateRequest& request) {
    constexpr std::int32_t sequential = 2;
    std::optional<std::int64_t> of_new_name;
    auto& size = (request.flags & sequential) != 0 ? of_new_name : data_size(request.path);
    if (!size.has_value()) {
      size = size_of(request.data);
      count(request.path, cost_of(request.path) + *size + size_of(request.acl));
    } else if (limit_.is_pipelined && size_of(request.data) > *size) {
      count(request.path, size_of(request.data) - *size);
    }
  }
  void add(OpCode /*op*/, const zkwire::SetDataRequest& request) {
    if (auto& size = data_size(request.path); size.has_value() || limit_.is_pipelined) {
      count(request.path, size_of(request.data) - size.value_or(0));
      size = size_of(request.data);
    }
  }
  void add(OpCode /*op*/, const zkwire::SetAclRequest& request) {
    count(request.path, size_of(request.acl));
    // A namespace is charged as if no ACL were shared, so it can revoke access when it is full.
    if (const znode::Node* node = state_.tree().find(request.path)) {
      by_top_[std::string_view(request.path).substr(0, request.path.find('/', 1))] -=
          std::min(size_of(request.acl), size_of(*state_.tree().acl_of(*node)));
    }
  }
  void add(OpCode op, const zkwire::PathVersionRequest& request) {
    if (auto& size = data_size(request.path); op == OpCode::remove && size.has_value()) {
      count(request.path, -cost_of(request.path) - *size);
      size.reset();
    }
  }
  void add(OpCode /*op*/, const zkwire::MultiRequest& request) {
    for (const zkwire::MultiPart& part : request.parts) {
      std::visit([&](const auto& one) { add(part.type, one); }, part.request);
    }
  }
  template <typename Other>
  void add(OpCode /*op*/, const Other& /*request*/) {}

 private:
  static std::int64_t cost_of(const std::string& path) {
    return signed_size(znode::node_cost_bytes + path.size());
  }

  // After the parts so far. nullopt: there is no such node.
  std::optional<std::int64_t>& data_size(const std::string& path) {
    const auto [at, is_new] = sizes_.try_emplace(path);
    if (const znode::Node* node = is_new ? state_.tree().find(path) : nullptr) {
      at->second = signed_size(node->data().size());
    }
    return at->second;
  }

  bool is_masters_path(std::string_view path) const {
    return limit_.rights_path.empty()
               ? state_.tree().find(std::string(path) + ".synod/epoch") != nullptr
               : limit_.rights_path == std::string(path) + ".rights";
  }

  Tier tier_of(std::string_view path) const {
    for (const auto& [suffix, tier] : own_trees) {
      const std::size_t at = path.find(suffix);
      if (at != std::string_view::npos &&
          (at + suffix.size() == path.size() || path[at + suffix.size()] == '/') &&
          is_masters_path(path.substr(0, at))) {
        return tier;
      }
    }
    const bool is_candidate = is_masters_path(path.substr(0, path.rfind('/')));
    return is_candidate || is_masters_path(path) ? Tier::control : Tier::clients;
  }

  void count(const std::string& path, std::int64_t bytes) {
    by_tier_[static_cast<std::size_t>(tier_of(path))] += bytes;
    total_ += bytes;
    by_top_[std::string_view(path).substr(0, path.find('/', 1))] +=
        std::max<std::int64_t>(bytes, 0);
  }

  const znode::State& state_;
  const StateLimit& limit_;
  std::map<std::string_view, std::optional<std::int64_t>> sizes_;
  std::array<std::int64_t, 4> by_tier_{};
  GrowthByTop by_top_;
  std::int64_t total_ = 0;
};

}  // namespace

GrowthByTop growth_by_top(const StateLimit& limit, const znode::State& state,
                          const znode::ClientWrite& write) {
  Growth growth(state, limit);
  std::visit([&](const auto& request) { growth.add(write.op, request); }, write.request);
  return growth.by_top();
}

bool exceeds(const StateLimit& limit, const znode::State& state, const znode::ClientWrite& write,
             std::size_t size_bytes) {
  Growth growth(state, limit);
  std::visit([&](const auto& request) { growth.add(write.op, request); }, write.request);
  const std::uint64_t size = znode::size_bytes(state.counts()) + size_bytes;
  // Sessions are never refused, and what waits is mostly clients': neither uses up the reserve.
  const std::uint64_t with_reserve = limit.bytes + std::max(limit.bytes / 8, reserve_bytes_min) +
                                     state.counts().sessions * znode::session_cost_bytes;
  return growth.total() > 0 &&
         ((growth.of(Tier::secrets) > 0 && size > lowest_state_limit(limit.bytes)) ||
          (growth.of(Tier::clients) > 0 && size + limit.waiting_bytes > limit.bytes) ||
          (growth.of(Tier::apps) > 0 && size > with_reserve) ||
          size > with_reserve + control_reserve_bytes);
}

}  // namespace synod::coordinator
