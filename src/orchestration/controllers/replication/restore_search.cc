#include "orchestration/controllers/replication/restore_search.h"

#include <fmt/format.h>

#include "orchestration/replication/core/leader.h"

namespace synod::services::replicas {

bool RestoreSearch::load(const json::Value& record) {
  searched_epoch_ = record["searched_epoch"].as_int(searched_epoch_);
  return !record["searched_epoch"].is_null();
}

void RestoreSearch::lead(operations::Store& store, std::int64_t zxid_epoch) {
  store_ = &store;
  zxid_epoch_ = zxid_epoch;
  is_complete_ = zxid_epoch - searched_epoch_ < replication::zxid_epochs_skipped;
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
    if (links_.report(id) != nullptr) {
      fresh.push_back(id);
      answered_.insert(id);
      awaited_.erase(id);
    }
  }
  return fresh;
}

void RestoreSearch::end_if_all_answered() {
  if (knows_nodes_ && awaited_.empty() && !std::exchange(is_complete_, true)) {
    store_->put({"@replicated:search",
                 json::to_string(json::Value::object({{"searched_epoch", zxid_epoch_}}))},
                [](const Status&) {});
  }
}

Status RestoreSearch::check_nothing_is_hidden() const {
  if (is_complete_ || (knows_nodes_ && awaited_.size() < 2)) {
    return {};
  }
  if (!knows_nodes_) {
    return Error{ErrorCode::busy, "the nodes are being checked"};
  }
  return Error{ErrorCode::unreachable,
               fmt::format("{} and {} have not answered since the cluster was restored, and may "
                           "have its data; wait for them, or remove them with `synod node remove`",
                           awaited_.begin()->second, awaited_.rbegin()->second)};
}

}  // namespace synod::services::replicas
