#include "orchestration/controllers/volumes/inventory.h"

#include <algorithm>

#include "orchestration/controllers/volumes/adoption.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/records/volume_json.h"

namespace synod::services::volume_ops {
namespace {

constexpr Duration inventory_delay = Duration::millis(500);
constexpr Duration inventory_retry = Duration::seconds(5);
constexpr Duration pause_per_agent = Duration::millis(30);

// An agent records an app's anonymous volume as it does a Compose service's.
volumes::Volume with_app_as_owner(const core::Core& core, volumes::Volume volume) {
  const auto entry = volume.users.empty()
                         ? core.apps().end()
                         : core.apps().find(volumes::app_of(*volume.users.begin()));
  if (entry != core.apps().end()) {
    volume.owner = core::user_of(entry->second.app, 1).owner;
  }
  return volume;
}

// Only what tells whose data it is. Empty if it is nobody's, or no task has started there yet.
std::string note_of(const volumes::Volume& directory) {
  return !directory.is_live() || directory.state == volumes::State::creating ||
                 directory.users.empty()
             ? ""
             : volume_to_json({.id = directory.id,
                               .kind = directory.kind,
                               .name_space = directory.name_space,
                               .owner = directory.owner,
                               .users = directory.users});
}

// The node on which this changes a directory's record; else empty.
std::string node_of_directory(const volumes::Change& change) {
  const auto* placed = std::get_if<volumes::Placed>(&change);
  const auto* marked = std::get_if<volumes::Marked>(&change);
  const volumes::Key key = placed != nullptr   ? placed->volume.key()
                           : marked != nullptr ? marked->key
                                               : volumes::Key();
  return key.name.starts_with('/') ? key.node : "";
}

}  // namespace

void Inventory::hear(const core::Event& event) {
  bool is_due = std::holds_alternative<core::Subscribed>(event);
  if (const auto* lost = std::get_if<core::AgentLost>(&event)) {
    is_due = core_.volumes().has_node(lost->agent_id);
  } else if (const auto* changes = std::get_if<core::ChangeVolumes>(&event)) {
    superseded_.hear(*changes);
    for (const volumes::Change& change : changes->changes) {
      is_due |= listed_.erase(node_of_directory(change)) != 0;
    }
  } else if (const auto* offers = std::get_if<core::Offers>(&event)) {
    is_due = std::ranges::any_of(
        offers->offers, [this](const core::Offer& one) { return !listed_.contains(one.agent_id); });
  } else if (const auto* update = std::get_if<core::Update>(&event)) {
    const auto [entry, instance] = core_.look_up(update->task_id);
    const bool has_started = entry != nullptr && instance->phase == core::Phase::running &&
                             instance->since == update->now;
    // The executors of 0.8.0 do not name their volumes.
    is_due = has_started &&
             ((update->may_have_volumes && update->volumes.empty() && !entry->app.layer.empty()) ||
              core::writes_to(entry->app, volumes::Kind::directory));
    if (is_due) {
      listed_.erase(update->agent_id);
    }
    if (has_started && !entry->app.container.empty() && adopting_.insert(update->agent_id).second) {
      adopt_running_volumes(update->agent_id, inventory_delay);
    }
  }
  if (is_due) {
    schedule(inventory_delay);
  }
}

// Once for each agent and leader. An agent of 0.8.0 rejects it, until it is upgraded.
void Inventory::adopt_running_volumes(const std::string& agent, Duration delay) {
  lane_.after(delay, scope_.wrap([this, agent] {
    json::Value holders = json::Value::object();
    for (const auto& [task, ports] : core_.occupancy().tasks_on(agent)) {
      const auto [entry, instance] = core_.look_up(std::string(task));
      if (entry == nullptr || entry->app.container.empty()) {
        continue;
      }
      const std::string user = core::holder_of(entry->app, instance->index).name;
      const bool keeps =
          core::keeps_image_volumes(entry->app) && !entry->app.labels.contains(core::project_label);
      holders.append_member(std::string(task),
                            json::Value::object({{"app", "/" + entry->app.name},
                                                 {"instance", keeps ? core::as_word(user) : ""}}));
    }
    if (holders.members().empty()) {
      adopting_.erase(agent);
      return;
    }
    agents_.ask(agent, "POST", "", json::to_string(holders), [this, agent](const auto& answer) {
      if (!answer) {
        adopt_running_volumes(agent, inventory_retry);
      } else if (*answer != "{}") {
        listed_.erase(agent);
        schedule(Duration());
      }
    });
  }));
}

void Inventory::look(const std::function<void(Result<Facts>)>& done) {
  agents_.look([this, done](Result<Facts> facts) {
    if (facts && !facts->agents.empty() && !core_.volumes().all().empty()) {
      volumes::NodesSeen seen{{}, lane_.wall().millis};
      for (const AgentFacts& agent : facts->agents) {
        if (agent.state != "gone") {
          seen.nodes[agent.id] = agent.is_reachable();
        }
      }
      submit_(core::ChangeVolumes{lane_.now(), {std::move(seen)}});
    }
    done(std::move(facts));
  });
}

void Inventory::list_nodes(
    const std::function<void(const std::map<std::string, std::string>&)>& done) {
  agents_.look([this, done](const Result<Facts>& facts) {
    if (!facts) {
      return;
    }
    std::map<std::string, std::string> names;
    for (const AgentFacts& agent : facts->agents) {
      if (agent.state != "gone") {
        names[agent.id] = agent.name;
      }
      if (agent.is_reachable() && !has_listed(agent.id)) {
        listed_.erase(agent.id);
        schedule(inventory_delay);
      }
    }
    done(names);
  });
}

void Inventory::list(Facts facts, const std::set<std::string>& ids,
                     const std::function<void(Facts)>& done) {
  agents_.list(std::move(facts), ids, [this, done, as_of = core_.volumes().revision()](Facts all) {
    core::ChangeVolumes event{lane_.now(), {}};
    for (const AgentFacts& agent : all.agents) {
      if (!agent.volumes) {
        continue;
      }
      answered_.insert(agent.id);
      volumes::Listed listed{{agent.id, agent.name}, as_of, {}};
      for (const StoredVolume& stored : *agent.volumes) {
        if (is_named(stored)) {
          listed.found.push_back(with_app_as_owner(core_, adopted(stored)));
        }
      }
      if (!listed.found.empty() || !core_.volumes().all().empty()) {
        event.changes.emplace_back(std::move(listed));
      }
    }
    if (!event.changes.empty()) {
      submit_(event);
    }
    std::ranges::for_each(all.agents, std::bind_front(&Inventory::exchange_directories, this));
    superseded_.read_notes(all);
    done(std::move(all));
  });
}

// No listing can find a host path, so its node keeps a copy of its record. A restored cluster takes
// that, unless it knows the data of these users elsewhere.
void Inventory::exchange_directories(const AgentFacts& agent) {
  if (!agent.volumes) {
    return;
  }
  const volumes::Catalog& catalog = core_.volumes();
  for (const auto& [path, note] : agent.directories) {
    auto noted = volume_from_json(note);
    const auto stands_for_it = [&](const volumes::Volume* one) {
      return one->node.id == agent.id ||
             std::ranges::find_first_of(one->users, noted->users) != one->users.end();
    };
    if (noted && noted->kind == volumes::Kind::directory && !agent.superseded.contains(path) &&
        std::ranges::none_of(catalog.named(path), stands_for_it)) {
      noted->name = path;
      noted->node = {agent.id, agent.name};
      submit_(core::ChangeVolumes{lane_.now(), {volumes::Placed{*noted, ""}}});
    }
  }
  for (const volumes::Volume* one : catalog.on_node(agent.id)) {
    const auto noted = agent.directories.find(one->name);
    // The record also passes to a blank machine of the same name, but its users do not.
    if (one->kind == volumes::Kind::directory && one->state != volumes::State::lost &&
        note_of(*one) != (noted == agent.directories.end() ? "" : noted->second) &&
        (!one->is_live() || homes_of_users(core_, *one) == std::set{agent.id})) {
      agents_.ask(agent.id, "PUT", "?record=true&volume=" + http::percent_encode(one->name),
                  note_of(*one), [](const auto&) {});  // the next listing repeats it
    }
  }
}

void Inventory::mark(const volumes::Key& key, std::optional<volumes::State> state) {
  submit_(core::ChangeVolumes{lane_.now(), {volumes::Marked{key, state}}});
  if (state == volumes::State::deleting) {
    schedule(inventory_retry);
  }
}

void Inventory::schedule(Duration delay) {
  if (!std::exchange(is_scheduled_, true)) {
    lane_.after(std::max(delay, next_round_at_ - lane_.now()), scope_.wrap([this] { round(); }));
  }
}

// An unreachable one may be removed, which no event tells.
std::set<std::string> Inventory::agents_in_doubt(const Facts& facts) const {
  std::set<std::string> ids;
  for (const AgentFacts& agent : facts.agents) {
    const auto needs_answer = [&agent](const volumes::Volume* one) {
      return !agent.is_reachable() || one->state == volumes::State::deleting ||
             (one->state == volumes::State::unverified && one->kind != volumes::Kind::directory);
    };
    const bool is_new =
        !listed_.contains(agent.id) && (agent.is_reachable() || agent.state == "recovering");
    if (agent.state != "gone" &&
        (is_new || std::ranges::any_of(core_.volumes().on_node(agent.id), needs_answer))) {
      ids.insert(agent.id);
    }
  }
  return ids;
}

void Inventory::round() {
  look([this](Result<Facts> facts) {
    is_scheduled_ = false;
    if (!facts) {
      return schedule(inventory_retry);
    }
    next_round_at_ =
        lane_.now() + pause_per_agent * static_cast<std::int64_t>(facts->agents.size());
    adopt_pinned_directories(*facts);
    const std::set<std::string> ids = agents_in_doubt(*facts);
    for (const AgentFacts& agent : facts->agents) {
      if (agent.is_reachable()) {
        listed_.insert(agent.id);
      }
    }
    facts->has_sizes = false;
    list(*std::move(facts), ids, [this](const Facts& all) {
      repeat_deletions(all);
      superseded_.repeat(all);
      if (!agents_in_doubt(all).empty()) {
        schedule(inventory_retry);
      }
    });
  });
}

// Of services that were stopped before there was a catalog, only the pin tells the agent.
void Inventory::adopt_pinned_directories(const Facts& facts) {
  if (std::ranges::contains(facts.agents, "recovering", &AgentFacts::state) ||
      std::exchange(has_adopted_, true)) {
    return;
  }
  for (const Mounter& one : all_mounters(core_, facts.ids_by_name())) {
    const auto entry = core_.apps().find(one.app);
    if (!one.pin.empty() && !one.has_task && entry != core_.apps().end()) {
      submit_(core::ChangeVolumes{
          lane_.now(), core::expected_volumes(entry->second.app, {one.agent_id, one.agent_name})});
    }
  }
}

void Inventory::repeat_deletions(const Facts& facts) {
  for (const auto& [key, volume] : core_.volumes().all()) {
    if (volume.state != volumes::State::deleting || !facts.is_reachable(key.node) ||
        !deleting_.insert(key).second) {
      continue;
    }
    agents_.ask(key.node, "DELETE",
                "?known=true&volume=" + http::percent_encode(app_volume_of(volume).path), {},
                [this, which = key](const Result<Bytes>& removed) {
                  deleting_.erase(which);
                  const volumes::Volume* now = core_.volumes().find(which);
                  if (removed && now != nullptr && now->state == volumes::State::deleting) {
                    mark(which, std::nullopt);
                  }
                });
  }
}

}  // namespace synod::services::volume_ops
