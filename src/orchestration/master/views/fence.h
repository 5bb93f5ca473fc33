// What Mesos' --acls leave of a cluster and of what is asked for. Which rights there are is judged
// elsewhere: the fence only takes away.
//
// Source   Mesos 1.11: master/master.cpp (`authorize...`), common/authorization.cpp.
// Threads  plain functions of immutable pictures and of messages.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "orchestration/master/core/events.h"
#include "orchestration/master/core/view.h"
#include "platform/access/pass.h"

namespace mesos::v1 {
namespace master {
class Call;
}
namespace scheduler {
class Call;
}
}  // namespace mesos::v1

namespace synod::master {

// What of a picture stands before the fence, by the Unix users that things run as.
class FencedView {
 public:
  FencedView(const access::Pass& pass, const core::View& view);

  bool shows(const core::FrameworkId& framework) const;
  bool shows(const core::TaskView& task) const;
  bool shows(const core::ExecutorView& executor) const;
  bool shows_role(std::string_view role) const;

 private:
  const std::string& user_of(const core::FrameworkId& framework) const;

  const access::Pass& pass_;
  std::map<core::FrameworkId, std::string> users_;  // of frameworks
};

// Why the caller may not subscribe so; nullopt: they may.
std::optional<std::string> why_fenced(const access::Pass& pass, const core::FrameworkInfo& info);

// Why the caller may not have an operator's order obeyed. What no rule can be about is refused too:
// else a fence would have a hole wherever something new is built.
std::optional<std::string> why_fenced(const access::Pass& pass, const core::EventBody& order,
                                      const core::View& view);

// The same of a call that only reads, where what it answers cannot be shown in part.
std::optional<std::string> why_fenced(const access::Pass& pass,
                                      const ::mesos::v1::master::Call& call);

// The rule for /metrics/snapshot holds for the same numbers by any other way.
std::optional<std::string> why_metrics_fenced(const access::Pass& pass);

// Takes out of an ACCEPT what its caller may not do. Tasks stay, and say why they do not start.
// `user`: the framework's.
void fence_accept(const access::Pass& pass, const ::mesos::v1::scheduler::Call& call,
                  const std::string& user, core::Accept* accept);

}  // namespace synod::master
