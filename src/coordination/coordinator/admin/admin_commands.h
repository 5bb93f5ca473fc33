// The commands of ZooKeeper's AdminServer: which there are, and the JSON of each.
//
// Pure: an Edge gathers the facts, this writes them down.
//
// Source  Apache ZooKeeper 3.9.5, org.apache.zookeeper.server.admin.Commands.
#pragma once

#include <string_view>
#include <vector>

#include "coordination/coordinator/zookeeper/four_letter.h"
#include "platform/json/value.h"

namespace synod::coordinator {

struct AdminCommand {
  enum class Resets : std::uint8_t { nothing, server, connections };

  std::string_view name;
  std::vector<std::string_view> aliases;
  FactsWanted wanted;
  Resets resets = Resets::nothing;
  // Its own fields.
  void (*write)(json::Value& answer, const EdgeFacts& facts, const EdgeOptions& options);
};

const std::vector<AdminCommand>& admin_commands();
// By its name or an alias; nullptr: ZooKeeper has none either, or it is not here.
const AdminCommand* find_admin_command(std::string_view name);
// Why a command that ZooKeeper has is not here, and what to use; empty if it has none of the name.
std::string_view why_no_admin_command(std::string_view name);

// The whole answer: {..., "command": name, "error": null}.
json::Value admin_answer(const AdminCommand& command, const EdgeFacts& facts,
                         const EdgeOptions& options);

}  // namespace synod::coordinator
