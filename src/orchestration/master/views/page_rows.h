// What the open pages follow: rows of the whole cluster, written anew only where something changed,
// and once for all who look.
//
// Belongs to a Lane of its own (the readers'): what it costs nobody else waits for.
//
// Format   docs/formats/console.md, /synod/v1/changes.
// Threads  Confined to the readers' Lane.
// Memory   The rows, and the pictures of agents that they were made of.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/master/views/overview.h"
#include "orchestration/master/views/overview_rows.h"
#include "orchestration/master/views/part_rows.h"
#include "platform/json/rows.h"

namespace synod::master {

// Rows of agents and their tasks. An agent's are looked at when its picture or report is another.
class AgentRows {
 public:
  // What tasks use only if it is wanted: it changes all the time.
  void take(const Moment& moment, bool with_usage, json::Rows& to);

 private:
  struct Shown {
    std::shared_ptr<const core::AgentView> picture;
    std::shared_ptr<const AgentReport> report;
    // What `used` was made of.
    std::shared_ptr<const core::AgentView> usage_picture;
    std::shared_ptr<const AgentReport> usage;
    std::set<std::string> tasks;
    std::set<std::string> used;
  };
  static void show(const core::AgentView& agent, const OverviewRows& rows, Shown& shown,
                   json::Rows& to);
  static void show_usage(const core::AgentView& agent, const OverviewRows& rows, Shown& shown,
                         json::Rows& to);
  void take_agents(const Moment& moment, const OverviewRows& rows, bool all, bool with_usage,
                   json::Rows& to);

  std::map<std::string, Shown> agents_;  // by id
  std::set<std::string> lost_;
  std::set<std::string> others_;  // tasks that are not among the live ones of an agent
  std::string frameworks_;        // their names, which stand in the rows of tasks
};

class PageRows {
 public:
  explicit PageRows(std::string life);

  // Who wants to know what changed since when.
  struct Ask {
    // By number; true: told even if nothing has changed since.
    std::map<std::string, bool> since;
    std::size_t size_max = SIZE_MAX;
    bool packed =
        false;  // compressed as well, as a piece of a packed stream (platform/http/packed.h)
    access::Pass pass = access::Pass::to_all();  // of who asks; others have other numbers
  };
  // What they are told, by the number that they had.
  struct Told {
    json::Rows::Piece piece;
    std::string packed;
  };
  using Answer = std::map<std::string, Told>;

  struct Round {
    Moment moment;
    WallTime now;
    bool with_usage = false;
    std::string apps;          // what the scheduler of apps answered; "": nothing
    std::string apps_trouble;  // why it is not known; "": it is
    std::vector<Ask> asks;
  };
  struct Result {
    std::vector<Answer> answers;  // one for each of `asks`
    std::string apps_number;      // up to which the scheduler's changes are known; "": not
    bool apps_more = false;
  };
  Result go_round(const Round& round);

 private:
  void take_apps(const Round& round, Result& result);
  static Answer answer(const json::Rows& rows, const Ask& ask, WallTime now, bool unfinished);
  // The rows of those who may not see everything, made anew.
  const json::Rows& part_for(const std::string& view, const Ask& ask, const Round& round);

  struct Part {
    json::Rows rows;
    AgentRows agents;
    AppsSeen apps;
    WallTime asked_at;
  };
  const std::string life_;
  json::Rows rows_;
  std::map<std::string, Part> parts_;  // by name_of_view()
  std::uint64_t parts_made_ = 0;
  AgentRows agents_;
  std::string apps_number_;
  bool apps_more_ = false;
  // What it said of itself, while another row stands in its place: that it does not answer.
  std::optional<std::string> scheduler_;
};

// An event of the stream, as the HTML standard has it.
std::string event_of(const json::Rows::Piece& piece);

}  // namespace synod::master
