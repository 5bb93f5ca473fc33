#include "orchestration/controllers/volumes/plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/controllers/volumes/adoption.h"
#include "orchestration/controllers/volumes/manifest.h"
#include "orchestration/controllers/volumes/other_writers.h"
#include "orchestration/controllers/volumes/restarts.h"
#include "orchestration/controllers/volumes/sites.h"
#include "orchestration/controllers/volumes/superseded.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/unknown_volumes.h"
#include "orchestration/services/records/volume_json.h"
#include "orchestration/services/spec/container.h"
#include "platform/access/limits.h"

namespace synod::services::volume_ops {
namespace {

using volumes::Kind::anonymous;
using volumes::Kind::directory;
using volumes::Kind::persistent;

class Planner {
 public:
  Planner(const Situation& situation, const std::vector<Site>& sites)
      : situation_(situation),
        request_(situation.request),
        target_(situation.target),
        facts_(situation.facts),
        sites_(sites),
        idle_(situation.idle_companions()) {}

  Result<Operation> run() {
    const Kind kind = request_.kind;
    operation_.kind = kind;
    operation_.step = uploads() ? Step::uploading : Step::stopping;
    operation_.app = target_.app;
    operation_.target = target_.name;
    operation_.place = target_.place;
    operation_.force = request_.force;
    operation_.if_stopped = request_.if_stopped;
    operation_.is_live = request_.is_live;
    operation_.is_restricted = situation_.is_restricted();
    operation_.after = kind == Kind::backup ? std::vector<Site>() : sites_;
    for (const Site& site : sites_) {
      site_ = site;
      SYNOD_TRY(add_set());
    }
    for (const volumes::Volume* one : idle_) {
      if (!std::ranges::contains(operation_.parts, one->node.id, &Part::former_agent)) {
        return Error{ErrorCode::busy, name() + " and " + one->name + " are not on one node"};
      }
    }
    if (operation_.parts.empty() && kind != Kind::remove && !moves_instances_) {
      return nothing_to_copy();
    }
    if (kind == Kind::remove && !request_.has_consent) {
      return needs_consent("this deletes the data of " + removed_);
    }
    note_unrestored();
    SYNOD_TRY(decide_stop());
    return operation_;
  }

 private:
  bool uploads() const { return request_.kind == Kind::restore || request_.kind == Kind::import; }
  bool relocates() const { return site_.agent_id != set_.agent_id && !set_.agent_id.empty(); }
  std::string name() const { return target_.name_of(site_.instance); }

  // nullptr unless the request's `with_volumes` has it.
  const volumes::Volume* as_idle_companion(const AppVolume& volume) const {
    const auto found =
        std::ranges::find(idle_, volumes::Key{set_.agent_id, volume.name}, &volumes::Volume::key);
    return found == idle_.end() || !volume.is(volumes::Kind::named) ? nullptr : *found;
  }

  void warn(const std::string& text) {
    if (!std::ranges::contains(operation_.notes, "warning: " + text)) {
      operation_.notes.push_back("warning: " + text);
    }
  }

  Status warn_with_consent(const std::string& text) {
    warn(text);
    return request_.has_consent ? Status() : needs_consent(text);
  }

  Error nothing_to_copy() const {
    if (left_to_writer_) {
      return *left_to_writer_;
    }
    if (request_.kind == Kind::restore && !set_.volumes.empty()) {
      return {ErrorCode::not_found, "the backup has no volume of " + target_.name};
    }
    return {ErrorCode::unsupported,
            target_.is_pod ? "the named volumes of pods cannot be copied"
                           : target_.name +
                                 " has no named or persistent volume, and no directory inside its "
                                 "project; --host-paths copies a project's other bind mounts"};
  }

