#include "coordination/coordinator/zookeeper/task_limits.h"

#include <algorithm>
#include <string>

#include "coordination/coordinator/config/workloads.h"
#include "coordination/coordinator/messages/task_peer.h"
#include "coordination/zkwire/frame.h"
#include "coordination/znode/quotas.h"
#include "platform/access/namespace_state.h"

namespace synod::coordinator {
namespace {

constexpr std::int32_t sequential_flag = 2;
constexpr std::size_t searched_for_shares_max = 1000;

bool is_id_of_task(const zkwire::Id& id) { return id.scheme == "synod" && id.id.starts_with('/'); }

bool has_namespace(const znode::Identities& identities, std::string_view top) {
  return std::ranges::any_of(identities, [top](const zkwire::Id& id) {
    return id.scheme == "synod" && (id.id == top || id.id == access::all_namespaces);
  });
}

bool names_task(const zkwire::AclList& acl, std::int32_t perms, znode::Reader task) {
  return std::ranges::any_of(acl, [&](const zkwire::Acl& entry) {
    return entry.id.scheme != "world" &&
           znode::permits({entry}, perms, task.identities, task.switches);
  });
}

// By the ACL of the znode, or of one above it.
bool is_shared_with(const TaskView& task, std::string_view path, std::int32_t perms) {
  for (const znode::Node* node = &task.tree.root(); node != nullptr;) {
    if (names_task(*task.tree.acl_of(*node), perms, task.reader)) {
      return true;
    }
    const std::string_view step = namespace_of(path);
    node = step.empty() ? nullptr : znode::Tree::child(*node, step.substr(1));
    path.remove_prefix(step.size());
  }
  return false;
}

// Whether a znode below it is shared with the task. The nearest are searched, inside the gate.
bool leads_to_shared(const TaskView& task, std::string_view path) {
  const znode::Node* start =
      task.quotas.is_private(namespace_of(path)) ? task.tree.find(path) : nullptr;
  std::vector<const znode::Node*> found(start == nullptr ? 0 : 1, start);
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (names_task(*task.tree.acl_of(*found[i]), zkwire::perm::all, task.reader)) {
      return true;
    }
    const znode::ChildList* children = found[i]->children();
    for (znode::ChildList::Place at; children != nullptr && children->at(at) != nullptr &&
                                     found.size() <= searched_for_shares_max;
         at = children->next(at)) {
      found.push_back(children->at(at));
    }
  }
  return false;
}

bool is_open_to_certificate(const TaskView& task, std::string_view top) {
  return task.has_grant && (!task.quotas.is_private(top) || task.has_grant(top));
}

class WriteCheck {
 public:
  explicit WriteCheck(const TaskView& task) : task_(task) {}

  bool operator()(const zkwire::CreateRequest& request) const {
    const bool is_sequential = (request.flags & sequential_flag) != 0;
    return allows(is_sequential ? request.path + "0000000000" : request.path);
  }
  bool operator()(const zkwire::PathVersionRequest& request) const { return allows(request.path); }
  bool operator()(const zkwire::SetDataRequest& request) const { return allows(request.path); }
  bool operator()(const zkwire::SetAclRequest& request) const { return allows(request.path); }
  bool operator()(const zkwire::MultiRequest& request) const {
    return std::ranges::all_of(request.parts, [this](const zkwire::MultiPart& part) {
      const auto* check = std::get_if<zkwire::PathVersionRequest>(&part.request);
      return part.type == zkwire::OpCode::check && check != nullptr
                 ? task_may_read(check->path, task_)
                 : std::visit(*this, part.request);
    });
  }
  template <typename Other>
  bool operator()(const Other& /*request*/) const {
    return task_.has_grant != nullptr;  // it names no znode
  }

 private:
  bool allows(std::string_view path) const {
    if (!path.starts_with('/')) {
      return task_.has_grant != nullptr;  // it fails as an invalid path
    }
    const std::string_view top = namespace_of(path);
    const znode::Identities& ids = task_.reader.identities;
    return is_open_to_certificate(task_, top) ||
           (has_namespace(ids, top) && top != "/" && !is_reserved_znode(top, task_.auth.rights)) ||
           (has_namespace(ids, access::all_namespaces) && path.starts_with(znode::quota_folder)) ||
           is_shared_with(task_, path, zkwire::perm::all & ~zkwire::perm::read);
  }

  const TaskView& task_;
};

}  // namespace

bool is_task(const znode::Identities& identities) {
  return std::ranges::any_of(identities, is_id_of_task);
}

std::string_view namespace_of_task(const znode::Identities& identities) {
  const auto id = std::ranges::find_if(identities, is_id_of_task);
  return id == identities.end() ? std::string_view() : namespace_of(id->id);
}

bool has_task_limits(const znode::Identities& identities, const ClientAuth& auth) {
  return admits_workloads(auth) && std::ranges::none_of(identities, [&auth](const zkwire::Id& id) {
           return auth.required.contains(id.scheme);
         });
}

bool task_may_write(const zkwire::Request& request, const TaskView& task) {
  return std::visit(WriteCheck(task), request);
}

bool task_may_read(std::string_view path, const TaskView& task, const zkwire::AclList& acl) {
  const std::string_view rights = task.auth.rights;
  const std::string_view top = namespace_of(path);
  if (is_open_to_certificate(task, top)) {
    return true;
  }
  return !path.starts_with(rights.substr(0, rights.rfind('.') + 1)) &&
         (has_namespace(task.reader.identities, top) || !task.quotas.is_private(top) ||
          names_task(acl, zkwire::perm::all, task.reader) ||
          is_shared_with(task, path, zkwire::perm::all));
}

bool task_may_read(zkwire::OpCode op, ByteView body, const TaskView& task) {
  const Result<zkwire::Request> request = zkwire::decode_request_body(op, body);
  if (!request) {
    return task.has_grant != nullptr;  // it fails as malformed
  }
  if (const auto* one = std::get_if<zkwire::PathWatchRequest>(&*request)) {
    // Recipes check each parent of a shared znode. The root lists the top-level ones anyway.
    return task_may_read(one->path, task) ||
           (op == zkwire::OpCode::exists &&
            (task.quotas.is_private(one->path) || leads_to_shared(task, one->path)));
  }
  if (const auto* many = std::get_if<zkwire::MultiReadRequest>(&*request)) {
    return std::ranges::all_of(many->parts, [&task](const zkwire::MultiReadPart& part) {
      return task_may_read(part.request.path, task);
    });
  }
  const auto* other = std::get_if<zkwire::PathRequest>(&*request);
  return other == nullptr || task_may_read(other->path, task);
}

bool task_may_ask(std::string_view four_letter_word, const znode::Identities& identities) {
  return four_letter_word == "ruok" || four_letter_word == "isro" || four_letter_word == "srvr" ||
         (four_letter_word == "mntr" && has_namespace(identities, access::all_namespaces));
}

}  // namespace synod::coordinator
