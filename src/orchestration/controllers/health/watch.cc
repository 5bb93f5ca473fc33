#include "orchestration/controllers/health/watch.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

namespace synod::health {
namespace {

constexpr Duration watch_interval = Duration::seconds(3);
constexpr Duration data_watch_interval = Duration::seconds(30);
// Longer than a restart takes, or a new leader needs to hear from the nodes.
constexpr int rounds_until_reported = 4;

}  // namespace

Watch::Watch(const master::ExtensionHost& host, ports::Network& network, Sources& sources)
    : host_(host), sources_(sources), prober_(host.lane, network) {
  host_.lane.after(watch_interval, scope_.wrap([this] { tick(); }));
}

void Watch::tick() {
  host_.lane.after(watch_interval, scope_.wrap([this] { tick(); }));
  if (!host_.is_leading()) {
    return;
  }
  sources_.of_master("/synod/v1/ingress", scope_.wrap([this](const Result<json::Value>& status) {
    if (status) {
      check_ingress(*status);
    }
  }));
  sources_.of_master("/synod/v1/backups", scope_.wrap([this](const Result<json::Value>& schedule) {
    if (schedule) {
      check_backups(*schedule);
    }
  }));
  host_.look(scope_.wrap(
      [this](const std::shared_ptr<const master::Picture>& picture) { check_volumes(picture); }));
}

void Watch::check_ingress(const json::Value& status) {
  const auto were_down = std::exchange(rounds_down_, {});
  json::Value::Array all = status["nodes"].items();
  for (const json::Value& node : status["other_nodes"].items()) {
    all.push_back(node);
    if (const std::string name(node["name"].as_string()); node["state"].as_string() == "down") {
      rounds_down_[name] = were_down.contains(name) ? were_down.at(name) + 1 : 1;
    }
  }
  std::set<std::string> serving;
  for (const json::Value& node : all) {
    if (node["state"].as_string() != "up") {
      continue;
    }
    const std::string name(node["name"].as_string());
    serving.insert(name);
    for (const std::uint16_t port : std::initializer_list<std::uint16_t>{80, 443}) {
      prober_.probe(
          {{std::string(node["host"].as_string()), port}},
          [this, key = std::pair(name, port)](const auto& results) {
            if (results.front() == nodes::Probed::connected) {
              lost_probes_[key] = 0;
            } else if (results.front() == nodes::Probed::refused) {
              lost_probes_.erase(key);  // it may listen elsewhere now
            } else if (results.front() == nodes::Probed::lost && lost_probes_.contains(key)) {
              ++lost_probes_[key];
            }
          });
    }
  }
  for (auto& [key, lost] : lost_probes_) {
    lost = serving.contains(key.first) ? lost : 0;
  }
  ingresses_ = all.size();
  rounds_without_ingress_ = ingresses_ != 0 && serving.empty() ? rounds_without_ingress_ + 1 : 0;
}

void Watch::check_volumes(const std::shared_ptr<const master::Picture>& picture) {
  if (picture == nullptr || picture->view->unreachable.empty()) {
    return of_volumes_.clear();
  }
  std::set<std::string, std::less<>> lost;
  for (const auto& agent : picture->view->unreachable) {
    lost.insert(agent.id.value);
  }
  sources_.of_scheduler(
      "/synod/v1/volumes", scope_.wrap([this, lost](const Result<json::Value>& listed) {
        if (!listed) {
          return;
        }
        of_volumes_.clear();
        for (const VolumeHome& one : volume_homes(*listed)) {
          if (lost.contains(one.agent_id)) {
            of_volumes_.push_back({"VolumeUnavailable",
                                   fmt::format("the volumes of {} are on {}, which is unreachable",
                                               one.instance, one.node),
                                   one.instance, "/" + one.app});
          }
        }
      }));
}

// An enabled schedule reports what it lacks itself.
void Watch::check_backups(const json::Value& schedule) {
  if (schedule["enabled"].as_bool()) {
    looks_for_data_at_ = {};
    return unsaved_.clear();
  }
  if (host_.lane.now() < looks_for_data_at_) {
    return;
  }
  looks_for_data_at_ = host_.lane.now() + data_watch_interval;
  const auto with_volumes = [this](const Result<json::Value>& volumes) {
    sources_.of_scheduler("/synod/v1/ensembles",
                          scope_.wrap([this, volumes](const Result<json::Value>& ensembles) {
                            if (volumes && ensembles) {
                              note_unsaved(*volumes, *ensembles);
                            }
                          }));
  };
  sources_.of_scheduler("/synod/v1/stored-volumes?sizes=false&targets=true&around=*",
                        scope_.wrap(with_volumes));
}

void Watch::note_unsaved(const json::Value& volumes, const json::Value& ensembles) {
  constexpr std::size_t named_max = 5;
  std::set<std::string_view> names;
  for (const json::Value& one : volumes["targets"].items()) {
    if (!one["opts_out"].as_bool() && !one["lost"].as_bool()) {
      names.insert(one["name"].as_string());
    }
  }
  for (const json::Value& one : ensembles["ensembles"].items()) {
    names.insert(one["name"].as_string());
  }
  unsaved_ = fmt::format(
      "{}{}", fmt::join(names | std::views::take(named_max), ", "),
      names.size() > named_max ? fmt::format(" and {} more", names.size() - named_max) : "");
}

std::vector<master::Problem> Watch::problems() const {
  std::vector<master::Problem> all = of_volumes_;
  if (!unsaved_.empty()) {
    all.push_back({"BackupMissing",
                   "the data of " + unsaved_ +
                       " has no scheduled backup. Run `synod backups enable`, or accept that with "
                       "the label backup.mode=off",
                   "schedule", "/"});
  }
  if (rounds_without_ingress_ >= rounds_until_reported) {
    all.push_back({"IngressDown", fmt::format("0 of {} ingresses serve", ingresses_)});
  }
  for (const auto& [name, rounds] : rounds_down_) {
    if (rounds >= rounds_until_reported) {
      all.push_back(
          {"IngressDegraded",
           fmt::format("the ingress of {} is down (there: journalctl -u synod-ingress)", name),
           name});
    }
  }
  for (const auto& [key, lost] : lost_probes_) {
    if (lost >= rounds_until_reported) {
      all.push_back({"IngressBlocked",
                     fmt::format("TCP port {} of {} (ingress) is blocked", key.second, key.first),
                     key.first});
    }
  }
  return all;
}

}  // namespace synod::health
