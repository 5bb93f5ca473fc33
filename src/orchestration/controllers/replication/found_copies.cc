// What the nodes of a restored or recovered cluster have, and its records lack. A record is in
// doubt until both of its nodes agree. If its volumes also have other data, only a user ends the
// doubt.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "orchestration/controllers/replication/controller.h"

namespace synod::services::replicas {

using replication::Resource;
using replication::Stage;

Status Controller::expect_no_more_nodes() {
  wake();
  Status ended = search_.expect_no_more_nodes();
  for (const auto& [id, one] : all_) {
    if (!ended && one.is_in_doubt) {
      return Error{ErrorCode::busy,
                   fmt::format("the replicated volume {} is unavailable; see `synod status`",
                               fmt::join(one.record.names(), ", "))};
    }
  }
  return ended;
}

const Tracked* Controller::holder_of(const Resource& volumes) const {
  const auto found = std::ranges::find_if(all_, [&volumes](const auto& one) {
    return holds_any(one.second.record, volumes.name_space, volumes.names());
  });
  return found == all_.end() ? nullptr : &found->second;
}

void Controller::search(Polls* polls) {
  std::set<std::string> agents;
  std::ranges::copy(search_.review(now(), polls), std::inserter(agents, agents.end()));
  for (auto& [id, by_node] : superseded_) {
    for (const auto& [agent, record] : by_node) {
      agents.insert(agent);
      (*polls)[agent].at_least_every(Duration::seconds(3));
    }
    std::erase_if(by_node, [this](const auto& one) { return links_.report(one.first) != nullptr; });
  }
  for (const std::string& agent : agents) {
    if (const NodeReport* report = links_.report(agent)) {
      adopt_from(agent, *report);
    }
  }
  std::erase_if(superseded_, [](const auto& one) { return one.second.empty(); });
  if (std::ranges::none_of(all_, [](const auto& one) { return one.second.is_in_doubt; })) {
    search_.end_if_all_answered();
  }
}

void Controller::adopt_from(const std::string& agent, const NodeReport& report) {
  for (const auto& [id, record] : report.records) {
    if (was_cluster_restored() && record.stage != Stage::deleting && record.has_member(agent)) {
      adopt(agent, record);
    }
  }
}

void Controller::adopt(const std::string& agent, const Resource& record) {
  const auto known = all_.find(record.id);
  if (known != all_.end()) {
    Tracked& one = known->second;
    if (one.is_in_doubt) {  // both of its former nodes may have been replaced
      one.found[agent] = record;
      return;
    }
    if (one.storing.value_or(one.record).nodes().contains(agent)) {
      return;
    }
  }
  // Its deletion may wait for lost nodes, but meant only the copies that were known then.
  const auto has_its_copy = [&](const std::string& node) {
    return links_.report(node) != nullptr && links_.report(node)->copies.contains(record.id);
  };
  const bool is_free = known == all_.end() ||
                       (known->second.record.stage == Stage::deleting && !known->second.storing &&
                        std::ranges::none_of(known->second.record.nodes(), has_its_copy));
  if (is_free && holder_of(record) == nullptr) {
    all_.insert_or_assign(record.id, Tracked{record, now(), {}, true, {{agent, record}}});
  } else {
    superseded_[record.id][agent] = record;
  }
}

bool Controller::delete_superseded(const std::string& id, const Done& done) {
  const replication::StoredRecords& by_node = superseded_.at(id);
  Resource deleted = by_node.begin()->second;
  deleted.stage = Stage::deleting;
  const auto [known, is_new] = all_.try_emplace(id, Tracked{deleted, now(), {}, true});
  if (!is_new && (known->second.storing || known->second.is_in_doubt)) {
    return false;
  }
  Resource record = known->second.record;
  for (const auto& [agent, stored] : by_node) {
    if (!record.has_member(agent)) {
      record.former.insert(agent);
    }
  }
  superseded_.erase(id);
  store(record, done);
  return true;
}

void Controller::compare_records(Tracked& one) {
  const Resource& record = one.record;
  one.is_in_doubt |= may_be_restored(record, callbacks_.zxid_epoch());
  for (const std::string& agent : record.nodes()) {
    const NodeReport* report = links_.report(agent);
    if (report == nullptr) {
      continue;
    }
    if (const auto stored = report->records.find(record.id); stored != report->records.end()) {
      one.is_in_doubt |= is_newer(stored->second, record);
      if (overrules(record, stored->second)) {
        one.rival_epoch = std::max(one.rival_epoch, stored->second.epoch);
      }
      if (one.is_in_doubt) {
        one.found[agent] = stored->second;
      }
    } else if (one.is_in_doubt && !report->copies.contains(record.id)) {
      one.found[agent] = Resource();
    }
  }
}

void Controller::resolve_doubt(Tracked& one, Polls* polls) {
  one.is_confirmed = confirm(&one.record, one.found);
  one.rival = one.record.stage == Stage::deleting ? "" : rival_of(one.record, polls);
  if (one.is_confirmed && one.rival.empty()) {
    // It has no data yet, unless both copies have moved since to nodes that are still to return.
    one.record.stage = one.record.stage == Stage::creating ? Stage::deleting : one.record.stage;
    store(one.record);
  }
}

// Precondition: its record is stored.
void Controller::end_doubt(Tracked& one) {
  for (const auto& [agent, stored] : std::exchange(one.found, {})) {
    if (stored.has_member(agent) && !one.record.nodes().contains(agent)) {
      superseded_[stored.id][agent] = stored;
    }
  }
  one.is_in_doubt = one.is_confirmed = false;
  one.rival.clear();
  one.available_at = now();
}

std::string Controller::rival_of(const Resource& record, Polls* polls) const {
  for (const std::string& name : record.names(replication::Content::ready)) {
    for (const volumes::Volume* local : core_.volumes().named(name)) {
      const std::string& agent = local->node.id;
      if ((local->name_space.empty() ? "/" : local->name_space) != record.name_space ||
          !local->is_written || !(local->is_live() || record.has_member(agent))) {
        continue;
      }
      // The catalog may only remember where the volume was before its conversion.
      (*polls)[agent].volumes.insert(name);
      (*polls)[agent].at_least_every(Duration::seconds(1));
      const NodeReport* report = links_.report(agent);
      if (report == nullptr
              ? !record.nodes().contains(agent)
              : !report->copies.contains(record.id) &&
                    (!report->has_volumes.contains(name) || report->has_volumes.at(name))) {
        return name + " on " + local->node.name;
      }
    }
  }
  for (const auto& [id, by_node] : superseded_) {
    for (const auto& [agent, other] : by_node) {
      if (id != record.id && holds_any(other, record.name_space, record.names())) {
        return fmt::format("the replicated volume {}{}", id, superseded_suffix);
      }
    }
  }
  return "";
}

}  // namespace synod::services::replicas
