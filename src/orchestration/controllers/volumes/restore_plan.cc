#include "orchestration/controllers/volumes/restore_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "orchestration/controllers/volumes/adoption.h"
#include "orchestration/controllers/volumes/core/restore_choice.h"
#include "orchestration/controllers/volumes/observation.h"
#include "orchestration/controllers/volumes/other_writers.h"
#include "orchestration/controllers/volumes/restarts.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/records/volume_json.h"

namespace synod::services::volume_ops {
namespace {

bool changes_node(const Part& part) {
  return !part.former_agent.empty() && part.former_agent != part.to_agent;
}

std::string agent_name_of(const Facts& facts, const std::string& id) {
  return facts.find(id) == nullptr ? "a node that was removed" : facts.find(id)->name;
}

AppVolume volume_of_part(const Part& part) {
  return {volume_kind_named(part.kind).value_or(volumes::Kind::persistent), part.name, part.to_path,
          part.mounted_by};
}

void add_suspended(const Site& site, Operation* operation) {
  const auto known = std::ranges::find_if(operation->others, [&site](const Site& one) {
    return one.app == site.app && one.instance == site.instance;
  });
  if (known == operation->others.end()) {
    operation->others.push_back(site);
  } else if (!site.agent_id.empty()) {
    *known = site;
  }
}

// What an instance brings to a node comes before what a global app has there.
Status add_joined_part(const Part& part, Operation* joined) {
  const auto same = std::ranges::find_if(joined->parts, [&part](const Part& one) {
    return one.to_agent == part.to_agent && one.to_path == part.to_path;
  });
  if (same == joined->parts.end()) {
    joined->parts.push_back(part);
  } else if (changes_node(part) && !changes_node(*same)) {
    *same = part;
  } else if (changes_node(part) && same->former_agent != part.former_agent) {
    return Error{ErrorCode::busy, "one agent can have only one volume named " + part.name};
  }
  return {};
}

// No app is the operation's own: it suspends and places them all alike.
Result<Operation> join_plans(const core::Core& core, const std::vector<Operation>& plans) {
  Operation joined = plans.front();
  joined.app.clear();
  joined.stops = false;
  joined.instances = 0;
  joined.parts.clear();
  joined.after.clear();
  for (const Operation& plan : plans) {
    for (const Part& part : plan.parts) {
      SYNOD_TRY(add_joined_part(part, &joined));
    }
    for (Site site : plan.after) {
      site.app = plan.app;
      joined.after.push_back(site);
      if (!plan.app.empty()) {
        add_suspended(site, &joined);
      }
    }
    for (const std::uint32_t instance :
         plan.stops ? instances_to_stop(plan, app_view_of(core, plan, plan.app)) : Instances()) {
      add_suspended({instance, "", "", plan.app}, &joined);
    }
    for (const Site& other : plan.others) {
      add_suspended(other, &joined);
    }
    joined.pins.insert_range(plan.pins);
    if (&plan != &plans.front()) {
      joined.left_behind.append_range(plan.left_behind);
      joined.notes.append_range(plan.notes);
    }
  }
  return joined;
}

bool replaces_all_of(const Operation& operation, const Operation& earlier) {
  return !earlier.parts.empty() &&
         std::ranges::all_of(earlier.parts, [&operation](const Part& part) {
           return std::ranges::any_of(operation.parts, [&part](const Part& one) {
             return one.kind == part.kind && one.name == part.name &&
                    one.mounted_by == part.mounted_by;
           });
         });
}

// Nobody has started its apps since, so their data is as it has left it.
bool is_unrepaired(const Situation& situation, const Operation& earlier) {
  return earlier.kind == Kind::restore && earlier.is_half_done &&
         situation.may(access::Right::change, earlier.place) &&
         std::ranges::any_of(situation.core.apps(), [&earlier](const auto& app) {
           return app.second.suspensions.contains(earlier.id);
         });
}

// Empty unless exactly one of the agent's volumes fits.
std::string stored_path(const AgentFacts& agent, const std::string& path,
                        const std::string& reservation) {
  std::vector<std::string> found;
  for (const StoredVolume& one : agent.volumes.value_or({})) {
    if (is_volume_at(one, path, reservation)) {
      found.push_back(one.path);
    }
  }
  return found.size() == 1 ? found.front() : "";
}

// Its name was free after a removal. An administrator's swap does not compare namespaces.
bool is_taken_by_another(const Situation& situation, const Operation& restore, const Part& part) {
  const volumes::Volume* known = situation.core.volumes().find({part.to_agent, part.name});
  return part.kind == "named" && known != nullptr && !part.name_space.empty() &&
         !known->name_space.empty() && known->name_space != part.name_space &&
         !volumes::is_visible(*known, restore.place);
}

// Nothing has moved the volume away since the restore.
bool is_still_there(const Situation& situation, const Part& part) {
  if (part.is_in_catalog()) {
    const volumes::Volume* known = situation.core.volumes().find({part.to_agent, part.name});
    return known == nullptr ? part.kind == "directory" : known->is_live();
  }
  return std::ranges::any_of(situation.mounters, [&part](const Mounter& one) {
    return one.name() == part.mounted_by && one.agent_id == part.to_agent;
  });
}

// The data that the restore has left on the former node takes the place of the restored one.
Status take_from_former_node(const Situation& situation, Part* part) {
  const Facts& facts = situation.facts;
  part->from_agent = part->former_agent;
  part->from_path = part->to_path;
  part->upload = part->copy = part->user = "";
  part->keeps_other_users = false;
  for (const Mounter& one : situation.mounters) {
    const auto own = std::ranges::find(one.volumes, part->name, &AppVolume::name);
    if (!part->is_in_catalog() && one.name() == part->mounted_by && own != one.volumes.end()) {
      part->from_path = stored_path(*facts.find(part->from_agent), own->path, "");
      part->to_path = stored_path(*facts.find(part->to_agent), own->path, own->reservation);
    }
  }
  return !part->from_path.empty() && !part->to_path.empty()
             ? Status()
             : Error{ErrorCode::not_found,
                     fmt::format("the former {} of {} is not among the volumes of {}", part->name,
                                 part->mounted_by, agent_name_of(facts, part->from_agent))};
}

Status suspend_users_of(const Situation& situation, const Part& part, Operation* undo) {
  for (const Mounter& one : situation.mounters) {
    const bool is_user = part.can_be_shared()
                             ? (one.agent_id == part.to_agent ||
                                (!one.agent_id.empty() && one.agent_id == part.from_agent)) &&
                                   uses(one, volume_of_part(part), undo->place)
                             : one.name() == part.mounted_by;
    if (!is_user || one.ends_by_itself) {
      continue;
    }
    if (!situation.may(access::Right::change, one.place)) {
      return Error{ErrorCode::permission_denied,
                   "an app that you may not change also uses " + part.name};
    }
    if (!one.can_stop && one.has_task) {
      return Error{ErrorCode::busy, one.app + " is a pod: scale it to 0 first"};
    }
    add_suspended({one.instance, "", "", one.app}, undo);
  }
  return {};
}

Status add_undone_part(const Situation& situation, const Operation& restore, Part part,
                       Operation* undo) {
  const std::string node = agent_name_of(situation.facts, part.to_agent);
  // A swap that was given up may have happened.
  const bool may_be_kept =
      part.is_kept || (!part.is_committed && part.kind == "directory" && !changes_node(part));
  const bool has_left = std::exchange(part.stays_behind, false) && !restore.failure;
  if (!may_be_kept && !(has_left && situation.facts.is_reachable(part.former_agent))) {
    undo->notes.push_back(fmt::format(
        "warning: {} on {} stays as it is, because {}", part.name, node,
        has_left ? "its former data is on " + agent_name_of(situation.facts, part.former_agent) +
                       ", which is not available"
                 : "the restore has replaced no data there"));
    return {};
  }
  if (!situation.facts.is_reachable(part.to_agent)) {
    return Error{ErrorCode::unreachable, node + " is not available"};
  }
  if ((!restore.failure && !is_still_there(situation, part)) ||
      is_taken_by_another(situation, restore, part)) {
    return Error{ErrorCode::busy,
                 fmt::format("{} has been moved from {} or removed since. What was set aside is "
                             "still there: synod volume ls",
                             part.name, node)};
  }
  part.upload = part.copy = restore.restore.id;
  part.from_agent = part.from_path = "";
  SYNOD_TRY(may_be_kept ? Status() : take_from_former_node(situation, &part));
  part.is_kept &= std::exchange(part.is_committed, false);
  part.sets_aside |= part.kind == "directory";
  part.former_agent = part.to_agent;
  part.kept_for.clear();
  part.holds_others = false;
  SYNOD_TRY(suspend_users_of(situation, part, undo));
  undo->notes.push_back(fmt::format("brought back the former {} on {}", part.name, node));
  undo->parts.push_back(std::move(part));
  return {};
}

std::string source_of(const Part& part, const std::vector<const json::Value*>& manifests) {
  for (const json::Value* manifest : manifests) {
    for (const json::Value& instance : (*manifest)["instances"].items()) {
      for (const json::Value& volume : instance["volumes"].items()) {
        if (volume["file"].as_string() == part.file) {
          const std::string_view changed = volume["changed"].as_string();
          return (volume["source"].is_string()
                      ? std::string(volume["source"].as_string())
                      : fmt::format("the backup of {}", (*manifest)["at"].as_string())) +
                 (changed.empty() ? "" : fmt::format(", during which these changed: {}", changed));
        }
      }
    }
  }
  return "its data from before the restore";
}

// Whether it writes to a replaced volume, and to one that the restore leaves as it is.
bool is_split_by(const Situation& situation, const Operation& operation, const Mounter& one) {
  std::set<bool> are_replaced;
  for (const AppVolume& volume : one.volumes) {
    const auto replaces_it = [&](const Part& part) {
      // A global app stays with the volume that a sharer leaves.
      return part.former_agent == one.agent_id && !(one.is_global && changes_node(part)) &&
             (part.can_be_shared() ? core::is_within(volume.path, part.to_path)
                                   : part.name == volume.name && part.mounted_by == one.name());
    };
    if (volume.writes &&
        (!volume.is(volumes::Kind::directory) || situation.rule_of(volume).is_allowed)) {
      are_replaced.insert(std::ranges::any_of(operation.parts, replaces_it));
    }
  }
  return are_replaced.size() == 2;
}

std::string name_shown_of(const Situation& situation, const Mounter& one) {
  return situation.may(access::Right::see, one.place) ? one.app : "an app of another namespace";
}

std::set<std::string> group_of_writer(const Situation& situation, const Mounter& writer) {
  std::vector<WritingUse> uses;
  for (const Mounter& one : situation.mounters) {
    for (const AppVolume& volume : one.volumes) {
      if (volume.writes && !one.ends_by_itself && one.agent_id == writer.agent_id) {
        uses.push_back({name_shown_of(situation, one), {one.agent_id, volume.path}});
      }
    }
  }
  std::set<std::string> names = {situation.target.name};
  for (const VolumeGroup& group : group_volumes(uses)) {
    names.insert_range(group.writers.contains(writer.app) ? group.writers
                                                          : std::set<std::string>());
  }
  return names;
}

Status check_group_is_whole(const Situation& situation, Operation* operation) {
  const std::string& name = situation.target.name;
  for (const Mounter& one : situation.mounters) {
    if (one.ends_by_itself || one.agent_id.empty() || one.app == operation->app ||
        std::ranges::contains(operation->after, one.app, &Site::app) ||
        !is_split_by(situation, *operation, one)) {
      continue;
    }
    const core::App& app = situation.core.apps().at(one.app).app;
    const auto mode = app.labels.find("backup.mode");
    const std::string other = name_shown_of(situation, one);
    if (app.instances != 0 && !is_named_by({name}, one.app) &&
        (mode == app.labels.end() || mode->second != "off")) {
      return Error{ErrorCode::busy,
                   split_group(other, other != one.app, group_of_writer(situation, one),
                               command_to_stop(one.app, one.is_global))};
    }
    operation->notes.push_back("warning: " + two_moments(other, name));
  }
  return {};
}

}  // namespace

Result<Operation> joined_restore(const Situation& situation, std::vector<Operation> plans,
                                 const Records& records) {
  const auto ended = std::ranges::count(plans, Step::done, &Operation::step);
  if (ended != 0) {
    return ended == std::ssize(plans)
               ? Result<Operation>(plans.front())
               : Error{ErrorCode::busy,
                       "some of the volumes are no longer lost, and no data was "
                       "changed. Repeat the command"};
  }
  SYNOD_TRY_ASSIGN(Operation operation,
                   plans.size() == 1 ? plans.front() : join_plans(situation.core, plans));
  Restore& restore = operation.restore = situation.request.restore;
  for (Part& part : operation.parts) {
    const AgentFacts* former = situation.facts.find(part.former_agent);
    part.stays_behind = changes_node(part) && !part.mounted_by.empty() && former != nullptr &&
                        former->state != "gone";
    part.holds_others = holds_data_of_others(situation, operation, part);
    if (changes_node(part) && !situation.facts.is_reachable(part.former_agent)) {
      restore.lost_agents.insert(part.former_agent);
    }
  }
  for (const auto& [id, earlier] : records.operations) {
    // A node that has only restarted since the first attempt is not given up.
    for (const Part& part : earlier.parts) {
      if (earlier.restore.id == restore.id && restore.lost_agents.contains(part.to_agent)) {
        return Error{ErrorCode::already_exists,
                     agent_name_of(situation.facts, part.to_agent) + " is no longer available"};
      }
    }
    const bool repeats = earlier.is_half_done && earlier.restore.id == restore.id &&
                         earlier.place == operation.place;
    if ((repeats || is_unrepaired(situation, earlier)) && replaces_all_of(operation, earlier)) {
      restore.repairs.insert(id);
    }
  }
  SYNOD_TRY(restore.is_checked ? Status() : check_group_is_whole(situation, &operation));
  return operation;
}

Result<Operation> plan_undo(const Situation& situation, const Records& records,
                            std::int64_t wall_ms) {
  const Operation& restore = records.operations.at(situation.request.restore.undoes);
  const bool has_replaced = restore.restore.has_replaced;
  // Otherwise it was interrupted while it wrote znodes and keys.
  if (restore.parts.empty() ||
      (has_replaced ? restore.restore.expires_ms <= wall_ms
                    : restore.restore.keep_ms == 0 || !is_unrepaired(situation, restore))) {
    return Error{ErrorCode::not_found, "that restore has nothing set aside any more"};
  }
  Operation undo;
  undo.kind = Kind::restore;
  undo.target = restore.target;
  undo.place = restore.place;
  undo.force = true;  // the restore has stopped the same instances
  undo.is_restricted = situation.is_restricted();
  undo.restore = situation.request.restore;
  for (const auto& [id, earlier] : records.operations) {
    if ((id == restore.id || restore.restore.repairs.contains(id) ||
         earlier.restore.undoes == restore.id) &&
        is_unrepaired(situation, earlier)) {
      undo.restore.repairs.insert(id);
    }
  }
  for (Site site : restore.after) {
    site.app = site.app.empty() ? restore.app : site.app;
    undo.after.push_back(std::move(site));
  }
  for (const Part& part : restore.parts) {
    SYNOD_TRY(has_replaced ? add_undone_part(situation, restore, part, &undo) : Status());
    SYNOD_TRY(undo.restore.awaits_state ? suspend_users_of(situation, part, &undo) : Status());
  }
  if (undo.parts.empty() && !restore.is_half_done && !undo.restore.awaits_state) {
    return Error{ErrorCode::busy, undo.notes.back().substr(undo.notes.back().find(' ') + 1)};
  }
  SYNOD_TRY(check_restarts(situation, undo));
  return undo;
}

std::vector<std::string> describe_restore(const Situation& situation, const Operation& operation,
                                          const std::vector<const json::Value*>& manifests) {
  std::vector<std::string> lines;
  for (const Part& part : operation.parts) {
    const bool replaces =
        part.is_kept || !operation.restore.undoes.empty() || part.former_agent == part.to_agent;
    lines.push_back(fmt::format("{} {}{} on {} {} {}", replaces ? "replace " : "create  ",
                                part.name, part.mounted_by.empty() ? "" : " of " + part.mounted_by,
                                agent_name_of(situation.facts, part.to_agent),
                                replaces ? "with" : "from", source_of(part, manifests)));
    if (replaces && part.holds_others) {
      lines.push_back(fmt::format(
          "keep     the former {} until it is removed, because other apps have written there",
          part.name));
    }
  }
  std::set<std::string> suspended;
  for (const std::uint32_t instance :
       operation.stops
           ? instances_to_stop(operation, app_view_of(situation.core, operation, operation.app))
           : Instances()) {
    suspended.insert(fmt::format("{}.{}", operation.app, instance));
  }
  for (const Site& other : operation.others) {
    suspended.insert(fmt::format("{}.{}", other.app, other.instance));
  }
  if (!suspended.empty()) {
    lines.push_back(
        fmt::format("suspend  {} while the data is swapped", fmt::join(suspended, ", ")));
  }
  for (const std::string& id : operation.restore.lost_agents) {
    if (const AgentFacts* agent = situation.facts.find(id); agent && agent->state != "gone") {
      lines.push_back(fmt::format(
          "warning: {0} is unreachable, so its tasks may still be running and accepting writes. "
          "Power it off first. If {0} returns, they are stopped, and its data is set aside",
          agent->name));
    }
  }
  std::ranges::copy_if(operation.notes, std::back_inserter(lines), [&](const std::string& note) {
    return note.starts_with("warning: ") || operation.step == Step::done;
  });
  return lines;
}

}  // namespace synod::services::volume_ops
