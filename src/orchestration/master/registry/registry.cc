#include "orchestration/master/registry/registry.h"

#include <algorithm>

#include "coordination/election/names.h"
#include "platform/ports/entropy.h"

namespace synod::master {

namespace {
constexpr Duration pause_least = Duration::millis(100);
}  // namespace

Registry::Registry(ports::Lane& lane, Store& store, RegistryOptions options, Handlers handlers)
    : lane_(lane), store_(store), options_(std::move(options)), handlers_(std::move(handlers)) {}

Registry::~Registry() { lane_.cancel(deadline_); }

void Registry::fail(const std::string& why) {
  if (!failed_) {
    failed_ = true;
    handlers_.fatal(why);
  }
}

void Registry::expect_answer() {
  lane_.cancel(deadline_);
  deadline_ = lane_.after(options_.store_timeout, scope_.wrap([this] {
    fail("the cluster state could not be read or written in time");
  }));
}

void Registry::retry(const Error& error, std::function<void()> what) {
  if (error.code == ErrorCode::closed) {
    // A session that lives gets another try; one that ended ends this master.
    lane_.after(pause_least, scope_.wrap(std::move(what)));
    return;
  }
  if (!trouble_) {
    lane_.log().warning("master", "the cluster state cannot be written, retrying: {}",
                        error.message);
    trouble_ = RegistryTrouble{lane_.wall(), ""};
    backoff_.reset();
  }
  trouble_->why = error.message;
  expect_answer();  // this was one
  lane_.after(backoff_.next(lane_.entropy().next()), scope_.wrap(std::move(what)));
}

void Registry::accepted() {
  if (trouble_) {
    lane_.log().info("master", "the cluster state is writable again, after {} s",
                     (lane_.wall().millis - trouble_->since.millis) / 1000);
    trouble_.reset();
  }
}

void Registry::read_early() { read_all(); }

void Registry::take_over(const core::Leadership& leadership, const std::string& candidate,
                         WallTime now) {
  candidate_ = candidate;
  reign_ = {options_.master_id, options_.address, leadership.epoch, now, options_.session_timeout};
  make_parents(0);
}

std::vector<std::string> Registry::parents() const {
  return {options_.path, at(agents_path), at(frameworks_path)};
}

void Registry::make_parents(std::size_t next) {
  if (!taken_) {
    expect_answer();  // for each step: on slow disks all of them together take longer
  }
  if (next == parents().size()) {
    if (taken_) {
      look_below(0);
    } else {
      confirm_epoch();
    }
    return;
  }
  const std::string parent = parents()[next];
  store_.write({{StoreChange::Kind::create, parent, "", StoreChange::any_version}},
               scope_.wrap([this, next, parent](const Status& made) {
                 // busy: it is there already.
                 if (made || made.error().code == ErrorCode::busy) {
                   make_parents(next + 1);
                   return;
                 }
                 // A service whose state is full refuses before it looks.
                 const Error refusal = made.error();
                 store_.read(parent,
                             scope_.wrap([this, next, refusal](const Result<StoredNode>& there) {
                               if (there) {
                                 make_parents(next + 1);
                               } else {
                                 retry(refusal, [this, next] { make_parents(next); });
                               }
                             }));
               }));
}

// That the node names our candidate proves its version to be ours: whoever leads next raises it.
void Registry::confirm_epoch() {
  store_.read(at(epoch_path), scope_.wrap([this](Result<StoredNode> node) {
    if (!node && node.error().code != ErrorCode::not_found) {
      retry(node.error(), [this] { confirm_epoch(); });
      return;
    }
    const auto found = node ? election::decode_epoch_record(node->data)
                            : Result<election::EpochRecord>(node.error());
    if (!found || found->candidate_path != candidate_) {
      fail("another master has been elected");
      return;
    }
    epoch_ = node->data;
    epoch_version_ = node->version;
    confirmed_ = true;
    if (was_read_) {
      after_reading();
    } else if (!reading_) {
      read_all();
    }
  }));
}

void Registry::read_all() {
  reading_ = true;
  for (const char* parent : {agents_path, frameworks_path}) {
    ++reads_open_;
    read_children(parent);
  }
  for (const char* path :
       {weights_path, quotas_path, maintenance_path, events_path, reign_path, last_change_path}) {
    ++reads_open_;
    read_one(path);
  }
}

void Registry::read_children(const std::string& parent) {
  store_.children(at(parent), scope_.wrap([this, parent](Result<std::vector<std::string>> names) {
    if (!names && names.error().code == ErrorCode::not_found) {
      // Somebody deleted it since we made it: there is nothing to read, and look_below() heals it.
      names = std::vector<std::string>();
    }
    if (!names) {
      retry(names.error(), [this, parent] { read_children(parent); });
      return;
    }
    for (const std::string& name : *names) {
      ++reads_open_;
      read_one(parent + '/' + name);
    }
    read_finished();
  }));
}

void Registry::read_one(const std::string& path) {
  store_.read(at(path), scope_.wrap([this, path](Result<StoredNode> node) {
    if (node) {
      last_change_exists_ = last_change_exists_ || path == last_change_path;
      auto loaded = records_.load(path, node->data);
      if (!loaded) {
        fail("the cluster state's znode " + path + " cannot be read: " + loaded.error().message);
        return;
      }
    } else if (node.error().code != ErrorCode::not_found) {
      retry(node.error(), [this, path] { read_one(path); });
      return;
    }
    read_finished();
  }));
}

void Registry::read_finished() {
  if (--reads_open_ > 0) {
    return;
  }
  was_read_ = true;
  if (confirmed_) {
    after_reading();
  }
}

void Registry::after_reading() {
  lane_.cancel(deadline_);
  taken_ = true;
  waiting_.push_front({reign_});
  look_later();
  handlers_.taken(records_.reign());
  write_next();
}

void Registry::change(core::ToRegistry change) {
  waiting_.push_back({std::move(change)});
  write_next();
}

void Registry::note(Happening happening) {
  waiting_.push_back({std::move(happening)});
  write_next();
}

}  // namespace synod::master
