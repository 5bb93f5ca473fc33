// `synod nodes`: the agents, as the leading master reports them, and the flags of its other verbs.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cli/client/end_task.h"
#include "cli/nodes/drain.h"
#include "cli/nodes/node_label.h"
#include "cli/nodes/node_operation.h"
#include "cli/nodes/node_promotion.h"
#include "cli/nodes/node_tokens.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"
#include "server/session/own_socket.h"

namespace synod::cli {
namespace {

// Reserved resources are not free for other apps, even while no task uses them.
std::string node_note(const json::Value& agent) {
  std::vector<std::string> parts = {std::string(agent["note"].as_string()),
                                    std::string(agent["warning"].as_string())};
  const double cpus = agent["reserved"]["cpus"].as_double();
  const double mem = agent["reserved"]["mem"].as_double();
  const double disk = agent["reserved"]["disk"].as_double();
  if (cpus > 0 || mem > 0 || disk > 0) {
    parts.push_back(fmt::format("reserved: {} CPUs, {:.0f} MiB memory, {:.0f} MiB disk",
                                number_in_words(cpus), mem, disk));
  }
  std::erase(parts, "");
  return fmt::format("{}", fmt::join(parts, "; "));
}

std::vector<std::string> node_row(const json::Value& agent, const ClusterView& view) {
  const auto& tasks = view.json["tasks"].items();
  const auto count = std::count_if(tasks.begin(), tasks.end(), [&agent](const json::Value& task) {
    return is_live(task) && task["agent_id"].as_string() == agent["id"].as_string();
  });
  const json::Value& allocated = agent["allocated"];
  const json::Value& total = agent["total"];
  return {std::string(agent["name"].as_string()),
          std::string(agent["state"].as_string()),
          address_of_agent(agent),
          std::to_string(count),
          number_in_words(allocated["cpus"].as_double()) + "/" +
              number_in_words(total["cpus"].as_double()),
          fmt::format("{:.0f}/{:.0f} MiB", allocated["mem"].as_double(), total["mem"].as_double()),
          std::string(agent["version"].as_string()),
          node_note(agent)};
}

void append_note(std::string* note, std::string_view more) {
  *note += note->empty() || more.empty() ? std::string(more) : "; " + std::string(more);
}

// The node controller's view: roles in a column of their own, and what it is doing in the notes.
void add_roles(const json::Value& controller, const ClusterView& view,
               std::vector<std::vector<std::string>>* rows) {
  const auto& agents = view.json["agents"].items();
  for (const json::Value& operation : controller["operations"].items()) {
    for (std::size_t i = 0; i < agents.size(); ++i) {
      if (agents[i]["id"] == operation["key"]) {
        append_note(&(*rows)[i + 1].back(),
                    operation["removes"].as_bool() ? "being removed" : "being drained");
        append_note(&(*rows)[i + 1].back(), operation["note"].as_string());
      }
    }
  }
  if (!controller["managed"].as_bool()) {
    return;
  }
  for (std::vector<std::string>& row : *rows) {
    row.insert(row.end() - 1, &row == &rows->front() ? "ROLE" : "worker");
  }
  for (const json::Value& node : controller["nodes"].items()) {
    const std::string host(node["host"].as_string());
    auto row = std::ranges::find_if(*rows, [&host](const std::vector<std::string>& one) {
      return one[1] != "gone" &&
             (one[2].empty()
                  ? one[0]
                  : ports::parse_host_port(one[2], 0).value_or(ports::HostPort{}).host) == host;
    });
    if (row == rows->end()) {
      row = rows->insert(row, {host, "no agent", host, "0", "", "", "", "", ""});
    }
    (*row)[row->size() - 2] = node["role"].as_string();
    if (const std::string_view preference = node["preference"].as_string();
        preference != "automatic") {
      append_note(&row->back(), preference);
    }
    append_note(&row->back(), node["problem"].as_string());
  }
}

int list_nodes(Session& session, const Target& target, bool as_json) {
  const auto view = read_cluster_view(session, target);
  if (!view) {
    return fail("nodes", view.error());
  }
  const json::Value controller = read_node_controller(session, target);
  if (as_json) {
    const json::Value nodes =
        json::Value::object({{"agents", view->json["agents"]}, {"controller", controller}});
    stdio::println("{}", json::to_pretty_string(nodes));
    return exit_success;
  }
  std::vector<std::vector<std::string>> rows = {
      {"NAME", "STATE", "ADDRESS", "TASKS", "CPUS", "MEM", "VERSION", "NOTE"}};
  for (const json::Value& agent : view->json["agents"].items()) {
    rows.push_back(node_row(agent, *view));
  }
  add_roles(controller, *view, &rows);
  std::sort(rows.begin() + 1, rows.end());
  stdio::print("{}", table(rows));
  return exit_success;
}

// Empty if each flag that was given belongs to the verb.
std::string misplaced_flag(const Flags& flags, const std::string& verb) {
  const std::vector<std::string> waiting = {"remove", "promote", "demote"};
  const std::map<std::string, std::vector<std::string>> verbs = {
      {"now", {"remove"}},  {"lose-data", {"remove"}},      {"detach", waiting},
      {"auth", {"remove"}}, {"timeout", waiting},           {"control-plane", {"token"}},
      {"for", {"token"}},   {"replace-after", {"set"}},     {"overlay", {"set"}},
      {"size", {"set"}},    {"off", {"promote", "demote"}}, {"all-returned", {"set"}}};
  for (const auto& [flag, its] : verbs) {
    if (!std::ranges::contains(its, verb) && flags.given().contains(flag)) {
      return fmt::format("--{} applies only to {}", flag, fmt::join(its, ", "));
    }
  }
  return "";
}

}  // namespace

int nodes_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  RemovalFlags removal;
  NodeSettingFlags settings;
  std::vector<std::string> words;
  bool off = false;
  Flags flags("nodes");
  add_target_flags(flags, &options);
  flags.rest("VERB", &words, "");
  flags.toggle("now", &removal.now, "remove: stop apps without waiting for their replacements");
  flags.toggle("lose-data", &removal.lose_data, "remove: even if apps have their only data there");
  flags.toggle("detach", &removal.detach, "remove, promote, demote: do not wait for the end");
  flags.duration("timeout", &removal.limit,
                 "remove, promote, demote: stop waiting after this long; 0 is never");
  flags.text("auth=CREDENTIALS", &removal.auth,
             "remove: digest:super:PASSWORD, for a coordinator that was started by hand");
  flags.toggle("off", &off, "promote, demote: let the cluster choose the node's role again");
  flags.toggle("control-plane", &settings.control_plane,
               "token: for machines that may hold the control plane");
  flags.duration("for", &settings.lifetime, "token: how long it can be used");
  flags.number("size", &settings.size, "set: the number of control plane nodes: 1, 3, 5 or 7");
  flags.duration("replace-after", &settings.replace_after,
                 "set: replace a lost control plane node after this long");
  flags.text("overlay=CIDR", &settings.overlay, "set: the range of the overlay network");
  flags.toggle("all-returned", &settings.all_returned,
               "set: after a restore, expect no further node with volumes");
  flags.footer("CPUS and MEM are allocated/total. `synod status` lists the other servers.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const std::string verb = words.empty() ? "ls" : words.front();
  if (const std::string why = misplaced_flag(flags, verb); !why.empty()) {
    return fail("nodes", Error{ErrorCode::invalid_argument, why});
  }
  Session session;
  session.display_as(options.output);
  const auto target =
      verb == "ls" ? find_target_or_socket(session, options) : find_target(session, options);
  if (!target) {
    return fail("nodes", target.error());
  }
  if (verb == "ls") {
    return list_nodes(session, *target, options.output == "json");
  }
  if (verb == "remove") {
    return remove_node(session, *target, removal, words[1]);
  }
  if (verb == "promote" || verb == "demote") {
    return change_promotion(session, *target,
                            {words[1], verb == "promote", off, removal.detach, removal.limit,
                             options.output == "json"});
  }
  const Status done =
      verb == "label" ? label_node(session, *target, words, options.output == "json")
                      : change_nodes(session, *target, settings, words, options.output == "json");
  return done ? exit_success : fail("nodes", done.error());
}

}  // namespace synod::cli
