// What the leader before has left, read by the next one.
#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <iterator>
#include <memory>

#include "orchestration/services/core/names.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/records/record_nodes.h"
#include "orchestration/services/records/record_store.h"
#include "orchestration/services/records/volume_json.h"
#include "platform/json/value.h"

namespace synod::services {
namespace {

constexpr std::size_t reads_at_once = 256;

std::vector<std::string> names_of_parts(const Bytes& head) {
  std::vector<std::string> names;
  const auto json = json::parse(head);
  for (const json::Value& part : json ? (*json)["parts"].items() : json::Value::Array()) {
    names.emplace_back(part.as_string());
  }
  return names;
}

}  // namespace

void RecordStore::load(std::function<void(StoreContent)> done) {
  loaded_ = std::move(done);
  read_names();
}

void RecordStore::read_names() {
  content_ = {};
  const auto made = [this](const zkclient::Answer<void>& answer) {
    if (!answer) {
      retry(&RecordStore::read_names, answer.error());
      return;
    }
    if (options_.acl != zkwire::open_acl()) {
      closer_.close(options_.path);  // it may have been made without credentials
    }
    // What the last leader wrote must be seen here, whichever server answers.
    client_.sync(options_.path, [](const zkclient::Answer<void>&) {});
    read_framework_id();
  };
  client_.create_path(options_.path, scope_.wrap(made), options_.acl);
}

void RecordStore::read_framework_id() {
  client_.get_data(options_.path, nullptr,
                   scope_.wrap([this](const zkclient::Answer<zkclient::Data>& data) {
                     if (!data) {
                       retry(&RecordStore::read_names, data.error());
                       return;
                     }
                     const auto json = json::parse(data->data);
                     if (json) {
                       content_.framework_id = std::string((*json)["framework_id"].as_string());
                     }
                     there_[options_.path] = data->data;
                     list_names();
                   }));
}

void RecordStore::list_names() {
  client_.get_children(options_.path, nullptr,
                       scope_.wrap([this](zkclient::Answer<zkclient::Children> children) {
                         if (!children) {
                           retry(&RecordStore::read_names, children.error());
                           return;
                         }
                         to_read_ = std::move(children->names);
                         if (!std::is_sorted(to_read_.begin(), to_read_.end())) {
                           std::sort(to_read_.begin(), to_read_.end());
                         }
                         // A list that grows moves all records that it has, in one step.
                         content_.records.reserve(to_read_.size());
                         read_more();
                       }));
}

// Many at once: ten thousand answers, one waited for after the other, are ten thousand ways.
void RecordStore::read_more() {
  reading_pauses_ = false;
  while (being_read_ < reads_at_once && !to_read_.empty()) {
    const std::string node = std::move(to_read_.back());
    to_read_.pop_back();
    ++being_read_;
    client_.get_data(path_of(node), nullptr,
                     scope_.wrap([this, node](zkclient::Answer<zkclient::Data> data) {
                       --being_read_;
                       if (data) {
                         fetched_.emplace_back(node, std::move(*data));
                         take_fetched();
                       } else if (data.error().code != zkwire::Code::no_node) {
                         to_read_.push_back(node);
                         if (!std::exchange(reading_pauses_, true)) {
                           retry(&RecordStore::read_more, data.error());
                         }
                       }
                       if (!reading_pauses_) {
                         read_more();
                       }
                     }));
  }
  if (being_read_ == 0 && to_read_.empty() && fetched_.empty() && !taking_ && loaded_) {
    loaded();
  }
}

// Hundreds come at once, and each takes some time to read.
void RecordStore::take_fetched() {
  if (std::exchange(taking_, true)) {
    return;
  }
  lane_.after(Duration(), scope_.wrap([this] {
    turns_.run([this] {
      lane_.working_on("records of apps that are read");
      if (!fetched_.empty()) {
        auto [node, data] = std::move(fetched_.front());
        fetched_.pop_front();
        take(node, std::move(data));
        return true;
      }
      taking_ = false;
      if (!reading_pauses_) {
        read_more();
      }
      return false;
    });
  }));
}

void RecordStore::loaded() {
  take_whole();
  take_old_groups();
  take_intents();
  accepted();
  look_later();
  std::exchange(loaded_, nullptr)(std::move(content_));
}

// Those that lie in parts, now that all parts are here. Parts that no record names were written by
// a leader that fell before it was done.
void RecordStore::take_whole() {
  std::set<std::string> used;
  for (auto& [node, there] : std::exchange(heads_, {})) {
    const auto data = joined(there.data, &used);
    if (data) {
      take(node, {*data, there.stat});
    } else {
      take(node, {"", there.stat});  // says that it cannot be read
    }
    there_[path_of(node)] = std::move(there.data);
  }
  take_blocks(&used);
  for (const auto& [path, names] : parts_) {
    used.insert(names.begin(), names.end());  // also where one of them is missing
  }
  if (!content_.unreadable.empty()) {
    return;  // a later release may have other names for its parts
  }
  const auto first = there_.lower_bound(path_of(std::string(part_prefix)));
  for (auto it = first; it != there_.end() && it->first.starts_with(path_of("@part."));) {
    const std::string node = it->first.substr(options_.path.size() + 1);
    ++it;
    if (!used.contains(node)) {
      remove(node, 0);
    }
  }
}

// An app of which some instances are missing would launch them again.
void RecordStore::take_blocks(std::set<std::string>* used) {
  if (to_join_.empty()) {
    return;
  }
  std::erase_if(content_.records, [&](core::Record& record) {
    const auto blocks = to_join_.find(record.app.name);
    for (const std::string& node :
         blocks == to_join_.end() ? std::vector<std::string>() : blocks->second) {
      const auto there = there_.find(path_of(node));
      const auto data = there == there_.end() ? Result<Bytes>(Error{ErrorCode::malformed, node})
                                              : joined(there->second, used);
      auto instances = data ? instances_from_json(*data) : data.error();
      if (!instances) {
        lane_.log().error("services", "app {} is not managed: {} cannot be read", record.app.name,
                          path_of(node));
        content_.unreadable.insert(record.app.name);
        return true;
      }
      used->insert(node);
      if (!instances->empty()) {
        const std::uint32_t block = core::BlockSizes().block_of(instances->front().index);
        blocks_[path_of(core::as_word(record.app.name))][block] = node;
        record.in_blocks = true;
      }
      record.instances.append_range(*instances);
    }
    return false;
  });
  to_join_.clear();
}

// Remembers which parts there are.
Result<Bytes> RecordStore::joined(const std::string& head, std::set<std::string>* used) const {
  if (!head.starts_with(in_parts)) {
    return head;
  }
  SYNOD_TRY_ASSIGN(const json::Value json, json::parse(head));
  Bytes all;
  for (const json::Value& part : json["parts"].items()) {
    const std::string node(part.as_string());
    const auto there = there_.find(path_of(node));
    if (there == there_.end() || !used->insert(node).second) {
      return Error{ErrorCode::malformed, "a part of it is missing: " + node};
    }
    SYNOD_TRY_ASSIGN(const Bytes data, joined(there->second, used));
    all += data;
  }
  return all;
}

// What earlier releases kept in one document, which could grow until nothing was stored any more,
// gets a node for each group. Groups that are there because of their apps need none.
void RecordStore::take_old_groups() {
  if (old_groups_.empty()) {
    return;
  }
  const auto groups = old_groups_from_json(std::exchange(old_groups_, {}));
  if (!groups) {
    lane_.log().error("services", "{} cannot be read and is ignored: {}",
                      path_of(std::string(old_groups_node)), groups.error().message);
    return;
  }
  std::set<std::string> apps;
  for (const core::Record& record : content_.records) {
    apps.insert(record.app.name);
  }
  for (const auto& [name, then] : *groups) {
    const bool needless = then.back().dependencies ? then.back().dependencies->empty() : true;
    if (needless && core::begin_below(apps, name) != core::end_below(apps, name)) {
      continue;
    }
    core::GroupVersions& versions = content_.groups[name];
    const std::int64_t known_ms = versions.empty() ? 0 : versions.back().at_ms;
    for (const core::GroupThen& one : then) {
      if (one.at_ms > known_ms) {
        versions.push_back(one);
      }
    }
    if (versions.size() > core::versions_max) {
      versions.erase(versions.begin(), versions.end() - core::versions_max);
    }
    store(core::StoreGroup{0, name, versions});
  }
  remove(std::string(old_groups_node), 0);
  lane_.log().info("services", "{} groups have records of their own now", groups->size());
}

void RecordStore::take(const std::string& node, zkclient::Data there) {
  const Bytes& data = there.data;
  there_[path_of(node)] = node.starts_with(past_prefix) ? "" : data;
  if (node.starts_with(part_prefix)) {
    splits_ = std::max<std::uint64_t>(
        splits_, std::strtoull(node.c_str() + part_prefix.size(), nullptr, 10));
    return;
  }
  if (data.starts_with(in_parts)) {
    parts_[path_of(node)] = names_of_parts(data);
    heads_[node] = std::move(there);
    return;
  }
  Status read;
  std::vector<std::string> blocks;
  if (node.starts_with('@')) {
    read = take_other(node, data);
  } else if (auto record = record_from_json(data, &blocks); record) {
    core::App& app = record->app;
    if (!blocks.empty()) {
      to_join_[app.name] = std::move(blocks);
    }
    if (app.changed_ms == 0) {
      // Stored before versions had times: it is as old as its record.
      app.changed_ms = app.configured_ms = app.scaled_ms = there.stat.ctime;
    }
    content_.records.push_back(std::move(*record));
  } else {
    read = record.error();
    content_.unreadable.insert(core::from_word(node));
  }
  if (!read) {
    lane_.log().error("services", "{} cannot be read and is ignored: {}", path_of(node),
                      read.error().message);
  }
}

Status RecordStore::take_other(const std::string& node, const Bytes& data) {
  if (node.starts_with(job_prefix)) {
    content_.jobs[node.substr(job_prefix.size())] = data;
  } else if (node.starts_with(ensemble_prefix)) {
    content_.ensembles.push_back(data);
  } else if (node.starts_with(plan_prefix)) {
    SYNOD_TRY_ASSIGN(core::Plan plan, plan_from_json(data));
    content_.plans.push_back(std::move(plan));
  } else if (node.starts_with(past_prefix)) {
    content_.past[core::from_word(node.substr(past_prefix.size()))] = data;
  } else if (node.starts_with(group_prefix)) {
    SYNOD_TRY_ASSIGN(core::GroupVersions versions, group_from_json(data));
    content_.groups[core::from_word(node.substr(group_prefix.size()))] = std::move(versions);
  } else if (node.starts_with(intent_prefix)) {
    return take_intent(node.substr(intent_prefix.size()), data);
  } else if (node.starts_with(apply_prefix)) {
    content_.applies[node] = data;
  } else if (node.starts_with(project_prefix)) {
    content_.projects[node] = data;
  } else if (node.starts_with(route_prefix)) {
    content_.routes[node] = data;
  } else if (constexpr std::string_view order_prefix = "@order."; node.starts_with(order_prefix)) {
    content_.orders[node.substr(order_prefix.size())] = data;
  } else if (node == hosts_node) {
    SYNOD_TRY_ASSIGN(const json::Value json, json::parse(data));
    for (const auto& [host, owner] : json["hosts"].members()) {
      content_.host_owners[host] = owner.as_string();
    }
  } else if (node == rebalancing_node) {
    SYNOD_TRY_ASSIGN(const json::Value json, json::parse(data));
    content_.rebalances = json["automatic"].as_bool();
  } else if (node.starts_with(volume_prefix)) {
    SYNOD_TRY_ASSIGN(volumes::Volume volume, volume_from_json(data));
    content_.volumes.push_back(std::move(volume));
  } else if (node.starts_with("@replicated:")) {
    content_.replicated.push_back(data);
  } else if (node == catalog_node) {
    content_.catalog_epoch = json::parse(data).value_or({})["epoch"].as_unsigned();
  } else if (node == volumes_node) {
    content_.volume_operations = data;
  } else if (node == old_groups_node) {
    old_groups_ = data;
  } else {
    return Error{ErrorCode::unsupported, "unknown record type"};
  }
  return {};
}

// `name`: the change's id, or that and the number of a part of its apps.
Status RecordStore::take_intent(const std::string& name, const Bytes& data) {
  const std::size_t dot = name.find('.');
  if (dot == std::string::npos) {
    SYNOD_TRY_ASSIGN(intents_[name], intent_from_json(data));
    return {};
  }
  std::size_t part = 0;
  const char* end = name.data() + name.size();
  const auto number = std::from_chars(name.data() + dot + 1, end, part);
  if (number.ec != std::errc() || number.ptr != end) {
    return Error{ErrorCode::malformed, "its name does not end with the number of a part"};
  }
  SYNOD_TRY_ASSIGN(intended_[name.substr(0, dot)][part], intent_part_from_json(data));
  return {};
}

// Parts whose head is not there are of a change of which nothing was done.
void RecordStore::take_intents() {
  for (auto& [id, parts] : intended_) {
    const auto head = intents_.find(id);
    if (head == intents_.end() || head->second.parts != parts.size()) {
      for (const auto& [part, apps] : parts) {
        remove(std::string(intent_prefix) + id + "." + std::to_string(part), 0);
      }
      continue;
    }
    for (auto& [part, apps] : parts) {
      std::move(apps.begin(), apps.end(), std::back_inserter(head->second.change.apps));
    }
  }
  for (auto& [id, intent] : intents_) {
    const auto parts = intended_.find(id);
    if (intent.parts != (parts == intended_.end() ? 0 : parts->second.size())) {
      lane_.log().error("services", "a part of deployment {} is missing: it is not resumed", id);
      remove(std::string(intent_prefix) + id, 0);
      continue;
    }
    content_.intents.push_back(
        {std::make_shared<const core::Deploy>(std::move(intent.change)), std::move(intent.steps)});
  }
  intents_.clear();
  intended_.clear();
}

}  // namespace synod::services
