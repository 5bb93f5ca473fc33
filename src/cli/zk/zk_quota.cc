#include "cli/zk/zk_quota.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

#include "cli/zk/zk_ask.h"
#include "coordination/znode/quotas.h"
#include "platform/json/value.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// "/zookeeper/quota", to which a path is added.
const std::string quotas_of(znode::quota_folder.substr(0, znode::quota_folder.size() - 1));

struct ShownQuota {
  std::string path;
  znode::QuotaLimits limits;
  znode::QuotaLimits used;  // nodes and bytes alone
};

class Quotas {
 public:
  Quotas(ZkConnection& connection, Duration timeout) : connection_(connection), timeout_(timeout) {}

  // Of `path` and all below it.
  Result<std::vector<ShownQuota>> find(const std::string& path);
  Result<void> set(const std::string& path, const QuotaFlags& flags);
  Result<void> remove(const std::string& path);

 private:
  template <typename T>
  Result<T> ask_for(const std::string& path,
                    const std::function<void(zkclient::Done<T>)>& request) {
    return ask<T>(connection_, path, timeout_, request);
  }
  // What is not there has none.
  Result<std::vector<std::string>> children_of(const std::string& path);
  Result<Bytes> data_of(const std::string& path);
  Result<void> check_alone(const std::string& path);
  Result<void> make(const std::string& path, const znode::QuotaLimits& limits);
  zkclient::Client& client() { return connection_.client(); }

  ZkConnection& connection_;
  const Duration timeout_;
};

Result<std::vector<std::string>> Quotas::children_of(const std::string& path) {
  auto children = ask_for<zkclient::Children>(
      path, [&](auto done) { client().get_children(path, nullptr, std::move(done)); });
  if (!children && children.error().code == ErrorCode::not_found) {
    return std::vector<std::string>();
  }
  if (!children) {
    return children.error();
  }
  std::sort(children->names.begin(), children->names.end());
  return std::move(children->names);
}

Result<Bytes> Quotas::data_of(const std::string& path) {
  SYNOD_TRY_ASSIGN(zkclient::Data data, ask_for<zkclient::Data>(path, [&](auto done) {
                     client().get_data(path, nullptr, std::move(done));
                   }));
  return std::move(data.data);
}

Result<std::vector<ShownQuota>> Quotas::find(const std::string& path) {
  std::vector<ShownQuota> found;
  std::vector<std::string> left{path == "/" ? "" : path};
  while (!left.empty()) {
    const std::string at = std::move(left.back());
    left.pop_back();
    const std::string folder = quotas_of + at + "/";
    SYNOD_TRY_ASSIGN(const std::vector<std::string> names, children_of(quotas_of + at));
    const auto has = [&names](std::string_view name) { return std::ranges::contains(names, name); };
    if (has(znode::limits_name)) {
      SYNOD_TRY_ASSIGN(const Bytes limits, data_of(folder + std::string(znode::limits_name)));
      ShownQuota quota{at.empty() ? "/" : at, znode::parse_limits(limits), {}};
      if (has(znode::usage_name)) {
        SYNOD_TRY_ASSIGN(const Bytes used, data_of(folder + std::string(znode::usage_name)));
        quota.used = znode::parse_limits(used);
      }
      found.push_back(std::move(quota));
    }
    for (auto name = names.rbegin(); name != names.rend(); ++name) {
      if (*name != znode::limits_name && *name != znode::usage_name) {
        left.push_back(at + "/" + *name);
      }
    }
  }
  return found;
}

Result<std::int64_t> limit_of(const std::string& text) {
  if (text == "none") {
    return std::int64_t{-1};
  }
  std::int64_t limit = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), limit);
  if (error != std::errc() || end != text.data() + text.size() || limit < 0) {
    return Error{ErrorCode::invalid_argument,
                 fmt::format("a limit must be a non-negative number or none, not \"{}\"", text)};
  }
  return limit;
}

Result<void> change(znode::QuotaLimits& limits, const QuotaFlags& flags) {
  const std::pair<const std::string*, std::int64_t*> fields[] = {
      {&flags.nodes, &limits.nodes},
      {&flags.bytes, &limits.bytes},
      {&flags.nodes_hard, &limits.nodes_hard},
      {&flags.bytes_hard, &limits.bytes_hard}};
  for (const auto& [text, limit] : fields) {
    if (!text->empty()) {
      SYNOD_TRY_ASSIGN(*limit, limit_of(*text));
    }
  }
  return {};
}

// ZooKeeper's servers look at the nearest quota alone; so its tools allow one on a way down.
Result<void> Quotas::check_alone(const std::string& path) {
  const auto refused = [&path](const std::string& other) {
    return Error{
        ErrorCode::already_exists,
        fmt::format("{} already has a quota, and quotas cannot be nested: {} is above or below it",
                    other, path)};
  };
  SYNOD_TRY_ASSIGN(const std::vector<ShownQuota> below, find(path));
  for (const ShownQuota& quota : below) {
    if (quota.path != path) {
      return refused(quota.path);
    }
  }
  for (std::size_t end = path.rfind('/'); end != 0 && end != std::string::npos;
       end = path.rfind('/', end - 1)) {
    const std::string above = path.substr(0, end);
    SYNOD_TRY_ASSIGN(const std::vector<std::string> names, children_of(quotas_of + above));
    if (std::ranges::contains(names, znode::limits_name)) {
      return refused(above);
    }
  }
  return {};
}