  Status add_set() {
    const Kind kind = request_.kind;
    set_ = situation_.set_of(site_.instance);
    if (kind == Kind::restore && !relocates() && !leave_out_global_volumes()) {
      return {};
    }
    for (const Mounter& one : situation_.companions()) {
      if (!one.agent_id.empty() && one.agent_id != set_.agent_id) {
        return Error{ErrorCode::busy, name() + " and " + one.name() + " are not on one node"};
      }
    }
    const bool has_companions = request_.is_joint();
    if ((relocates() && kind != Kind::remove) || (has_companions && set_.agent_id.empty())) {
      set_ = situation_.moving_with(site_.instance);
      SYNOD_TRY(add_followers());
    }
    if (kind == Kind::restore) {
      add_saved_anonymous(situation_, site_.instance, &set_);
    } else if (kind == Kind::move && facts_.is_reachable(set_.agent_id)) {
      add_former_volumes();
    }
    std::ranges::stable_sort(set_.volumes, {}, [](const AppVolume& one) {
      return one.is(directory) ? one.path : "";  // parents first
    });
    std::vector<AppVolume> parents;
    for (const AppVolume& volume : set_.volumes) {
      // A restore may leave a read-only parent as it is, or be of an app that lacks the parent.
      const bool is_separate = has_companions && kind == Kind::backup && volume.writes;
      if (!is_separate && std::ranges::any_of(parents, [&](const AppVolume& one) {
            return core::is_within(volume.path, one.path) && (one.writes || !volume.writes);
          })) {
        continue;
      }
      SYNOD_TRY_ASSIGN(const bool is_taken, leaves_to_writer(volume) ? false : takes(volume));
      if (is_taken) {
        SYNOD_TRY(add_users_of(volume));
        SYNOD_TRY(add_part(volume));
        parents.push_back(volume);
        writes_ |= volume.writes || !volume.is(directory);
      }
    }
    add_note();
    return {};
  }

  // Of a project's global service: those on a lost node, and those whose name another service
  // brings to the node. False if the set has no others.
  bool leave_out_global_volumes() {
    const bool is_reachable = facts_.is_reachable(set_.agent_id);
    const std::size_t count = std::erase_if(set_.volumes, [&](const AppVolume& volume) {
      if (!is_only_of_global(situation_, set_.agent_id, volume) ||
          (is_reachable && !is_brought_to(situation_, sites_, set_.agent_id, volume))) {
        return false;
      }
      considered_.insert(volume.name);
      warn(fmt::format("the {} of {} is not restored, because {}", volume.name, volume.mounted_by,
                       is_reachable ? "another service brings its own to " + set_.agent_name
                                    : set_.agent_name + " is not available"));
      return true;
    });
    return count == 0 || !set_.volumes.empty();
  }

  // A rollback needs the named volumes of earlier versions. One that would make the move fail, or
  // that others have written to, stays.
  void add_former_volumes() {
    const volumes::Catalog& catalog = situation_.core.volumes();
    const auto moves = [this](const std::string& user) {
      return user == name() || std::ranges::contains(set_.others, user, &Mounter::name);
    };
    for (const volumes::Volume* one : catalog.on_node(set_.agent_id)) {
      const auto mounts_it = [&](const Mounter& other) {
        return (other.agent_id == set_.agent_id || other.agent_id == site_.agent_id) &&
               other.mounts(one->name);
      };
      if (one->kind == volumes::Kind::named && one->is_live() && !one->users.empty() &&
          std::ranges::all_of(one->users, moves) &&
          !std::ranges::contains(set_.volumes, one->name, &AppVolume::name) &&
          !std::ranges::contains(operation_.parts, one->name, &Part::name) &&
          catalog.find({site_.agent_id, one->name}) == nullptr &&
          std::ranges::none_of(situation_.mounters, mounts_it) &&
          find(set_.agent_id, app_volume_of(*one)).value_or(std::nullopt)) {
        set_.volumes.push_back(app_volume_of(*one));
      }
    }
  }

  // A restore replaces only what its apps write. A reader gets a copy only where there is none.
  bool leaves_to_writer(const AppVolume& volume) {
    const Kind kind = request_.kind;
    const bool may_follow = relocates() && (kind == Kind::restore || kind == Kind::move) &&
                            !volume.is(directory) && !volume.is(persistent) && !target_.is_global;
    const Mounter* global =
        may_follow ? global_keeper(situation_, set_, volume, site_.agent_id) : nullptr;
    const bool reads = kind == Kind::restore && volume.is(volumes::Kind::named) && !volume.writes;
    const std::string writers = global != nullptr ? shown_name(*global)
                                : reads ? names_of_writers(situation_, site_.agent_id, volume, set_)
                                        : "";
    if (writers.empty() && !(reads && find(site_.agent_id, volume).value_or(std::nullopt))) {
      return false;
    }
    const std::string why =
        fmt::format("{} stays as it is{}, because {} does not write to it", volume.name,
                    writers.empty() ? "" : " for " + writers, target_.name);
    warn(why);
    considered_.insert(volume.name);
    left_to_writer_ = Error{ErrorCode::busy, why + ". Name its writer, or the volume itself"};
    return true;
  }

