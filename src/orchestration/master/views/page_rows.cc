#include "orchestration/master/views/page_rows.h"

#include "orchestration/master/views/visible.h"
#include "platform/http/packed.h"
#include "platform/json/writer.h"

namespace synod::master {

namespace {

constexpr std::size_t apps_text_size_max = 64 << 20;
// Whoever has not asked for so long gets everything anew.
constexpr std::int64_t part_kept_ms = 60'000;

// Removes the rows that were there and are not any more.
void remove_others(const char* kind, const std::set<std::string>& before,
                   const std::set<std::string>& now, json::Rows& to) {
  for (const std::string& key : before) {
    if (!now.contains(key)) {
      to.remove(kind, key);
    }
  }
}

}  // namespace

// ---- agents and their tasks

void AgentRows::show(const core::AgentView& agent, const OverviewRows& rows, Shown& shown,
                     json::Rows& to) {
  to.put("agents", agent.id.value, rows.agent(agent));
  std::set<std::string> tasks;
  for (const core::TaskView& task : agent.tasks) {
    if (!core::is_terminal(task.state)) {
      const std::string key = key_of(task);
      to.put("tasks", key, rows.task(task));
      tasks.insert(key);
    }
  }
  remove_others("tasks", shown.tasks, tasks, to);
  shown.tasks = std::move(tasks);
}

void AgentRows::show_usage(const core::AgentView& agent, const OverviewRows& rows, Shown& shown,
                           json::Rows& to) {
  std::set<std::string> used;
  for (const core::TaskView& task : agent.tasks) {
    if (auto text = rows.used(task)) {
      const std::string key = key_of(task);
      to.put("used", key, *std::move(text));
      used.insert(key);
    }
  }
  remove_others("used", shown.used, used, to);
  shown.used = std::move(used);
}

void AgentRows::take(const Moment& moment, bool with_usage, json::Rows& to) {
  const core::View& view = *moment.picture->view;
  const OverviewRows rows(view, *moment.reports);
  std::string frameworks;
  for (const auto& framework : view.frameworks) {
    frameworks += framework->id.value + '=' + framework->info.name + '\n';
  }
  const bool all = std::exchange(frameworks_, frameworks) != frameworks;
  std::map<std::string, const core::TaskView*> others;
  std::set<std::string> other_keys;
  for (const core::TaskView* task : rows.others()) {
    others.emplace(key_of(*task), task);
    other_keys.insert(key_of(*task));
  }
  // Before the agents are looked at: one that runs again has a row of theirs.
  remove_others("tasks", std::exchange(others_, other_keys), other_keys, to);
  take_agents(moment, rows, all, with_usage, to);
  for (const auto& [key, task] : others) {
    to.put("tasks", key, rows.task(*task));
  }
}

void AgentRows::take_agents(const Moment& moment, const OverviewRows& rows, bool all,
                            bool with_usage, json::Rows& to) {
  const core::View& view = *moment.picture->view;
  std::set<std::string> there;
  for (const auto& agent : view.agents) {
    there.insert(agent->id.value);
    Shown& shown = agents_[agent->id.value];
    auto report = moment.reports->share(agent->id);
    if (all || shown.picture != agent || shown.report != report) {
      show(*agent, rows, shown, to);
      shown.picture = agent;
      shown.report = report;
    }
    if (with_usage && (shown.usage != report || shown.usage_picture != agent)) {
      show_usage(*agent, rows, shown, to);
      shown.usage = std::move(report);
      shown.usage_picture = agent;
    }
  }
  for (auto it = agents_.begin(); it != agents_.end();) {
    if (there.contains(it->first)) {
      ++it;
      continue;
    }
    remove_others("tasks", it->second.tasks, {}, to);
    remove_others("used", it->second.used, {}, to);
    to.remove("agents", it->first);
    it = agents_.erase(it);
  }
  std::set<std::string> lost;
  for (const core::LostAgentRecord& agent : view.unreachable) {
    to.put("agents", agent.id.value, OverviewRows::lost_agent(agent));
    lost.insert(agent.id.value);
  }
  for (const std::string& id : lost_) {
    if (!lost.contains(id) && !there.contains(id)) {
      to.remove("agents", id);
    }
  }
  lost_ = std::move(lost);
}

// ---- all of it

PageRows::PageRows(std::string life) : life_(std::move(life)), rows_(life_) {
  for (const char* kind : {"agents", "tasks", "used"}) {  // told even while there are none
    rows_.replace(kind, {});
  }
}

void PageRows::take_apps(const Round& round, Result& result) {
  std::string trouble = round.apps_trouble;
  if (!round.apps.empty()) {
    if (scheduler_) {
      rows_.put("scheduler", "state", *std::exchange(scheduler_, std::nullopt));
    }
    const auto changes =
        json::parse(round.apps, {.size_bytes_max = apps_text_size_max, .values_max = SIZE_MAX});
    if (changes && rows_.merge(*changes)) {
      apps_number_ = (*changes)["number"].as_string();
      apps_more_ = (*changes)["more"].as_bool();
    } else {
      trouble = "the app scheduler's response is malformed";
    }
  }
  if (!trouble.empty()) {
    if (const std::string* said = rows_.find("scheduler", "state");
        said != nullptr && !scheduler_) {
      scheduler_ = *said;
    }
    json::Writer out;
    out.begin_object()
        .field("leader", "")
        .field("subscribed", false)
        .field("framework_id", "")
        .field("trouble", trouble);
    // Its other rows stay as they were.
    rows_.put("scheduler", "state", out.end_object().take());
    apps_more_ = false;
  }
  result.apps_number = apps_number_;
  result.apps_more = apps_more_;
}

const json::Rows& PageRows::part_for(const std::string& view, const Ask& ask, const Round& round) {
  std::erase_if(parts_, [&round](const auto& part) {
    return round.now.millis - part.second.asked_at.millis > part_kept_ms;
  });
  auto at = parts_.find(view);
  const bool is_new = at == parts_.end();
  if (is_new) {
    const std::string life = life_ + "." + std::to_string(++parts_made_);
    at = parts_.emplace(view, Part{json::Rows(life), {}, {}, {}}).first;
    for (const char* kind : {"agents", "tasks", "used"}) {
      at->second.rows.replace(kind, {});
    }
  }
  Part& part = at->second;
  part.asked_at = round.now;
  const Moment seen = as_seen(ask.pass, round.moment);
  part.agents.take(seen, is_new || round.with_usage, part.rows);
  cluster_rows(seen, part.rows);
  part.apps.take(ask.pass, rows_, part.rows);
  return part.rows;
}

PageRows::Answer PageRows::answer(const json::Rows& rows, const Ask& ask, WallTime now,
                                  bool unfinished) {
  Answer answer;
  for (const auto& [number, always] : ask.since) {
    if (!always && rows.is_newest(number)) {
      continue;
    }
    Told& told = answer[number];
    told.piece = rows.piece_since(number, now.millis, ask.size_max, unfinished);
    if (ask.packed) {
      told.packed = http::packed_piece(event_of(told.piece));
    }
  }
  return answer;
}

PageRows::Result PageRows::go_round(const Round& round) {
  Result result;
  take_apps(round, result);
  agents_.take(round.moment, round.with_usage, rows_);
  cluster_rows(round.moment, rows_);
  for (const Ask& ask : round.asks) {
    const std::string view = name_of_view(ask.pass);
    const json::Rows& rows = view.empty() ? rows_ : part_for(view, ask, round);
    result.answers.push_back(answer(rows, ask, round.now, result.apps_more));
  }
  return result;
}

std::string event_of(const json::Rows::Piece& piece) {
  return "id: " + piece.number + "\ndata: " + piece.text + "\n\n";
}

}  // namespace synod::master
