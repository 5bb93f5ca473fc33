#include "coordination/coordinator/quotas/namespace_quotas.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "coordination/keyspace/store.h"
#include "platform/access/namespace_state.h"

namespace synod::coordinator {
namespace {

// So that mntr stays below 64 KiB.
constexpr std::size_t report_size_max = 48 << 10;

template <typename Visit>
void each_child(const znode::Node* parent, Visit visit) {
  const znode::ChildList* children = parent == nullptr ? nullptr : parent->children();
  if (children != nullptr) {
    for (znode::ChildList::Place at; children->at(at) != nullptr; at = children->next(at)) {
      visit(*children->at(at));
    }
  }
}

// "/shop" of ":shop:web" and of "keys:shop".
std::string namespace_in(std::string_view record) {
  record.remove_prefix(record.find(':') + 1);
  return "/" + std::string(record.substr(0, record.find(':')));
}

std::optional<std::uint64_t> bytes_in(const json::Value& record, std::uint64_t capacity) {
  if (const std::int64_t bytes = record["bytes"].as_int(-1); bytes >= 0) {
    return bytes;
  }
  const std::int64_t percent = record["percent"].as_int(-1);
  return percent < 0 || capacity == 0
             ? std::nullopt
             : std::optional(capacity * static_cast<std::uint64_t>(percent) / 100);
}

std::string report_line(std::string_view name, const char* field,
                        std::optional<std::uint64_t> value) {
  return value ? fmt::format("zk_synod_namespace_{}{{key=\"{}\"}}\t{}\n", field, name, *value) : "";
}

std::uint64_t permille(std::uint64_t used, std::uint64_t limit) {
  return used * 1000 / std::max<std::uint64_t>(limit, 1);
}

}  // namespace

bool is_reserved_znode(std::string_view top, std::string_view rights) {
  const std::string_view of_rights = rights.substr(0, rights.find('/', 1));
  const std::string masters(of_rights.substr(0, of_rights.rfind(".rights")));
  return top == "/zookeeper" || top == masters || top.starts_with(masters + ".");
}

std::uint64_t znode_bytes_of(const znode::Tree& tree, std::string_view top) {
  const znode::Node* node = tree.find(top);
  return node == nullptr ? 0
                         : node->tree_bytes() + node->overhead_bytes() + top.size() +
                               (node->descendants() + std::uint64_t{1}) * znode::node_cost_bytes;
}

NamespaceQuotas::NamespaceQuotas(std::string rights, Capacity capacity, bool admits_tasks)
    : rights_(std::move(rights)),
      version_path_(rights_ + "/version"),
      capacity_(capacity),
      admits_tasks_(admits_tasks),
      defaults_(built_in_defaults()) {}

NamespaceQuotas::Settings NamespaceQuotas::built_in_defaults() const {
  const json::Value share = json::Value::object({{"percent", access::default_state_percent}});
  return admits_tasks_ ? Settings{bytes_in(share, capacity_.znode_bytes),
                                  bytes_in(share, capacity_.key_bytes), true}
                       : Settings();
}

void NamespaceQuotas::refresh(const znode::Tree& tree) {
  const znode::Node* version = rights_.empty() ? nullptr : tree.find(version_path_);
  const std::int64_t zxid = version == nullptr ? 0 : version->mzxid;
  if (std::exchange(read_at_zxid_, zxid) == zxid) {
    return;
  }
  namespaces_ = {{"/", built_in_defaults()}};
  has_records_ = false;
  each_child(tree.find(rights_ + "/" + access::state_quotas_folder),
             [this](const znode::Node& record) { take(record); });
  // A namespace exists once it has a grant, or a Unix user for its tasks.
  each_child(tree.find(rights_ + "/places"), [this](const znode::Node& record) {
    namespaces_.try_emplace(namespace_in(record.name()));
  });
  access::LimitsBook limits;
  if (const znode::Node* record = tree.find(rights_ + "/" + access::limits_node)) {
    static_cast<void>(access::take_limits(&limits, record->data()));
  }
  for (const auto& [place, unused] : limits.places) {
    namespaces_.try_emplace(access::top_of(place));
  }
  defaults_ = namespaces_["/"];
  namespaces_.erase("/");
  private_prefixes_.clear();
  for (const auto& [name, unused] : namespaces_) {
    if (has_private_keys(name)) {
      private_prefixes_.push_back(name + "/");
    }
  }
  std::ranges::sort(private_prefixes_);
  has_own_quotas_ = std::ranges::any_of(
      namespaces_, [](const auto& one) { return one.second.znode_bytes || one.second.key_bytes; });
}

void NamespaceQuotas::take(const znode::Node& record) {
  const json::Value value = json::parse(record.data()).value_or({});
  Settings& settings = namespaces_[namespace_in(record.name())];
  has_records_ = true;
  if (record.name().starts_with("znodes:")) {
    settings.znode_bytes = bytes_in(value, capacity_.znode_bytes);
  } else if (record.name().starts_with("keys:")) {
    settings.key_bytes = bytes_in(value, capacity_.key_bytes);
  } else if (record.name().starts_with("private:")) {
    settings.is_private = value["private"].as_bool(true);
  }
}

NamespaceQuotas::Settings NamespaceQuotas::settings_of(std::string_view name,
                                                       bool with_defaults) const {
  const auto found = namespaces_.find(name);
  Settings settings = found == namespaces_.end() ? Settings() : found->second;
  if (with_defaults) {
    settings.znode_bytes = settings.znode_bytes ? settings.znode_bytes : defaults_.znode_bytes;
    settings.key_bytes = settings.key_bytes ? settings.key_bytes : defaults_.key_bytes;
    settings.is_private = settings.is_private ? settings.is_private : defaults_.is_private;
  }
  return settings;
}

std::optional<std::uint64_t> NamespaceQuotas::znode_bytes_max(std::string_view name,
                                                              bool is_task) const {
  return is_reserved_znode(name, rights_) ? std::nullopt : settings_of(name, is_task).znode_bytes;
}

std::optional<std::uint64_t> NamespaceQuotas::key_bytes_max(std::string_view name,
                                                            bool is_task) const {
  return settings_of(name, is_task).key_bytes;
}

bool NamespaceQuotas::is_private(std::string_view name) const {
  return namespaces_.contains(name) && settings_of(name, true).is_private.value_or(false) &&
         !is_reserved_znode(name, rights_);
}

// Never by the default: a client of etcd's port may have used that prefix before the namespace.
bool NamespaceQuotas::has_private_keys(std::string_view name) const {
  return is_private(name) && namespaces_.find(name)->second.is_private == true;
}

bool NamespaceQuotas::reaches_private_keys(const keyspace::KeyRange& keys) const {
  const auto next = std::ranges::upper_bound(private_prefixes_, keys.key);
  return (next != private_prefixes_.begin() && keys.key.starts_with(*std::prev(next))) ||
         (next != private_prefixes_.end() && keys.reaches(*next));
}

std::string NamespaceQuotas::report(const znode::State& state, bool has_etcd_port) const {
  if (!admits_tasks_ && !has_records_) {
    return "";
  }
  const auto lines_of = [](std::string_view name, const Settings& settings) {
    return report_line(name, "znodes_quota", settings.znode_bytes) +
           report_line(name, "keys_quota", settings.key_bytes) +
           report_line(name, "private", settings.is_private);
  };
  std::vector<std::pair<std::uint64_t, std::string>> rows;
  for (const auto& [name, own] : namespaces_) {
    const std::uint64_t znodes =
        is_reserved_znode(name, rights_) ? 0 : znode_bytes_of(state.tree(), name);
    const std::uint64_t keys =
        state.keys() == nullptr ? 0 : state.keys()->history().live_bytes_of(name);
    if (znodes != 0 || keys != 0 || own.znode_bytes || own.key_bytes || own.is_private) {
      const Settings settings = settings_of(name, admits_tasks_);
      rows.emplace_back(
          std::max(permille(znodes, settings.znode_bytes.value_or(capacity_.znode_bytes)),
                   permille(keys, settings.key_bytes.value_or(capacity_.key_bytes))),
          report_line(name, "znodes_bytes", znodes) + report_line(name, "keys_bytes", keys) +
              lines_of(name, settings));
    }
  }
  std::ranges::sort(rows, std::greater());  // the fullest must fit
  std::string text = lines_of("/", defaults_) + report_line("/", "admits_tasks", admits_tasks_) +
                     report_line("/", "znodes_capacity", capacity_.znode_bytes) +
                     report_line("/", "keys_capacity", capacity_.key_bytes);
  if (admits_tasks_ && has_etcd_port &&
      (state.keys() == nullptr || !state.keys()->users().enabled()) &&
      (private_prefixes_.size() < namespaces_.size() || defaults_.is_private != true)) {
    text += report_line("/", "open_etcd_port", 1);
  }
  for (std::size_t i = 0; i < rows.size() && text.size() < report_size_max; ++i) {
    text += rows[i].second;
  }
  return text;
}

}  // namespace synod::coordinator
