#include "orchestration/services/event_keeper.h"

#include <utility>

namespace synod::services {
namespace {

using StoredEvents = Result<operations::VersionedStore::Record>;

constexpr Duration event_save_interval = Duration::seconds(2);
constexpr std::size_t event_saves_max = 4;  // in each interval

std::string events_znode(std::size_t shard) { return "events-" + std::to_string(shard); }

}  // namespace

// Nothing is written before everything was read.
void EventKeeper::load(std::size_t shard) {
  if (shard == Notes::shards) {
    return tick();
  }
  store_.get(events_znode(shard), scope_.wrap([this, shard](const StoredEvents& stored) {
    if (!stored) {
      lane_.after(event_save_interval, scope_.wrap([this, shard] { load(shard); }));
      return;
    }
    notes_.merge(stored->data);
    load(shard + 1);
  }));
}

void EventKeeper::tick() {
  lane_.after(event_save_interval, scope_.wrap([this] { tick(); }));
  note_conditions();
  unsaved_.merge(notes_.take_changed_shards());
  for (std::size_t i = 0; i < Notes::shards && saving_.size() < event_saves_max; ++i) {
    next_ = (next_ + 1) % Notes::shards;
    if (!saving_.contains(next_) && unsaved_.erase(next_) != 0) {
      save(next_);
    }
  }
}

void EventKeeper::note_conditions() {
  std::set<std::string> holding;
  for (const conditions::Condition& one : conditions_()) {
    holding.insert(one.key());
    // What a new leader finds did not begin now.
    if (holding_ && !holding_->contains(one.key())) {
      notes_.add_about(one.kind, one.path, one.code, one.cause, lane_.wall().millis);
    }
  }
  holding_ = std::move(holding);
}

void EventKeeper::save(std::size_t shard) {
  saving_.insert(shard);
  const std::function<void(Status)> done = scope_.wrap([this, shard](const Status& saved) {
    saving_.erase(shard);
    if (!saved) {
      unsaved_.insert(shard);
    }
  });
  store_.get(events_znode(shard), scope_.wrap([this, shard, done](const StoredEvents& stored) {
    if (!stored) {
      return done(stored.error());
    }
    store_.put({events_znode(shard), notes_.encode(shard), stored->version}, done);
  }));
}

}  // namespace synod::services
