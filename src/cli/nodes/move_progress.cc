#include "cli/nodes/move_progress.h"

#include <algorithm>
#include <cstdio>

#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

constexpr Duration capacity_told_after = Duration::seconds(10);

std::size_t instances_on(const json::Value& app, std::string_view agent) {
  const auto& tasks = app["tasks"].items();
  return static_cast<std::size_t>(
      std::count_if(tasks.begin(), tasks.end(), [agent](const json::Value& task) {
        return task["agent_id"].as_string() == agent && !task["task_id"].as_string().empty();
      }));
}

// A paused deployment replaces nothing, so only a person can end this wait.
void tell_of_pause(const std::string& app, const std::string& agent) {
  stdio::println(" {} cannot move while its deployment is paused\n {}\n {}", app,
                 as_typed("end the pause: synod promote " + app + ", or synod rollback " + app),
                 as_typed("stop it anyway: synod drain --now " + agent));
  std::fflush(stdout);
}

}  // namespace

MoveProgress::MoveProgress(Session& session, const Target& target, const json::Value& agent)
    : session_(session),
      target_(target),
      id_(agent["id"].as_string()),
      name_(agent["name"].as_string()),
      changed_(session.lane().now()) {}

std::set<std::string> MoveProgress::tell(const std::set<std::string>& apps) {
  std::set<std::string> remaining;
  std::size_t left = 0;
  std::string why;
  for (const std::string& app : apps) {
    const auto found = find_app(session_, target_, app);
    const bool gone = !found && found.error().code == ErrorCode::not_found;
    const std::size_t there = found ? instances_on(*found, id_) : (gone ? 0 : 1);
    left += there;
    if (there == 0) {
      continue;
    }
    remaining.insert(app);
    if (found && (*found)["why"]["kind"].as_string() == "held" && paused_.insert(app).second) {
      tell_of_pause(app, name_);
    } else if (found && session_.lane().now() - changed_ > capacity_told_after) {
      const std::string waits = why_waiting(session_, target_, *found);
      why += waits.empty() ? "" : "\n   " + app + ": " + waits;
    }
  }
  if (left != told_ && left != 0) {
    stdio::println(" {}: {} instance{} of apps, until their replacements are ready", name_, left,
                   left == 1 ? "" : "s");
    changed_ = session_.lane().now();
  } else if (!why.empty()) {
    stdio::println(" waiting for capacity:{}\n {}", why,
                   as_typed("stop them anyway: synod drain --now " + name_));
    changed_ = Instant::max();  // once is enough
  }
  std::fflush(stdout);
  told_ = left;
  return remaining;
}

}  // namespace synod::cli
