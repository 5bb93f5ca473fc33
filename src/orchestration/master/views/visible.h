// What one caller may see of a cluster: its picture without all else. Documents, lists and the page
// are made of it, so that none of them can forget to leave something out.
//
// A task of our own scheduler of apps lies where its app or job does, any other at its role.
// Whoever sees anything sees all machines and how much room they have, and what runs there of
// theirs alone.
//
// Threads  plain functions of immutable pictures.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "orchestration/master/model/messages.h"
#include "orchestration/master/views/overview.h"
#include "platform/access/pass.h"

namespace synod::master {

// Who they are, as one text: none other has it.
std::string key_of(const access::Who& who);
// The same for those who see the same; "" sees everything. For texts that are kept a while.
std::string name_of_view(const access::Pass& pass);
// The picture itself for those who may read everything.
std::shared_ptr<const Picture> as_seen(const access::Pass& pass,
                                       const std::shared_ptr<const Picture>& picture);

Moment as_seen(const access::Pass& pass, Moment moment);
std::shared_ptr<const core::View> as_seen(const access::Pass& pass,
                                          const std::shared_ptr<const core::View>& view);

// Where tasks and frameworks lie.
class Places {
 public:
  explicit Places(const core::View& view);

  // "/shop/web"; "/" if nobody can tell.
  std::string of(const core::TaskView& task) const;
  // The same of what is about to start.
  static std::string of(const core::FrameworkInfo& framework, const std::string& role,
                        const core::TaskSpec& task);
  // Whether tasks of the framework are instances of apps, and runs of jobs.
  bool has_apps(const core::FrameworkId& framework) const { return apps_.contains(framework); }

 private:
  std::set<core::FrameworkId> apps_;
};

// One that is known, if only since it ended a while ago; nullptr if there is none. `framework`: ""
// for any.
const core::TaskView* find_task(const core::View& view, const core::FrameworkId& framework,
                                const core::TaskId& task);

}  // namespace synod::master