  // Whether the operation copies or deletes it.
  Result<bool> takes(const AppVolume& volume) {
    const Kind kind = request_.kind;
    const bool is_asked = kind == Kind::import
                              ? volume.is(volumes::Kind::named) && volume.name == request_.volume
                              : request_.only.empty() || request_.only.contains(volume.name) ||
                                    as_idle_companion(volume) != nullptr;
    if (!is_asked && (kind == Kind::import || !relocates())) {
      return false;
    }
    if (volume.is(directory)) {
      return takes_directory(volume, is_asked);
    }
    const volumes::Volume* known = situation_.core.volumes().find({set_.agent_id, volume.name});
    if (kind != Kind::restore) {
      // A service that has not started yet has nothing to copy.
      return known != nullptr || volume.is(persistent) || volume.mounted_by == name() ||
             kind == Kind::import ||
             situation_.core.volumes().is_full(access::top_of(target_.place));
    }
    if (is_asked && saved_volume(situation_, site_.instance, set_, volume) != nullptr) {
      return true;
    }
    const std::string lack =
        fmt::format("the backup has no {} volume {}", volume_kind_name(volume.kind), volume.name);
    if (!target_.app.empty() && !volume.is(anonymous)) {
      return volume.mounted_by == name() ? Error{ErrorCode::not_found, lack}
                                         : is_of_project(volume);
    }
    if (relocates() && !volume.is(anonymous)) {
      // Its app would follow, and start empty although it has a backup of its own.
      const auto user = std::ranges::find_if(
          set_.others, [&volume](const Mounter& one) { return one.mounts(volume.name); });
      if (!is_asked && user != set_.others.end()) {
        return Error{ErrorCode::invalid_argument,
                     fmt::format("{} must share its node with {}, whose data is not in this "
                                 "backup. Restore both",
                                 name(), shown_name(*user))};
      }
      SYNOD_TRY(warn_with_consent(lack + ", which starts empty"));
    } else {
      warn(lack);
    }
    return false;
  }

  Error is_of_project(const AppVolume& volume) const {
    return {ErrorCode::invalid_argument,
            fmt::format("{} must share its node with {}, whose data is not in this backup. Restore "
                        "the whole project, {}",
                        name(), volume.mounted_by, core::group_of(target_.app))};
  }

  Result<bool> takes_directory(const AppVolume& volume, bool is_asked) {
    const Kind kind = request_.kind;
    const DirectoryRule rule = situation_.rule_of(volume);
    const AgentFacts* from = facts_.find(set_.agent_id);
    const AgentFacts* to = facts_.find(site_.agent_id);
    const bool leaves_machine =
        relocates() && (from == nullptr || to == nullptr || from->machine != to->machine);
    if (!leaves_machine && (kind == Kind::move || (kind == Kind::restore && !volume.writes))) {
      return false;  // agents of one machine have the same directories
    }
    const bool is_wanted = kind == Kind::restore
                               ? saved_volume(situation_, site_.instance, set_, volume) != nullptr
                               : rule.is_default || (request_.with_host_paths && volume.writes) ||
                                     !successor_of(volume).empty();
    if (is_asked && is_wanted && rule.is_allowed && kind != Kind::remove) {
      return true;
    }
    if (!volume.writes && !rule.is_default) {
      return false;  // each node has its own
    }
    const char* why = rule.is_allowed            ? ""
                      : operation_.is_restricted ? "; only an administrator can copy it"
                                                 : "; its namespace may not mount it";
    if (!leaves_machine) {
      warn(fmt::format("the host path {} is not {}{}", volume.name,
                       kind == Kind::backup ? "in the backup" : "restored", why));
      return false;
    }
    if (kind == Kind::restore && !target_.app.empty() && volume.mounted_by != name() &&
        rule.is_default) {
      return is_of_project(volume);
    }
    SYNOD_TRY(warn_with_consent(fmt::format("the data in the host paths of {} stays on {}: {}{}",
                                            volume.mounted_by, set_.agent_name, volume.name, why)));
    if (volume.writes) {
      operation_.left_behind.emplace_back(set_.agent_id, volume.name);
    }
    return false;
  }

  std::string shown_name(const Mounter& other) const {
    return situation_.may(access::Right::see, other.place) ? other.name()
                                                           : "an app of another namespace";
  }

