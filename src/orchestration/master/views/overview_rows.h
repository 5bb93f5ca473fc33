// Agents, frameworks and tasks as rows: what lists of the page and `/synod/v1/cluster` show.
//
// Format   docs/formats/cluster-view.md and console.md.
// Threads  Of one render.
// Memory   Borrows what it is made of.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/master/core/view.h"
#include "orchestration/master/views/reports.h"
#include "platform/json/writer.h"

namespace synod::master {

// Key and JSON object of each, in order.
using RowList = std::vector<std::pair<std::string, std::string>>;

class OverviewRows {
 public:
  OverviewRows(const core::View& view, const Reports& reports);

  RowList agents() const;
  RowList frameworks() const;
  // Those that are not terminal, then the last 100 that are, each with what it uses.
  RowList tasks() const;
  // Single rows, for who knows what has changed. A task's has not what it uses: that is told apart,
  // as [cpus, mem].
  std::string agent(const core::AgentView& agent) const;
  static std::string lost_agent(const core::LostAgentRecord& lost);
  std::string task(const core::TaskView& task) const;
  // nullopt: it is not known.
  std::optional<std::string> used(const core::TaskView& task) const;
  // Tasks that are listed and not among the live ones of an agent: the last that ended, and those
  // of agents that are lost.
  std::vector<const core::TaskView*> others() const;
  // One task with all that is known of it; nullopt if it is not known.
  std::optional<std::string> task(const std::string& framework, const std::string& id) const;

  const std::string& name_of_agent(const std::string& id) const;

 private:
  enum class Usage { with_rows, apart };

  std::string framework(const core::FrameworkView& framework) const;
  double share_percent(const core::FrameworkView& framework) const;
  void write_task(json::Writer& out, const core::TaskView& task, Usage usage) const;
  const UsedBy* usage_of(const core::TaskView& task) const;

  const core::View& view_;
  const Reports& reports_;
  resources::Resources total_;
  std::map<core::AgentId, std::string> agent_names_;
  std::map<core::FrameworkId, std::string> framework_names_;
  std::map<core::FrameworkId, std::uint64_t> tasks_;  // that live
  std::map<core::FrameworkId, std::uint64_t> offers_;
  std::map<std::string, double> fair_;  // by role, of one framework in it
};

// Of each role with frameworks, the part of the whole in percent that is fair for one of them:
// roles share by their weights at each level, the frameworks of a role equally.
std::map<std::string, double> fair_shares(const core::View& view);

std::string name_of(const core::AgentView& agent);
std::string address_of(const core::AgentView& agent);
// Of its row.
std::string key_of(const core::TaskView& task);

}  // namespace synod::master
