// A change that comes while another one is rolled out.
//
// Three versions and more may then run. Whichever serves in a place is the one to be replaced
// there, also if it came as the next one and the place is not yet its own (I6).
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// Of what the leader before has left nobody knows until a master tells.
bool Core::may_serve(const Entry& entry, const Instance& instance) const {
  return is_good(entry, instance) || untold_.contains(instance.task_id);
}

// In how many places each version that is not wanted serves.
std::map<std::uint64_t, std::uint32_t> Core::places_served(const Entry& entry) const {
  std::map<std::uint64_t, std::uint32_t> served;
  for (const auto& [index, instance] : entry.instances) {
    const auto own = entry.instances.find(place_of(index));
    const bool is_spare =
        is_next(index) && own != entry.instances.end() && is_good(entry, own->second);
    if (instance.version != entry.app.version && !is_spare && may_serve(entry, instance)) {
      ++served[instance.version];
    }
  }
  return served;
}

// `before` was being rolled out, and the app has a newer version now. The former one, which starts
// again in a place that waits and which a trial goes back to, is the one that serves most.
void Core::overtake(Entry& entry, const App& before) const {
  entry.overtaken.emplace(before.version, before);
  std::map<std::uint64_t, std::uint32_t> served = places_served(entry);
  for (auto& [version, app] : entry.overtaken) {
    if (served[version] > served[entry.former->version]) {
      entry.overtaken.emplace(entry.former->version, *entry.former);
      entry.former = app;
    }
  }
  std::set<std::uint64_t> running;
  for (const auto& [index, instance] : entry.instances) {
    running.insert(instance.version);
  }
  running.erase(entry.former->version);
  std::erase_if(entry.overtaken, [&](const auto& one) { return !running.contains(one.first); });
}

// If the app is again what it was, what still runs of that stays. Where another version has taken
// over, the way back is a change like any other, but needs no trial.
void Core::go_back(Entry& entry, const App& before) const {
  entry.overtaken.emplace(before.version, before);
  bool is_back = runs_the_same(entry.app, *entry.former);
  std::set<std::uint64_t> same;  // compared once each: an app may be large, and its instances many
  if (is_back) {
    same.insert(entry.former->version);
  }
  for (const auto& [version, app] : entry.overtaken) {
    if (runs_the_same(entry.app, app)) {
      same.insert(version);
    }
  }
  for (auto& [index, instance] : entry.instances) {
    if (same.contains(instance.version) && !instance.must_move) {
      instance.proven = is_good(entry, instance);
      instance.version = entry.app.version;
      mark(entry, index);
      is_back = is_back || (instance.proven && !is_next(index));
    }
  }
  if (is_back && places_served(entry).empty()) {
    entry.former.reset();
    entry.overtaken.clear();
    return;
  }
  entry.canary_step = is_back ? without_canary : entry.canary_step;
  overtake(entry, before);
}

// Whether a next instance that is not wanted any more has to stay, since its place has nothing else
// that serves. It is then the place's own, and the one that was so ends beside it.
bool Core::stands_in(Entry& entry, Instance& next) {
  const std::uint32_t place = place_of(next.index);
  const auto own = entry.instances.find(place);
  if (!is_next(next.index) || !entry.former || !entry.places.contains(place) ||
      own == entry.instances.end() || is_good(entry, own->second) || !may_serve(entry, next)) {
    return false;
  }
  if (untold_.contains(next.task_id) || untold_.contains(own->second.task_id)) {
    return true;  // it is looked at again when a master has told
  }
  if (own->second.task_id.empty()) {
    take_place(entry, place);
    return true;
  }
  auto ending = take_out(entry, place);
  put_in(entry, take_out(entry, next.index), place);
  put_in(entry, std::move(ending), place + next_place);
  return true;
}

}  // namespace synod::services::core
