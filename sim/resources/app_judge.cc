#include "sim/resources/app_judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace synod::sim::resources {
namespace {

// From a wish to the launch that it asks for, and from there to the process.
constexpr Duration launch_max = Duration::seconds(5);

std::map<std::string, const Wish*> newest_of(const std::vector<Wish>& wishes) {
  std::map<std::string, const Wish*> newest;
  for (const Wish& wish : wishes) {
    newest[wish.app] = &wish;
  }
  return newest;
}

// Which places are left where there are to be fewer is the scheduler's choice.
bool is_wanted(const RunRecord& run, const Wish& wish) {
  return run.command == wish.command && wish.instances > 0;
}

// Whether the run may be one of those that ended when there were to be fewer.
bool may_be_surplus(const RunRecord& run, const std::vector<Wish>& wishes, std::size_t which) {
  const Wish& wish = wishes[which];
  const bool was_there = wish.doubtful || !wish.taken || run.began < *wish.taken + launch_max;
  return was_there &&
         std::any_of(wishes.begin(), wishes.begin() + static_cast<std::ptrdiff_t>(which),
                     [&wish](const Wish& before) {
                       return before.app == wish.app && before.instances > wish.instances;
                     });
}

bool has_ended_by_itself(const RunRecord& run) {
  return run.ended && run.status.code && !run.power_lost;
}

// Whether a wish under which this run was not wanted may have been in force while it ran.
bool was_unwanted(const RunRecord& run, const std::vector<Wish>& wishes) {
  for (std::size_t i = 0; i < wishes.size(); ++i) {
    const Wish& wish = wishes[i];
    // Older commands do not come back, unless a request was delayed.
    const bool counts = wish.command >= run.command || wish.doubtful;
    if (wish.app != run.app || !counts || wish.asked > *run.ended ||
        (is_wanted(run, wish) && !may_be_surplus(run, wishes, i))) {
      continue;
    }
    std::optional<Instant> replaced;
    for (std::size_t j = i + 1; j < wishes.size() && !replaced && !wish.doubtful; ++j) {
      replaced = wishes[j].app == wish.app ? wishes[j].taken : std::nullopt;
    }
    if (!replaced || *replaced + launch_max > run.began) {
      return true;
    }
  }
  return false;
}

std::string difference(const char* what, const std::set<std::string>& more,
                       const std::set<std::string>& than) {
  std::string text;
  for (const std::string& task : more) {
    text += than.contains(task) ? "" : " " + task;
  }
  return text.empty() ? "" : what + text;
}

std::vector<std::string> differences(const std::set<std::string>& listed,
                                     const std::set<std::string>& real, const std::string& by) {
  std::vector<std::string> findings;
  for (const std::string& text : {difference("is not there:", listed, real),
                                  difference("is not listed and runs:", real, listed)}) {
    if (!text.empty()) {
      findings.push_back("listed by " + by + ": " + text);
    }
  }
  return findings;
}

bool is_listed_alive(std::string_view state) {
  return state == "TASK_STAGING" || state == "TASK_STARTING" || state == "TASK_RUNNING" ||
         state == "TASK_KILLING";
}

}  // namespace

std::vector<std::string> compare_wanted(const std::vector<RunRecord>& runs,
                                        const std::vector<Wish>& wishes) {
  std::vector<std::string> findings;
  const auto newest = newest_of(wishes);
  std::map<std::string, std::set<std::uint32_t>> there;    // indices that run, or ran once
  std::set<std::pair<std::string, std::string>> machines;  // of global apps
  for (const RunRecord& run : runs) {
    const auto wish = newest.find(run.app);
    if (run.app.empty() || wish == newest.end()) {
      continue;
    }
    const bool wanted = is_wanted(run, *wish->second);
    if (run.ended) {
      // A single run that went with its machine's power may have done its work: it is not repeated.
      if (wanted && wish->second->once && (has_ended_by_itself(run) || run.power_lost)) {
        there[run.app].insert(run.index);
      }
    } else if (!wanted) {
      findings.push_back("runs and is not wanted: " + show(run));
    } else if (!wish->second->once && !there[run.app].insert(run.index).second) {
      findings.push_back("runs beside another one of its place: " + show(run));
    } else if (wish->second->global && !machines.emplace(run.app, run.machine).second) {
      findings.push_back("runs beside another one of its machine: " + show(run));
    }
  }
  for (const auto& [app, wish] : newest) {
    if (there[app].size() != wish->instances) {
      findings.push_back(fmt::format("{} of {} instances of {} {}", there[app].size(),
                                     wish->instances, app, wish->once ? "ran" : "run"));
    }
  }
  return findings;
}