  Error in_use(const Mounter& other, const std::string& what) const {
    const bool stays = !relocates() && situation_.may(access::Right::see, other.place);
    return {ErrorCode::busy,
            fmt::format("{} also uses {} on {}{}", shown_name(other), what, other.agent_name,
                        stays ? ". Nothing was changed; first: synod stop " + other.app : "")};
  }

  bool may_suspend(const Mounter& other) const {
    return other.can_stop && situation_.may(access::Right::change, other.place);
  }

  void suspend(const Mounter& other, const Site& to) {
    const auto is_it = [&other](const Site& one) {
      return one.app == other.app && one.instance == other.instance;
    };
    if (std::ranges::none_of(operation_.others, is_it)) {
      operation_.others.push_back({other.instance, to.agent_id, to.agent_name, other.app});
    }
  }

  // Those that go to the new agent too.
  Status add_followers() {
    std::set<std::string> apps;
    if (!target_.app.empty()) {
      apps.insert(target_.app);
    }
    for (const Mounter& other : set_.others) {
      const bool has_only_pin =
          other.volumes.empty() && situation_.may(access::Right::change, other.place);
      const auto is_only_read = [&](const AppVolume& one) {
        return !one.writes && other.writes_to(one);
      };
      if (request_.kind == Kind::restore &&
          std::ranges::any_of(situation_.set_of(site_.instance).volumes, is_only_read)) {
        return Error{ErrorCode::busy, fmt::format("{} only reads the data of {}. Restore both",
                                                  name(), shown_name(other))};
      }
      if (may_suspend(other) && !other.is_global) {
        suspend(other, site_);
        if (request_.kind == Kind::restore && !other.volumes.empty() && !target_.app.empty() &&
            !request_.with_instances.contains(other.name())) {
          warn(other.name() + " moves too, and gets its volumes from this backup");
        }
      } else if (!has_only_pin) {
        return in_use(other, "the volumes of " + name());
      }
      apps.insert(other.app);
    }
    for (const std::string& one : apps) {
      const core::App& app = situation_.core.apps().at(one).app;
      moves_instances_ |= request_.kind == Kind::move && app.labels.contains(core::project_label);
      if (!app.labels.contains(core::pin_label)) {
        continue;
      }
      if (one == target_.app && sites_.size() < target_.sets.size()) {
        return Error{ErrorCode::busy, "all instances of " + one + " must share their node"};
      }
      const AgentFacts* from = facts_.find(set_.agent_id);
      const AgentFacts& to = *facts_.find(site_.agent_id);
      operation_.pins[one] = to.pin;
      if (has_image_file(app) && (from == nullptr || from->machine != to.machine)) {
        SYNOD_TRY(warn_with_consent(
            fmt::format("the image of {} was built on {}, so it starts only after `synod compose "
                        "up --build` on {}",
                        one, set_.agent_name, site_.agent_name)));
      }
    }
    return {};
  }

  // Runs of jobs are waited for when the operation begins.
  Status add_users_of(const AppVolume& volume) {
    const std::string& agent = set_.agent_id.empty() ? site_.agent_id : set_.agent_id;
    const bool takes_away = request_.kind == Kind::move || request_.kind == Kind::remove;
    for (const Mounter& other : situation_.mounters) {
      if (request_.is_live || other.agent_id != agent || other.ends_by_itself ||
          !uses(other, volume, target_.place) ||
          std::ranges::contains(set_.others, other.name(), &Mounter::name)) {
        continue;
      }
      const bool is_sibling = other.app == target_.app;
      const bool is_chosen =
          is_sibling && std::ranges::contains(sites_, other.instance, &Site::instance);
      if (is_chosen || (is_sibling && !takes_away) || only_reads_directory(other, volume)) {
        continue;
      }
      if (relocates() && (!takes_away || !facts_.is_reachable(agent))) {
        warn(fmt::format("{} stays with the former {} on {}", shown_name(other), volume.name,
                         other.agent_name));
      } else if (!takes_away && may_suspend(other)) {
        suspend(other, {});
      } else if (request_.kind == Kind::move && other.is_global && !is_sibling &&
                 volume.is(volumes::Kind::named) && may_suspend(other)) {
        suspend(other, {});
        keeps_source_.emplace(agent, volume.name);
        warn(fmt::format("{} keeps its own {} on {}", other.name(), volume.name, other.agent_name));
      } else if (other.has_task || (takes_away && other.is_tied)) {
        return in_use(other, "the volume " + volume.name);
      }
    }
    return {};
  }

