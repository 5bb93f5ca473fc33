#include "orchestration/controllers/replication/restore_search.h"

#include "orchestration/replication/core/leader.h"
#include "orchestration/services/core/storage/unknown_volumes.h"

namespace synod::services::replicas {

// Within this time of its first offer, a working node has answered.
constexpr Duration answer_patience = Duration::seconds(30);

bool RestoreSearch::load(const json::Value& record) {
  expects_nodes_ |= record["expects_nodes"].as_bool();
  awaits_nodes_ |= record["awaits_nodes"].as_bool();
  for (const auto& [id, host] : record["survivors"].members()) {
    survivors_[id] = host.as_string();
  }
  searched_epoch_ = record["searched_epoch"].as_int(searched_epoch_);
  return !record["searched_epoch"].is_null();
}

void RestoreSearch::lead(operations::Store& store, std::int64_t zxid_epoch) {
  store_ = &store;
  zxid_epoch_ = zxid_epoch;
  is_complete_ = zxid_epoch - searched_epoch_ < replication::zxid_epochs_skipped;
  expects_nodes_ |= !is_complete_;
  if (is_complete_ && zxid_epoch - searched_epoch_ >= replication::zxid_epochs_skipped / 2) {
    save();  // before ordinary elections add up to that gap
  }
}

void RestoreSearch::save() {
  searched_epoch_ = is_complete_ ? zxid_epoch_ : searched_epoch_;
  json::Value survivors = json::Value::object();
  for (const auto& [id, host] : survivors_) {
    survivors.set(id, host);
  }
  store_->put({"@replicated:search",
               json::to_string(json::Value::object({{"searched_epoch", searched_epoch_},
                                                    {"expects_nodes", expects_nodes_},
                                                    {"awaits_nodes", awaits_all_nodes()},
                                                    {"survivors", std::move(survivors)}}))},
              [](const Status&) {});
}

void RestoreSearch::see_offer(const std::string& id, const std::string& name, Instant now) {
  see_node(id, name);
  if (awaited_.contains(id)) {
    offered_at_.try_emplace(id, now);
  }
}

// An agent that has lost its state returns with another id.
void RestoreSearch::forget_survivor(const std::string& id) {
  const NodeReport* report = links_.report(id);
  const auto is_it = [report](const auto& one) {
    return report != nullptr && one.second == report->address;
  };
  if (survivors_.erase(id) != 0 || std::erase_if(survivors_, is_it) != 0) {
    save();
  }
}

void RestoreSearch::see_node(const std::string& id, const std::string& name) {
  if (zxid_epoch_ >= replication::zxid_epochs_skipped && !answered_.contains(id)) {
    awaited_[id] = name;
  }
}

std::vector<std::string> RestoreSearch::review(Instant now, Polls* polls) {
  began_at_ = std::min(began_at_, now);
  if (is_active() && now >= lists_at_) {
    lists_at_ = now + Duration::seconds(knows_nodes_ ? 10 : 2);
    list_(scope_.wrap([this](const Names& all) {
      knows_nodes_ = !all.empty();
      awaited_.clear();
      for (const auto& [id, name] : all) {
        see_node(id, name);
      }
    }));
  }
  std::vector<std::string> fresh;
  for (const auto& [id, name] : Names(awaited_)) {
    (*polls)[id].at_least_every(Duration::seconds(3));
    const bool has_report = links_.report(id) != nullptr;
    if (has_report) {
      fresh.push_back(id);
    }
    if (has_report && has_listed_(id)) {
      answered_.insert(id);
      awaited_.erase(id);
      offered_at_.erase(id);
      forget_survivor(id);
    }
  }
  return fresh;
}

void RestoreSearch::end_if_all_answered() {
  if (knows_nodes_ && awaited_.empty() && !std::exchange(is_complete_, true)) {
    save();
  }
}

void RestoreSearch::await_all_nodes() {
  if (expects_nodes_ && !std::exchange(awaits_nodes_, true)) {
    save();
  }
}

Status RestoreSearch::expect_no_more_nodes() {
  if (std::exchange(expects_nodes_, false)) {  // one may have joined a moment ago
    is_complete_ = knows_nodes_ = false;
    lists_at_ = {};
    survivors_.clear();
  }
  return is_complete_ ? Status() : Error{ErrorCode::busy, why_incomplete()};
}

std::set<std::string> RestoreSearch::absent_nodes(Instant now) const {
  std::set<std::string> names;
  if (awaits_all_nodes()) {
    names.insert(core::any_absent_node);
  }
  const auto is_absent = [&](const std::string& id) {
    return !offered_at_.contains(id) || now - offered_at_.at(id) > answer_patience;
  };
  for (const auto& [id, host] : survivors_) {
    if (is_absent(id)) {
      names.insert(host);
    }
  }
  for (const auto& [id, name] : awaited_) {
    if (!is_complete_ && awaits_nodes_ && is_absent(id)) {
      names.insert(name);
    }
  }
  return names;
}

std::set<std::string> RestoreSearch::unlisted_nodes(Instant now) const {
  std::set<std::string> names = absent_nodes(now);
  names.merge(nodes_about_to_answer(now));
  return names;
}

// Unless it was asked to, a cluster does not keep its databases down for a node that may be gone.
// And a script for 0.7.0 may wait for the apps of one survivor before it joins the next.
std::set<std::string> RestoreSearch::possible_successors(Instant now) const {
  return awaits_nodes_  ? unlisted_nodes(now)
         : is_complete_ ? std::set<std::string>()
                        : nodes_about_to_answer(now);
}

std::set<std::string> RestoreSearch::nodes_about_to_answer(Instant now) const {
  std::set<std::string> names;
  if (!is_complete_ && !knows_nodes_) {
    names.insert(core::any_absent_node);
  }
  for (const auto& [id, name] : awaited_) {
    // Not for ever: scripts for 0.7.0 deploy new volumes while a dead node is still listed.
    const bool may_answer = offered_at_.contains(id)
                                ? now - offered_at_.at(id) <= answer_patience
                                : !is_complete_ && began_at_ >= now - answer_patience;
    if ((expects_nodes_ || !is_complete_) && may_answer) {
      names.insert(name);
    }
  }
  return names;
}

std::string RestoreSearch::why_incomplete() const {
  return expects_nodes_
             ? "an administrator has to run `synod node set --all-returned` once all nodes that "
               "survived have joined again"
         : is_complete_     ? ""
         : awaited_.empty() ? "not all nodes have reported their volumes yet"
                            : awaited_.begin()->second + " has to answer, or to be removed";
}

}  // namespace synod::services::replicas
