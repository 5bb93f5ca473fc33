// One line for each effect: what scripts compare and logs show.
#include "orchestration/services/core/events.h"

namespace synod::services::core {

SYNOD_ONE_OF_MEMBERS(Event);
SYNOD_ONE_OF_MEMBERS(Effect);

namespace {

std::ostream& operator<<(std::ostream& out, const Plan& plan) {
  out << "plan " << plan.id << (plan.on_hold ? " on hold" : "");
  for (const auto& step : plan.steps) {
    out << " |";
    for (const Action& action : step) {
      out << " " << to_string(action.kind) << " " << action.app;
    }
  }
  return out;
}

struct Print {
  std::ostream& out;

  void operator()(const Accept& e) const {
    out << "accept " << e.offer_id;
    for (const AppLaunch& launch : e.apps) {
      out << " app=" << launch.app.name;
      for (const TaskLaunch& task : launch.tasks) {
        out << " " << task.task_id;
        for (std::uint32_t port : task.ports) {
          out << ":" << port;
        }
        if (!launch.app.volumes.empty()) {
          out << (task.kept.resources.empty() ? " with new volumes" : " with its volumes");
          out << reservation_name("", task.generation);
        }
      }
    }
    for (const Kept& kept : e.released) {
      out << " releases what is " << kept.resources;
    }
    for (const Kept& kept : e.set_aside) {
      out << " keeps only the volumes of what is " << kept.resources;
    }
  }
  void operator()(const Decline& e) const {
    out << "decline " << e.offer_id << " for=" << e.refuse.seconds() << "s";
  }
  void operator()(const Suppress&) const { out << "suppress"; }
  void operator()(const Revive& e) const {
    out << "revive";
    for (const std::string& folder : e.folders) {
      out << " /" << folder;
    }
  }
  void operator()(const Kill& e) const {
    out << "kill " << e.task_id << " agent=" << e.agent_id << " grace=" << e.grace.seconds() << "s";
  }
  void operator()(const Acknowledge& e) const {
    out << "acknowledge " << e.task_id << " uuid=" << e.uuid;
  }
  void operator()(const Reconcile& e) const {
    out << "reconcile";
    for (const auto& [task, agent] : e.tasks) {
      out << " " << task << "@" << agent;
    }
  }
  void operator()(const Store& e) const {
    if (e.is_for_status) {
      const Health& health = e.record.status.health;
      out << "store status of " << e.record.app.name << " " << to_string(health.state) << " "
          << health.cause.reason;
      return;
    }
    out << "store #" << e.serial << " " << e.record.app.name << " v" << e.record.app.version
        << " instances=" << e.record.app.instances << (e.record.removed ? " removed" : "");
    for (const Instance& instance : e.record.instances) {
      out << " "
          << (instance.task_id.empty() ? to_string(instance.phase) : instance.task_id.c_str());
    }
  }
  void operator()(const Erase& e) const { out << "erase #" << e.serial << " " << e.name; }
  void operator()(const StorePlan& e) const { out << "store " << e.plan; }
  void operator()(const ErasePlan& e) const { out << "erase plan " << e.id; }
  void operator()(const StorePast& e) const {
    out << "store past of " << e.app << " " << e.now.at_ms << (e.now.app ? "" : "(gone)");
  }
  void operator()(const StoreGroup& e) const {
    out << "store group /" << e.name << (e.versions.empty() ? " forgotten" : "");
    if (!e.versions.empty() && !e.versions.back().dependencies) {
      out << " gone";
    }
  }
  void operator()(const StoreIntent& e) const {
    out << "store intent " << e.intent.change->id;
    for (const std::string& name : e.intent.change->removed) {
      out << " -" << name;
    }
    for (const App& app : e.intent.change->apps) {
      out << " " << app.name;
    }
    for (const std::string& name : e.intent.change->restarted) {
      out << " " << name << " anew";
    }
  }
  void operator()(const EraseIntent& e) const { out << "erase intent " << e.id; }
  void operator()(const StoreVolume& e) const {
    out << (e.volume ? "store volume " : "erase volume ") << e.id;
  }
  void operator()(const Progress& e) const {
    constexpr const char* kinds[] = {"begun", "step done", "done", "given up"};
    out << "plan " << e.plan.id << " " << kinds[static_cast<int>(e.kind)];
  }
  void operator()(const SetTimer& e) const { out << "timer " << e.at.millis() << "ms"; }
  void operator()(const Continue&) const { out << "continue"; }
  void operator()(const Reply& e) const {
    out << "reply " << e.request << (e.error.empty() ? " ok" : " error: " + e.error);
    for (const std::string& id : e.locked) {
      out << " " << id;
    }
  }
  void operator()(const Note& e) const {
    out << "note " << e.app;
    if (e.index != 0) {
      out << "." << e.index;
    }
    out << " " << e.kind << ": " << e.text;
  }
};

}  // namespace

std::ostream& operator<<(std::ostream& out, const Effect& effect) {
  std::visit(Print{out}, effect);
  return out;
}

}  // namespace synod::services::core