  bool only_reads_directory(Mounter other, const AppVolume& volume) const {
    std::erase_if(other.volumes, [](const AppVolume& one) { return !one.writes; });
    return volume.is(directory) && !uploads() && !uses(other, volume, target_.place);
  }

  // Anybody can put the name of another team's volume into an app.
  Result<std::optional<StoredVolume>> find(const std::string& agent_id,
                                           const AppVolume& volume) const {
    const AgentFacts& agent = *facts_.find(agent_id);
    if (!agent.volumes) {
      return agent.volumes.error();
    }
    if (volume.is(directory)) {
      return agent_id == set_.agent_id ? std::optional(StoredVolume{volume.path}) : std::nullopt;
    }
    std::vector<StoredVolume> all;
    std::ranges::copy_if(*agent.volumes, std::back_inserter(all), [&](const StoredVolume& one) {
      return is_volume_at(one, volume.path, volume.reservation);
    });
    if (all.size() > 1) {
      return Error{ErrorCode::busy,
                   "both " + all[0].path + " and " + all[1].path +
                       " exist on that agent: one is about to be deleted, try again"};
    }
    if (!all.empty() && operation_.is_restricted && !volume.is(persistent) &&
        all[0].name_space != access::top_of(target_.place)) {
      return Error{ErrorCode::permission_denied,
                   fmt::format("{} on {} does not belong to {}", volume.path, agent.name,
                               access::top_of(target_.place))};
    }
    return all.empty() ? std::nullopt : std::optional(all.front());
  }

  // --yes is no consent to replace the data of another app. But a global app has the name on every
  // node, so it is suspended, and its data is set aside.
  Status check_name_is_free(const AppVolume& volume) {
    const volumes::Catalog& catalog = situation_.core.volumes();
    const volumes::Volume* source = catalog.find({set_.agent_id, volume.name});
    const bool is_new = source != nullptr && catalog.find({site_.agent_id, volume.name}) == nullptr;
    for (const Mounter& other : situation_.mounters) {
      const bool waits_for_it = is_new && source->users.contains(other.name());
      if (other.is_global && other.app != target_.app && other.agent_id == site_.agent_id &&
          other.mounts(volume.name) && request_.kind != Kind::import && may_suspend(other)) {
        suspend(other, {});
      } else if (!waits_for_it && other.app != target_.app && other.agent_id == site_.agent_id &&
                 (other.is_tied || volume.is(directory)) &&
                 (other.mounts(volume.name) ||
                  (volume.writes && uses(other, volume, target_.place)))) {
        return Error{ErrorCode::busy,
                     fmt::format("{} has a volume named {} on {}: choose another agent",
                                 shown_name(other), volume.name, site_.agent_name)};
      }
    }
    return {};
  }

  // On another agent a persistent volume begins as a seed, whatever is there.
  Status choose_destination(const AppVolume& volume, bool has_current, Part* part) {
    const bool is_home = site_.agent_id == set_.agent_id;
    part->to_agent = site_.agent_id;
    part->to_path = volume.path;
    part->sets_aside = !is_home && request_.kind != Kind::import;
    SYNOD_TRY(!volume.is(persistent) && !is_home ? check_name_is_free(volume) : Status());
    std::optional<StoredVolume> there;
    if (!volume.is(persistent) || is_home) {
      SYNOD_TRY_ASSIGN(there, find(site_.agent_id, volume));
    }
    if (there && volume.is(volumes::Kind::named) && request_.kind != Kind::import &&
        (!is_home || !volume.writes)) {
      part->kept_for = names_of_writers(situation_, site_.agent_id, volume, set_);
      part->sets_aside |= !part->kept_for.empty();
    }
    if ((there || (has_current && request_.kind != Kind::move)) && !request_.has_consent &&
        !(volume.is(anonymous) && request_.kind == Kind::move)) {
      return needs_consent(fmt::format("this replaces the data {}in the volume {} on {}",
                                       part->kept_for.empty() ? "" : "of " + part->kept_for + " ",
                                       volume.name, there ? site_.agent_name : set_.agent_name));
    }
    part->to_path = there ? there->path : part->to_path;
    part->is_kept = there && request_.restore.is_staged() && !volume.is(directory);
    return {};
  }

