// The registry once it is taken over: what is written, and what becomes of a write that is not
// made.

#include <fmt/format.h>

#include <map>

#include "coordination/election/names.h"
#include "orchestration/master/registry/registry.h"

namespace synod::master {

namespace {

using Kind = StoreChange::Kind;

constexpr std::size_t write_size_bytes_max = 512 << 10;
constexpr Duration look_interval = Duration::seconds(60);

StoreChange check_of(const std::string& path, std::int32_t version) {
  return {Kind::check, path, "", version};
}

}  // namespace

void Registry::write_next() {
  if (writing_ || !taken_ || failed_ || (waiting_.empty() && lost_paths_.empty())) {
    return;
  }
  writing_ = true;
  take_waiting();
  ++writes_made_;
  write_begun_ = lane_.now();
  build_write();
  expect_answer();
  send();
}

// As many of the changes that wait as go into one write.
void Registry::take_waiting() {
  write_paths_.clear();
  write_keys_.clear();
  std::map<std::string, std::size_t> sizes;
  std::size_t size = 0;
  const auto touch = [&](const std::string& path) {
    std::size_t& known = sizes[path];
    size -= known;
    known = records_.size_of(path);
    size += known;
    write_paths_.insert(path);
  };
  while (!lost_paths_.empty() && size < write_size_bytes_max) {
    touch(lost_paths_.extract(lost_paths_.begin()).value());
  }
  while (!waiting_.empty() && size < write_size_bytes_max) {
    const auto* change = std::get_if<core::ToRegistry>(&waiting_.front().change);
    if (change != nullptr) {
      const Records::Place place = records_.place_after(*change);
      if (place.size > node_size_bytes_max && place.size > records_.size_of(place.path)) {
        const core::OperationKey key = change->operation;
        const std::string why = fmt::format("{} would hold {} bytes; the limit is {}",
                                            at(place.path), place.size, node_size_bytes_max);
        lane_.after(Duration(), scope_.wrap([this, key, why] { handlers_.failed(key, why); }));
        waiting_.pop_front();
        continue;
      }
      const auto known = sizes.find(place.path);
      const std::size_t counted = known == sizes.end() ? 0 : known->second;
      if (size > 0 && size - counted + place.size > write_size_bytes_max) {
        break;
      }
      write_keys_.push_back(change->operation);
    }
    const Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    std::set<std::string> dirty;
    std::visit([&](const auto& body) { records_.apply(body, dirty); }, next.change);
    for (const std::string& path : dirty) {
      touch(path);
    }
  }
}

std::vector<StoreChange> Registry::checks() const {
  if (options_.planted == PlantedBug::skip_master_epoch_check) {
    return {};
  }
  if (options_.planted == PlantedBug::read_registry_before_epoch) {
    return {check_of(at(epoch_path), epoch_version_)};
  }
  return {check_of(candidate_, StoreChange::any_version), check_of(at(epoch_path), epoch_version_)};
}

void Registry::build_write() {
  write_ = checks();
  write_.push_back({last_change_exists_ ? Kind::set : Kind::create, at(last_change_path),
                    encode(ChangeRecord{options_.master_id, writes_made_}),
                    StoreChange::any_version});
  for (const std::string& path : write_paths_) {
    auto bytes = records_.node(path);
    const bool exists = records_.exists(path);
    if (bytes) {
      write_.push_back({exists ? Kind::set : Kind::create, at(path), *std::move(bytes),
                        StoreChange::any_version});
    } else if (exists) {
      write_.push_back({Kind::remove, at(path), "", StoreChange::any_version});
    }
  }
}

void Registry::send() {
  store_.write(write_, scope_.wrap([this](const Status& made) {
    const bool refused = !made && made.error().code == ErrorCode::internal;
    const bool planted = options_.planted_task_bug == PlantedTaskBug::refused_write_taken_for_done;
    if (made || (refused && planted)) {
      finished();
    } else if (made.error().code == ErrorCode::closed) {
      settle();
    } else if (made.error().code == ErrorCode::busy || made.error().code == ErrorCode::not_found) {
      look_for_deleted(made.error().message);
    } else {
      retry(made.error(), [this] { send(); });
    }
  }));
}

void Registry::settle() {
  store_.sync(scope_.wrap([this](const Status& synced) {
    if (!synced) {
      retry(synced.error(), [this] { settle(); });
      return;
    }
    store_.read(at(last_change_path), scope_.wrap([this](const Result<StoredNode>& node) {
      if (!node && node.error().code != ErrorCode::not_found) {
        retry(node.error(), [this] { settle(); });
        return;
      }
      if (node) {
        const auto found = read_change(node->data);
        if (found && *found == ChangeRecord{options_.master_id, writes_made_}) {
          finished();
          return;
        }
      }
      send();
    }));
  }));
}

void Registry::finished() {
  lane_.cancel(deadline_);
  accepted();
  write_times_.add(lane_.now() - write_begun_);
  last_change_exists_ = true;
  records_.written(write_paths_);
  const std::vector<core::OperationKey> keys = std::move(write_keys_);
  write_keys_.clear();
  for (const core::OperationKey key : keys) {
    handlers_.done(key);
  }
  // Only now, so that all that follows from these changes goes together.
  writing_ = false;
  write_next();
}

// ---- what somebody deleted

// Once a minute, since what nobody writes would be missed by the next master only.
void Registry::look_later() {
  lane_.after(look_interval, scope_.wrap([this] {
    if (!writing_ && !failed_) {
      writing_ = true;
      looking_ = true;
      expect_answer();
      look_for_deleted("the epoch belongs to another master");
    }
    look_later();
  }));
}

// Rights that are switched on or off are marked in our own epoch's record.
bool Registry::is_own_epoch(ByteView data) const {
  const auto found = election::decode_epoch_record(data);
  const auto ours = election::decode_epoch_record(epoch_);
  return found && ours && found->epoch == ours->epoch && found->lineage == ours->lineage &&
         found->session == ours->session && found->candidate_path == ours->candidate_path;
}

void Registry::look_for_deleted(const std::string& why) {
  store_.sync([](const Status&) {});
  store_.read(at(epoch_path), scope_.wrap([this, why](const Result<StoredNode>& node) {
    if (!node && node.error().code == ErrorCode::not_found) {
      restore_epoch(why);
    } else if (!node) {
      retry(node.error(), [this, why] { look_for_deleted(why); });
    } else if (!is_own_epoch(node->data)) {
      fail("another master has been elected: " + why);
    } else {
      epoch_ = node->data;
      epoch_version_ = node->version;
      store_.read(candidate_, scope_.wrap([this, why](const Result<StoredNode>& candidate) {
        if (candidate) {
          look_below(0);
        } else if (candidate.error().code == ErrorCode::not_found) {
          fail("another master has been elected: " + why);
        } else {
          retry(candidate.error(), [this, why] { look_for_deleted(why); });
        }
      }));
    }
  }));
}

// With the lineage and the counter that agents know. Nobody else can have raised it while our
// candidate exists, since it is the first.
void Registry::restore_epoch(const std::string& why) {
  store_.write({{Kind::create, options_.path, "", StoreChange::any_version}},
               [](const Status&) {});  // it may exist
  store_.write({check_of(candidate_, StoreChange::any_version),
                {Kind::create, at(epoch_path), epoch_, StoreChange::any_version}},
               scope_.wrap([this, why](const Status& made) {
                 if (made || made.error().code == ErrorCode::busy) {
                   look_for_deleted(why);
                 } else if (made.error().code == ErrorCode::not_found) {
                   fail("another master has been elected: " + why);
                 } else {
                   retry(made.error(), [this, why] { look_for_deleted(why); });
                 }
               }));
}

// Compares what is there with what was written, below one parent after the other; then the write
// under way is made anew, and what was lost follows it.
void Registry::look_below(std::size_t parent) {
  if (parent == parents().size() && std::exchange(looking_, false)) {
    if (!lost_paths_.empty()) {
      lane_.log().warning("master", "{} znodes of the cluster state were deleted: restored them",
                          lost_paths_.size());
    }
    lane_.cancel(deadline_);
    writing_ = false;
    write_next();
    return;
  }
  if (parent == parents().size()) {
    const Error found{ErrorCode::not_found,
                      fmt::format("its znodes were changed; {} were deleted and are being restored",
                                  lost_paths_.size() + (last_change_exists_ ? 0 : 1))};
    build_write();
    retry(found, [this] { send(); });
    return;
  }
  const std::string path = parents()[parent];
  store_.children(
      path, scope_.wrap([this, parent, path](const Result<std::vector<std::string>>& names) {
        if (!names && names.error().code == ErrorCode::not_found) {
          make_parents(0);
          return;
        }
        if (!names) {
          retry(names.error(), [this, parent] { look_below(parent); });
          return;
        }
        std::set<std::string> there;
        for (const std::string& name : *names) {
          there.insert(path.substr(options_.path.size()) + '/' + name);
        }
        const std::string below = path.substr(options_.path.size()) + '/';
        for (const std::string& known : std::set<std::string>(records_.existing())) {
          const bool child = known.compare(0, below.size(), below) == 0 &&
                             known.find('/', below.size()) == std::string::npos;
          if (child && known != last_change_path && !there.contains(known)) {
            records_.lost(known);
            if (options_.planted_task_bug != PlantedTaskBug::emptied_registry_stays_so) {
              lost_paths_.insert(known);
            }
          }
        }
        if (parent == 0) {
          last_change_exists_ = there.contains(last_change_path);
        }
        look_below(parent + 1);
      }));
}

}  // namespace synod::master
