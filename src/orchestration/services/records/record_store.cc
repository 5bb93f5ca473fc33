#include "orchestration/services/records/record_store.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <ranges>

#include "coordination/zkclient/errors.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/records/record_nodes.h"
#include "orchestration/services/records/volume_json.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::services {
namespace {

using zkwire::Code;

constexpr std::size_t changes_per_multi_max = 64;
// So long others wait while documents are made for one multi.
constexpr Duration making_max = Duration::millis(3);
constexpr std::size_t bytes_per_multi_max = 256 << 10;
constexpr Duration pause_least = Duration::millis(50);
constexpr Duration pause_most = Duration::seconds(5);
constexpr Duration look_interval = Duration::seconds(60);
// A server that closes the connection this often in a row does so for the size of what it is sent.
constexpr std::uint32_t losses_max = 4;
constexpr std::size_t node_size_least = 16 << 10;

std::string framework_document(const std::string& id) {
  return json::to_string(json::Value::object({{"framework_id", id}}));
}

// For reasons of the service's own, which another time may not have.
bool is_refusal(Code code) {
  return code == Code::system_error || code == Code::quota_exceeded || code == Code::throttled_op ||
         code == Code::no_auth;
}

}  // namespace

RecordStore::RecordStore(ports::Lane& lane, zkclient::Client& client, RecordStoreOptions options,
                         Callbacks callbacks)
    : lane_(lane),
      client_(client),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)),
      turns_(lane),
      backoff_(pause_least, pause_most),
      closer_(lane, client, options_.acl) {}

void RecordStore::retry(void (RecordStore::*step)(), const zkclient::Failure& failure) {
  if (failure.code == Code::connection_loss) {
    lane_.after(pause_least, scope_.wrap([this, step] { (this->*step)(); }));
    return;
  }
  const std::string why =
      "the coordination service answers for " + options_.path + ": " +
      zkclient::to_string(failure) +
      (failure.code == Code::system_error ? "; it is full (synod.stateLimit)" : "");
  if (!std::exchange(refused_, true)) {
    lane_.log().warning("services", "{}; retrying until it accepts the records", why);
    callbacks_.refused(why);
  }
  lane_.after(backoff_.next(lane_.entropy().next()),
              scope_.wrap([this, step] { (this->*step)(); }));
}

void RecordStore::accepted() {
  backoff_.reset();
  if (std::exchange(refused_, false)) {
    lane_.log().info("services", "the coordination service accepts writes again");
    callbacks_.refused("");
  }
}

// --- writing

void RecordStore::gather(const std::function<void()>& work) {
  const bool outer = std::exchange(gathering_, true);
  work();
  gathering_ = outer;
  write_next();
}

void RecordStore::write(const std::string& node, Make make, std::uint64_t serial) {
  queue_.push_back({path_of(node), std::move(make), "", false, serial, nullptr});
  write_next();
}

void RecordStore::remove(const std::string& node, std::uint64_t serial) {
  queue_.push_back({path_of(node), nullptr, "", true, serial, nullptr});
  write_next();
}

void RecordStore::store(const core::StorePlan& store) {
  write(
      std::string(plan_prefix) + store.plan.id, [plan = store.plan] { return plan_to_json(plan); },
      store.serial);
}

void RecordStore::erase(const core::ErasePlan& erase) {
  remove(std::string(plan_prefix) + erase.id, erase.serial);
}

void RecordStore::store(const core::StorePast& store) {
  write(
      std::string(past_prefix) + core::as_word(store.app),
      [this, app = store.app] { return callbacks_.past(app); }, store.serial);
}

void RecordStore::forget_past(const std::string& app) {
  remove(std::string(past_prefix) + core::as_word(app), 0);
}

void RecordStore::store(const core::StoreGroup& store) {
  const std::string node = std::string(group_prefix) + core::as_word(store.name);
  if (store.versions.empty()) {
    remove(node, store.serial);
  } else {
    write(
        node, [versions = store.versions] { return group_to_json(versions); }, store.serial);
  }
}

void RecordStore::store(const core::StoreVolume& store) {
  const std::string node = std::string(volume_prefix) + store.id;
  if (store.volume) {
    write(
        node, [volume = *store.volume] { return volume_to_json(volume); }, 0);
  } else {
    remove(node, 0);
  }
}

void RecordStore::store_catalog_epoch(std::uint64_t epoch) {
  const auto text = json::Value::object({{"format", 1}, {"epoch", epoch}});
  put({std::string(catalog_node), json::to_string(text)}, [](const Status&) {});
}