  // Among instances of several namespaces, that of the volume's own.
  std::string receiver_of(const AppVolume& volume) const {
    const json::Value* saved = saved_volume(situation_, site_.instance, set_, volume);
    const std::string name_space = saved != nullptr && !(*saved)["namespace"].as_string().empty()
                                       ? std::string((*saved)["namespace"].as_string())
                                       : access::top_of("/" + volumes::app_of(volume.mounted_by));
    for (const Mounter& one : situation_.companions()) {
      if (access::top_of(one.place) == name_space && name_space != access::top_of(target_.place)) {
        return one.place;
      }
    }
    const volumes::Volume* idle = as_idle_companion(volume);
    return idle != nullptr && access::top_of(place_of(*idle)) != access::top_of(target_.place) &&
                   place_of(*idle) != "/"
               ? place_of(*idle)
               : target_.place;
  }

  // Restored data belongs to the namespace and the user of the app that gets it.
  Status choose_owner(const AppVolume& volume, const std::optional<StoredVolume>& current,
                      Part* part) const {
    const std::string saved_app(request_.manifest["app"].as_string());
    const std::string place = receiver_of(volume);
    if (const auto limits = situation_.pass.walls_at(place)) {
      part->name_space = access::top_of(place);
      part->needs_user = request_.kind == Kind::restore && place == target_.place &&
                         access::top_of(saved_app) != part->name_space;
      part->user = limits->root ? "" : limits->user;
      part->maps_users = request_.kind == Kind::import && limits->userns && !part->user.empty();
    }
    if (current && !current->name_space.empty() && part->user.empty()) {
      part->name_space = current->name_space;  // root may use the volume of another namespace
    }
    // The app or its image chooses the user, and may use several. Root can read the data as it is.
    if (part->user.empty() && current && (part->needs_user || !current->user.starts_with("0:"))) {
      part->user = current->user;
      part->keeps_other_users = true;
    }
    if (part->needs_user && part->user.empty()) {
      return Error{ErrorCode::invalid_argument,
                   "the backup is of " + saved_app + " in another namespace, and the user of " +
                       target_.place +
                       " is not known. Nothing was changed; start the app once "
                       "with an empty volume"};
    }
    return {};
  }

  Status choose_source(const AppVolume& volume, const std::optional<StoredVolume>& there,
                       Part* part) const {
    const bool is_reachable = facts_.is_reachable(set_.agent_id);
    if (request_.kind != Kind::remove && !there) {
      return is_reachable
                 ? Error{ErrorCode::not_found, fmt::format("{} does not have the volume {} of {}",
                                                           set_.agent_name, volume.name, name())}
                 : Error{ErrorCode::unreachable,
                         fmt::format("the volumes of {} are on {}, which is not available", name(),
                                     set_.agent_name)};
    }
    if (is_reachable) {
      part->from_agent = set_.agent_id;
      part->from_path = there ? there->path : "";
      part->name_space = there ? there->name_space : "";
      // The scheduler destroys persistent volumes itself, with their reservation.
      const bool stays = request_.kind == Kind::backup || volume.is(directory) ||
                         keeps_source_.contains({set_.agent_id, volume.name});
      part->left_path = stays ? "" : volume.path;
    }
    return {};
  }

  // The name of the agent that has a newer copy, of which the catalog does not know; else empty.
  std::string successor_of(const AppVolume& volume) const {
    const AgentFacts* agent = facts_.find(set_.agent_id);
    return agent != nullptr && agent->superseded.contains(volume.path) &&
                   is_taken_for_current(situation_.core.volumes(), {agent->id, volume.name})
               ? agent->superseded.at(volume.path)
               : core::node_with_newer_copy(situation_.core, {set_.agent_id, volume.name});
  }

  // Moved while its instance was stopped, so that no reservation shows where it is.
  bool has_only_seed(const AppVolume& volume) const {
    if (!volume.is(persistent) || !relocates() || !facts_.is_reachable(set_.agent_id)) {
      return false;
    }
    const auto former = find(set_.agent_id, volume);
    const auto there = find(site_.agent_id, volume).value_or(std::nullopt);
    return former && !*former && there && there->path == volume.path;
  }

  // Read-only directories have no record, and have moved with the rest.
  bool has_moved_before(const AppVolume& volume) const {
    const auto has_successor = [this](const AppVolume& one) { return !successor_of(one).empty(); };
    return has_successor(volume) || has_only_seed(volume) ||
           (request_.kind == Kind::move && volume.is(directory) && !volume.writes &&
            std::ranges::any_of(set_.volumes, has_successor));
  }

