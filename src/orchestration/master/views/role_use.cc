#include "orchestration/master/views/role_use.h"

#include <map>

#include "orchestration/master/views/visible.h"
#include "orchestration/resources/role.h"
#include "platform/json/writer.h"

namespace synod::master {
namespace {

// Counts as the allocator does, but for offers and apps: what is reserved for a role, and what its
// tasks and executors have of the rest.
class RoleUse {
 public:
  explicit RoleUse(const core::View& view) : places_(view) {
    for (const core::QuotaRecord& record : view.quotas) {
      if (!record.quota.empty()) {
        used_[record.role];
      }
    }
  }

  void count(const core::AgentView& agent) {
    for (const resources::Resource& item : agent.total) {
      if (item.is_reserved()) {
        add(item.reserved_role(), item);
      }
    }
    for (const core::TaskView& task : agent.tasks) {
      if (!places_.has_apps(task.framework) && !core::is_terminal(task.state)) {
        add_unreserved(task.role, task.resources);
      }
    }
    for (const core::ExecutorView& executor : agent.executors) {
      if (!places_.has_apps(executor.framework)) {
        add_unreserved(executor.role, executor.resources);
      }
    }
  }

  const auto& used() const { return used_; }

 private:
  void add(std::string_view role, const resources::Resource& item) {
    const auto sum = used_.find(resources::top_level_role(role));
    if (sum != used_.end() && item.is_scalar() && !item.revocable) {
      sum->second.add(item.name, item.scalar());
    }
  }
  void add_unreserved(std::string_view role, const resources::Resources& held) {
    for (const resources::Resource& item : held) {
      if (!item.is_reserved()) {
        add(role, item);
      }
    }
  }

  const Places places_;
  std::map<std::string, resources::Quantities, std::less<>> used_;
};

}  // namespace

std::string role_use_page(const core::View& view) {
  RoleUse use(view);
  for (const auto& agent : view.agents) {
    use.count(*agent);
  }
  json::Writer out;
  out.begin_object().key("used").begin_object();
  for (const auto& [role, amounts] : use.used()) {
    out.key(role).begin_object();
    for (const resources::Quantity& item : amounts.items()) {
      out.field(item.name, static_cast<double>(item.amount) / 1000);
    }
    out.end_object();
  }
  out.end_object().end_object();
  return out.take();
}

}  // namespace synod::master