// All of its apps, then what says that they are there.
void RecordStore::store(const core::StoreIntent& store) {
  const std::string node = std::string(intent_prefix) + store.intent.change->id;
  for (std::size_t part = 0; part < intent_parts(*store.intent.change); ++part) {
    write(
        node + "." + std::to_string(part),
        [change = store.intent.change, part] { return intent_part_to_json(*change, part); }, 0);
  }
  write(
      node, [intent = store.intent] { return intent_to_json(intent); }, store.serial);
}

void RecordStore::erase(const core::EraseIntent& erase) {
  const std::string node = std::string(intent_prefix) + erase.id;
  remove(node, erase.serial);
  const std::string parts = path_of(node + ".");
  for (auto it = there_.lower_bound(parts); it != there_.end() && it->first.starts_with(parts);) {
    const std::string part = it->first.substr(options_.path.size() + 1);
    ++it;
    remove(part, 0);
  }
}

void RecordStore::store(const core::Store& store) {
  write(
      core::as_word(store.record.app.name), [this, store] { return text_of(store); }, store.serial);
}

// Each changed block gets a new node: the record's own, which names them, changes all at once.
Bytes RecordStore::text_of(const core::Store& store) {
  const std::string path = path_of(core::as_word(store.record.app.name));
  auto known = blocks_.extract(path);
  std::map<std::uint32_t, std::string> blocks;
  if (!known.empty()) {
    blocks = std::move(known.mapped());
  }
  if (!store.blocks) {
    for (const auto& [block, node] : std::exchange(blocks, {})) {
      stale_.push_back(node);
    }
  }
  if (!store.in_blocks) {
    return record_to_json(store.record);
  }
  std::map<std::uint32_t, std::vector<core::Instance>> changed;
  for (const std::uint32_t block : store.blocks.value_or(std::set<std::uint32_t>())) {
    changed[block];
  }
  for (const core::Instance& instance : store.record.instances) {
    changed[core::BlockSizes().block_of(instance.index)].push_back(instance);
  }
  for (auto& [block, instances] : changed) {
    if (const auto before = blocks.find(block); before != blocks.end()) {
      stale_.push_back(before->second);
      blocks.erase(before);
    }
    if (!instances.empty()) {
      blocks[block] = std::string(part_prefix) + std::to_string(++splits_) + ".0";
      fresh_.emplace_back(blocks[block],
                          [some = std::move(instances)] { return instances_to_json(some); });
    }
  }
  core::Record record = store.record;
  record.instances.clear();
  std::vector<std::string> names(std::from_range, std::views::values(blocks));
  blocks_[path] = std::move(blocks);
  return record_to_json(record, names);
}

void RecordStore::erase(const core::Erase& erase) {
  remove(core::as_word(erase.name), erase.serial);
}

void RecordStore::store_job(const std::string& job, Make record, std::uint64_t serial) {
  write(std::string(job_prefix) + job, std::move(record), serial);
}

void RecordStore::erase_job(const std::string& job, std::uint64_t serial) {
  remove(std::string(job_prefix) + job, serial);
}

void RecordStore::put(operations::Write write, std::function<void(Status)> done) {
  const bool removes = !write.data;
  queue_.push_back({path_of(write.name), nullptr, std::move(write.data).value_or(""), removes, 0,
                    [done = std::move(done)] { done({}); }});
  write_next();
}

void RecordStore::set_framework_id(const std::string& id, std::function<void()> done) {
  queue_.push_back(
      {options_.path, nullptr, framework_document(id), false, 0, std::move(done), true});
  write_next();
}

void RecordStore::store_host_owners(const std::map<std::string, std::string>& owners,
                                    std::function<void()> done) {
  json::Value hosts = json::Value::object();
  for (const auto& [host, owner] : owners) {
    hosts.append_member(host, owner);
  }
  Bytes text = json::to_string(json::Value::object({{"format", 1}, {"hosts", hosts}}));
  queue_.push_back(
      {path_of(std::string(hosts_node)), nullptr, std::move(text), false, 0, std::move(done)});
  write_next();
}

void RecordStore::store_rebalancing(bool is_automatic, std::function<void()> done) {
  Bytes text = json::to_string(json::Value::object({{"format", 1}, {"automatic", is_automatic}}));
  queue_.push_back({path_of(std::string(rebalancing_node)), nullptr, std::move(text), false, 0,
                    std::move(done)});
  write_next();
}

