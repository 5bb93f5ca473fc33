#include "cli/duties/app_state.h"

#include <fmt/format.h>

#include "cli/duties/znode_tree.h"
#include "cli/zk/keys_gateway.h"
#include "coordination/keyspace/types.h"
#include "platform/access/rights.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

constexpr std::size_t state_size_max = std::size_t{64} << 20U;

Status check_own_path(const std::string& app, const std::string& path) {
  const std::string top = std::string(access::top_of(app)) + "/";
  return path.starts_with(top)
             ? Status()
             : Error{ErrorCode::invalid_argument, fmt::format("{} is not below {}", path, top)};
}

Status add_within_limit(json::Value item, json::Value* items, std::size_t* size) {
  *size += json::to_string(item).size();
  items->push(std::move(item));
  return *size <= state_size_max ? Status() : Error{ErrorCode::too_large, "they exceed 64 MiB"};
}

Result<json::Value> read_znodes(Session& session, const Target& target, const std::string& root) {
  ZnodeTree tree(session, root);
  SYNOD_TRY(tree.connect(target));
  json::Value nodes = json::Value::array();
  for (std::size_t size = 0;;) {
    SYNOD_TRY_ASSIGN(json::Value node, tree.read_next());
    if (node.is_null()) {
      return nodes;
    }
    SYNOD_TRY(add_within_limit(std::move(node), &nodes, &size));
  }
}

Status write_znodes(Session& session, const Target& target, const std::string& root,
                    const json::Value& nodes, const std::function<void()>& meanwhile) {
  ZnodeTree tree(session, root);
  SYNOD_TRY(tree.connect(target));
  SYNOD_TRY(tree.remove(root));
  SYNOD_TRY(tree.create_parent());
  tree.meanwhile = meanwhile;
  for (const json::Value& node : nodes.items()) {
    SYNOD_TRY(tree.write(node));
  }
  return {};
}

json::Value range_with_prefix(const std::string& prefix) {
  return json::Value::object(
      {{"key", text::to_base64(prefix)},
       {"range_end", text::to_base64(keyspace::KeyRange::prefix(prefix).end)}});
}

// At one revision, without those that have a lease.
Result<json::Value> read_keys(Session& session, const Target& target, const std::string& prefix) {
  KeysGateway gateway(session, target, prefix);
  SYNOD_TRY(gateway.connect());
  json::Value request = range_with_prefix(prefix).set("limit", 20);
  json::Value keys = json::Value::array();
  std::size_t size = 0;
  for (bool has_more = true; has_more;) {
    SYNOD_TRY_ASSIGN(const json::Value page, gateway.call("kv/range", request));
    if (request["revision"].is_null()) {
      request.set("revision", page["header"]["revision"]);
    }
    for (const json::Value& one : page["kvs"].items()) {
      request.set("key",
                  text::to_base64(text::from_base64(one["key"].as_string()).value_or("") + '\0'));
      if (one["lease"].is_null()) {
        SYNOD_TRY(add_within_limit(
            json::Value::object({{"key", one["key"]}, {"value", one["value"].as_string()}}), &keys,
            &size));
      }
    }
    has_more = page["more"].as_bool();
  }
  return keys;
}

}  // namespace

Result<json::Value> read_app_state(Session& session, const Target& target, const std::string& app,
                                   const json::Value& labels) {
  json::Value state;
  for (const std::string kind : {"znodes", "keys"}) {
    for (const std::string& path :
         text::to_strings(text::fields(labels["backup." + kind].as_string(), ", "))) {
      const Status is_own = check_own_path(app, path);
      const auto items = !is_own          ? is_own.error()
                         : kind == "keys" ? read_keys(session, target, path)
                                          : read_znodes(session, target, path);
      if (!items) {
        return with_context("backup." + kind, items.error());
      }
      state.push(json::Value::object({{"kind", kind}, {"path", path}, {"items", *items}}));
    }
  }
  return state;
}

Status write_app_state(Session& session, const Target& target, const std::string& app,
                       const json::Value& state, const std::function<void()>& meanwhile) {
  for (const json::Value& part : state.items()) {
    const std::string path(part["path"].as_string());
    SYNOD_TRY(check_own_path(app, path));
    if (part["kind"].as_string() == "znodes") {
      SYNOD_TRY(write_znodes(session, target, path, part["items"], meanwhile));
      continue;
    }
    KeysGateway gateway(session, target, path);
    SYNOD_TRY(gateway.connect());
    SYNOD_TRY(gateway.call("kv/deleterange", range_with_prefix(path)));
    for (const json::Value& key : part["items"].items()) {
      meanwhile();
      SYNOD_TRY(gateway.call("kv/put", key));
    }
  }
  return {};
}

}  // namespace synod::cli
