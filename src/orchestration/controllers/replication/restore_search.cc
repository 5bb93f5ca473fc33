#include "orchestration/controllers/replication/restore_search.h"

#include <ranges>

#include "orchestration/replication/core/leader.h"
#include "orchestration/services/core/storage/unknown_volumes.h"

namespace synod::services::replicas {

bool RestoreSearch::load(const json::Value& record) {
  if (record["searched_epoch"].is_null()) {
    return false;
  }
  expects_nodes_ = record["awaits_nodes"].as_bool();
  searched_epoch_ = record["searched_epoch"].as_int();
  has_record_ = true;
  return true;
}

void RestoreSearch::lead(operations::Store& store, std::int64_t zxid_epoch, bool is_empty) {
  store_ = &store;
  zxid_epoch_ = zxid_epoch;
  // A new cluster may begin on an ensemble that has had many elections.
  is_complete_ =
      (is_empty && !has_record_) || zxid_epoch - searched_epoch_ < replication::zxid_epochs_skipped;
  expects_nodes_ |= !is_complete_;
  if (is_complete_ && zxid_epoch - searched_epoch_ >= replication::zxid_epochs_skipped / 2) {
    save();  // before ordinary elections add up to that gap
  }
}

void RestoreSearch::save() {
  searched_epoch_ = is_complete_ ? zxid_epoch_ : searched_epoch_;
  store_->put({"@replicated:search",
               json::to_string(json::Value::object({{"searched_epoch", searched_epoch_},
                                                    {"expects_nodes", expects_nodes_},
                                                    {"awaits_nodes", expects_nodes_}}))},
              [](const Status&) {});
}

void RestoreSearch::see_node(const std::string& id, const std::string& name) {
  if (zxid_epoch_ >= replication::zxid_epochs_skipped && !answered_.contains(id)) {
    awaited_[id] = name;
  }
}

std::vector<std::string> RestoreSearch::review(Instant now, Polls* polls) {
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
    }
  }
  return fresh;
}

void RestoreSearch::end_if_all_answered() {
  if (knows_nodes_ && awaited_.empty() && !std::exchange(is_complete_, true)) {
    save();
  }
}

Status RestoreSearch::expect_no_more_nodes() {
  if (std::exchange(expects_nodes_, false)) {  // one may have joined a moment ago
    is_complete_ = knows_nodes_ = false;
    lists_at_ = {};
  }
  return is_complete_ ? Status() : Error{ErrorCode::busy, why_incomplete()};
}

std::set<std::string> RestoreSearch::awaited_nodes() const {
  if (expects_nodes_ || (!is_complete_ && !knows_nodes_)) {
    return {core::any_absent_node};
  }
  return is_complete_ ? std::set<std::string>()
                      : awaited_ | std::views::values | std::ranges::to<std::set>();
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
