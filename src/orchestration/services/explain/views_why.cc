#include "orchestration/services/explain/views_why.h"

#include <algorithm>

#include "orchestration/services/core/health.h"
#include "orchestration/services/core/images/digests.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/replacements/checks.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/unknown_volumes.h"
#include "orchestration/services/core/words.h"
#include "orchestration/services/spec/container.h"

namespace synod::services {
namespace {

using Json = json::Value;
using core::Phase;
using Entry = core::Core::Entry;

constexpr Duration usual_offer_delay = Duration::seconds(5);

// No agent fits. nullopt if none is known.
std::optional<Why> why_rejected(const core::App& app,
                                const std::vector<placement::RejectedNode>& nodes) {
  constexpr std::size_t links_max = 3;
  Why why{"excluded", true, placement::describe(nodes),
          "starts once a suitable agent is available, or the app's requirements change"};
  bool lacks_port = false;
  for (const placement::RejectedNode& node : nodes) {
    lacks_port = lacks_port || std::holds_alternative<placement::PortUnavailable>(node.rejection);
    if (why.links.size() < links_max &&
        !std::holds_alternative<placement::WrongAgent>(node.rejection)) {
      why.links.push_back({"agent", node.id, node.name});
    }
  }
  if (lacks_port && std::ranges::none_of(app.ports, &core::Port::published)) {
    why.next += "; a port outside the agents' range needs `publish: true`";
  }
  return why.text.empty() ? std::nullopt : std::optional(why);
}

// Agents that were offered, and that its own requirements exclude.
std::optional<Why> excluded(const Entry& entry, const core::App& app) {
  std::vector<placement::RejectedNode> nodes = core::rejected_offers(entry);
  const bool is_excluded = std::ranges::any_of(nodes, [](const placement::RejectedNode& node) {
    return std::holds_alternative<placement::ConstraintUnmet>(node.rejection) ||
           std::holds_alternative<placement::PortUnavailable>(node.rejection);
  });
  return is_excluded ? why_rejected(app, nodes) : std::nullopt;
}

// What makes the scheduler forget where the volumes are.
std::string way_to_give_up(const core::App& app, const core::Instance& instance) {
  const std::string name = app.name + "." + std::to_string(core::place_of(instance.index));
  if (app.labels.contains(core::pin_label)) {
    return "start the project elsewhere from a scheduled backup: synod backups restore " +
           core::group_of(app.name) + " --lost --yes, or from a file: synod volume restore " +
           core::group_of(app.name) + " FILE --yes";
  }
  if (core::writes_to(app, volumes::Kind::directory) &&
      !core::writes_to(app, volumes::Kind::named)) {
    return "start elsewhere, without the data in its host paths: synod volume rm " + name +
           " --yes";
  }
  return app.name.starts_with(core::run_prefix) || app.keeps != core::Keeps::volumes
             ? "discard the data and start elsewhere: synod volume rm VOLUME --agent " +
                   instance.home_name + " --yes"
             : "start elsewhere from a scheduled backup: synod backups restore " + app.name +
                   " --lost --yes. Or from a file: synod volume restore " + name +
                   " FILE --yes. Or discard the data: synod volume rm " + name + " --yes";
}

const std::string& name_of_home(const core::Instance& instance) {
  return instance.home_name.empty() ? instance.home : instance.home_name;
}

Why why_home_unavailable(const Entry& entry, const core::Instance& instance) {
  const std::string& name = name_of_home(instance);
  Why why{"no_room", true, "its volumes are on " + name + ", which is not accepting tasks",
          "starts there once it does. If the node is lost for good, power it off, so that the old "
          "task cannot run. Then " +
              way_to_give_up(entry.app, instance)};
  if (entry.app.replaces_lost_after != Duration()) {
    const Duration wait = std::max(entry.app.replaces_lost_after, entry.app.stops_after);
    why.next = "starts there once it does. If the node is lost for " +
               std::to_string(wait.millis() / 1000) +
               " s while most other instances are healthy, it is replaced with empty volumes";
  }
  why.links.push_back({"agent", instance.home, name});
  return why;
}

// It writes to volumes, which lie on one agent, and goes nowhere else.
Why why_waiting_at_home(const Entry& entry, const core::App& app, const core::Instance& instance,
                        Instant now) {
  const std::string& name = name_of_home(instance);
  Why why = why_home_unavailable(entry, instance);
  const auto last = entry.tried.last().find(instance.home);
  if (last != entry.tried.last().end()) {
    why.text = "its volumes are on " + name + ", and " +
               placement::describe({{instance.home, name, last->second.rejection}},
                                   placement::Scope::some_nodes);
    why.next = "starts there once there is capacity";
  } else if (now - instance.since < usual_offer_delay + app.kill_grace) {
    // The volumes are offered only a moment after the previous task has ended.
    const std::string text = "its volumes are on " + name + "; waiting for the next resource offer";
    why = {"no_offer", false, text, "", 0, why.links};
  }
  return why;
}

// How the last task of the place ended.
Why why_ended(const char* kind, const Entry& entry, const core::Instance& instance,
              const Surroundings& around, std::string next) {
  std::string text = instance.last.empty() ? "it ended" : instance.last;
  if (instance.failures > 1) {
    text += ", " + std::to_string(instance.failures) + " times in a row";
  }
  const PastRun* run = around.runs.last_failure(place_in(entry, instance));
  const std::string& lines = run == nullptr ? instance.crashes.last_line : run->last_lines;
  return {kind, true, std::move(text), std::move(next), 0, {}, lines.substr(lines.rfind('\n') + 1)};
}

// The dry run has rejected the agent that has its volumes. nullopt: for no lasting reason.
std::optional<Why> why_home_rejected(const Entry& entry, const core::Instance& instance,
                                     const std::vector<placement::RejectedNode>& nodes) {
  const auto home = std::ranges::find(nodes, instance.home, &placement::RejectedNode::id);
  if (home == nodes.end()) {
    Why why = why_home_unavailable(entry, instance);
    if (std::ranges::contains(nodes, instance.home_name, &placement::RejectedNode::name)) {
      why.text = "its volumes are on an earlier node named " + instance.home_name + " (" +
                 instance.home + "), and not on the one that has this name now";
    }
    return why;
  }
  if (std::holds_alternative<placement::VolumesNotOffered>(home->rejection) ||
      std::holds_alternative<placement::WrongAgent>(home->rejection) ||
      std::holds_alternative<placement::LostTaskMayRun>(home->rejection)) {
    return std::nullopt;
  }
  const auto* state = std::get_if<placement::Unavailable>(&home->rejection);
  if (state != nullptr && state->availability == placement::Availability::disconnected) {
    return why_home_unavailable(entry, instance);
  }
  const std::string move = "synod volume move " + name_of(entry, instance) + " AGENT";
  Why why{"no_room", true, "its volumes are on " + home->name, ""};
  if (state != nullptr) {
    why.text += ", which is drained";
    why.next = "starts after `synod drain --off " + home->name + "`, or `" + move + "`";
  } else {
    why.text += ", and " + placement::describe({*home}, placement::Scope::some_nodes);
    why.next = "starts there once that changes, or elsewhere after `" + move + "`";
  }
  why.links.push_back({"agent", home->id, home->name});
  return why;
}

// nullopt if the instance fits somewhere, or if that is not known.
std::string budget_in_the_way(const core::App& app,
                              const std::vector<placement::RejectedNode>& nodes,
                              const Surroundings& around) {
  const core::App* other = around.diagnoses->protected_app(app, nodes);
  if (other == nullptr) {
    return "";
  }
  return around.sees && around.sees(other->name)
             ? "; " + other->name + " has a lower priority, but its minAvailable of " +
                   std::to_string(other->min_available) + " limits preemption"
             : "; an app has a lower priority, but its minAvailable limits preemption";
}

std::optional<Why> why_by_dry_run(const Entry& entry, const core::Instance& instance,
                                  const Surroundings& around) {
  const auto* nodes = around.diagnoses == nullptr ? nullptr : around.diagnoses->of(entry, instance);
  const core::App& app = core::Core::definition(entry, instance.index);
  if (nodes == nullptr || core::is_in_doubt(entry.app, instance)) {
    return std::nullopt;
  }
  if (app.keeps == core::Keeps::volumes && !instance.home.empty()) {
    return why_home_rejected(entry, instance, *nodes);
  }
  std::optional<Why> why = why_rejected(app, *nodes);
  if (!why) {
    return std::nullopt;
  }
  const auto closest = std::ranges::max_element(
      *nodes, {}, [](const placement::RejectedNode& node) { return node.rejection.index(); });
  if (placement::is_lack_of_capacity(closest->rejection)) {
    why->kind = "no_room";
    if (std::ranges::all_of(*nodes, placement::is_lack_of_capacity,
                            &placement::RejectedNode::rejection)) {
      why->links.clear();  // no agent is to blame, and every waiting app's row would list them
      why->next = "starts once there is capacity";
    }
    const std::string budget = budget_in_the_way(app, *nodes, around);
    // For plain resources the master also knows how large the agents are, and what would fit.
    const auto room = around.rooms.find(need_of(app));
    if (core::Need::of(app) && room != around.rooms.end() && !room->second.is_somewhere) {
      return Why{"no_room", true, room->second.text + budget, room->second.advice};
    }
    why->text += budget;
  }
  if (app.colocated && !entry.tried.required_agent.empty()) {
    why->text = "its group runs on " + entry.tried.required_agent + ", and " + why->text;
  }
  if (!core::uses_unreserved(app)) {
    why->text += "; it uses only resources reserved for the role " + core::reserved_role(app);
  }
  const auto* unmet = std::get_if<placement::ConstraintUnmet>(&closest->rejection);
  if (unmet != nullptr && unmet->constraint.field == "@agent" &&
      unmet->constraint.op == core::Constraint::Operator::unlike &&
      !core::ensemble_of(app).empty()) {
    why->text = "it needs one more agent: each member of an ensemble runs on its own";
  }
  return why;
}

// It has no home, but its data is on some node, or an operation has that data.
std::optional<Why> why_by_catalog(const Entry& entry, core::Instance instance,
                                  const Surroundings& around) {
  if (around.scheduler == nullptr) {
    return std::nullopt;
  }
  const core::Core& scheduler = *around.scheduler;
  if (const std::string why = core::why_awaits_nodes(scheduler, entry, instance); !why.empty()) {
    return Why{"no_offer", false, why, "starts after that"};
  }
  if (const std::string node = core::node_with_newer_copy(scheduler, entry.app, instance);
      !node.empty()) {
    return Why{
        "no_room", true, node + " has a newer copy of its volumes",
        "starts there after `synod volume move " + name_of(entry, instance) + " " + node + "`"};
  }
  const volumes::Volume* volume = core::bound_volume(scheduler, entry, instance);
  if (const std::string& node = volume == nullptr ? instance.home : volume->node.id;
      core::locked_nodes(scheduler, entry.app).contains(node) &&
      scheduler.volumes().is_reachable(node)) {
    return Why{"no_offer", false, "a volume operation has its volumes", "starts after that"};
  }
  if (instance.home.empty() && entry.app.labels.contains(core::pin_label)) {
    volume = core::directory_of(scheduler, entry.app);
    volume =
        volume == nullptr || scheduler.volumes().is_reachable(volume->node.id) ? nullptr : volume;
  }
  if (volume == nullptr) {
    return std::nullopt;
  }
  instance.home = volume->node.id;
  instance.home_name = volume->node.name;
  const auto* nodes = around.diagnoses == nullptr ? nullptr : around.diagnoses->of(entry, instance);
  const auto rejected =
      nodes == nullptr ? std::nullopt : why_home_rejected(entry, instance, *nodes);
  return rejected.value_or(why_waiting_at_home(entry, entry.app, instance, around.now));
}

Why why_waiting(const Entry& entry, const core::Instance& instance, const Surroundings& around) {
  if (!around.subscribed) {
    return {"no_scheduler", true, "the app scheduler is not connected to a master",
            "continues once a master is elected"};
  }
  if (const std::string why = around.waits_for_quota ? around.waits_for_quota(entry) : "";
      !why.empty()) {
    return {"quota", true, why, "starts once usage drops or the quota is raised"};
  }
  if (std::optional<Why> why = why_by_catalog(entry, instance, around)) {
    return *why;
  }
  if (std::optional<Why> why = why_by_dry_run(entry, instance, around)) {
    why->is_from_dry_run = true;
    return *why;
  }
  const core::App& app = core::Core::definition(entry, instance.index);
  if (app.keeps == core::Keeps::volumes && !instance.home.empty()) {
    return why_waiting_at_home(entry, app, instance, around.now);
  }
  if (core::is_in_doubt(entry.app, instance) && core::is_fenced(entry.app)) {
    return {"excluded", true, core::placement_cause(entry, instance).message,
            "starts once its task there has certainly stopped"};
  }
  if (core::is_in_doubt(entry.app, instance)) {
    return {"excluded", true, core::placement_cause(entry, instance).message,
            "starts once that node is back; if it is surely off: synod volume rm " +
                name_of(entry, instance) + " --yes"};
  }
  // What is free on other nodes, or to other roles, is of no use to these.
  const bool has_other_disks = std::ranges::any_of(
      app.volumes, [](const core::Volume& volume) { return volume.type != core::DiskType::root; });
  if (app.global || !entry.tried.required_agent.empty() || !core::reserved_role(app).empty() ||
      has_other_disks) {
    const core::Cause cause = core::placement_cause(entry, instance);
    const bool is_bad = cause.reason == core::reasons::unschedulable;
    return {is_bad ? "excluded" : "no_offer", is_bad, cause.message, ""};
  }
  const auto room = around.rooms.find(need_of(app));
  if (room != around.rooms.end() && !room->second.is_somewhere) {
    return {"no_room", true, room->second.text, room->second.advice};
  }
  if (auto why = excluded(entry, app)) {
    return *why;
  }
  const std::vector<std::string> avoided = around.avoided_by(entry.app.name);
  if (!avoided.empty() && !instance.last.empty()) {
    return why_ended("fails", entry, instance, around,
                     "starts on another machine, or on " + placement::list_names(avoided) +
                         " again if no other has capacity");
  }
  if (around.is_room_kept_from && around.is_room_kept_from(entry)) {
    return {"no_offer", false,
            "it is waiting for capacity that is not guaranteed to other namespaces",
            "starts once there is capacity beyond their guarantees, which `synod quota` lists"};
  }
  return {"no_offer", false,
          room == around.rooms.end() ? "it is waiting for a resource offer"
                                     : room->second.text + "; waiting for the next resource offer",
          ""};
}

Why why_launching(const Entry& entry, const core::Instance& instance, const Surroundings& around) {
  constexpr Duration usual_start = Duration::seconds(15);
  Why why{"starting", false,
          "it is " + (instance.probe.empty() ? "starting" : instance.probe) + " on " +
              instance.agent_name,
          ""};
  if (!instance.probe.empty()) {
    why.text += ", for " + std::to_string((around.now - instance.passes_since).seconds()) + " s";
  }
  if (instance.phase == Phase::launching && around.now - instance.since > usual_start) {
    const Duration patience = core::Core::patience_with(core::Core::ran(entry, instance), instance);
    why.next = "is killed and retried unless it starts";
    why.next_at_ms = around.wall_of(instance.since + patience);
  }
  return why;
}

// It serves, but what failed again and again is not taken to be well because it runs this moment.
Why why_recovering(const Entry& entry, const core::Instance& instance, const Surroundings& around) {
  const Duration span = core::recovers_after(entry.app, instance.failures);
  Why why = why_ended("recovers", entry, instance, around, "counts as healthy");
  why.text += "; it is running again";
  why.next_at_ms = around.wall_of(instance.since + span);
  return why;
}

std::optional<Why> why_running(const Entry& entry, const core::Instance& instance,
                               const Surroundings& around) {
  const Heard* heard = heard_of(entry, instance, around);
  const std::string said = heard == nullptr ? instance.probe : heard->health;
  if (instance.healthy == false) {
    return Why{"unhealthy", true, said.empty() ? "its health check is failing" : said, ""};
  }
  if (!core::Core::is_good(entry, instance)) {
    return Why{"starting", false,
               instance.probe.empty() ? "its health check has not passed yet"
                                      : "its health check is failing: " + instance.probe,
               ""};
  }
  if (core::is_recovering(instance)) {
    return why_recovering(entry, instance, around);
  }
  return std::nullopt;
}

int rank_of(const Why& why) {
  const auto order = {"no_scheduler", "gave_up",   "fails",    "recovers", "quota",   "no_room",
                      "excluded",     "unhealthy", "no_offer", "starting", "stopping"};
  return static_cast<int>(std::find(order.begin(), order.end(), why.kind) - order.begin());
}

// What holds for all instances that wait, and needs no name of one.
bool is_of_all(const Why& why) {
  return why.kind == "no_scheduler" || why.kind == "quota" || why.kind == "no_room" ||
         why.kind == "excluded" || why.kind == "no_offer";
}

std::optional<Why> worst_of(const Entry& entry, const Surroundings& around) {
  std::optional<Why> worst;
  std::string name;
  std::size_t alike = 0;
  for (const auto& [index, instance] : entry.instances) {
    auto why = why_of(entry, instance, around);
    if (!why) {
      continue;
    }
    if (worst && rank_of(*why) == rank_of(*worst)) {
      ++alike;
    } else if (!worst || rank_of(*why) < rank_of(*worst)) {
      worst = std::move(why);
      name = name_of(entry, instance);
      alike = 0;
      if (!instance.task_id.empty()) {
        worst->links.insert(worst->links.begin(), Link{"task", instance.task_id, name});
      }
    }
  }
  if (worst && !is_of_all(*worst) && entry.instances.size() > 1) {
    worst->text = name + ": " + worst->text;
    worst->text += alike == 0 ? "" : " (" + std::to_string(alike) + " more with the same cause)";
  }
  return worst;
}

// `share`: what the new version has, in words.
Why why_tried(const Entry& entry, const std::string& share, const Surroundings& around) {
  Why tried{"canary", false, "a canary is running: " + share, ""};
  const core::Answers& answers = entry.trial.next();
  if (answers.count != 0) {
    tried.text +=
        ", and " + std::to_string(answers.failed) + " of its " + std::to_string(answers.count) +
        " requests have failed (old version: " + std::to_string(entry.trial.former().failed) +
        " of " + std::to_string(entry.trial.former().count) + ")";
  }
  const auto end = core::Core::canary_end(entry);
  if (end && answers.count < entry.app.canary_calls) {
    tried.next = "continues once it has received " + std::to_string(entry.app.canary_calls) +
                 " requests; so far " + std::to_string(answers.count);
  } else if (entry.canary_is_overdue) {
    tried.next = "continues once it has received enough requests to be judged, or is promoted";
  } else if (end) {
    tried.next = "continues if it stays healthy until then";
    tried.next_at_ms = around.wall_of(*end);
  }
  return tried;
}

std::optional<Why> why_at_present(const Entry& entry, const Surroundings& around) {
  if (entry.removed) {
    return Why{"stopping", false, "it is being deleted", ""};
  }
  if (entry.status.awaits_image) {
    return Why{"waits_for", core::has_failed_pull(entry),
               core::waiting_for(entry, core::census_of(entry)).message,
               "is updated once its image is pulled"};
  }
  auto why = worst_of(entry, around);
  if (!entry.after.empty()) {
    Why waits{"waits_for", false, "", "is updated once they are ready"};
    std::vector<std::string> others;
    for (const std::string& other : entry.after) {
      others.push_back(other);
      waits.links.push_back({"app", other, other});
    }
    waits.text = "it is waiting for " + placement::list_names(others);
    if (!entry.failed_dependency.empty()) {
      waits.is_bad = true;
      waits.text = entry.failed_dependency;
      return waits;
    }
    return why && why->is_bad ? why : waits;
  }
  if (!entry.former) {
    return why;
  }
  if (why && why->is_bad) {
    const bool serves =
        std::any_of(entry.instances.begin(), entry.instances.end(), [&entry](const auto& one) {
          return one.second.version != entry.app.version && core::Core::is_good(entry, one.second);
        });
    if (serves) {  // first of all: whether anybody is hit
      why->text = std::string("the new version ") +
                  (is_of_all(*why) ? "is waiting" : "is failing") +
                  ", the old version keeps serving: " + why->text;
    }
    return why;
  }
  if (const auto obstacle = core::replacement_obstacle(entry)) {
    return Why{"waits_for", true, obstacle->message, "is updated once its replacement can start"};
  }
  const auto changed = static_cast<std::size_t>(
      std::count_if(entry.instances.begin(), entry.instances.end(), [&entry](const auto& one) {
        return one.second.version == entry.app.version && core::Core::is_good(entry, one.second);
      }));
  const auto share = core::Core::canary_share(entry);
  const std::string far =
      share ? "the new version has a traffic weight of " + std::to_string(*share) + "%"
            : std::to_string(changed) + " of " + std::to_string(entry.places.size()) +
                  " instances updated";
  if (share && !entry.on_hold) {
    Why tried = why_tried(entry, far, around);
    tried.next = why && tried.next.empty() ? why->text : tried.next;
    return tried;
  }
  if (entry.on_hold) {
    return Why{"held", false, "the deployment is paused: " + far,
               "no more instances are replaced until the deployment is resumed"};
  }
  return Why{"changing", false, "a rolling update is in progress: " + far, why ? why->text : ""};
}

// Without "last_line": masters would pass that member on to every caller.
Json why_with_output(const Json& why) {
  Json whole = Json::object();
  for (const auto& [name, value] : why.members()) {
    if (name != "last_line") {
      whole.append_member(name, value);
    }
  }
  const std::string text(why["text"].as_string());
  const std::string line(why["last_line"].as_string());
  if (line.empty()) {
    return whole.set("summary", "");  // the text is not sent twice in every row
  }
  return whole.set("summary", text).set("text", text + "; it printed last: " + line);
}

}  // namespace

Json to_json(const std::optional<Why>& why) {
  if (!why) {
    return {};
  }
  Json links = Json::array();
  for (const Link& link : why->links) {
    links.push(Json::object({{"kind", link.kind}, {"id", link.id}, {"name", link.name}}));
  }
  return Json::object({{"kind", why->kind},
                       {"level", why->is_bad ? "bad" : "waits"},
                       {"text", why->text},
                       {"next", why->next},
                       {"next_at_ms", why->next_at_ms},
                       {"links", links},
                       {"last_line", why->last_line}});
}

Json with_output(const Json& told) {
  if (told.is_array()) {
    Json items = Json::array();
    for (const Json& item : told.items()) {
      items.push(with_output(item));
    }
    return items;
  }
  if (!told.is_object()) {
    return told;
  }
  Json whole = Json::object();
  for (const auto& [name, value] : told.members()) {
    const bool is_why = name == "why" && value.find("last_line") != nullptr;
    whole.append_member(name, is_why ? why_with_output(value) : with_output(value));
  }
  return whole;
}

std::vector<std::string> Surroundings::avoided_by(const std::string& app) const {
  return machines != nullptr && machines->has_other(app, now) ? machines->avoided(app, now)
                                                              : std::vector<std::string>();
}

// One that has taken its place in a change was heard when it was the next one.
const Heard* heard_of(const Entry& entry, const core::Instance& instance,
                      const Surroundings& around) {
  for (const std::uint32_t index : {instance.index, instance.index ^ core::next_place}) {
    const auto heard = around.heard.find({entry.app.name, index});
    if (heard != around.heard.end() && heard->second.task_id == instance.task_id &&
        (heard->second.health_at_ms != 0 || !heard->second.health.empty())) {
      return &heard->second;
    }
  }
  return nullptr;
}

PastRuns::Place place_in(const Entry& entry, const core::Instance& instance) {
  return {entry.app.name, core::place_of(instance.index)};
}

std::string name_of(const Entry& entry, const core::Instance& instance) {
  return entry.app.name + "." + std::to_string(core::place_of(instance.index));
}

std::optional<Why> why_of(const Entry& entry, const core::Instance& instance,
                          const Surroundings& around) {
  if ((!instance.preempted_by.empty() && instance.phase != Phase::resting) ||
      (instance.nomination && instance.task_id.empty() && !instance.nomination->victims.empty())) {
    const std::string& by = instance.preempted_by;
    return Why{instance.nomination ? "no_offer" : "no_room", !instance.nomination,
               !by.empty() && around.sees && around.sees(by)
                   ? name_of(entry, instance) + " was preempted by " + by
                   : core::placement_cause(entry, instance).message,
               "starts once there is capacity"};
  }
  std::optional<Why> why;
  switch (instance.phase) {
    case Phase::waiting: why = why_waiting(entry, instance, around); break;
    case Phase::storing:
    case Phase::launching: why = why_launching(entry, instance, around); break;
    case Phase::running: why = why_running(entry, instance, around); break;
    case Phase::restarting:
      why = why_ended("fails", entry, instance, around, "is restarted");
      if (instance.until == Instant::max()) {
        why->next = "waits for its agent to return";
      } else {
        why->next_at_ms = around.wall_of(instance.until);
        const std::vector<std::string> avoided = around.avoided_by(entry.app.name);
        if (!avoided.empty() && instance.home.empty()) {
          why->next +=
              " (on " + placement::list_names(avoided) + " only if no other machine has capacity)";
        }
      }
      break;
    case Phase::leaving:
      why = Why{"stopping", false, "other instances have replaced it", "stops"};
      why->next_at_ms = around.wall_of(instance.until);
      break;
    case Phase::stopping: why = Why{"stopping", false, "it is stopping", ""}; break;
    case Phase::failed:
      why = why_ended("gave_up", entry, instance, around,
                      "is not restarted until you retry or change the app");
      break;
    case Phase::resting:
    case Phase::finished: return std::nullopt;
  }
  if (why && !instance.agent_id.empty()) {
    why->links.push_back({"agent", instance.agent_id, instance.agent_name});
  }
  return why;
}

std::optional<core::Cause> not_stored(const Entry& entry, const Surroundings& around) {
  if (!around.store_trouble.empty()) {
    for (const auto& [index, instance] : entry.instances) {
      if (instance.phase == core::Phase::storing || instance.phase == core::Phase::waiting) {
        return core::Cause{"NotStored",
                           name_of(entry, instance) +
                               " cannot start until its record is stored: " + around.store_trouble};
      }
    }
  }
  return std::nullopt;
}

// What the instances do at this moment may look better than the app's status, which remembers.
std::optional<Why> why_of(const Entry& entry, const Surroundings& around) {
  if (const auto cause = not_stored(entry, around)) {
    return Why{"not_stored", true, cause->message, "starts once the coordinators accept writes"};
  }
  std::optional<Why> why = why_at_present(entry, around);
  if (why && why->is_bad) {
    return why;
  }
  const core::Health health = core::health_of(entry, core::census_of(entry));
  const std::string& reason = health.cause.reason;
  const auto by_health = [&health](const char* kind, bool is_bad, const char* next) {
    return Why{kind, is_bad, health.cause.message, next, 0, {}, health.last_line};
  };
  if (reason == core::reasons::crash_loop || reason == core::reasons::instance_failed) {
    return by_health("recovers", true, "");
  }
  if (reason == core::reasons::progress_deadline_exceeded) {
    return by_health("stalled", true, "is retried until you roll back or apply a fix");
  }
  if (!entry.beyond_quota.empty()) {
    return by_health("quota", true, "starts there once usage drops or the quota is raised");
  }
  if (!why && health.state == core::HealthState::progressing) {
    return by_health("starting", false, "");
  }
  return why;
}

}  // namespace synod::services
