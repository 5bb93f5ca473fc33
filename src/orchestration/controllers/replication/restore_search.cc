#include "orchestration/controllers/replication/restore_search.h"

#include <fmt/format.h>

#include "orchestration/replication/core/leader.h"

namespace synod::services::replicas {

constexpr std::int64_t rejoin_patience_ms = 86'400'000;

bool RestoreSearch::load(const json::Value& record) {
  searched_at_.millis = record["searched_at_ms"].as_int(searched_at_.millis);
  searched_epoch_ = record["searched_epoch"].as_int(searched_epoch_);
  return !record["searched_epoch"].is_null();
}

void RestoreSearch::lead(operations::Store& store, std::int64_t zxid_epoch) {
  store_ = &store;
  zxid_epoch_ = zxid_epoch;
  is_complete_ = zxid_epoch - searched_epoch_ < replication::zxid_epochs_skipped;
  if (is_complete_ && zxid_epoch - searched_epoch_ >= replication::zxid_epochs_skipped / 2) {
    save();  // before ordinary elections add up to that gap
  }
}

void RestoreSearch::save() {
  store_->put({"@replicated:search",
               json::to_string(json::Value::object(
                   {{"searched_epoch", zxid_epoch_}, {"searched_at_ms", searched_at_.millis}}))},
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
    if (links_.report(id) != nullptr) {
      fresh.push_back(id);
      answered_.insert(id);
      awaited_.erase(id);
    }
  }
  return fresh;
}

void RestoreSearch::end_if_all_answered(WallTime now) {
  if (knows_nodes_ && awaited_.empty() && !std::exchange(is_complete_, true)) {
    searched_at_ = now;
    save();
  }
}

Status RestoreSearch::check_nothing_is_hidden(const std::string& app, WallTime now) const {
  if (is_complete_ && now.millis >= searched_at_.millis + rejoin_patience_ms) {
    return {};
  }
  return Error{
      ErrorCode::unreachable,
      fmt::format("the cluster was restored, and {} may have its data. Let the nodes return, or "
                  "start with empty volumes: `synod volume replicate {} --lose-data`",
                  awaited_.empty() ? "a node that has not joined again" : awaited_.begin()->second,
                  app)};
}

}  // namespace synod::services::replicas
