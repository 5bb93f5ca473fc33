#include "orchestration/volumes/catalog.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "platform/base/check.h"

namespace synod::volumes {
namespace {

constexpr std::size_t users_max = 100;
constexpr std::size_t recent_max = 4096;
constexpr std::int64_t kept_ms = std::int64_t{30} * 24 * 3600 * 1000;

bool may_be_same(const Volume& a, const Volume& b) {
  return a.name_space.empty() || b.name_space.empty() || a.name_space == b.name_space;
}

void add_writer(const User& user, Volume* volume) {
  volume->is_written = true;
  if (volume->users.size() < users_max) {
    volume->users.insert(user.name);
  }
  if (volume->owner.kind == Owner::Kind::nobody) {
    volume->owner = user.owner;
  }
  if (volume->name_space.empty()) {
    volume->name_space = namespace_of(user.place);
  }
}

// A restored cluster knows no node until it joins again. What a task has written there must not
// be created anew then.
State state_on_return(const Volume& lost) {
  return lost.users.empty() ? State::unverified : State::current;
}

// Synod never deletes a project's directory.
bool is_forbidden_deletion(const Volume& volume) {
  return volume.kind == Kind::directory && volume.state == State::deleting;
}

// It has no files, and says that a mount of its app has replaced an image's VOLUME
// (services/core/storage/replaced_volumes.h). That matters while the app has any data.
bool is_needed_placeholder(const Volume& volume, const std::map<Key, Volume>& all) {
  return volume.kind == Kind::anonymous && !volume.is_written &&
         std::ranges::any_of(all | std::views::values, [&volume](const Volume& one) {
           return (one.is_live() || one.state == State::lost) &&
                  std::ranges::contains(one.users, volume.owner.name, app_of);
         });
}

}  // namespace

void Catalog::load(const Stored& stored, std::string token) {
  token_ = std::move(token);
  planted_ = stored.planted;
  std::set<std::string> ids;
  for (Volume volume : stored.volumes) {
    const State before = volume.state;
    if (before == State::creating || (stored.is_outdated && before == State::current)) {
      volume.state = State::unverified;
    } else if ((stored.is_outdated && before == State::deleting) || is_forbidden_deletion(volume)) {
      volume.state = State::set_aside;  // it may have been used again
    }
    erase(volume.key());  // a leader may have fallen between two writes
    if (ids.insert(volume.id).second) {
      changes_[volume.id] = std::nullopt;  // so that `put` takes the id as free
    } else {
      volume.id.clear();  // a damaged record must not end every leader
    }
    put(volume);
    if (volume.state == before) {
      changes_.erase(volume.id);
    }
  }
}

void Catalog::apply(const Change& change) {
  std::visit([this](const auto& one) { on(one); }, change);
}

void Catalog::use(const User& user, Claims claims, const Node& node, State evidence) {
  for (const Claim& claim : claims) {
    const Volume* known = find({node.id, claim.name});
    // Anybody can name another team's volume. Only a task that has run proves its access.
    if (evidence == State::creating && known != nullptr &&
        (!is_visible(*known, user.place) || !known->is_live())) {
      continue;
    }
    if (known != nullptr && !is_visible(*known, user.place) &&
        replicated_.contains({namespace_of(user.place), claim.name})) {
      continue;  // it runs on its own volume, by an alias
    }
    Volume volume = known != nullptr ? *known
                                     : Volume{.kind = claim.kind,
                                              .name = claim.name,
                                              .name_space = namespace_of(user.place),
                                              .node = node,
                                              .is_written = false};
    if (!claim.writes && !volume.is_live()) {
      continue;
    }
    volume.kind = claim.kind == Kind::anonymous ? claim.kind : volume.kind;
    volume.state = volume.is_live() ? std::max(volume.state, evidence) : evidence;
    volume.expires_ms = 0;
    if (claim.writes && evidence == State::creating && volume.name_space.empty()) {
      volume.users.insert(user.name);  // it becomes the owner only if it runs
    } else if (claim.writes) {
      add_writer(user, &volume);
    }
    put(volume);
    if (claim.writes && user.has_one_node && evidence != State::creating) {
      leave_other_copies(user.name, volume);
    }
  }
}

void Catalog::leave_other_copies(const std::string& user, const Volume& used) {
  for (const Volume* other : named(used.name)) {
    if (other->node.id == used.node.id || !other->users.contains(user)) {
      continue;
    }
    Volume left = *other;
    left.users.erase(user);
    if (left.users.empty() && left.is_live()) {
      left.state = State::set_aside;
    }
    left.users.empty() && left.state == State::lost ? erase(left.key()) : put(left);
  }
}

void Catalog::withdraw(const User& user, Claims claims, const std::string& node) {
  for (const Claim& claim : claims) {
    if (const Volume* known = find({node, claim.name});
        known != nullptr && (known->state == State::creating || known->name_space.empty())) {
      Volume volume = *known;
      volume.users.erase(user.name);
      volume.users.empty() && volume.state == State::creating ? erase(volume.key()) : put(volume);
    }
  }
}

void Catalog::give_up(const User& user, Claims claims, const std::string& node) {
  for (const Claim& claim : claims) {
    const Volume* known = find({node, claim.name});
    if (known != nullptr && known->is_live() && claim.writes && is_visible(*known, user.place)) {
      on(Marked{known->key(), State::set_aside});
    }
  }
}

void Catalog::describe(const Node& node) {
  absent_.erase(node.id);
  if (std::exchange(described_[node.id], node) == node) {
    return;
  }
  for (const Volume* known : on_node(node.id)) {
    if (known->node != node || known->state == State::lost) {
      Volume volume = *known;
      volume.node = node;
      if (volume.state == State::lost) {
        volume.state = state_on_return(volume);
        volume.expires_ms = 0;
      }
      put(std::move(volume));
    }
  }
}

void Catalog::on(const NodesSeen& seen) {
  absent_.clear();
  std::erase_if(described_, [&](const auto& one) { return !seen.nodes.contains(one.first); });
  for (auto it = volumes_.begin(); it != volumes_.end();) {
    const Volume& known = it++->second;
    const auto node = seen.nodes.find(known.node.id);
    const bool is_gone = node == seen.nodes.end();
    if (is_gone || !node->second) {
      absent_.insert(known.node.id);
    }
    if (!is_gone && known.is_live()) {
      continue;
    }
    Volume volume = known;
    if (volume.is_live() || volume.state == State::lost) {
      volume.state = is_gone ? State::lost : state_on_return(volume);
    }
    const bool expires = is_gone || (volume.kind == Kind::directory && !volume.is_live());
    volume.expires_ms = !expires                 ? 0
                        : volume.expires_ms == 0 ? seen.wall_ms + kept_ms
                                                 : volume.expires_ms;
    expires&& volume.expires_ms < seen.wall_ms ? erase(volume.key()) : put(volume);
  }
}

// An agent that has lost its state registers under a new id, with the same name and files.
void Catalog::take_over_former_ids(const Listed& listed) {
  for (const std::string& former : absent_) {
    const auto first = volumes_.lower_bound({former, ""});
    if (first == volumes_.end() || first->second.node.name != listed.node.name) {
      continue;
    }
    for (const Volume* known : on_node(former)) {
      if (find({listed.node.id, known->name}) == nullptr && known->state != State::deleting &&
          (known->kind == Kind::directory ||
           std::ranges::contains(listed.found, known->name, &Volume::name))) {
        Volume volume = *known;
        erase(volume.key());
        volume.node = listed.node;
        volume.state = volume.state == State::lost ? State::unverified : volume.state;
        volume.expires_ms = 0;
        put(std::move(volume));
      }
    }
  }
}

void Catalog::on(const Listed& listed) {
  absent_.erase(listed.node.id);
  take_over_former_ids(listed);
  std::set<std::string> settled;
  for (auto it = recent_.rbegin(); it != recent_.rend() && it->first > listed.as_of; ++it) {
    if (it->second.node == listed.node.id) {
      settled.insert(it->second.name);
    }
  }
  for (const Volume& found : listed.found) {
    if (settled.insert(found.name).second) {
      adopt(found, listed.node);
    }
  }
  for (const Volume* known : on_node(listed.node.id)) {
    const bool is_missed = known->state == State::current && !known->users.empty();
    if (!settled.contains(known->name) && known->kind != Kind::directory &&
        known->state != State::creating && !is_missed && !is_needed_placeholder(*known, volumes_)) {
      erase(known->key());
    }
  }
}

void Catalog::adopt(Volume found, const Node& node) {
  if (const Volume* known = find({node.id, found.name})) {
    Volume volume = *known;
    volume.state = volume.state == State::unverified ? State::current : volume.state;
    volume.name_space = found.name_space.empty() ? volume.name_space : found.name_space;
    if (found.owner.kind != Owner::Kind::nobody && volume.kind != Kind::anonymous) {
      volume.owner = found.owner;
    }
    return put(std::move(volume));
  }
  const bool is_superseded = std::ranges::any_of(named(found.name), [&](const Volume* other) {
    return other->state == State::current && !other->users.empty() && may_be_same(*other, found);
  });
  found.node = node;
  found.state = is_superseded ? State::set_aside : found.state;
  put(std::move(found));
}

void Catalog::on(const Expected& expected) {
  Volume volume = expected.volume;
  const auto is_it = [&volume](const Volume* other) {
    return other->node.id == volume.node.id || other->owner == volume.owner ||
           std::ranges::any_of(volume.users,
                               [other](const auto& user) { return other->users.contains(user); });
  };
  if (std::ranges::none_of(named(volume.name), is_it)) {
    volume.state = State::unverified;
    put(std::move(volume));
  }
}

void Catalog::on(const Placed& placed) {
  Volume volume = placed.volume;
  const Volume* there = find(volume.key());
  const Volume* source = placed.from == volume.node.id ? nullptr : find({placed.from, volume.name});
  if (source != nullptr && !may_be_same(*source, volume) && source->name_space != "/" &&
      placed.left_as != State::deleting) {
    source = nullptr;
  }
  for (const Volume* before : {there != nullptr && there->is_live() ? there : nullptr, source}) {
    if (before != nullptr) {
      volume.users.insert(before->users.begin(), before->users.end());
      volume.owner = before->owner.kind == Owner::Kind::nobody ? volume.owner : before->owner;
      volume.name_space = before->name_space.empty() ? volume.name_space : before->name_space;
      volume.backed_up_ms = before->backed_up_ms;
    }
  }
  volume.id = there == nullptr ? "" : there->id;
  volume.state = State::current;
  note_operation(volume.key());
  std::erase_if(volume.users, [&](const auto& user) { return placed.staying.contains(user); });
  put(volume);
  if (source != nullptr && !placed.staying.empty()) {
    Volume kept = *source;
    kept.users = placed.staying;
    kept.state = State::current;
    put(std::move(kept));
  } else if (source != nullptr) {
    on(Marked{source->key(), placed.left_as});
  }
}

void Catalog::on(const Marked& marked) {
  note_operation(marked.key);
  const Volume* known = find(marked.key);
  if (known == nullptr || !marked.state) {
    return erase(marked.key);
  }
  Volume volume = *known;
  volume.state = *marked.state;
  volume.state = is_forbidden_deletion(volume) ? State::set_aside : volume.state;
  put(std::move(volume));
}

void Catalog::on(const BackedUp& backup) {
  if (const Volume* known = find(backup.key)) {
    Volume volume = *known;
    volume.backed_up_ms = backup.wall_ms;
    put(std::move(volume));
  }
}

void Catalog::on(const Locked& locked) {
  if (locked.keys.empty()) {
    locks_.erase(locked.operation);
  } else {
    locks_[locked.operation] = locked.keys;
  }
}

void Catalog::on(const OwnerDeleted& deleted) {
  for (const Volume* known : owned_by(deleted.owner)) {
    Volume volume = *known;
    volume.owner = {};
    put(std::move(volume));
  }
  // It no longer ties the backups of the volumes that it has shared.
  const std::string user = "job:" + deleted.owner.name + ".1";
  for (const auto& [key, known] : volumes_) {
    if (deleted.owner.kind == Owner::Kind::job && known.users.size() > 1 &&
        known.users.contains(user)) {
      Volume volume = known;
      volume.users.erase(user);
      put(std::move(volume));
    }
  }
}

void Catalog::note_operation(const Key& key) {
  recent_.emplace_back(++revision_, key);
  if (recent_.size() > recent_max) {
    recent_.pop_front();
  }
}

void Catalog::put(Volume volume) {
  const Volume* known = find(volume.key());
  if (known != nullptr ? *known == volume : volume.id.empty() && is_full(volume.name_space)) {
    return;
  }
  // The rules of `check`, for this record. Nothing has been stored or deleted for it yet.
  const auto change = changes_.find(volume.id);
  const bool is_id_free = volume.id.empty() || (change != changes_.end() && !change->second);
  SYNOD_CHECK(known != nullptr ? known->id == volume.id : is_id_free);
  SYNOD_CHECK(!is_forbidden_deletion(volume));
  if (volume.id.empty()) {
    volume.id = token_ + "-" + std::to_string(++created_);
  }
  if (const auto node = described_.find(volume.node.id); node != described_.end()) {
    volume.node = node->second;
  }
  ++counts_[volume.name_space];
  if (known != nullptr) {
    --counts_[known->name_space];
    index_anonymous(*known, false);
  }
  index_anonymous(volume, true);
  nodes_by_name_[volume.name].insert(volume.node.id);
  volumes_[volume.key()] = volume;
  const std::string id = volume.id;
  changes_[id] = std::move(volume);
}

void Catalog::erase(const Key& key) {
  if (const auto gone = volumes_.extract(key)) {
    const Volume& volume = gone.mapped();
    changes_[volume.id] = std::nullopt;
    --counts_[volume.name_space];
    index_anonymous(volume, false);
    if (auto& nodes = nodes_by_name_[volume.name]; nodes.erase(volume.node.id), nodes.empty()) {
      nodes_by_name_.erase(volume.name);
    }
  }
}

void Catalog::index_anonymous(const Volume& volume, bool is_added) {
  if (volume.kind != Kind::anonymous) {
    return;
  }
  for (const std::string& user : volume.users) {
    std::set<Key>& keys = anonymous_by_user_[user];
    if (is_added) {
      keys.insert(volume.key());
    } else if (keys.erase(volume.key()), keys.empty()) {
      anonymous_by_user_.erase(user);
    }
  }
}

const Volume* Catalog::find(const Key& key) const {
  const auto found = volumes_.find(key);
  return found == volumes_.end() ? nullptr : &found->second;
}

Catalog::Found Catalog::named(const std::string& name) const {
  Found found;
  if (const auto nodes = nodes_by_name_.find(name); nodes != nodes_by_name_.end()) {
    for (const std::string& node : nodes->second) {
      found.push_back(find({node, name}));
    }
  }
  return found;
}

Catalog::Found Catalog::on_node(const std::string& node) const {
  Found found;
  for (auto it = volumes_.lower_bound({node, ""}); it != volumes_.end() && it->first.node == node;
       ++it) {
    found.push_back(&it->second);
  }
  return found;
}

Catalog::Found Catalog::owned_by(const Owner& owner) const {
  Found found;
  for (const auto& [key, volume] : volumes_) {
    if (volume.owner == owner) {
      found.push_back(&volume);
    }
  }
  return found;
}

Catalog::Found Catalog::anonymous_of(const std::string& user) const {
  Found found;
  if (const auto keys = anonymous_by_user_.find(user); keys != anonymous_by_user_.end()) {
    for (const Key& key : keys->second) {
      found.push_back(find(key));
    }
  }
  return found;
}

Catalog::Found Catalog::anonymous_of_app(const std::string& app) const {
  Found found;
  const std::string prefix = app + ".";
  for (auto it = anonymous_by_user_.lower_bound(prefix);
       it != anonymous_by_user_.end() && it->first.starts_with(prefix); ++it) {
    if (app_of(it->first) == app) {
      found.append_range(anonymous_of(it->first));
    }
  }
  return found;
}

std::set<std::string> Catalog::apps_with_anonymous() const {
  std::set<std::string> apps;
  for (const auto& [user, keys] : anonymous_by_user_) {
    apps.insert(app_of(user));
  }
  return apps;
}

bool Catalog::has_node(const std::string& node) const {
  const auto first = volumes_.lower_bound({node, ""});
  return first != volumes_.end() && first->first.node == node;
}

bool Catalog::is_full(const std::string& name_space) const {
  const auto count = counts_.find(name_space);
  return count != counts_.end() && count->second >= per_namespace_max;
}

std::set<std::string> Catalog::locked_nodes(const std::string& name) const {
  std::set<std::string> nodes;
  for (const auto& [operation, keys] : locks_) {
    for (const Key& key : keys) {
      if (key.name == name) {
        nodes.insert(key.node);
      }
    }
  }
  for (const Volume* volume : named(name)) {
    if (volume->state == State::deleting) {
      nodes.insert(volume->node.id);
    }
  }
  return nodes;
}

std::map<std::string, std::optional<Volume>> Catalog::take_changes() {
  return std::exchange(changes_, {});
}

std::string Catalog::check() const {
  std::set<std::string> ids;
  std::size_t indexed = 0;
  for (const auto& [name, nodes] : nodes_by_name_) {
    indexed += nodes.size();
  }
  for (const auto& [key, volume] : volumes_) {
    if (key != volume.key() || volume.id.empty() || !ids.insert(volume.id).second) {
      return "the volume " + key.name + " has no key and id of its own";
    }
    if (is_forbidden_deletion(volume)) {
      return "the directory " + key.name + " is being deleted";
    }
  }
  return indexed == volumes_.size() ? "" : "index of volumes by name";
}

}  // namespace synod::volumes