Result<void> Quotas::make(const std::string& path, const znode::QuotaLimits& limits) {
  const std::string folder = quotas_of + path;
  SYNOD_TRY(
      ask_for<void>(folder, [&](auto done) { client().create_path(folder, std::move(done)); }));
  std::vector<zkwire::MultiPart> parts;
  for (const auto& [name, data] : {std::pair(znode::limits_name, znode::to_string(limits)),
                                   std::pair(znode::usage_name, std::string("count=0,bytes=0"))}) {
    parts.push_back(
        {zkwire::OpCode::create,
         zkwire::CreateRequest{folder + "/" + std::string(name), data, zkwire::open_acl(), 0, -1}});
  }
  SYNOD_TRY(ask_for<std::vector<zkwire::MultiResult>>(
      folder, [&](auto done) { client().multi(std::move(parts), std::move(done)); }));
  return {};
}

Result<void> Quotas::set(const std::string& path, const QuotaFlags& flags) {
  if (path == "/" || path.starts_with(quotas_of)) {
    return Error{ErrorCode::invalid_argument, path + " cannot have a quota"};
  }
  SYNOD_TRY_ASSIGN(const std::optional<zkwire::Stat> there,
                   ask_for<std::optional<zkwire::Stat>>(
                       path, [&](auto done) { client().exists(path, nullptr, std::move(done)); }));
  if (!there.has_value()) {
    return Error{ErrorCode::not_found, "no node " + path};
  }
  znode::QuotaLimits limits;
  const std::string node = quotas_of + path + "/" + std::string(znode::limits_name);
  const Result<Bytes> now = data_of(node);
  if (!now && now.error().code != ErrorCode::not_found) {
    return now.error();
  }
  if (!now) {
    SYNOD_TRY(change(limits, flags));
    SYNOD_TRY(check_alone(path));
    return make(path, limits);
  }
  limits = znode::parse_limits(*now);
  SYNOD_TRY(change(limits, flags));
  SYNOD_TRY(ask_for<zkwire::Stat>(node, [&](auto done) {
    client().set_data(node, znode::to_string(limits), -1, std::move(done));
  }));
  return {};
}

// With the nodes above it that are there for nothing else.
Result<void> Quotas::remove(const std::string& path) {
  std::string at = quotas_of + path;
  SYNOD_TRY_ASSIGN(const std::vector<std::string> names, children_of(at));
  std::vector<zkwire::MultiPart> parts;
  for (const std::string& name : names) {
    if (name == znode::limits_name || name == znode::usage_name) {
      parts.push_back({zkwire::OpCode::remove, zkwire::PathVersionRequest{at + "/" + name, -1}});
    }
  }
  if (parts.empty()) {
    return Error{ErrorCode::not_found, path + " has no quota"};
  }
  SYNOD_TRY(ask_for<std::vector<zkwire::MultiResult>>(
      at, [&](auto done) { client().multi(std::move(parts), std::move(done)); }));
  for (; at != quotas_of; at.resize(at.rfind('/'))) {
    const auto removed =
        ask_for<void>(at, [&](auto done) { client().remove(at, -1, std::move(done)); });
    if (!removed) {
      break;  // it has others below it
    }
  }
  return {};
}

std::string usage_in_words(std::int64_t used, std::int64_t soft, std::int64_t hard) {
  std::string text = std::to_string(used);
  if (hard >= 0) {
    text += fmt::format(" of {}, hard", hard);
  }
  if (soft >= 0) {
    text += fmt::format("{} {}", hard >= 0 ? "; soft" : " of", soft);
  }
  return text;
}

void print_quotas(const std::vector<ShownQuota>& quotas, bool as_json) {
  Json all = Json::array();
  for (const ShownQuota& quota : quotas) {
    const znode::QuotaLimits& limits = quota.limits;
    if (as_json) {
      all.push(Json::object({{"path", quota.path},
                             {"count", quota.used.nodes},
                             {"bytes", quota.used.bytes},
                             {"count_soft_limit", limits.nodes},
                             {"byte_soft_limit", limits.bytes},
                             {"count_hard_limit", limits.nodes_hard},
                             {"byte_hard_limit", limits.bytes_hard}}));
      continue;
    }
    stdio::println("{}  nodes {}  bytes {}", quota.path,
                   usage_in_words(quota.used.nodes, limits.nodes, limits.nodes_hard),
                   usage_in_words(quota.used.bytes, limits.bytes, limits.bytes_hard));
  }
  if (as_json) {
    stdio::println("{}", json::to_string(all));
  }
}

}  // namespace

int zk_quota(ZkConnection& connection, const std::string& path, const QuotaFlags& flags,
             Duration timeout, bool as_json) {
  Quotas quotas(connection, timeout);
  if (path.empty() && (flags.sets() || flags.remove)) {
    return fail("zk", Error{ErrorCode::invalid_argument, "quota needs a path"},
                "synod zk quota /path --nodes 1000");
  }
  if (flags.sets() && flags.remove) {
    return fail(
        "zk",
        Error{ErrorCode::invalid_argument, "--delete removes the whole quota and takes no limits"},
        "synod zk quota " + path + " --nodes none");
  }
  if (flags.remove) {
    const auto removed = quotas.remove(path);
    return removed ? exit_success : fail("zk", removed.error());
  }
  if (flags.sets()) {
    if (const auto set = quotas.set(path, flags); !set) {
      return fail("zk", set.error());
    }
  }
  const auto found = quotas.find(path);
  if (!found) {
    return fail("zk", found.error());
  }
  if (found->empty() && !path.empty() && !as_json) {
    return fail("zk", Error{ErrorCode::not_found,
                            path + " has no quota, and neither has any node below it"});
  }
  print_quotas(*found, as_json);
  return exit_success;
}

}  // namespace synod::cli
