#include "orchestration/services/images/image_keeper.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/images/digests.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/replicated.h"
#include "orchestration/services/spec/pods.h"
#include "platform/base/checksum.h"
#include "platform/http/members.h"
#include "platform/json/value.h"

namespace synod::services {
namespace {

constexpr std::size_t keeper_calls_max = 16;
constexpr std::size_t deleted_apps_max = 200;
// For agents that have joined, returned or been upgraded, or did not answer.
constexpr Duration keeper_retry = Duration::seconds(30);

bool may_have_image(const core::App& app) {
  return (!app.container.empty() || !app.pod.empty()) && !app.name.starts_with(core::run_prefix);
}

void add_image_of(const core::App& app, std::set<std::string>* images) {
  if (!app.image.name.empty()) {
    images->insert(core::reference_of(app.image));
  } else if (!app.container.empty()) {
    const json::Value container = json::parse(app.container).value_or({});
    images->emplace(container["docker"]["image"].as_string());
  }
}

void add_images_of(const core::App& app, std::set<std::string>* images) {
  add_image_of(app, images);
  if (!app.pod.empty()) {
    const Pod pod = pod_of(app);
    for (const PodContainer& container : pod.containers) {
      add_image_of(container.app, images);
    }
  }
}

// Records do not say where an instance without a task has run.
std::set<std::string> agents_that_keep(const core::Core::Entry& entry) {
  std::set<std::string> agents;
  std::size_t tasks = 0;
  for (const auto& [agent, count] : entry.tasks_on) {
    agents.insert(agent);
    tasks += count;
  }
  return tasks == 0 || tasks < entry.instances.size() ? std::set<std::string>{""} : agents;
}

}  // namespace

void ImageKeeper::lead() {
  for (const auto& [name, entry] : core_.apps()) {
    if (may_have_image(entry.app)) {
      note_change(name);
    }
  }
}

void ImageKeeper::see(const core::Effect& effect) {
  if (const auto* store = std::get_if<core::Store>(&effect)) {
    const std::string& name = store->record.app.name;
    const auto app = core_.apps().find(name);
    if (needs_.contains(name) || (app != core_.apps().end() && may_have_image(app->second.app))) {
      note_change(name);
    }
  } else if (const auto* erase = std::get_if<core::Erase>(&effect);
             erase != nullptr && needs_.contains(erase->name)) {
    note_change(erase->name);
  }
}

void ImageKeeper::note_change(const std::string& app) {
  changed_.insert(app);
  begin_later();
}

// A larger cluster is told less often.
void ImageKeeper::begin_later() {
  if (std::exchange(is_busy_, true)) {
    return;
  }
  const Duration pause = Duration::millis(200 + 10 * static_cast<std::int64_t>(told_.size()));
  lane_.after(pause, scope_.wrap([this] {
    turns_.run([this, apps = std::make_shared<std::set<std::string>>(std::exchange(changed_, {}))] {
      if (apps->empty()) {
        begin_round();
        return false;
      }
      review(apps->extract(apps->begin()).value());
      return true;
    });
  }));
}

void ImageKeeper::review(const std::string& app) {
  Needs needs;
  if (const auto found = core_.apps().find(app);
      found != core_.apps().end() && !found->second.removed) {
    const core::Core::Entry& entry = found->second;
    add_images_of(entry.app, &needs.images);
    if (entry.former) {
      add_images_of(*entry.former, &needs.images);
    }
    if (!needs.images.empty()) {
      needs.created = entry.app.layer.substr(0, entry.app.layer.find('-'));
      const bool may_move =
          core::asks_for_replicas(entry.app) || core::replication_of(core_, entry.app) != nullptr;
      needs.agents = may_move ? std::set<std::string>{""} : agents_that_keep(entry);
    }
  }
  const Needs before = std::exchange(needs_[app], needs);
  has_news_ = has_news_ || before != needs;
  if (!needs.images.empty()) {
    std::erase_if(deleted_, [&app](const auto& one) { return one.first == app; });
  } else if (!before.created.empty()) {
    deleted_.emplace_front(app, before.created);
    deleted_.resize(std::min(deleted_.size(), deleted_apps_max));
  }
  for (const std::string& agent : before.agents) {
    if (apps_on_[agent].erase(app); apps_on_[agent].empty()) {
      apps_on_.erase(agent);
    }
  }
  for (const std::string& agent : needs.agents) {
    apps_on_[agent].insert(app);
  }
  if (needs.images.empty()) {
    needs_.erase(app);
  }
}

void ImageKeeper::begin_round() {
  if (!std::exchange(has_news_, false)) {
    end_round();
    return;
  }
  retry_.reset();
  lane_.after(keeper_retry, retry_.wrap([this] {
    has_news_ = true;
    begin_later();
  }));
  callbacks_.snapshots(forecast::Freshness::current,
                       scope_.wrap([this](const forecast::SnapshotPtr& snapshot) {
                         if (snapshot != nullptr) {
                           auto before = std::exchange(told_, {});
                           for (const placement::Node& node : snapshot->nodes) {
                             if (node.availability != placement::Availability::disconnected) {
                               queued_.push_back(node.id);
                               told_[node.id] = before[node.id];
                             }
                           }
                         }
                         tell_next();
                       }));
}

// One agent a turn.
void ImageKeeper::tell_next() {
  const auto master = callbacks_.master();
  if (!master || queued_.empty()) {
    queued_.clear();
    end_round();
    return;
  }
  const bool is_full = calls_.size() >= keeper_calls_max;
  lane_.after(Duration::millis(is_full ? 20 : 1), scope_.wrap([this] { tell_next(); }));
  if (is_full) {
    return;
  }
  const std::string agent = std::move(queued_.back());
  queued_.pop_back();
  http::Request request;
  request.method = "PUT";
  request.target = "/synod/v1/agents/" + agent + "/synod/v1/images-in-use";
  request.body = list_for(agent);
  const std::uint32_t checksum = crc32c(0, request.body);
  if (told_[agent] == checksum) {
    return;
  }
  if (calls_.contains(agent)) {  // the lists could overtake each other
    has_news_ = true;
    return;
  }
  told_[agent] = checksum;
  request.headers.set("Content-Type", "application/json");
  http::sign(&request.headers, callbacks_.vouch, access::of_the_cluster());
  calls_[agent] =
      client_.request(*master, std::move(request), {.timeout = keeper_retry},
                      scope_.wrap([this, agent](const Result<http::Response>& response) {
                        if (!response || response->status != 200) {
                          told_.erase(agent);
                        }
                        const auto ended = calls_.extract(agent);
                      }));
}

std::string ImageKeeper::list_for(const std::string& agent) const {
  std::set<std::string> images;
  std::set<std::string> layers;
  for (const auto apps : {apps_on_.find(""), apps_on_.find(agent)}) {
    if (apps == apps_on_.end()) {
      continue;
    }
    for (const std::string& app : apps->second) {
      const Needs& needs = needs_.at(app);
      images.insert(needs.images.begin(), needs.images.end());
      if (!needs.created.empty()) {
        layers.insert(core::as_word(app));
      }
    }
  }
  json::Value deleted = json::Value::object();
  for (const auto& [app, created] : deleted_) {
    deleted.append_member(core::as_word(app), created);
  }
  return json::to_string(
      json::Value::object({{"images", json::Value::Array(images.begin(), images.end())},
                           {"layers", json::Value::Array(layers.begin(), layers.end())},
                           {"deleted", deleted}}));
}

void ImageKeeper::end_round() {
  is_busy_ = false;
  if (has_news_ || !changed_.empty()) {
    begin_later();
  }
}

}  // namespace synod::services
