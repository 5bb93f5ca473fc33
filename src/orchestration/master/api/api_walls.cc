// What tasks may be on their machines while rights are on: each launch takes the limits of its
// place along, and the agent holds the task to them. Each top folder has a Unix user before
// anything of it starts.

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/api/lowest_release.h"
#include "orchestration/master/protocol/outgoing.h"
#include "orchestration/master/views/task_notices.h"
#include "orchestration/master/views/visible.h"
#include "orchestration/rights/limits.h"
#include "orchestration/rights/unconfirmed_root.h"

namespace synod::master {

std::set<std::string> ApiServer::folders_without_user(const core::EventBody& event,
                                                      const Subscriber* subscriber) const {
  std::set<std::string> folders;
  const auto* accept = std::get_if<core::Accept>(&event);
  if (!doors_.are_on() || accept == nullptr || subscriber == nullptr) {
    return folders;
  }
  const access::LimitsBook& limits = doors_.book()->limits;
  const auto take = [&](const std::string& place) {
    const auto walls = access::walls_of(limits, place);
    if (walls && walls->user.empty()) {
      folders.insert(access::top_of(place));
    }
  };
  for (const core::Operation& operation : accept->operations) {
    for (const core::TaskSpec& task : operation.tasks) {
      // Of which of its roles the offers are only the core knows.
      for (const std::string& role : subscriber->info.roles()) {
        take(Places::of(subscriber->info, role, task));
      }
    }
  }
  return folders;
}

void ApiServer::tell_with_users(FrameworkCall message, const std::set<std::string>& folders) {
  const Exchange exchange = message.exchange;
  const auto go_on = [this, exchange](FrameworkCall call) {
    if (!tell(std::move(call))) {
      on(Answer{exchange, 503, "The master is overloaded"});
    }
  };
  if (folders.empty() || !change_rights_) {
    go_on(std::move(message));
    return;
  }
  const auto give = [this, folders, exchange, message,
                     go_on](const std::map<std::string, std::string>& before) {
    change_rights_(rights::to_users(folders, before, options_.task_users),
                   scope_.wrap([this, exchange, message, go_on](const Status& status) {
                     if (status) {
                       go_on(message);
                     } else {
                       on(Answer{exchange, 503, status.error().message});
                     }
                   }),
                   {});
  };
  if (doors_.book()->limits.has_former) {
    give({});
  } else {
    with_picture([this, give] { give(users_now(*picture_->view)); });
  }
}

void ApiServer::watch_unconfirmed_root() {
  constexpr Duration interval = Duration::seconds(5);
  const auto is_unconfirmed = [](const auto& place) {
    return rights::has_unconfirmed_root(place.second);
  };
  if (watches_root_ || !change_rights_ || !doors_.are_on() ||
      std::ranges::none_of(doors_.book()->limits.places, is_unconfirmed)) {
    return;
  }
  const auto plan = [](const access::Book& book) -> Result<rights::Writes> {
    const access::LimitsBook after = rights::without_unconfirmed_root(book.limits);
    return after == book.limits || after.is_unreadable
               ? rights::Writes()
               : rights::Writes{{access::limits_node, Bytes(access::record_of(after))}};
  };
  const auto log = [this](const Status& stored) {
    if (stored) {
      lane_.log().info("master", "namespaces with an unconfirmed root=yes now have userns=yes");
    }
  };
  const auto convert = [this, plan, log] {
    if (picture_ != nullptr && lowest_release(*picture_->view).outdated.empty()) {
      change_rights_(plan, scope_.wrap(log), {});
    }
  };
  watches_root_ = true;
  lane_.after(interval, scope_.wrap([this, convert] {
    watches_root_ = false;
    watch_unconfirmed_root();
    if (watches_root_ && leader_status_.role == LeaderStatus::Role::leading && is_fresh()) {
      with_exact_picture(convert);
    }
  }));
}

std::string ApiServer::walls_for(const core::ToAgent& effect) const {
  const auto text_for = [this](const core::FrameworkInfo& framework, const std::string& role,
                               const core::TaskSpec& task) -> std::string {
    auto walls = access::walls_of(doors_.book()->limits, Places::of(framework, role, task));
    if (!walls) {
      return "";
    }
    walls->framework_names_user = !starts_apps(framework);
    return to_text(*walls);
  };
  if (!doors_.are_on()) {
    return "";
  }
  if (const auto* launch = std::get_if<core::Launch>(&effect.body)) {
    return text_for(launch->framework_info, launch->role, launch->task);
  }
  // Tasks of a group are of one role, and so of one place.
  const auto* group = std::get_if<core::LaunchGroup>(&effect.body);
  return group == nullptr || group->tasks.empty()
             ? ""
             : text_for(group->framework_info, group->role, group->tasks.front());
}

}  // namespace synod::master