  // The move that a restored cluster has forgotten is recorded again, and copies nothing.
  Status add_moved_part(const AppVolume& volume, Part part) {
    const std::string successor = successor_of(volume);
    if (request_.kind != Kind::move || (!successor.empty() && successor != site_.agent_name)) {
      return Error{
          ErrorCode::busy,
          fmt::format("{0} has a newer copy of {1} than {2}. First: synod volume move {3} {0}",
                      successor, volume.name, set_.agent_name, target_.name)};
    }
    SYNOD_TRY(check_name_is_free(volume));
    SYNOD_TRY(find(site_.agent_id, volume));
    part.from_agent = facts_.is_reachable(set_.agent_id) ? set_.agent_id : "";
    part.to_agent = site_.agent_id;
    part.from_path = part.to_path = volume.path;
    part.upload = no_upload;
    part.is_committed = true;
    operation_.parts.push_back(std::move(part));
    operation_.notes.push_back(
        fmt::format("kept the newer {} on {}", volume.name, site_.agent_name));
    return {};
  }

  Status add_part(const AppVolume& volume) {
    const Kind kind = request_.kind;
    Part part{site_.instance, volume_kind_name(volume.kind), volume.name};
    part.mounted_by = volume.writes ? volume.mounted_by : "";
    part.former_agent = set_.agent_id;
    const volumes::Volume* idle = as_idle_companion(volume);
    part.is_held = idle != nullptr && request_.held.contains(idle->id);
    const bool is_lost = kind == Kind::restore && !facts_.is_reachable(set_.agent_id);
    if ((kind == Kind::backup || kind == Kind::move || is_lost) && has_moved_before(volume)) {
      return add_moved_part(volume, std::move(part));
    }
    std::optional<StoredVolume> there;
    if (facts_.is_reachable(set_.agent_id)) {
      SYNOD_TRY_ASSIGN(there, find(set_.agent_id, volume));
    }
    if (kind == Kind::restore && !volume.is_on_main_disk) {
      return Error{ErrorCode::unsupported, "a volume on a PATH or MOUNT disk cannot be restored"};
    }
    if (kind == Kind::restore) {
      part.file = (*saved_volume(situation_, site_.instance, set_, volume))["file"].as_string();
    }
    SYNOD_TRY(uploads() ? Status() : choose_source(volume, there, &part));
    if (uploads() || kind == Kind::move) {
      SYNOD_TRY(choose_destination(volume, there.has_value(), &part));
    }
    if (uploads() && (!volume.is(directory) || operation_.is_restricted)) {
      SYNOD_TRY(choose_owner(volume, there, &part));
    }
    if (volume.is(directory)) {
      const DirectoryRule rule = situation_.rule_of(volume);
      part.within = rule.within;
      part.sets_aside = rule.may_replace && (volume.writes || kind == Kind::move);
    }
    const auto same = std::ranges::find_if(operation_.parts, [&part](const Part& one) {
      return !one.to_agent.empty() && one.to_agent == part.to_agent && one.to_path == part.to_path;
    });
    if (same == operation_.parts.end()) {
      operation_.parts.push_back(std::move(part));
    } else if (same->former_agent != part.former_agent && volume.writes) {
      return Error{ErrorCode::busy, "one agent can have only one volume named " + volume.name};
    }
    return {};
  }

  void add_note() {
    auto& notes = operation_.notes;
    if (request_.kind == Kind::move) {
      notes.push_back(fmt::format("moved the volumes of {} from {} to {}", name(), set_.agent_name,
                                  site_.agent_name));
    } else if (request_.kind == Kind::remove) {
      std::erase(notes, "removed the volumes of " + removed_);
      removed_ += fmt::format("{}{} on {}", removed_.empty() ? "" : ", ", name(), set_.agent_name);
      notes.push_back("removed the volumes of " + removed_);
    } else if (request_.kind == Kind::import) {
      notes.push_back(
          fmt::format("imported the volume {} on {}", request_.volume, site_.agent_name));
    } else if (request_.kind == Kind::restore) {
      notes.push_back(fmt::format("restored {} on {} as of {}{}", name(), site_.agent_name,
                                  request_.manifest["at"].as_string(),
                                  request_.manifest["consistent"].as_bool()
                                      ? ""
                                      : ", from a copy that was made while the app ran"));
      if (relocates() && facts_.find(set_.agent_id) != nullptr) {
        notes.push_back(
            fmt::format("its former data on {0} is set aside, and listed while {0} is "
                        "reachable: synod volume ls {1}",
                        set_.agent_name, target_.app.empty() ? target_.name : target_.app));
      }
    }
    for (const AppVolume& volume : set_.volumes) {
      considered_.insert(volume.name);
    }
  }

