#include "coordination/znode/quotas.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

namespace synod::znode {
namespace {

constexpr std::string_view separators = ",;";

bool starts_with(std::string_view text, std::string_view begin) {
  return text.substr(0, begin.size()) == begin;
}

// True for "/zookeeper/quota/a/NAME", and for "/zookeeper/quota/NAME".
bool is_quota_node(std::string_view path, std::string_view name) {
  return starts_with(path, quota_folder) && base_name(path) == name;
}

struct Entry {
  std::string_view key;
  std::string_view value;
  bool whole = false;  // KEY=VALUE; what follows a second '=' is passed over
};

// As String.split("=") of Java parts it: what is empty at the end does not count.
Entry entry_of(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos || equals == 0) {
    return {};
  }
  const std::string_view rest = text.substr(equals + 1);
  const bool whole = rest.find_first_not_of('=') != std::string_view::npos;
  return {text.substr(0, equals), rest.substr(0, rest.find('=')), whole};
}

// As Long.parseLong, but for digits of other scripts.
std::optional<std::int64_t> number_of(std::string_view text) {
  if (text.size() > 1 && text.front() == '+' && text[1] != '-') {
    text.remove_prefix(1);
  }
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number)
                                                                  : std::nullopt;
}

// Gives each entry to `take` until that says false. An empty one can only be the first.
template <typename Take>
void each_entry(std::string_view text, Take take) {
  const std::size_t last = text.find_last_not_of(separators);
  text = text.substr(0, last == std::string_view::npos ? 0 : last + 1);
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(separators), text.size());
    if (!take(entry_of(text.substr(0, end)))) {
      return;
    }
    text.remove_prefix(std::min(text.find_first_not_of(separators, end), text.size()));
  }
}

bool is_limits_text(std::string_view text) {
  bool valid = true;
  each_entry(text, [&valid](const Entry& entry) {
    valid = entry.whole && (entry.value.empty() || number_of(entry.value).has_value());
    return valid;
  });
  return valid;
}

struct Quota {
  std::string_view path;
  const Node* limits = nullptr;  // null: there is none
  const Node* usage = nullptr;
};

// Each write asks, and most ensembles have none.
bool has_quotas(const Tree& tree) {
  constexpr std::uint32_t always_there = 2;  // /zookeeper/config and /zookeeper/quota
  const Node* own = Tree::child(tree.root(), "zookeeper");
  return own != nullptr && own->descendants() > always_there;
}

Quota nearest_quota(const Tree& tree, std::string_view path) {
  Quota nearest;
  const Node* at = tree.find(quota_folder.substr(0, quota_folder.size() - 1));
  for (std::size_t end = 0; at != nullptr && at->num_children() > 0 && end < path.size();) {
    const std::size_t begin = end + 1;
    end = std::min(path.find('/', begin), path.size());
    at = Tree::child(*at, path.substr(begin, end - begin));
    const Node* limits = at == nullptr ? nullptr : Tree::child(*at, limits_name);
    if (limits != nullptr) {
      nearest = {path.substr(0, end), limits, Tree::child(*at, usage_name)};
    }
  }
  return nearest;
}

struct Usage {
  std::int64_t nodes = 0;
  std::int64_t bytes = 0;
};

Usage usage_of(const Tree& tree, std::string_view path) {
  const Node* node = tree.find(path);
  if (node == nullptr) {
    return {};
  }
  return {std::int64_t{1} + node->descendants(), static_cast<std::int64_t>(node->tree_bytes())};
}

// `what` is count or bytes; `named` the same within a word.
void compare(QuotaExcess& excess, std::string_view path, std::int64_t then, std::int64_t soft,
             std::int64_t hard, std::string_view what, std::string_view named) {
  const bool is_hard = hard > -1;
  const std::int64_t limit = is_hard ? hard : soft;
  if (excess.hard || limit < 0 || then <= limit) {
    return;
  }
  excess.hard = is_hard;
  excess.text = fmt::format("Quota exceeded: {} [current {}={}, {}{}Limit={}]", path, what, then,
                            is_hard ? "hard" : "soft", named, limit);
}

}  // namespace

QuotaLimits parse_limits(ByteView text) {
  QuotaLimits limits;
  each_entry(text, [&limits](const Entry& entry) {
    const std::optional<std::int64_t> number =
        entry.value.empty() ? std::optional<std::int64_t>(-1) : number_of(entry.value);
    if (!entry.whole || !number.has_value()) {
      return true;
    }
    if (entry.key == "count") {
      limits.nodes = *number;
    } else if (entry.key == "bytes") {
      limits.bytes = *number;
    } else if (entry.key == "countHardLimit") {
      limits.nodes_hard = *number;
    } else if (entry.key == "byteHardLimit") {
      limits.bytes_hard = *number;
    }
    return true;
  });
  return limits;
}

// The '=' behind bytes keeps ZooKeeper's oldest parser from reading on.
std::string to_string(const QuotaLimits& limits) {
  return fmt::format("count={},bytes={}=;byteHardLimit={};countHardLimit={}", limits.nodes,
                     limits.bytes, limits.bytes_hard, limits.nodes_hard);
}

bool may_be_quota_text(std::string_view path, const zkwire::Buffer& data) {
  if (!is_quota_node(path, limits_name) && !is_quota_node(path, usage_name)) {
    return true;
  }
  const bool of_a_path = path.rfind('/') >= quota_folder.size();
  return of_a_path && data.has_value() && is_limits_text(*data);
}

bool says_usage(std::string_view path) {
  return is_quota_node(path, usage_name) && path.rfind('/') >= quota_folder.size();
}

Bytes usage_text(const Tree& tree, std::string_view usage_path) {
  const Usage usage = usage_of(tree, parent_path(usage_path).substr(quota_folder.size() - 1));
  return fmt::format("count={},bytes={}", usage.nodes, usage.bytes);
}

QuotaExcess excess_of(const Tree& tree, std::string_view path, std::int64_t more_nodes,
                      std::int64_t more_bytes) {
  QuotaExcess excess;
  if ((more_nodes == 0 && more_bytes == 0) || !has_quotas(tree)) {
    return excess;
  }
  const Quota quota = nearest_quota(tree, path);
  if (quota.limits == nullptr || quota.usage == nullptr) {
    return excess;
  }
  const QuotaLimits limits = parse_limits(quota.limits->data());
  const Usage usage = usage_of(tree, quota.path);
  if (more_nodes != 0) {
    compare(excess, quota.path, usage.nodes + more_nodes, limits.nodes, limits.nodes_hard, "count",
            "Count");
  }
  if (more_bytes != 0) {
    compare(excess, quota.path, usage.bytes + more_bytes, limits.bytes, limits.bytes_hard, "bytes",
            "Byte");
  }
  return excess;
}

}  // namespace synod::znode
