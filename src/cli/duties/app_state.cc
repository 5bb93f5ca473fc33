#include "cli/duties/app_state.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/zk/keys_gateway.h"
#include "cli/zk/zk_ask.h"
#include "cli/zk/zk_remove.h"
#include "coordination/keyspace/types.h"
#include "platform/access/rights.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

constexpr Duration state_timeout = Duration::seconds(15);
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

class Znodes {
 public:
  Znodes(Session& session, const Target& cluster, std::string root)
      : session_(session), root_(std::move(root)), tickets_(session, cluster, "zookeeper", root_) {}
  ~Znodes() {
    if (is_connected_) {
      connection_.leave();
    }
  }
  Znodes(const Znodes&) = delete;
  Znodes& operator=(const Znodes&) = delete;

  // Parents first, without ephemeral ones.
  Result<json::Value> read() {
    SYNOD_TRY(connect());
    SYNOD_TRY(call<void>(root_, [&](const auto& done) { connection_.client().sync(root_, done); }));
    json::Value nodes = json::Value::array();
    for (std::vector<std::string> paths = {root_}; !paths.empty();) {
      const std::string path = std::move(paths.back());
      paths.pop_back();
      const Status read = read_one(path, &nodes, &paths);
      SYNOD_TRY(read || read.error().code == ErrorCode::not_found ? Status() : read);
    }
    return nodes;
  }

  Status write(const json::Value& nodes, const std::function<void()>& meanwhile) {
    SYNOD_TRY(connect());
    zkclient::Client& client = connection_.client();
    const auto removed = remove_tree(connection_, root_, state_timeout);
    if (removed ? !removed->kept.empty() : removed.error().code != ErrorCode::not_found) {
      return removed ? Error{ErrorCode::io, removed->kept[0].path + ": " + removed->kept[0].why}
                     : removed.error();
    }
    const std::string parent = root_.substr(0, root_.rfind('/'));
    SYNOD_TRY(call<void>(parent, [&](const auto& done) { client.create_path(parent, done); }));
    for (const json::Value& node : nodes.items()) {
      meanwhile();
      const std::string path(node["path"].as_string());
      zkwire::AclList acl;
      for (const json::Value& one : node["acl"].items()) {
        acl.push_back(
            {static_cast<std::int32_t>(one["perms"].as_int()),
             {std::string(one["scheme"].as_string()), std::string(one["id"].as_string())}});
      }
      SYNOD_TRY(call<zkclient::Created>(path, [&](const auto& done) {
        client.create(path, text::from_base64(node["data"].as_string()).value_or(""),
                      zkclient::CreateMode::persistent, done, acl);
      }));
      SYNOD_TRY(advance_sequence(path, node["sequence"].as_int(), meanwhile));
    }
    return {};
  }

 private:
  Status connect() {
    SYNOD_TRY_ASSIGN(servers_, tickets_.open());
    const auto error = connection_.connect();
    is_connected_ = !error;
    return error ? Status(*error) : Status();
  }

  template <typename T>
  Result<T> call(const std::string& path, const std::function<void(zkclient::Done<T>)>& request) {
    SYNOD_TRY(tickets_.renew_if_due());
    return ask<T>(connection_, path, state_timeout, request);
  }

  // Only creations raise the counter from which sequential children get their names.
  Status advance_sequence(const std::string& path, std::int64_t count,
                          const std::function<void()>& meanwhile) {
    constexpr std::size_t parts_max = 500;
    const std::string child = path + "/.synod-sequence";
    while (count > 0) {
      meanwhile();
      std::vector<zkwire::MultiPart> parts;
      for (; count > 0 && parts.size() < parts_max; --count) {
        parts.push_back(
            zkclient::create_part(child, "", zkclient::CreateMode::persistent, zkwire::open_acl()));
        parts.push_back(zkclient::remove_part(child, -1));
      }
      SYNOD_TRY(call<std::vector<zkwire::MultiResult>>(
          path, [&](const auto& done) { connection_.client().multi(parts, done); }));
    }
    return {};
  }

  Status read_one(const std::string& path, json::Value* nodes, std::vector<std::string>* paths) {
    using AclAndStat = std::pair<zkwire::AclList, zkwire::Stat>;
    zkclient::Client& client = connection_.client();
    SYNOD_TRY_ASSIGN(const auto data, call<zkclient::Data>(path, [&](const auto& done) {
                       client.get_data(path, nullptr, done);
                     }));
    if (data.stat.ephemeral_owner != 0) {
      return {};
    }
    SYNOD_TRY_ASSIGN(const auto acl,
                     call<AclAndStat>(path, [&](const auto& done) { client.get_acl(path, done); }));
    SYNOD_TRY_ASSIGN(const auto children, call<zkclient::Children>(path, [&](const auto& done) {
                       client.get_children(path, nullptr, done);
                     }));
    // Otherwise the backup would succeed, and its restore fail.
    if (!std::ranges::contains(acl.first, zkwire::open_acl().front())) {
      return Error{ErrorCode::permission_denied,
                   "the ACL of " + path + " would not allow a restore"};
    }
    json::Value entries = json::Value::array();
    for (const zkwire::Acl& one : acl.first) {
      entries.push(json::Value::object(
          {{"perms", one.perms}, {"scheme", one.id.scheme}, {"id", one.id.id}}));
    }
    for (const std::string& name : children.names) {
      paths->push_back(fmt::format("{}/{}", path, name));
    }
    const auto is_numbered = [](const std::string& name) {
      return name.size() >= 10 &&
             name.find_first_not_of("0123456789", name.size() - 10) == std::string::npos;
    };
    const std::int64_t created = (children.stat.cversion + std::ssize(children.names)) / 2;
    return add_within_limit(
        json::Value::object(
            {{"path", path},
             {"sequence", std::ranges::any_of(children.names, is_numbered) ? created : 0},
             {"data", text::to_base64(data.data)},
             {"acl", entries}}),
        nodes, &size_);
  }

  Session& session_;
  const std::string root_;
  TicketNetwork tickets_;
  Target servers_;
  ZkConnection connection_{session_, servers_, {state_timeout, "", false, true, &tickets_}};
  bool is_connected_ = false;
  std::size_t size_ = 0;
};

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
                                          : Znodes(session, target, path).read();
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
      SYNOD_TRY(Znodes(session, target, path).write(part["items"], meanwhile));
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