// The change at `index` of the queue is as the node takes it; what has to stand before or after it
// does.
void RecordStore::make_ready(std::size_t index) {
  Change& change = queue_[index];
  if (change.ready && change.data.size() <= node_size_max_) {
    return;
  }
  change.ready = true;
  if (change.make) {
    change.data = std::exchange(change.make, nullptr)();
  }
  if (const auto replaced = parts_.extract(change.path); !replaced.empty()) {
    stale_.append_range(replaced.mapped());
  }
  if (const auto gone =
          change.remove ? blocks_.extract(change.path) : decltype(blocks_)::node_type();
      !gone.empty()) {
    for (const auto& [block, node] : gone.mapped()) {
      stale_.push_back(node);
    }
  }
  std::vector<Change> after;
  for (const std::string& node : std::exchange(stale_, {})) {
    after.push_back({path_of(node), nullptr, "", true, 0, nullptr, false});
  }
  insert(index + 1, std::move(after));
  if (queue_[index].data.size() > node_size_max_) {
    split(index);
  }
  std::vector<Change> before;
  for (auto& [node, make] : std::exchange(fresh_, {})) {
    before.push_back({path_of(node), std::move(make), "", false, 0, nullptr});
  }
  insert(index, std::move(before));
}

void RecordStore::insert(std::size_t index, std::vector<Change> changes) {
  if (changes.empty()) {
    return;  // or a deque moves what follows onto itself, which empties strings
  }
  queue_.insert(queue_.begin() + static_cast<long>(index), std::make_move_iterator(changes.begin()),
                std::make_move_iterator(changes.end()));
}

void RecordStore::split(std::size_t index) {
  const Bytes all = std::move(queue_[index].data);
  const std::string prefix = std::string(part_prefix) + std::to_string(++splits_) + ".";
  std::vector<std::string> names;
  std::vector<Change> changes;
  Bytes head(in_parts);
  for (std::size_t at = 0; at < all.size(); at += node_size_max_) {
    names.push_back(prefix + std::to_string(names.size()));
    head += (at == 0 ? "\"" : ",\"") + names.back() + "\"";
    changes.push_back(
        {path_of(names.back()), nullptr, all.substr(at, node_size_max_), false, 0, nullptr, true});
  }
  queue_[index].data = head + "]}";
  parts_[queue_[index].path] = std::move(names);
  insert(index, std::move(changes));
}

std::vector<zkwire::MultiPart> RecordStore::parts_of(std::size_t count) {
  sent_.clear();
  std::vector<zkwire::MultiPart> parts = {zkclient::check_part(options_.candidate_path, -1)};
  std::map<std::string, bool> exists;  // of nodes that this write has touched
  for (std::size_t i = 0; i < count; ++i) {
    const Change& change = queue_[i];
    const auto touched = exists.find(change.path);
    const bool there = touched == exists.end() ? there_.contains(change.path) : touched->second;
    exists[change.path] = !change.remove;
    if (!change.remove || there) {
      sent_.push_back(i);
    }
    if (change.remove) {
      if (there) {
        parts.push_back(zkclient::remove_part(change.path, -1));
      }
    } else if (there) {
      parts.push_back(zkclient::set_data_part(change.path, change.data, -1));
    } else {
      parts.push_back(zkclient::create_part(change.path, change.data,
                                            zkclient::CreateMode::persistent, options_.acl));
    }
  }
  return parts;
}

void RecordStore::write_next() {
  if (writing_ || gathering_ || queue_.empty()) {
    return;
  }
  lane_.working_on("records of apps that are written");
  const Instant until = lane_.now() + making_max;
  std::size_t count = 0;
  std::size_t bytes = 0;
  while (count < queue_.size() && count < changes_per_multi_max &&
         (count == 0 || lane_.now() < until)) {
    do {
      make_ready(count);  // puts what comes before it in its place
    } while (!queue_[count].ready);
    bytes += queue_[count].data.size();
    if (count != 0 && bytes > std::min(bytes_per_multi_max, node_size_max_)) {
      break;
    }
    ++count;
  }
  writing_ = true;
  client_.multi(
      parts_of(count),
      scope_.wrap([this, count](const zkclient::Answer<std::vector<zkwire::MultiResult>>& answer) {
        written(count, answer);
      }));
}

void RecordStore::written(std::size_t count,
                          const zkclient::Answer<std::vector<zkwire::MultiResult>>& answer) {
  const bool believed = options_.planted == PlantedTaskBug::refused_record_taken_for_done &&
                        !answer && is_refusal(answer.error().code);
  if (!answer && !believed) {
    writing_ = false;
    const zkclient::Failure& failure = answer.error();
    if (failure.code == Code::no_node && failure.part == 0) {
      callbacks_.lost("our candidate node is gone");
    } else if (failure.code == Code::node_exists || failure.code == Code::no_node) {
      writing_ = true;
      look_again();
    } else if (zkclient::classify(failure) == zkclient::ErrorKind::session_expired) {
      callbacks_.lost("our session expired");
    } else if (failure.code == Code::bad_arguments && failure.part != 0) {
      drop(failure);
    } else {
      if (failure.code == Code::connection_loss) {
        doubt_size(count);
      }
      retry(&RecordStore::write_next, failure);
    }
    return;
  }
  losses_ = 0;
  accepted();
  for (std::size_t i = 0; i < count; ++i) {
    Change change = std::move(queue_.front());
    queue_.pop_front();
    if (change.remove) {
      there_.erase(change.path);
    } else {
      const bool is_past = change.path.starts_with(path_of(std::string(past_prefix)));
      there_[change.path] = is_past ? "" : std::move(change.data);
    }
    if (change.done) {
      change.done();
    } else if (change.serial != 0) {
      stored_.push_back(change.serial);
    }
  }
  tell_stored();
}

