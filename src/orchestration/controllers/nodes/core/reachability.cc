#include "orchestration/controllers/nodes/core/reachability.h"

#include <algorithm>

namespace synod::nodes {
namespace {

constexpr int misses_until_blocked = 3;
constexpr Duration failing_until_blocked = Duration::seconds(5);
constexpr Duration path_life = Duration::seconds(60);
constexpr std::size_t peers_at_once = 8;

bool is_of_control_plane(Service service) { return service < Service::agent; }

}  // namespace

bool Reachability::Path::is_blocked() const {
  return misses >= misses_until_blocked && probed_at - failing_since >= failing_until_blocked;
}

// A path outlives a restart of its server, but not the loss of either node.
void Reachability::expect(ProbePlan plan, Instant now) {
  plan_ = std::move(plan);
  of_control_plane_.clear();
  of_others_.clear();
  for (const auto& [target, port] : plan_.ports) {
    (is_of_control_plane(target.service) ? of_control_plane_ : of_others_).push_back(target);
  }
  const auto is_lost = [this](const auto& one) { return !plan_.sources.contains(one.first); };
  std::erase_if(turns_, is_lost);
  std::erase_if(paths_, is_lost);
  for (auto& [source, paths] : paths_) {
    std::erase_if(paths, [&](const auto& path) {
      return now - path.second.probed_at > path_life || !plan_.sources.contains(path.first.host);
    });
  }
}

std::vector<Endpoint> Reachability::next_targets(const std::string& source) {
  std::set<Endpoint> targets;
  for (const auto& [target, path] : paths_[source]) {
    if (!is_of_control_plane(target.service) && plan_.ports.contains(target) &&
        targets.size() < peers_at_once) {
      targets.insert(target);
    }
  }
  // Each begins with its successors, so that every node is probed in every turn.
  const auto own = std::ranges::upper_bound(of_others_, Endpoint{source, Service::tasks});
  const std::size_t first =
      static_cast<std::size_t>(own - of_others_.begin()) + turns_[source]++ * peers_at_once;
  for (std::size_t i = 0; i < std::min(peers_at_once, of_others_.size()); ++i) {
    targets.insert(of_others_[(first + i) % of_others_.size()]);
  }
  targets.insert(of_control_plane_.begin(), of_control_plane_.end());
  std::erase_if(targets, [&](const Endpoint& one) {
    const bool is_internal = one.service == Service::replication || one.service == Service::agent;
    return one.host == source || (is_internal && !plan_.control_plane.contains(source));
  });
  return {targets.begin(), targets.end()};
}

void Reachability::record(const std::string& source, const Endpoint& target, Probed result,
                          Instant now) {
  if (result == Probed::unknown || !plan_.ports.contains(target)) {
    return;
  }
  // Nothing listens on the task port that is probed. Elsewhere a refusal is a firewall's.
  const bool has_arrived = result == Probed::connected ||
                           (result == Probed::refused && target.service == Service::tasks);
  if (has_arrived && !is_of_control_plane(target.service)) {
    paths_[source].erase(target);
    return;
  }
  Path& path = paths_[source][target];
  path = {has_arrived ? 0 : std::min(path.misses + 1, misses_until_blocked),
          path.misses == 0 ? now : path.failing_since, now};
}

bool Reachability::has_misses(const std::string& source) const {
  const auto paths = paths_.find(source);
  return paths != paths_.end() && std::ranges::any_of(paths->second, [this](const auto& path) {
           return path.second.misses > 0 && plan_.ports.contains(path.first);
         });
}

std::map<Endpoint, std::vector<std::string>> Reachability::blocked() const {
  std::map<Endpoint, std::vector<std::string>> all;
  for (const auto& [source, paths] : paths_) {
    for (const auto& [target, path] : paths) {
      if (path.is_blocked() && plan_.ports.contains(target)) {
        all[target].push_back(source);
      }
    }
  }
  return all;
}

bool Reachability::is_reached(const Endpoint& target) const {
  return std::ranges::any_of(paths_, [&target](const auto& from) {
    return from.second.contains(target) && from.second.at(target).misses == 0;
  });
}

bool Reachability::is_isolated(const Endpoint& target) const {
  if (is_reached(target)) {
    return false;
  }
  const auto witnesses = std::ranges::count_if(paths_, [&target](const auto& from) {
    return from.second.contains(target) && from.second.at(target).is_blocked();
  });
  return witnesses >= (plan_.sources.size() > 2 ? 2 : 1);
}

}  // namespace synod::nodes
