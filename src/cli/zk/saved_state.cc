#include "cli/zk/saved_state.h"

#include <fmt/format.h>

#include "cli/zk/keys_gateway.h"
#include "cli/zk/znode_tree.h"
#include "coordination/keyspace/types.h"
#include "platform/access/rights.h"
#include "platform/base/text/base64.h"

namespace synod::cli {
namespace {

constexpr std::size_t set_aside_piece_size = std::size_t{256} << 10U;
constexpr std::size_t state_size_max = std::size_t{64} << 20U;

Status check_own_path(const std::string& place, const std::string& path) {
  const std::string top = access::top_of(place) + "/";
  return path.starts_with(top)
             ? Status()
             : Error{ErrorCode::invalid_argument, fmt::format("{} is not below {}", path, top)};
}

Status add_within_limit(json::Value item, json::Value* items, std::size_t* size) {
  *size += json::to_string(item).size();
  items->push(std::move(item));
  return *size <= state_size_max ? Status() : Error{ErrorCode::too_large, "they exceed 64 MiB"};
}

Result<json::Value> read_znodes(const SavedState& in, const std::string& root) {
  ZnodeTree tree(in.session, root);
  SYNOD_TRY(tree.connect(in.target));
  tree.meanwhile = in.meanwhile;
  json::Value nodes = json::Value::array();
  for (std::size_t size = 0;;) {
    SYNOD_TRY_ASSIGN(json::Value node, tree.read_next());
    if (node.is_null()) {
      return nodes;
    }
    SYNOD_TRY(add_within_limit(std::move(node), &nodes, &size));
  }
}

Status write_znodes(const SavedState& in, const std::string& root, const json::Value& nodes) {
  ZnodeTree tree(in.session, root);
  SYNOD_TRY(tree.connect(in.target));
  SYNOD_TRY(tree.remove(root));
  SYNOD_TRY(tree.create_parent());
  tree.meanwhile = in.meanwhile;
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
Result<json::Value> read_keys(const SavedState& in, const std::string& prefix) {
  KeysGateway gateway(in.session, in.target, prefix);
  SYNOD_TRY(gateway.connect());
  json::Value request = range_with_prefix(prefix).set("limit", 20);
  json::Value keys = json::Value::array();
  std::size_t size = 0;
  for (bool has_more = true; has_more;) {
    in.meanwhile();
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

std::string set_aside_root(const std::string& place) {
  return access::top_of(place) + "/.set-aside";
}

}  // namespace

Result<json::Value> SavedState::read(const json::Value& parts) const {
  json::Value state;
  for (const json::Value& part : parts.items()) {
    const std::string kind(part["kind"].as_string());
    const std::string path(part["path"].as_string());
    const Status is_own = check_own_path(place, path);
    const auto items = !is_own          ? is_own.error()
                       : kind == "keys" ? read_keys(*this, path)
                                        : read_znodes(*this, path);
    if (!items) {
      return with_context("backup." + kind, items.error());
    }
    state.push(json::Value::object({{"kind", kind}, {"path", path}, {"items", *items}}));
  }
  return state;
}

Status SavedState::write(const json::Value& state) const {
  for (const json::Value& part : state.items()) {
    const std::string path(part["path"].as_string());
    SYNOD_TRY(check_own_path(place, path));
    if (part["kind"].as_string() == "znodes") {
      SYNOD_TRY(write_znodes(*this, path, part["items"]));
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

// Its text is in the children 0, 1 and so on. The first is written last.
Status SavedState::set_aside(const std::string& id, const json::Value& state) const {
  const std::string root = set_aside_root(place) + "/" + id;
  const std::string whole = json::to_string(state);
  json::Value nodes = json::Value::array().push(json::Value::object({{"path", root}}));
  for (std::size_t i = whole.size() / set_aside_piece_size + 1; i-- > 0;) {
    const std::string piece = whole.substr(i * set_aside_piece_size, set_aside_piece_size);
    nodes.push(json::Value::object(
        {{"path", fmt::format("{}/{}", root, i)}, {"data", text::to_base64(piece)}}));
  }
  return write_znodes(*this, root, nodes);
}

Result<json::Value> SavedState::read_set_aside(const std::string& id) const {
  ZnodeTree tree(session, set_aside_root(place));
  SYNOD_TRY(tree.connect(target));
  tree.meanwhile = meanwhile;
  std::string whole;
  for (std::size_t i = 0; whole.size() == i * set_aside_piece_size; ++i) {
    const auto node = tree.read_one(fmt::format("{}/{}/{}", set_aside_root(place), id, i));
    if (!node) {
      return i == 0 && node.error().code == ErrorCode::not_found
                 ? Result<json::Value>(json::Value())
                 : node;
    }
    whole += text::from_base64((*node)["data"].as_string()).value_or("");
  }
  return json::parse(whole, {.size_bytes_max = whole.size(), .values_max = SIZE_MAX});
}

Status SavedState::drop_set_aside(
    const std::function<Result<std::set<std::string>>()>& needed) const {
  ZnodeTree tree(session, set_aside_root(place));
  SYNOD_TRY(tree.connect(target));
  SYNOD_TRY_ASSIGN(const std::vector<std::string> paths, tree.tops());
  SYNOD_TRY_ASSIGN(const std::set<std::string> ids, needed());
  for (const std::string& path : paths) {
    SYNOD_TRY(ids.contains(path.substr(path.rfind('/') + 1)) ? Status() : tree.remove(path));
  }
  return {};
}

}  // namespace synod::cli