std::vector<std::string> judge_identities(const std::vector<RunRecord>& runs,
                                          const std::vector<Wish>& wishes) {
  std::vector<std::string> findings;
  const auto newest = newest_of(wishes);
  std::map<std::pair<std::string, std::uint32_t>, const RunRecord*> last;
  for (const RunRecord& run : runs) {
    const auto wish = newest.find(run.app);
    if (wish == newest.end() || !wish->second->stable) {
      continue;
    }
    // Whoever scales an instance away, or deletes its app, gives up what was lost of it.
    const bool was_shrunk = std::any_of(wishes.begin(), wishes.end(), [&run](const Wish& one) {
      return one.app == run.app && one.instances < run.index && one.asked <= run.began;
    });
    const RunRecord* before = std::exchange(last[{run.app, run.index}], &run);
    if (before != nullptr && !was_shrunk && (!before->ended || *before->ended > run.began)) {
      findings.push_back("has the identity of one that still runs: " + show(run));
    }
  }
  return findings;
}

std::vector<std::string> compare_listed(const std::vector<RunRecord>& runs,
                                        const json::Value& state) {
  std::set<std::string> listed;
  for (const json::Value& framework : state["frameworks"].items()) {
    for (const json::Value& task : framework["tasks"].items()) {
      if (is_listed_alive(task["state"].as_string())) {
        listed.emplace(task["id"].as_string());
      }
    }
  }
  std::set<std::string> real;
  for (const RunRecord& run : runs) {
    if (!run.ended) {
      real.insert(run.task);
    }
  }
  return differences(listed, real, "the master");
}

std::vector<std::string> compare_apps(const std::vector<RunRecord>& runs,
                                      const std::vector<Wish>& wishes, const json::Value& apps) {
  std::set<std::string> listed;
  std::map<std::string, std::int64_t> running;
  for (const json::Value& app : apps["apps"].items()) {
    running[std::string(app["id"].as_string().substr(1))] = app["tasksRunning"].as_int();
    for (const json::Value& task : app["tasks"].items()) {
      listed.emplace(task["id"].as_string());
    }
  }
  std::set<std::string> real;
  for (const RunRecord& run : runs) {
    if (!run.ended && !run.app.empty()) {
      real.insert(run.task);
    }
  }
  std::vector<std::string> findings = differences(listed, real, "the scheduler");
  for (const auto& [app, wish] : newest_of(wishes)) {
    const std::int64_t wanted = wish->once ? 0 : wish->instances;
    if ((wish->instances != 0) != running.contains(app) || running[app] != wanted) {
      findings.push_back(fmt::format("the scheduler says that {} of {} instances of {} run",
                                     running[app], wanted, app));
    }
  }
  return findings;
}

std::vector<std::string> judge_ends(const std::vector<RunRecord>& runs,
                                    const std::vector<Wish>& wishes) {
  std::vector<std::string> findings;
  const auto newest = newest_of(wishes);
  std::map<std::pair<std::string, std::uint32_t>, const RunRecord*> over;
  for (const RunRecord& run : runs) {
    if (run.app.empty() || !newest.contains(run.app)) {
      continue;
    }
    if (newest.at(run.app)->once) {
      const auto [before, first] = over.try_emplace({run.app, run.index}, &run);
      if (!first && has_ended_by_itself(*before->second) && !perhaps_unwritten(*before->second)) {
        findings.push_back("ran again after its end: " + show(run));
      }
      before->second = &run;
    }
    if (run.ended && run.status.signal && !run.power_lost && !was_unwanted(run, wishes)) {
      findings.push_back("ended though it was wanted all the time: " + show(run));
    }
  }
  return findings;
}

}  // namespace synod::sim::resources
