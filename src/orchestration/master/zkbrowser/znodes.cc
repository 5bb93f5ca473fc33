#include "orchestration/master/zkbrowser/znodes.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <tuple>

#include "orchestration/master/zkbrowser/recipes.h"
#include "orchestration/master/zkbrowser/session_clients.h"
#include "platform/base/text/base64.h"
#include "platform/json/utf8.h"
#include "platform/json/writer.h"

namespace synod::master {

namespace {

using zkwire::Code;

constexpr std::size_t shown_bytes_max = 64 << 10;
constexpr std::size_t children_by_default = 100;
constexpr std::size_t children_max = 1000;
constexpr std::size_t looks_max = 32;  // at a time, of up to some MiB each
constexpr Duration znodes_patience = Duration::seconds(5);
constexpr Duration znodes_rest_after = Duration::seconds(60);

http::Response told(int status, const std::string& message) {
  return http::json_response(status, "{\"message\":" + json::quote(message) + "}");
}

http::Response closed_to_callers(const std::string& path) {
  return told(403, path + " is protected by an ACL: use synod zk with credentials");
}

http::Response refused_by(const zkclient::Failure& failure, const std::string& path) {
  switch (failure.code) {
    case Code::no_node: return told(404, path + " is not there");
    case Code::no_auth: return closed_to_callers(path);
    case Code::bad_version:
      return told(409, path + " was modified concurrently: its version has changed");
    case Code::not_empty: return told(409, path + " has children");
    case Code::node_exists: return told(409, path + " already exists");
    case Code::no_children_for_ephemerals:
      return told(409, "An ephemeral znode cannot have children");
    case Code::bad_arguments: return told(400, path + " is not a valid znode path");
    default: break;
  }
  const bool may_be_done = failure.certainty == zkclient::Certainty::unknown;
  return told(may_be_done ? 502 : 503,
              "The coordination service returned " + zkclient::to_string(failure));
}

bool is_text(const Bytes& data) {
  for (std::size_t at = 0; at < data.size();) {
    const auto point = json::decode_utf8(data, at);
    if (!point || (*point < 0x20 && *point != '\n' && *point != '\t' && *point != '\r')) {
      return false;
    }
  }
  return true;
}

// Cut to what is shown, and not in the middle of a character.
Bytes shown_of(const Bytes& data) {
  std::size_t size = std::min(data.size(), shown_bytes_max);
  while (size > 0 && size < data.size() &&
         (static_cast<unsigned char>(data[size]) & 0xc0) == 0x80 && shown_bytes_max - size < 4) {
    --size;
  }
  return data.substr(0, size);
}

std::string letters_of(std::int32_t perms) {
  std::string text;
  for (const auto& [bit, letter] :
       {std::pair(zkwire::perm::create, 'c'), std::pair(zkwire::perm::remove, 'd'),
        std::pair(zkwire::perm::read, 'r'), std::pair(zkwire::perm::write, 'w'),
        std::pair(zkwire::perm::admin, 'a')}) {
    text += (perms & bit) != 0 ? std::string(1, letter) : "";
  }
  return text;
}

std::string hex(std::int64_t number) {
  return fmt::format("{:#x}", static_cast<std::uint64_t>(number));
}

std::string below(const std::string& path, const std::string& name) {
  return (path == "/" ? "" : path) + "/" + name;
}

std::string above(const std::string& path) {
  return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
}

bool opens_to_everybody(const zkwire::AclList& acl, std::int32_t perm) {
  return std::any_of(acl.begin(), acl.end(), [perm](const zkwire::Acl& entry) {
    return entry.id.scheme == "world" && (entry.perms & perm) != 0;
  });
}

// ZooKeeper shows the hashes of passwords to administrators alone.
std::string shown_id(const zkwire::Id& id) {
  return id.scheme == "digest" ? id.id.substr(0, id.id.find(':')) + ":x" : id.id;
}

}  // namespace

struct Znodes::Look {
  struct Child {
    std::string name;
    zkwire::Stat stat;
  };

