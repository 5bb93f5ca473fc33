#include "cli/zk/znode_tree.h"

#include <algorithm>

#include "cli/zk/zk_ask.h"
#include "cli/zk/zk_remove.h"
#include "platform/base/text/base64.h"

namespace synod::cli {
namespace {

constexpr Duration znode_timeout = Duration::seconds(15);

std::string child_znode(const std::string& path, const std::string& name) {
  return (path == "/" ? "" : path) + "/" + name;
}

std::vector<std::string> child_znodes(const std::string& path, std::vector<std::string> names) {
  for (std::string& name : names) {
    name = child_znode(path, name);
  }
  std::erase(names, "/zookeeper");
  return names;
}

}  // namespace

ZnodeTree::~ZnodeTree() {
  if (is_connected_) {
    connection_->leave();
  }
}

template <typename T>
Result<T> ZnodeTree::call(const std::string& path,
                          const std::function<void(zkclient::Done<T>)>& request) {
  meanwhile();
  SYNOD_TRY(tickets_ ? tickets_->renew_if_due() : Status());
  return ask<T>(*connection_, path, znode_timeout, request);
}

Status ZnodeTree::connect(const Target& cluster) {
  SYNOD_TRY_ASSIGN(const Target servers,
                   tickets_.emplace(session_, cluster, "zookeeper", root_).open());
  return connect(servers, "");
}

Status ZnodeTree::connect(const Target& servers, const std::string& auth) {
  servers_ = servers;
  connection_.emplace(
      session_, servers_,
      ZkConnectionOptions{znode_timeout, auth, false, true, tickets_ ? &*tickets_ : nullptr});
  if (const auto error = connection_->connect()) {
    return *error;
  }
  is_connected_ = true;
  return call<void>(root_, [&](const auto& done) { connection_->client().sync(root_, done); });
}

Result<std::vector<std::string>> ZnodeTree::tops() {
  SYNOD_TRY_ASSIGN(const auto children, call<zkclient::Children>(root_, [&](const auto& done) {
                     connection_->client().get_children(root_, nullptr, done);
                   }));
  return child_znodes(root_, children.names);
}

Result<json::Value> ZnodeTree::read_next() {
  while (!open_.empty()) {
    const std::string path = std::move(open_.back());
    open_.pop_back();
    Result<json::Value> node = read_one(path);
    if (node ? !node->is_null() : node.error().code != ErrorCode::not_found) {
      return node;
    }
  }
  return json::Value();
}

Result<json::Value> ZnodeTree::read_one(const std::string& path) {
  using AclAndStat = std::pair<zkwire::AclList, zkwire::Stat>;
  zkclient::Client& client = connection_->client();
  SYNOD_TRY_ASSIGN(const auto data, call<zkclient::Data>(path, [&](const auto& done) {
                     client.get_data(path, nullptr, done);
                   }));
  if (data.stat.ephemeral_owner != 0) {
    return json::Value();
  }
  SYNOD_TRY_ASSIGN(const auto acl,
                   call<AclAndStat>(path, [&](const auto& done) { client.get_acl(path, done); }));
  SYNOD_TRY_ASSIGN(const auto children, call<zkclient::Children>(path, [&](const auto& done) {
                     client.get_children(path, nullptr, done);
                   }));
  // Otherwise the backup would succeed, and its restore fail.
  if (tickets_ && !std::ranges::contains(acl.first, zkwire::open_acl().front())) {
    return Error{ErrorCode::permission_denied, "the ACL of " + path + " would not allow a restore"};
  }
  json::Value entries = json::Value::array();
  for (const zkwire::Acl& one : acl.first) {
    entries.push(
        json::Value::object({{"perms", one.perms}, {"scheme", one.id.scheme}, {"id", one.id.id}}));
  }
  open_.append_range(child_znodes(path, children.names));
  const auto is_numbered = [](const std::string& name) {
    return name.size() >= 10 &&
           name.find_first_not_of("0123456789", name.size() - 10) == std::string::npos;
  };
  const std::int64_t created = (children.stat.cversion + std::ssize(children.names)) / 2;
  return json::Value::object(
      {{"path", path},
       {"sequence", std::ranges::any_of(children.names, is_numbered) ? created : 0},
       {"data", text::to_base64(data.data)},
       {"acl", entries}});
}

Status ZnodeTree::write(const json::Value& node) {
  zkclient::Client& client = connection_->client();
  const std::string path(node["path"].as_string());
  const Bytes data = text::from_base64(node["data"].as_string()).value_or("");
  zkwire::AclList acl = node["acl"].is_null() ? zkwire::open_acl() : zkwire::AclList();
  for (const json::Value& one : node["acl"].items()) {
    acl.push_back({static_cast<std::int32_t>(one["perms"].as_int()),
                   {std::string(one["scheme"].as_string()), std::string(one["id"].as_string())}});
  }
  if (path == "/") {
    SYNOD_TRY(
        call<zkwire::Stat>(path, [&](const auto& done) { client.set_data(path, data, -1, done); }));
    SYNOD_TRY(
        call<zkwire::Stat>(path, [&](const auto& done) { client.set_acl(path, acl, -1, done); }));
  } else {
    SYNOD_TRY(call<zkclient::Created>(path, [&](const auto& done) {
      client.create(path, data, zkclient::CreateMode::persistent, done, acl);
    }));
  }
  return advance_sequence(path, node["sequence"].as_int());
}

// Only creations raise the counter from which sequential children get their names.
Status ZnodeTree::advance_sequence(const std::string& path, std::int64_t count) {
  constexpr std::size_t parts_max = 500;
  const std::string child = child_znode(path, ".synod-sequence");
  while (count > 0) {
    std::vector<zkwire::MultiPart> parts;
    for (; count > 0 && parts.size() < parts_max; --count) {
      parts.push_back(
          zkclient::create_part(child, "", zkclient::CreateMode::persistent, zkwire::open_acl()));
      parts.push_back(zkclient::remove_part(child, -1));
    }
    SYNOD_TRY(call<std::vector<zkwire::MultiResult>>(
        path, [&](const auto& done) { connection_->client().multi(parts, done); }));
  }
  return {};
}

Status ZnodeTree::create_parent() {
  const std::string parent = root_.substr(0, root_.rfind('/'));
  return call<void>(parent,
                    [&](const auto& done) { connection_->client().create_path(parent, done); });
}

Status ZnodeTree::remove(const std::string& path) {
  const auto removed = remove_tree(*connection_, path, znode_timeout);
  if (!removed) {
    return removed.error().code == ErrorCode::not_found ? Status() : removed.error();
  }
  return removed->kept.empty()
             ? Status()
             : Error{ErrorCode::io, removed->kept[0].path + ": " + removed->kept[0].why};
}

}  // namespace synod::cli
