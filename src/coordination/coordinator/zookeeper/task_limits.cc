#include "coordination/coordinator/zookeeper/task_limits.h"

#include <algorithm>
#include <string>

#include "coordination/coordinator/config/workloads.h"
#include "coordination/coordinator/messages/task_peer.h"
#include "coordination/zkwire/frame.h"

namespace synod::coordinator {
namespace {

constexpr std::int32_t sequential_flag = 2;

bool is_id_of_task(const zkwire::Id& id) { return id.scheme == "synod" && id.id.starts_with('/'); }

// A namespace may be named like these, even like one that the cluster has not created yet.
bool is_reserved_znode(std::string_view top, const ClientAuth& auth) {
  const std::string_view of_rights = namespace_of(auth.rights);
  const std::string masters(of_rights.substr(0, of_rights.rfind(".rights")));
  return top == "/zookeeper" || top == masters || top.starts_with(masters + ".");
}

class WriteCheck {
 public:
  WriteCheck(const znode::Tree& tree, znode::Reader task, const ClientAuth& auth)
      : tree_(tree), task_(task), auth_(auth) {}

  bool operator()(const zkwire::CreateRequest& request) const {
    const bool is_sequential = (request.flags & sequential_flag) != 0;
    return allows(is_sequential ? request.path + "0000000000" : request.path);
  }
  bool operator()(const zkwire::PathVersionRequest& request) const { return allows(request.path); }
  bool operator()(const zkwire::SetDataRequest& request) const { return allows(request.path); }
  bool operator()(const zkwire::SetAclRequest& request) const { return allows(request.path); }
  bool operator()(const zkwire::MultiRequest& request) const {
    return std::ranges::all_of(request.parts, [this](const zkwire::MultiPart& part) {
      return part.type == zkwire::OpCode::check || std::visit(*this, part.request);
    });
  }
  template <typename Other>
  bool operator()(const Other& /*request*/) const {
    return false;
  }

 private:
  bool allows(std::string_view path) const {
    if (!path.starts_with('/')) {
      return false;
    }
    const zkwire::Id top{"synod", std::string(namespace_of(path))};
    if (std::ranges::count(task_.identities, top) != 0 && !is_reserved_znode(top.id, auth_)) {
      return true;
    }
    const znode::Node* node = tree_.find("/");
    while (node != nullptr && !names_task(*node) && !path.empty()) {
      const std::string_view step = namespace_of(path);
      node = znode::Tree::child(*node, step.substr(1));
      path.remove_prefix(step.size());
    }
    return node != nullptr && names_task(*node);
  }

  bool names_task(const znode::Node& node) const {
    return std::ranges::any_of(*tree_.acl_of(node), [this](const zkwire::Acl& entry) {
      return entry.id.scheme != "world" &&
             znode::permits({entry}, zkwire::perm::all & ~zkwire::perm::read, task_.identities,
                            task_.switches);
    });
  }

  const znode::Tree& tree_;
  const znode::Reader task_;
  const ClientAuth& auth_;
};

}  // namespace

bool is_task(const znode::Identities& identities) {
  return std::ranges::any_of(identities, is_id_of_task);
}

bool has_task_limits(const znode::Identities& identities, const ClientAuth& auth) {
  return admits_workloads(auth) && std::ranges::none_of(identities, [&auth](const zkwire::Id& id) {
           return auth.required.contains(id.scheme);
         });
}

bool task_may_write(const zkwire::Request& request, const znode::Tree& tree, znode::Reader task,
                    const ClientAuth& auth) {
  return std::visit(WriteCheck(tree, task, auth), request);
}

bool task_may_read(std::string_view path, const ClientAuth& auth) {
  const std::string_view rights = auth.rights;
  return !path.starts_with(rights.substr(0, rights.rfind('.') + 1));
}

bool task_may_read(zkwire::OpCode op, ByteView body, const ClientAuth& auth) {
  const Result<zkwire::Request> request = zkwire::decode_request_body(op, body);
  if (!request.ok()) {
    return false;
  }
  if (const auto* one = std::get_if<zkwire::PathWatchRequest>(&*request)) {
    return task_may_read(one->path, auth);
  }
  if (const auto* many = std::get_if<zkwire::MultiReadRequest>(&*request)) {
    return std::ranges::all_of(many->parts, [&auth](const zkwire::MultiReadPart& part) {
      return task_may_read(part.request.path, auth);
    });
  }
  const auto* other = std::get_if<zkwire::PathRequest>(&*request);
  return other == nullptr || task_may_read(other->path, auth);
}

bool task_may_ask(std::string_view four_letter_word) {
  return four_letter_word == "ruok" || four_letter_word == "isro" || four_letter_word == "srvr";
}

}  // namespace synod::coordinator