// Each may launch what waited for it. What they store meanwhile goes together.
void RecordStore::tell_stored() {
  turns_.run([this] {
    lane_.working_on("records that were stored");
    if (!stored_.empty()) {
      const std::uint64_t serial = stored_.front();
      stored_.pop_front();
      callbacks_.stored(serial);
      return true;
    }
    lane_.after(Duration(), scope_.wrap([this] {
      writing_ = false;
      write_next();
    }));
    return false;
  });
}

// One that no service takes, however often it is asked. The others are not kept waiting for it.
void RecordStore::drop(const zkclient::Failure& failure) {
  const std::size_t index = sent_.at(failure.part - 1);
  const Change change = std::move(queue_[index]);
  queue_.erase(queue_.begin() + static_cast<long>(index));
  const std::string why = change.path + " cannot be stored: " + zkclient::to_string(failure);
  lane_.log().error("services", "{}; continuing without it", why);
  if (change.serial != 0 && callbacks_.dropped) {
    callbacks_.dropped(change.serial, why);
  }
  write_next();
}

// A server says that a request is too long by closing the connection. Where that happens again and
// again, the service takes less than others do (jute.maxbuffer).
void RecordStore::doubt_size(std::size_t count) {
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < count; ++i) {
    bytes += queue_[i].data.size();
  }
  if (++losses_ < losses_max || bytes <= node_size_least || node_size_max_ <= node_size_least) {
    return;
  }
  losses_ = 0;
  node_size_max_ = std::max(std::min(node_size_max_, bytes) / 2, node_size_least);
  lane_.log().warning("services",
                      "the coordination service has closed the connection {} times when {} bytes "
                      "were written at once; writes are now limited to {} bytes",
                      losses_max, bytes, node_size_max_);
}

// What exists is not what we thought: a multi of unknown outcome had taken effect, or somebody
// deleted nodes.
void RecordStore::look_again() {
  client_.get_children(options_.path, nullptr,
                       scope_.wrap([this](zkclient::Answer<zkclient::Children> children) {
                         if (children) {
                           compare(std::move(children->names));
                         } else if (children.error().code == Code::no_node) {
                           make_parent();
                         } else {
                           retry(&RecordStore::look_again, children.error());
                         }
                       }));
}

void RecordStore::make_parent() {
  const auto made = [this](const zkclient::Answer<void>& answer) {
    if (!answer) {
      retry(&RecordStore::make_parent, answer.error());
      return;
    }
    queue_.push_front({options_.path, nullptr, there_[options_.path], false, 0, [] {}, true});
    look_again();
  };
  client_.create_path(options_.path, scope_.wrap(made), options_.acl);
}

// Somebody may delete what nobody writes.
void RecordStore::look_later() {
  lane_.after(look_interval, scope_.wrap([this] {
    if (!writing_) {
      writing_ = true;
      look_again();
    }
    look_later();
  }));
}

// Both lists are gone through in their order, while nothing is written.
void RecordStore::compare(std::vector<std::string> names) {
  if (!std::is_sorted(names.begin(), names.end())) {  // our own servers tell them in order
    std::sort(names.begin(), names.end());
  }
  turns_.run([this, names = std::move(names), next = std::size_t{0}, last = options_.path,
              lost = 0]() mutable {
    lane_.working_on("the list of records");
    const auto known = there_.upper_bound(last);
    const std::string path = next < names.size() ? path_of(names[next]) : "";
    if (known != there_.end() && (path.empty() || known->first < path)) {
      last = known->first;
      write_again(last);
      ++lost;
      return true;
    }
    if (!path.empty()) {
      there_.try_emplace(path);
      last = path;
      ++next;
      return true;
    }
    if (lost > 0) {
      lane_.log().warning("services", "{} records were deleted externally; writing them again",
                          lost);
    }
    writing_ = false;
    write_next();
    return false;
  });
}

// Its node is gone.
void RecordStore::write_again(const std::string& path) {
  auto known = there_.extract(path);
  Change again{path, nullptr, std::move(known.mapped()), false, 0, [] {}, true};
  const std::string past = path_of(std::string(past_prefix));
  if (path.starts_with(past)) {
    again.ready = false;
    again.make = [this, app = core::from_word(path.substr(past.size()))] {
      return callbacks_.past(app);
    };
  }
  queue_.push_front(std::move(again));
}

}  // namespace synod::services
