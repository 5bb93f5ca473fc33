#include "orchestration/services/spec/pod_instances.h"

#include <algorithm>

#include "orchestration/services/spec/pods.h"

namespace synod::services {

using core::TaskState;

std::string container_task(const std::string& task_id, const std::string& container) {
  return task_id + "." + container;
}

std::pair<std::string, std::string> instance_task(const std::string& task_id) {
  const std::size_t dot = task_id.rfind('.');
  return dot == std::string::npos ? std::pair(task_id, std::string())
                                  : std::pair(task_id.substr(0, dot), task_id.substr(dot + 1));
}

std::vector<std::string> Pods::containers_of(const std::string& task_id) const {
  const auto [entry, instance] = core_.look_up(task_id);
  if (entry == nullptr) {
    return {};
  }
  const core::App& app = core::Core::ran(*entry, *instance);
  return is_pod(app) ? containers_in(app) : std::vector<std::string>();
}

Pods::Heard Pods::hear(const core::Update& update) {
  const auto [task, container] = instance_task(update.task_id);
  const std::vector<std::string> all = containers_of(task);
  if (!std::ranges::contains(all, container)) {
    return {update, std::nullopt};
  }
  forget_others();
  ContainerNews& news = news_[task][container];
  const bool was_over = resources::is_terminal(news.state) && !news.unknown;
  // Of what has ended nobody knows more, whoever asks.
  if (!(was_over && update.unknown)) {
    const bool is_new = news.state != update.state || news.since_ms == 0;
    news.since_ms = is_new ? update.at_ms : news.since_ms;
    news.changed_ms = update.at_ms;
    news.state = update.state;
    news.unknown = update.unknown;
    news.healthy = update.healthy ? update.healthy : is_new ? std::nullopt : news.healthy;
    news.message = update.message;
    news.probe = update.probe;
    news.volumes = update.volumes.empty() ? news.volumes : update.volumes;
  }
  Heard heard;
  heard.update = sum_of(task, update);
  if (heard.update && !update.uuid.empty()) {
    deciding_[update.uuid] = update.task_id;
  } else if (!update.uuid.empty()) {
    heard.acknowledge = core::Acknowledge{update.task_id, update.agent_id, update.uuid};
  }
  return heard;
}

// nullopt: some have not begun yet, or go on while others end.
std::optional<core::Update> Pods::sum_of(const std::string& task_id,
                                         const core::Update& last) const {
  const PodNews& news = news_.at(task_id);
  const std::vector<std::string> all = containers_of(task_id);
  std::size_t begun = 0;
  std::size_t over = 0;
  const PodNews::value_type* bad = nullptr;  // the first that ended badly
  std::optional<bool> healthy = true;
  for (const std::string& name : all) {
    const auto one = news.find(name);
    if (one == news.end()) {
      continue;
    }
    const ContainerNews& container = one->second;
    const bool is_over = resources::is_terminal(container.state);
    over += is_over ? 1 : 0;
    begun += is_over || container.state == TaskState::running ? 1 : 0;
    const bool is_bad = is_over && container.state != TaskState::finished && !container.unknown;
    // Others are killed for its sake, and say so later.
    if (is_bad && (bad == nullptr || (bad->second.state == TaskState::killed &&
                                      container.state != TaskState::killed))) {
      bad = &*one;
    }
    healthy = container.healthy == false ? std::optional(false) : healthy;
  }
  core::Update sum = last;
  sum.task_id = task_id;
  const auto failing = std::find_if(news.begin(), news.end(),
                                    [](const auto& one) { return !one.second.probe.empty(); });
  sum.probe = failing == news.end() ? "" : failing->first + ": " + failing->second.probe;
  if (over == all.size()) {
    const bool nobody_knows =
        std::all_of(news.begin(), news.end(), [](const auto& one) { return one.second.unknown; });
    sum.state = bad != nullptr ? bad->second.state
                : nobody_knows ? last.state
                               : TaskState::finished;
    sum.unknown = nobody_knows;
    if (bad != nullptr) {
      sum.message = bad->first + ": " + bad->second.message;
    }
    return sum;
  }
  if (bad != nullptr) {
    return std::nullopt;
  }
  if (begun == all.size()) {
    sum.state = TaskState::running;
    sum.volumes.clear();
    for (const auto& [name, container] : news) {
      sum.volumes.append_range(container.volumes);
    }
    const auto [entry, instance] = core_.look_up(task_id);
    const std::size_t told = static_cast<std::size_t>(std::count_if(
        news.begin(), news.end(), [](const auto& one) { return one.second.healthy.has_value(); }));
    const Pod pod = pod_of(core::Core::ran(*entry, *instance));
    const auto asked = static_cast<std::size_t>(
        std::count_if(pod.containers.begin(), pod.containers.end(),
                      [](const PodContainer& one) { return !one.app.health_checks.empty(); }));
    sum.healthy = asked == 0 || (healthy == true && told < asked) ? std::nullopt : healthy;
    return sum;
  }
  if (last.state == TaskState::staging || last.state == TaskState::starting) {
    return sum;
  }
  return std::nullopt;
}

std::vector<core::Effect> Pods::for_master(const core::Effect& effect) {
  if (const auto* kill = std::get_if<core::Kill>(&effect)) {
    std::vector<core::Effect> all;
    const PodNews* news = news_of(kill->task_id);
    for (const std::string& container : containers_of(kill->task_id)) {
      const auto one = news == nullptr ? PodNews::const_iterator() : news->find(container);
      if (news == nullptr || one == news->end() || !resources::is_terminal(one->second.state)) {
        all.push_back(
            core::Kill{container_task(kill->task_id, container), kill->agent_id, kill->grace});
      }
    }
    return all.empty() ? std::vector<core::Effect>{effect} : all;
  }
  if (const auto* acknowledge = std::get_if<core::Acknowledge>(&effect)) {
    const auto task = deciding_.find(acknowledge->uuid);
    if (task == deciding_.end()) {
      return {effect};
    }
    core::Acknowledge told = *acknowledge;
    told.task_id = deciding_.extract(task).mapped();
    return {told};
  }
  if (const auto* asked = std::get_if<core::Reconcile>(&effect)) {
    core::Reconcile all;
    for (const auto& [task, agent] : asked->tasks) {
      const std::vector<std::string> containers = containers_of(task);
      for (const std::string& container : containers) {
        all.tasks.emplace_back(container_task(task, container), agent);
      }
      if (containers.empty()) {
        all.tasks.emplace_back(task, agent);
      }
    }
    return {all};
  }
  return {effect};
}

const PodNews* Pods::news_of(const std::string& task_id) const {
  const auto it = news_.find(task_id);
  return it == news_.end() ? nullptr : &it->second;
}

// There are few instances of pods at a time: those that the core has dropped go with the next word.
void Pods::forget_others() {
  std::erase_if(news_,
                [this](const auto& one) { return core_.look_up(one.first).first == nullptr; });
}

}  // namespace synod::services