  void note_unrestored() {
    for (const json::Value& saved : request_.manifest["instances"].items()) {
      for (const json::Value& one : saved["volumes"].items()) {
        const std::string volume(one["name"].as_string());
        if (!request_.instance && request_.only.empty() && !considered_.contains(volume) &&
            !std::ranges::contains(operation_.parts, one["file"].as_string(), &Part::file)) {
          warn(fmt::format("{} is not restored, because {} has no such volume", volume,
                           target_.name));
        }
      }
    }
  }

  // An instance that waits for a lost agent is suspended too, since that may return. Where the
  // whole app would have to stop for it, its siblings keep running instead.
  Status decide_stop() {
    const bool all_wait = std::ranges::all_of(sites_, [this](const Site& site) {
      const VolumeSet set = situation_.set_of(site.instance);
      return !set.has_task && !set.agent_id.empty() && !facts_.is_reachable(set.agent_id);
    });
    const bool stays = std::ranges::all_of(operation_.after, [this](const Site& site) {
      return site.agent_id == situation_.set_of(site.instance).agent_id;
    });
    const bool can_stop = !target_.is_pod && (!target_.is_global || stays);
    operation_.stops = !request_.is_live && !target_.app.empty() &&
                       (writes_ || request_.kind != Kind::backup) && (!all_wait || can_stop);
    operation_.instances = target_.instances;
    if (operation_.stops && target_.instances != 0 && !can_stop) {
      return Error{
          ErrorCode::busy,
          target_.name + (target_.is_pod ? " is a pod: scale it to 0 first"
                                         : " is global, so its volumes stay on their nodes")};
    }
    return check_restarts(situation_, operation_);
  }

  const Situation& situation_;
  const Request& request_;
  const Target& target_;
  const Facts& facts_;
  const std::vector<Site>& sites_;
  const volumes::Catalog::Found idle_;
  Site site_;  // that is being planned
  VolumeSet set_;
  Operation operation_;
  std::string removed_;
  std::set<std::string> considered_;
  std::optional<Error> left_to_writer_;  // the failure, if no other volume is copied
  std::set<std::pair<std::string, std::string>> keeps_source_;  // for a global app: agent, name
  bool writes_ = false;                                         // the app may change what is copied
  bool moves_instances_ = false;
};

// A copy on any other node would be a second volume, which no task would use.
Status check_replicated(const Situation& situation, const Operation& operation) {
  const volumes::Replicated& all = situation.core.volumes().replicated();
  for (const Part& part : operation.parts) {
    const auto found = all.find(
        {part.name_space.empty() ? volumes::namespace_of(operation.place) : part.name_space,
         part.name});
    const volumes::Volume* there =
        found == all.end() ? nullptr
                           : situation.core.volumes().find({found->second.primary.id, part.name});
    if (there != nullptr && !there->name_space.empty() && there->name_space != found->first.first) {
      return Error{ErrorCode::busy, "the primary copy of " + part.name + " is on " +
                                        found->second.primary.name +
                                        ", where another namespace has that name. Add a node"};
    }
    if (found != all.end() && !part.to_agent.empty() && part.to_agent != found->second.primary.id) {
      return Error{ErrorCode::busy,
                   part.name + " is replicated, and its primary copy is on " +
                       found->second.primary.name +
                       ". Use `synod volume promote`, or first `synod volume replicate --off`"};
    }
  }
  return {};
}

}  // namespace

Result<Operation> plan(const Situation& situation, const std::vector<Site>& sites) {
  if (!sites.empty()) {
    SYNOD_TRY_ASSIGN(Operation planned, Planner(situation, sites).run());
    SYNOD_TRY(check_replicated(situation, planned));
    return planned;
  }
  Operation nothing;
  nothing.kind = situation.request.kind;
  nothing.step = Step::done;
  nothing.app = situation.target.app;
  nothing.target = situation.target.name;
  nothing.place = situation.target.place;
  nothing.notes = {nothing.kind == Kind::move
                       ? "the volumes are on " +
                             situation.facts.find(situation.request.agent_id)->name + " already"
                       : nothing.target + " has lost no volume"};
  return nothing;
}

}  // namespace synod::services::volume_ops
