#include "orchestration/services/core/storage/bindings.h"

#include <algorithm>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/core/storage/replicated.h"
#include "orchestration/services/core/storage/unknown_volumes.h"
#include "orchestration/services/placement/filters.h"
#include "platform/base/text/data_paths.h"

namespace synod::services::core {
namespace {

// As containerizer/compose_service.cc reads it.
constexpr char all_anonymous_volumes[] = "*";

bool has_pin(const App& app) { return app.labels.contains(pin_label); }

bool limits_instances_per_node(const App& app) {
  using Operator = Constraint::Operator;
  return demands_ports(app) || needs_own_agent(app) ||
         std::ranges::any_of(app.constraints, [](const Constraint& one) {
           return one.op == Operator::unique || one.op == Operator::group_by ||
                  one.op == Operator::max_per;
         });
}

bool constraints_allow(const Core& core, const App& app, const volumes::Node& node) {
  return node.attributes.empty() ||
         placement::meets(app.constraints, node.attributes, core.matches());
}

// Nobody watches a run, so it waits for its job's data rather than succeed without.
bool has_job_data_on(const Core& core, const App& app, const std::string& node) {
  return app.name.starts_with(run_prefix) &&
         std::ranges::any_of(app.claims, [&](const volumes::Claim& claim) {
           const volumes::Volume* volume = core.volumes().find({node, claim.name});
           return volume != nullptr && volume->owner == user_of(app, 1).owner;
         });
}

// For the same reason it fails if what it reads has moved away from its own volumes.
bool is_input_of_run(const Core& core, const App& app, const volumes::Claim& claim) {
  return app.name.starts_with(run_prefix) && !claim.writes && app.keeps == Keeps::volumes &&
         std::ranges::any_of(core.volumes().named(claim.name), [&](const volumes::Volume* one) {
           return volumes::must_exist(core.volumes(), one->key()) &&
                  volumes::is_visible(*one, user_of(app, 1).place);
         });
}

bool has_sibling_on(const Core::Entry& entry, std::uint32_t index, const std::string& node) {
  return std::ranges::any_of(entry.instances, [&](const auto& one) {
    return place_of(one.first) != place_of(index) && entry.places.contains(place_of(one.first)) &&
           (one.second.task_id.empty() ? one.second.home : one.second.agent_id) == node;
  });
}

// Two apps that need one host port can never meet at a volume, so each has its own.
bool has_port_rival_on(const Core& core, const App& app, const std::string& node) {
  const auto is_rival = [&](const std::string& user) {
    const auto other = core.apps().find(volumes::app_of(user));
    if (other == core.apps().end() || other->second.removed || other->second.app.instances == 0) {
      return false;
    }
    const auto taken = host_ports_of(other->second.app);
    return std::ranges::any_of(host_ports_of(app), [&](const placement::HostPort& own) {
      return std::ranges::any_of(
          taken, [&own](const placement::HostPort& one) { return placement::collide(own, one); });
    });
  };
  std::set<std::string> users;
  for (const volumes::Claim& claim : app.claims) {
    if (const volumes::Volume* volume = core.volumes().find({node, claim.name})) {
      users.insert(volume->users.begin(), volume->users.end());
    }
  }
  return !std::ranges::contains(users, app.name, volumes::app_of) &&
         std::ranges::any_of(users, is_rival);
}

// An earlier version wrote to it, and the instance has got another home since.
const volumes::Volume* left_behind(const volumes::Catalog& catalog, const App& app,
                                   const Instance& instance, const volumes::Claim& claim) {
  const volumes::User user = user_of(app, instance.index);
  if (claim.kind != volumes::Kind::named || !user.has_one_node || instance.home.empty() ||
      catalog.find({instance.home, claim.name}) != nullptr) {
    return nullptr;
  }
  for (const volumes::Volume* one : catalog.named(claim.name)) {
    if (volumes::must_exist(catalog, one->key()) && one->users.contains(user.name)) {
      return one;
    }
  }
  return nullptr;
}

// Empty if no instance has left that volume behind.
std::string left_behind_warning(const Core& core, const App& app, const volumes::Claim& claim) {
  const auto entry = core.apps().find(app.name);
  if (entry == core.apps().end() || entry->second.removed) {
    return "";
  }
  for (const auto& [index, instance] : entry->second.instances) {
    if (const volumes::Volume* left = left_behind(core.volumes(), app, instance, claim)) {
      return "it cannot start while its volume " + claim.name + " is on " + left->node.name +
             ": synod volume move " + left->id + " " + instance.home_name;
    }
  }
  return "";
}

// In 0.7.0 two apps with one volume name shared it only if they happened to share a node.
bool joins_other_app(const Core& core, const App& app, const volumes::Volume& volume) {
  const auto exists = [&core](const std::string& user) {
    return core.apps().contains(volumes::app_of(user));
  };
  return user_of(app, 1).owner.kind == volumes::Owner::Kind::app &&
         !std::ranges::contains(volume.users, app.name, volumes::app_of) &&
         std::ranges::any_of(volume.users, exists);
}

// Only a deployment may create the directories that an app writes to, or any host path of a Compose
// service.
bool needs_existing_path(const Core& core, const Core::Entry& entry, const Instance& instance,
                         const volumes::Claim& claim) {
  const App& app = Core::definition(entry, instance.index);
  const std::string& path = claim.name;
  const auto shared = app.labels.find(text::shared_paths_label);
  const bool has_data = app.labels.contains(project_label)
                            ? !app.labels.contains(one_off_label) && text::may_hold_data(path)
                            : claim.kind == volumes::Kind::directory && claim.writes;
  if (!has_data || (shared != app.labels.end() && shared->second == text::disposable_paths)) {
    return false;
  }
  if (app.keeps != Keeps::volumes && !app.global && !has_pin(app)) {
    return entry.deployment.empty() || instance.lost_version == app.version;
  }
  const bool ends_at_reboot = path.starts_with("/tmp/");
  return entry.untraced_version == app.version ||
         (entry.deployment.empty() && !ends_at_reboot &&
          volumes::must_exist(core.volumes(), {instance.agent_id, path}));
}

bool is_in_use(const Core& core, const volumes::Volume& volume) {
  return std::ranges::any_of(volume.users, [&](const std::string& user) {
    const auto found = core.apps().find(volumes::app_of(user));
    if (found == core.apps().end() || found->second.removed) {
      return false;
    }
    const Core::Entry& entry = found->second;
    if (volume.kind != volumes::Kind::anonymous) {
      return std::ranges::contains(entry.app.claims, volume.name, &volumes::Claim::name);
    }
    return std::ranges::any_of(entry.instances, [&](const auto& one) {
      return one.second.agent_id == volume.node.id && user_of(entry.app, one.first).name == user;
    });
  });
}

// Its writer waits for a restore. A reader that started meanwhile would stay on an empty volume.
const volumes::Volume* lost_input(const Core& core, const volumes::Binding& binding) {
  for (const volumes::Claim& claim : binding.claims) {
    volumes::Catalog::Found copies = core.volumes().named(claim.name);
    std::erase_if(copies, [&](const volumes::Volume* one) {
      return !one->is_written || !volumes::is_visible(*one, binding.user.place);
    });
    if (claim.writes || std::ranges::any_of(copies, &volumes::Volume::is_live)) {
      continue;
    }
    for (const volumes::Volume* one : copies) {
      if (one->state == volumes::State::lost && is_in_use(core, *one) &&
          binding.allows(one->node)) {
        return one;
      }
    }
  }
  return nullptr;
}

// By the records of a scheduler that had no catalog, or of a restored cluster. Where the catalog
// agrees with them (`current`), a volume that has left its node since must not be created again.
void adopt_volumes(const Core::Entry& entry, const std::set<volumes::Key>& current,
                   volumes::Catalog& catalog) {
  for (const auto& [index, instance] : entry.instances) {
    const App& app = Core::ran(entry, instance);
    const volumes::Node node = instance.task_id.empty()
                                   ? volumes::Node{instance.home, instance.home_name}
                                   : volumes::Node{instance.agent_id, instance.agent_name};
    if (node.id.empty()) {
      continue;
    }
    for (const volumes::Claim& claim : recorded_claims(app)) {
      catalog.use(user_of(app, index), {&claim, 1}, node,
                  current.contains({node.id, claim.name}) ? volumes::State::current
                                                          : volumes::State::unverified);
    }
  }
}

// Replicas share a named volume, unless they ask for one each, or already have several.
bool has_volume_each(const Core& core, const App& app) {
  const auto has_several = [&](const volumes::Claim& claim) {
    return std::ranges::count_if(core.volumes().named(claim.name), [&](const volumes::Volume* one) {
             return one->is_live() && std::ranges::contains(one->users, app.name, volumes::app_of);
           }) > 1;
  };
  return limits_instances_per_node(app) || !app.volumes.empty() || app.stable_identity ||
         app.labels.contains(project_label) || std::ranges::any_of(app.claims, has_several);
}

// Earlier releases forgot where a stopped app had written to its host paths.
bool is_untraced(const Core::Entry& entry, const volumes::Catalog& catalog) {
  const App& app = entry.app;
  const auto is_recorded = [&](const volumes::Claim& claim) {
    return std::ranges::any_of(catalog.named(claim.name), [&](const volumes::Volume* one) {
      return one->owner == user_of(app, 1).owner;
    });
  };
  return app.instances == 0 && app.scaled_ms > app.configured_ms && !has_pin(app) && !app.global &&
         writes_to(app, volumes::Kind::directory) && std::ranges::none_of(app.claims, is_recorded);
}

}  // namespace

App with_pin(App app, const std::string& pin) {
  const auto constraint_of = [](const std::string& text) {
    const std::size_t equals = text.find('=');
    return Constraint{text.substr(0, equals), Constraint::Operator::is, text.substr(equals + 1)};
  };
  if (const auto before = app.labels.extract(pin_label)) {
    std::erase(app.constraints, constraint_of(before.mapped()));
  }
  if (!pin.empty()) {
    app.labels[pin_label] = pin;
    app.constraints.push_back(constraint_of(pin));
  }
  return app;
}

volumes::User user_of(const App& app, std::uint32_t index) {
  using Kind = volumes::Owner::Kind;
  if (app.name.starts_with(run_prefix)) {
    const std::string job = shown_name(app);
    std::string place = "/" + job;
    std::ranges::replace(place, '.', '/');
    return {"job:" + job + ".1", place, {Kind::job, job}};
  }
  const std::string group = group_of(app.name);
  volumes::User user{app.name + "." + std::to_string(place_of(index)), "/" + app.name,
                     app.labels.contains(project_label) ? volumes::Owner{Kind::project, group}
                                                        : volumes::Owner{Kind::app, app.name}};
  if (app.global || app.labels.contains(one_off_label)) {
    user.name = (app.global ? app.name : "run:" + group) + ".0";
    user.has_one_node = false;
  }
  return user;
}

std::vector<volumes::Claim> recorded_claims(const App& app) {
  std::vector<volumes::Claim> claims = app.claims;
  std::erase_if(claims, [&app](const volumes::Claim& one) {
    const bool is_own_directory = one.kind == volumes::Kind::directory && one.writes &&
                                  (has_pin(app) || (app.keeps == Keeps::volumes && !app.global));
    return one.kind != volumes::Kind::named && !is_own_directory;
  });
  return claims;
}

bool writes_to(const App& app, volumes::Kind kind) {
  return std::ranges::any_of(app.claims,
                             [kind](const auto& one) { return one.kind == kind && one.writes; });
}

const volumes::Volume* bound_volume(const Core& core, const App& app, std::uint32_t index) {
  if (app.claims.empty() || app.global || has_pin(app)) {
    return image_volume_of(core, app, index);
  }
  const auto found = core.apps().find(app.name);
  const Core::Entry* entry = found == core.apps().end() ? nullptr : &found->second;
  const bool has_siblings = app.instances > 1;
  const bool spreads = has_siblings && limits_instances_per_node(app);
  const auto allows = [&](const volumes::Node& node) {
    return (constraints_allow(core, app, node) || has_job_data_on(core, app, node.id)) &&
           !has_port_rival_on(core, app, node.id) &&
           !(spreads && entry != nullptr && has_sibling_on(*entry, index, node.id));
  };
  const std::vector<volumes::Claim> claims = recorded_claims(app);
  const volumes::Binding binding{
      .user = user_of(app, index),
      .claims = claims,
      .allows = allows,
      .has_siblings = has_siblings && has_volume_each(core, app),
      .takes_over = entry == nullptr || !entry->without_volumes.contains(place_of(index)),
      .follows_as_reader = !spreads && !(has_siblings && app.keeps == Keeps::volumes)};
  const volumes::Volume* bound = volumes::bind(core.volumes(), binding);
  bound = bound == nullptr ? image_volume_of(core, app, index) : bound;
  return bound == nullptr && binding.follows_as_reader ? lost_input(core, binding) : bound;
}

const volumes::Volume* bound_volume(const Core& core, const Core::Entry& entry,
                                    const Instance& instance) {
  return instance.home.empty()
             ? bound_volume(core, Core::definition(entry, instance.index), instance.index)
             : nullptr;
}

bool has_own_volume(const Core& core, const App& app) {
  const volumes::Volume* volume = bound_volume(core, app, 1);
  return volume != nullptr && volume->kind != volumes::Kind::anonymous &&
         volume->users.contains(user_of(app, 1).name);
}

const volumes::Volume* directory_of(const Core& core, const App& app) {
  for (const volumes::Claim& claim : recorded_claims(app)) {
    for (const volumes::Volume* one : core.volumes().named(claim.name)) {
      if (one->is_live() && std::ranges::contains(one->users, app.name, volumes::app_of) &&
          constraints_allow(core, app, one->node)) {
        return one;
      }
    }
  }
  return nullptr;
}

bool has_left_directories(const Core::Entry& entry, const Instance& instance) {
  return entry.app.keeps == Keeps::volumes && !instance.home.empty() &&
         instance.home != instance.agent_id && !entry.app.claims.empty();
}

std::set<std::string> locked_nodes(const Core& core, const App& app) {
  std::set<std::string> nodes;
  for (const volumes::Claim& claim : recorded_claims(app)) {
    nodes.merge(core.volumes().locked_nodes(claim.name));
  }
  for (const volumes::Volume* one : core.volumes().anonymous_of_app(app.name)) {
    nodes.merge(core.volumes().locked_nodes(one->name));
  }
  return nodes;
}

bool is_pinned_during_move(const Core& core, const App& app) {
  return has_pin(app) && std::ranges::any_of(app.claims, [&](const volumes::Claim& claim) {
           const std::set<std::string> nodes = core.volumes().locked_nodes(claim.name);
           return nodes.size() > 1 && std::ranges::any_of(nodes, [&](const std::string& node) {
                    const volumes::Volume* one = core.volumes().find({node, claim.name});
                    return one != nullptr && one->is_live() && one->owner == user_of(app, 1).owner;
                  });
         });
}

std::vector<std::string> existing_data(const Core& core, const Core::Entry& entry,
                                       const Instance& instance) {
  std::vector<std::string> names;
  const App& app = Core::definition(entry, instance.index);
  for (const volumes::Claim& claim : app.claims) {
    const bool is_path =
        claim.kind == volumes::Kind::directory || claim.kind == volumes::Kind::host_path;
    if (is_path ? needs_existing_path(core, entry, instance, claim)
                : claim.kind == volumes::Kind::named &&
                      (volumes::must_exist(core.volumes(), {instance.agent_id, claim.name}) ||
                       left_behind(core.volumes(), app, instance, claim) != nullptr ||
                       is_input_of_run(core, entry.app, claim))) {
      names.push_back(claim.name);
    }
  }
  for (const auto* one : core.volumes().anonymous_of(holder_of(app, instance.index).name)) {
    if (one->node.id == instance.agent_id && volumes::must_exist(core.volumes(), one->key())) {
      names.push_back(one->name);
    }
  }
  // Only the agent knows whether the image has a volume, which an awaited node may hold.
  if (keeps_image_volumes(app) && !app.global && !awaited_nodes(core).empty() &&
      !app.labels.contains(replicas_label) && ensemble_of(app).empty() &&
      !entry.without_volumes.contains(place_of(instance.index))) {
    names.emplace_back(all_anonymous_volumes);
  }
  return names;
}

std::string why_starts_empty(const Core& core, const App& app) {
  if (app.global || has_pin(app) || app.name.starts_with(run_prefix) ||
      fails_over_with_replicas(core, app)) {
    return "";
  }
  std::vector<volumes::Catalog::Found> written;  // the copies of each volume
  for (const std::string& name : named_volumes_of(app)) {
    written.push_back(live_copies(core, app, name));
  }
  for (const volumes::Claim& claim : recorded_claims(app)) {
    if (claim.kind == volumes::Kind::directory) {
      // Unlike a named volume, the directory of another app is no copy of its own.
      std::erase_if(written.emplace_back(live_copies(core, app, claim.name)), [&](const auto* one) {
        return !std::ranges::contains(one->users, app.name, volumes::app_of);
      });
    }
  }
  if (const volumes::Volume* own = image_volume_of(core, app, 1)) {
    written.push_back({own});
  }
  for (const volumes::Catalog::Found& copies : written) {
    const auto own = std::ranges::find_if(copies, [&app](const volumes::Volume* one) {
      return std::ranges::contains(one->users, app.name, volumes::app_of);
    });
    if (own != copies.end() && std::ranges::none_of(copies, [&](const volumes::Volume* one) {
          return constraints_allow(core, app, one->node);
        })) {
      const volumes::Volume& data = **own;
      return "/" + app.name + " would start without its data, because its constraints exclude " +
             data.node.name + ". First run `synod volume move " +
             (data.kind == volumes::Kind::directory ? "--host-paths " + data.id : data.name) +
             " NODE`, or discard the data: `synod volume rm " + data.name + " --agent " +
             data.node.name + " --yes`";
    }
  }
  return "";
}

std::vector<std::string> volume_warnings(const Core& core, const App& app) {
  const volumes::User user = user_of(app, 1);
  std::set<std::string> nodes;  // on which it will run, as far as that is settled
  if (const auto entry = core.apps().find(app.name);
      entry != core.apps().end() && !entry->second.removed) {
    for (const auto& [index, instance] : entry->second.instances) {
      nodes.insert(instance.home);
    }
  }
  nodes.erase("");
  const volumes::Volume* bound = nodes.empty() ? bound_volume(core, app, 1) : nullptr;
  if (bound != nullptr) {
    nodes.insert(bound->node.id);
  }
  std::vector<std::string> warnings;
  for (const volumes::Claim& claim : recorded_claims(app)) {
    volumes::Catalog::Found copies = core.volumes().named(claim.name);
    std::erase_if(copies, [&](const volumes::Volume* one) {
      return !one->is_live() || !one->is_written || !volumes::is_visible(*one, user.place) ||
             (one->kind == volumes::Kind::directory && one->owner != user.owner);
    });
    const auto is_reached = [&](const volumes::Volume* one) {
      return nodes.empty() ? constraints_allow(core, app, one->node) &&
                                 !has_port_rival_on(core, app, one->node.id)
                           : nodes.contains(one->node.id);
    };
    if (std::string left = left_behind_warning(core, app, claim); !left.empty()) {
      warnings.push_back(std::move(left));
    } else if (bound != nullptr && bound->name == claim.name && claim.writes &&
               joins_other_app(core, app, *bound)) {
      warnings.push_back("it shares the volume " + claim.name + " on " + bound->node.name +
                         " with another app; for separate data, choose another name");
    } else if (!copies.empty() && !app.global && std::ranges::none_of(copies, is_reached)) {
      warnings.push_back("it starts without the data in " + claim.name + " on " +
                         copies.front()->node.name + ", because its " +
                         (!nodes.empty() ? "other volumes are on another node"
                          : constraints_allow(core, app, copies.front()->node)
                              ? "host port is taken there"
                              : "constraints exclude that node"));
    } else if (copies.empty() && core.volumes().is_full(volumes::namespace_of(user.place))) {
      warnings.push_back(claim.name + " is not tracked, because its namespace has " +
                         std::to_string(volumes::per_namespace_max) + " volumes");
    } else if (claim.kind == volumes::Kind::named && claim.writes && app.instances > 1 &&
               !app.global && !has_volume_each(core, app)) {
      warnings.push_back("its instances share the volume " + claim.name +
                         " on one node; for one each, add the constraint hostname:UNIQUE");
    }
  }
  return warnings;
}

std::vector<volumes::AtRisk> volumes_at_risk(const Core& core, const std::string& agent_id) {
  std::set<std::string> read;
  for (const auto& [name, entry] : core.apps()) {
    for (std::size_t i = 0; entry.reads_volume_on == agent_id && i < entry.app.claims.size(); ++i) {
      read.insert(entry.app.claims[i].name);
    }
  }
  return volumes::at_risk(core.volumes(), agent_id, [&](const volumes::Volume& one) {
    return read.contains(one.name) || is_in_use(core, one);
  });
}

std::vector<volumes::Change> expected_volumes(const App& app, const volumes::Node& node) {
  const volumes::User user = user_of(app, 1);
  std::vector<volumes::Change> changes;
  for (const volumes::Claim& claim : recorded_claims(app)) {
    if (claim.writes) {
      changes.emplace_back(volumes::Expected{{.kind = claim.kind,
                                              .name = claim.name,
                                              .name_space = volumes::namespace_of(user.place),
                                              .owner = user.owner,
                                              .node = node,
                                              .users = {user.name}}});
    }
  }
  return changes;
}

void load_volumes(const Lead& event, std::map<std::string, Core::Entry>& apps,
                  volumes::Catalog& catalog) {
  catalog.load(event.volumes, std::to_string(event.epoch) + "-" + event.token);
  std::set<volumes::Key> current;
  for (const volumes::Volume& volume : event.volumes.volumes) {
    if (volume.state == volumes::State::current) {
      current.insert(volume.key());
    }
  }
  for (auto& [name, entry] : apps) {
    if (event.volumes.is_outdated && !entry.app.claims.empty()) {
      adopt_volumes(entry, current, catalog);
    }
    entry.untraced_version = is_untraced(entry, catalog) ? entry.app.version : 0;
  }
}

void describe_node(const Offer& offer, volumes::Catalog& catalog) {
  if (catalog.has_node(offer.agent_id)) {
    catalog.describe({offer.agent_id, offer.agent_name, offer.traits});
  }
}

void claim_volumes(const App& app, const Offer& offer, Instance& instance,
                   volumes::Catalog& catalog) {
  if (app.claims.empty()) {
    return;
  }
  if (!instance.lost_task.empty()) {
    instance.lost_version = app.version;
  }
  std::vector<volumes::Claim> claims = recorded_claims(app);
  std::erase_if(claims, [&](const volumes::Claim& claim) {
    return left_behind(catalog, app, instance, claim) != nullptr;  // its task will not create it
  });
  catalog.use(user_of(app, instance.index), claims,
              {offer.agent_id, offer.agent_name, offer.traits}, volumes::State::creating);
}

void confirm_volumes(const Core& core, Core::Entry& entry, Instance& instance,
                     volumes::Catalog& catalog) {
  const App& app = Core::ran(entry, instance);
  entry.reads_volume_on.clear();
  if (app.claims.empty() || has_left_directories(entry, instance)) {
    return;
  }
  entry.without_volumes.erase(place_of(instance.index));
  entry.untraced_version = instance.lost_version = 0;
  catalog.use(user_of(app, instance.index), recorded_claims(app),
              {instance.agent_id, instance.agent_name}, volumes::State::current);
  if (const volumes::Volume* read = bound_volume(core, entry, instance)) {
    entry.reads_volume_on = read->node.id;
  }
}

void withdraw_volumes(const Core::Entry& entry, const Instance& instance,
                      volumes::Catalog& catalog) {
  if (const App& app = Core::ran(entry, instance); instance.home.empty() && !app.claims.empty()) {
    catalog.withdraw(user_of(app, instance.index), recorded_claims(app), instance.agent_id);
  }
}

void give_up_volumes(Core::Entry& entry, const Instance& instance, volumes::Catalog& catalog) {
  if (!entry.removed) {
    entry.without_volumes.insert(instance.index);
    catalog.give_up(user_of(entry.app, instance.index), recorded_claims(entry.app), instance.home);
    for (const auto* one : catalog.anonymous_of(holder_of(entry.app, instance.index).name)) {
      if (one->node.id == instance.home && one->is_live()) {
        catalog.apply(volumes::Marked{one->key(), volumes::State::set_aside});
      }
    }
  }
}

// If the leader falls in between, a volume that has moved must be known on some node.
void store_volumes(volumes::Catalog& catalog, Effects& effects) {
  const auto changes = catalog.take_changes();
  for (const bool is_live : {true, false}) {
    for (const auto& [id, volume] : changes) {
      if ((volume && volume->is_live()) == is_live) {
        effects.emplace_back(StoreVolume{id, volume});
      }
    }
  }
}

}  // namespace synod::services::core
