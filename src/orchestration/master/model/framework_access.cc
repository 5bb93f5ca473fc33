#include "orchestration/master/model/framework_access.h"

#include <algorithm>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"

namespace synod::master {

std::optional<std::string> why_not_use_roles(const access::Pass& pass,
                                             const std::set<std::string>& roles) {
  for (const std::string& role : roles) {
    if (const auto no = pass.judge(access::Right::change, access::place_of_role(role))) {
      return no->text;
    }
  }
  if (roles.empty() && !pass.may_somewhere(access::Right::change)) {
    return to_string(pass.who()) + " may change nothing here";
  }
  return std::nullopt;
}

std::optional<std::string> why_not_resume(const access::Pass& pass, const core::FrameworkId& id,
                                          const core::Core::Standing& framework) {
  const bool is_administrator = pass.may_everywhere(access::Right::own);
  bool may = std::all_of(framework.roles.begin(), framework.roles.end(), [&](const auto& role) {
    return pass.may(access::Right::change, access::place_of_role(role)) &&
           pass.passes(access::Action::register_frameworks, role);
  });
  if (framework.info.principal.empty() && starts_apps(framework.info)) {
    // The cluster's own servers have no name.
    may = may && is_administrator && pass.who().name.empty();
  } else if (framework.roles.empty()) {
    may = is_administrator ||
          (!pass.who().name.empty() && pass.who().name == framework.info.principal);
  }
  return may ? std::nullopt
             : std::optional(to_string(pass.who()) + " may not act as framework " + id.value);
}

void guard_reservations(const access::Pass& pass, core::Accept* accept) {
  const auto why_not = [&pass](const resources::Resources& all, bool volumes_only) -> std::string {
    for (const resources::Resource& one : all) {
      const bool counts = volumes_only ? one.is_persistent_volume() : !one.reservations.empty();
      if (const auto no =
              counts ? pass.judge(access::Right::change, access::place_of_role(one.reserved_role()))
                     : std::nullopt) {
        return no->text;
      }
    }
    return "";
  };
  for (core::Operation& operation : accept->operations) {
    if (operation.malformed.empty()) {
      operation.malformed = why_not(operation.resources, false);
    }
    for (core::TaskSpec& task : operation.tasks) {
      if (task.unauthorized.empty()) {
        task.unauthorized = why_not(task.resources, true);
      }
      if (task.unauthorized.empty() && task.executor) {
        task.unauthorized = why_not(task.executor->resources, true);
      }
    }
  }
}

void keep_empty_principal(const core::FrameworkInfo& before, core::FrameworkInfo* after) {
  if (!before.principal.empty() || after->principal.empty()) {
    return;
  }
  after->principal.clear();
  mesos::v1::FrameworkInfo message;
  if (message.ParsePartialFromString(after->bytes)) {
    message.clear_principal();
    after->bytes = mesos::encode_protobuf(message);
  }
}

}  // namespace synod::master