  std::string path;
  std::string after;
  std::size_t limit = children_by_default;
  http::Responder responder;
  bool answered = false;
  zkclient::Data node;
  zkwire::AclList acl;
  zkwire::Stat judged;  // of the node that had the acl
  std::vector<Child> children;
  std::string next;
  std::size_t left = 0;  // answers that it waits for
  std::unique_ptr<SessionClients> clients;
  std::function<void()> ended;

  // Its timer holds it for some seconds more: what is large goes now.
  void answer(http::Response response) {
    if (!std::exchange(answered, true)) {
      responder.respond(std::move(response));
      node = {};
      children = {};
      ended();
    }
  }
  // The node is the one that was judged, and opens what it opened then; else it is answered.
  bool is_as_judged(const zkwire::Stat& now) {
    const bool same = now.czxid == judged.czxid && now.aversion == judged.aversion;
    if (!same) {
      answer(told(409, path + " was opened or closed just now: try again"));
    }
    return same;
  }
  bool has_ephemerals() const {
    return node.stat.ephemeral_owner != 0 ||
           std::any_of(children.begin(), children.end(),
                       [](const Child& child) { return child.stat.ephemeral_owner != 0; });
  }
  std::string client_of(std::int64_t session) const {
    return clients == nullptr ? "" : clients->of(session);
  }
  std::string page() const;
  // Names whose sessions they are first, where there are any. The timer holds `look` until then.
  static void answer_whole(const std::shared_ptr<Look>& look, ports::Lane& lane,
                           ports::Network& network, const std::vector<ports::HostPort>& servers) {
    const auto whole = [](Look& of) { of.answer(http::json_response(200, of.page())); };
    if (!look->has_ephemerals()) {
      whole(*look);
      return;
    }
    look->clients = std::make_unique<SessionClients>(lane, network, servers,
                                                     [weak = std::weak_ptr<Look>(look), whole] {
                                                       if (const auto there = weak.lock()) {
                                                         whole(*there);
                                                       }
                                                     });
  }
};

std::string Znodes::Look::page() const {
  const zkwire::Stat& stat = node.stat;
  const Bytes data = shown_of(node.data);
  const bool text = is_text(data);
  json::Writer out;
  out.begin_object().field("path", path).key("stat").begin_object();
  out.field("created_at_ms", stat.ctime)
      .field("changed_at_ms", stat.mtime)
      .field("version", stat.version)
      .field("children_version", stat.cversion)
      .field("acl_version", stat.aversion)
      .field("zxid", hex(stat.mzxid))
      .field("owner", hex(stat.ephemeral_owner))
      .field("client", client_of(stat.ephemeral_owner))
      .field("size", stat.data_length)
      .field("children", stat.num_children)
      .end_object();
  out.field("data", text ? data : text::to_base64(data))
      .field("encoding", text ? "text" : "base64")
      .field("cut", data.size() < node.data.size());
  out.key("acl").begin_array();
  for (const zkwire::Acl& entry : acl) {
    out.begin_object()
        .field("scheme", entry.id.scheme)
        .field("id", shown_id(entry.id))
        .field("may", letters_of(entry.perms))
        .end_object();
  }
  out.end_array().key("children").begin_array();
  std::vector<ZnodeChild> names;
  for (const Child& child : children) {
    names.push_back({child.name, child.stat.ephemeral_owner});
    out.begin_object()
        .field("name", child.name)
        .field("children", child.stat.num_children)
        .field("size", child.stat.data_length)
        .field("owner", hex(child.stat.ephemeral_owner))
        .field("client", client_of(child.stat.ephemeral_owner))
        .end_object();
  }
  out.end_array().field("next", next).key("recipe");
  const auto recipe = after.empty() ? recipe_of(names, next.empty()) : std::nullopt;
  if (!recipe) {
    return out.null().end_object().take();
  }
  out.begin_object()
      .field("kind", recipe->kind)
      .field("text", recipe->text)
      .field("holder", recipe->holder)
      .key("waits")
      .begin_array();
  for (const std::string& name : recipe->waits) {
    out.string(name);
  }
  return out.end_array().end_object().end_object().take();
}

Znodes::Znodes(ports::Lane& lane, ports::Network& network, zkclient::ConnectString connect)
    : lane_(lane),
      network_(network),
      connect_([&connect] {
        zkclient::ConnectString open = connect;
        open.path.clear();
        open.digest.clear();
        return open;
      }()),
      own_path_(connect.path) {}

Znodes::~Znodes() { lane_.cancel(rest_); }

zkclient::Client& Znodes::client() {
  used_at_ = lane_.now();
  const bool over = client_ != nullptr && (client_->state() == zkclient::State::expired ||
                                           client_->state() == zkclient::State::closed ||
                                           client_->state() == zkclient::State::auth_failed);
  if (client_ == nullptr || over) {
    zkclient::ClientOptions options;
    options.connect = connect_;
    client_ = std::make_unique<zkclient::Client>(lane_, network_, std::move(options),
                                                 [](zkclient::State) {});
    rest_later();
  }
  return *client_;
}

void Znodes::rest_later() {
  lane_.cancel(rest_);
  rest_ = lane_.after(znodes_rest_after, scope_.wrap([this] {
    if (client_ == nullptr) {
      return;
    }
    if (lane_.now() - used_at_ < znodes_rest_after) {
      rest_later();
      return;
    }
    client_->close(scope_.wrap([this](const zkclient::Answer<void>&) {
      if (lane_.now() - used_at_ >= znodes_rest_after) {
        client_.reset();
      }
    }));
  }));
}

// Masters, agents' records, apps and the service's own: changed by those who keep them.
bool Znodes::is_own(const std::string& path) const {
  const auto lies_in = [&path](const std::string& at) {
    return path.starts_with(at) &&
           (path.size() == at.size() || path[at.size()] == '/' || path[at.size()] == '.');
  };
  return path == "/" || lies_in("/zookeeper") || (!own_path_.empty() && lies_in(own_path_));
}

void Znodes::handle(const http::Request& request, http::Responder responder) {
  const auto asked = [&request](const char* name) {
    const auto it = request.query.find(name);
    return it == request.query.end() ? std::string() : it->second;
  };
  if (looks_ >= looks_max) {
    responder.respond(told(503, "Too many concurrent znode requests: try again"));
    return;
  }
  ++looks_;
  auto look = std::make_shared<Look>();
  look->ended = scope_.wrap([this] { --looks_; });
  look->path = asked("path").empty() ? "/" : asked("path");
  look->after = asked("after");
  const std::string limit = asked("limit");
  std::from_chars(limit.data(), limit.data() + limit.size(), look->limit);
  look->limit = std::clamp<std::size_t>(look->limit, 1, children_max);
  look->responder = std::move(responder);
  lane_.after(znodes_patience,
              [look] { look->answer(told(503, "No coordinator has answered in time")); });
  if (!look->path.starts_with('/') || (look->path.size() > 1 && look->path.ends_with('/'))) {
    look->answer(told(400, look->path + " is not a valid znode path"));
  } else if (request.method == "GET" || request.method == "HEAD") {
    read(look);
  } else {
    change(request, look);
  }
}

// The certificate by which we connect may open more: nobody is to see or do by us what it opens.
void Znodes::if_open(const std::string& path, std::int32_t perm, const Shared& look,
                     std::function<void()> then) {
  client().get_acl(path,
                   [path, perm, look, then = std::move(then)](
                       const zkclient::Answer<std::pair<zkwire::AclList, zkwire::Stat>>& got) {
                     if (!got) {
                       look->answer(refused_by(got.error(), path));
                     } else if (!opens_to_everybody(got->first, perm)) {
                       look->answer(closed_to_callers(path));
                     } else {
                       std::tie(look->acl, look->judged) = *got;
                       then();
                     }
                   });
}

void Znodes::read(const Shared& look) {
  if_open(look->path, zkwire::perm::read, look, scope_.wrap([this, look] {
    client().get_data(look->path, nullptr,
                      scope_.wrap([this, look](zkclient::Answer<zkclient::Data> got) {
                        if (!got) {
                          look->answer(refused_by(got.error(), look->path));
                        } else if (look->is_as_judged(got->stat) && !look->answered) {
                          look->node = *std::move(got);
                          read_children(look);
                        }
                      }));
  }));
}

void Znodes::read_children(const Shared& look) {
  auto listed = [this, look](zkclient::Answer<zkclient::Children> got) {
    if (!got) {
      look->answer(refused_by(got.error(), look->path));
      return;
    }
    if (!look->is_as_judged(got->stat) || look->answered) {
      return;
    }
    // There may be a million of them: only those that are shown are put in order.
    std::vector<std::string>& names = got->names;
    const auto begin = look->after.empty()
                           ? names.begin()
                           : std::partition(names.begin(), names.end(), [&](const auto& name) {
                               return !stands_before(look->after, name);
                             });
    const auto size = std::min(static_cast<std::size_t>(names.end() - begin), look->limit);
    const auto end = begin + static_cast<long>(size);
    std::partial_sort(begin, end, names.end(), stands_before);
    for (auto name = begin; name != end; ++name) {
      look->children.push_back({*name, {}});
    }
    look->next = end == names.end() || size == 0 ? "" : look->children.back().name;
    look->left = size + 1;
    const auto one_less = [this, look] {
      if (--look->left == 0) {
        Look::answer_whole(look, lane_, network_, connect_.servers);
      }
    };
    for (std::size_t i = 0; i < look->children.size(); ++i) {
      client().exists(
          below(look->path, look->children[i].name), nullptr,
          [look, i, one_less](const zkclient::Answer<std::optional<zkwire::Stat>>& known) {
            if (known && *known && !look->answered) {  // else it has just gone
              look->children[i].stat = **known;
            }
            one_less();
          });
    }
    one_less();
  };
  client().get_children(look->path, nullptr, scope_.wrap(std::move(listed)));
}

void Znodes::change(const http::Request& request, const Shared& look) {
  if (is_own(look->path)) {
    look->answer(told(403, look->path + " is managed by Synod and read-only here"));
    return;
  }
  const auto changed = [look](std::int32_t version) {
    json::Writer out;
    out.begin_object().field("path", look->path).field("version", version).end_object();
    look->answer(http::json_response(200, out.take()));
  };
  if (request.method == "POST") {
    if_open(above(look->path), zkwire::perm::create, look,
            scope_.wrap([this, look, changed, body = request.body] {
              client().create(look->path, body, zkclient::CreateMode::persistent,
                              [look, changed](const zkclient::Answer<zkclient::Created>& made) {
                                made ? changed(0)
                                     : look->answer(refused_by(made.error(), look->path));
                              });
            }));
    return;
  }
  const auto asked = request.query.find("version");
  std::int32_t version = -1;
  if (asked != request.query.end()) {
    std::from_chars(asked->second.data(), asked->second.data() + asked->second.size(), version);
  }
  if (version < 0) {
    look->answer(told(400, "Expecting 'version', the znode's current version"));
  } else if (request.method == "PUT") {
    if_open(look->path, zkwire::perm::write, look,
            scope_.wrap([this, look, changed, version, body = request.body] {
              client().set_data(look->path, body, version,
                                [look, changed](const zkclient::Answer<zkwire::Stat>& set) {
                                  set ? changed(set->version)
                                      : look->answer(refused_by(set.error(), look->path));
                                });
            }));
  } else if (request.method == "DELETE") {
    if_open(
        above(look->path), zkwire::perm::remove, look, scope_.wrap([this, look, changed, version] {
          client().remove(
              look->path, version, [look, changed, version](const zkclient::Answer<void>& gone) {
                gone ? changed(version) : look->answer(refused_by(gone.error(), look->path));
              });
        }));
  } else {
    look->answer(told(405, "Expecting GET, PUT, POST or DELETE"));
  }
}

}  // namespace synod::master
