#include "network/names/xds/places.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <tuple>

namespace synod::names::xds {
namespace {

using core::Instance;
using core::State;

constexpr std::string_view zone_name = ".synod";
constexpr std::size_t name_size_max = 253;

bool may_stand_in_name(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
}

bool is_reachable(const Instance& instance, std::size_t port) {
  return instance.state != State::starting && instance.state != State::replica &&
         instance.weight != 0 && !instance.address.empty() && port < instance.ports.size() &&
         instance.ports[port] != 0;
}

}  // namespace

std::ostream& operator<<(std::ostream& out, const Group& group) {
  out << group.priority << " " << group.site.region << "/" << group.site.zone << " x"
      << group.weight << ":";
  for (const Place& place : group.places) {
    out << " " << place.address << ":" << place.port;
    if (place.state != State::healthy) {
      out << "(" << to_string(place.state) << ")";
    }
  }
  return out;
}

std::string sub_zone_of(const Group& group) {
  if (!group.trial) {
    return "agent";
  }
  return "w" + std::to_string(group.weight) +
         (*group.trial == 0 ? "" : "-t" + std::to_string(*group.trial));
}

std::optional<std::uint64_t> trial_in(std::string_view sub_zone) {
  if (!sub_zone.starts_with('w')) {
    return std::nullopt;
  }
  std::uint64_t trial = 0;
  if (const std::size_t at = sub_zone.find("-t"); at != std::string_view::npos) {
    std::from_chars(sub_zone.data() + at + 2, sub_zone.data() + sub_zone.size(), trial);
  }
  return trial;
}

std::optional<Target> target_of(std::string_view name) {
  const std::size_t colon = std::min(name.find(':'), name.size());
  std::string_view app = name.substr(0, colon);
  const std::string_view port = name.substr(std::min(colon + 1, name.size()));
  if (app.ends_with(zone_name)) {
    app.remove_suffix(zone_name.size());
  }
  const bool is_well = !app.empty() && name.size() <= name_size_max &&
                       std::all_of(app.begin(), app.end(), may_stand_in_name) &&
                       std::all_of(port.begin(), port.end(), may_stand_in_name) &&
                       (colon == name.size() || !port.empty());
  return is_well ? std::optional(Target{std::string(app), std::string(port)}) : std::nullopt;
}

std::optional<std::size_t> port_of(const core::App& app, const std::string& port) {
  for (std::size_t i = 0; i < app.ports.size(); ++i) {
    if (port.empty() || app.ports[i].name == port || std::to_string(app.ports[i].number) == port) {
      return i;
    }
  }
  return std::nullopt;
}

std::vector<Group> groups_of(const core::Row& row, std::size_t port, const Site& asker) {
  const auto& all = row.instances;
  const bool has_healthy = std::any_of(all.begin(), all.end(), [port](const auto& one) {
    return one.second.state == State::healthy && is_reachable(one.second, port);
  });
  const auto panic = row.app.labels.find("discovery.panic");
  const bool takes_any = !has_healthy && panic != row.app.labels.end() && panic->second == "true";
  const auto is_near = [&asker](const Site& site) { return asker.zone.empty() || site == asker; };
  std::map<std::tuple<bool, Site, std::uint32_t, std::uint64_t>, Group> groups;
  for (const auto& [id, instance] : all) {
    if (!is_reachable(instance, port)) {
      continue;
    }
    const Site site{instance.region, instance.zone};
    Group& group = groups[{!is_near(site), site, instance.weight, instance.trial}];
    group.site = site;
    group.weight = instance.weight;
    group.trial = instance.trial;
    const bool counts = takes_any && instance.state == State::unhealthy;
    group.places.push_back(
        {instance.address, instance.ports[port], counts ? State::healthy : instance.state});
  }
  std::vector<Group> told;
  for (auto& [key, group] : groups) {
    // If none is near, the others are the first: clients refuse a list that begins with the second.
    const bool is_far = std::get<0>(key) && !std::get<0>(groups.begin()->first);
    group.priority = is_far ? 1 : 0;
    told.push_back(std::move(group));
  }
  return told;
}

}  // namespace synod::names::xds
