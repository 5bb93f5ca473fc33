#include "orchestration/controllers/routes/registry.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>

#include "network/names/core/host_claims.h"
#include "network/names/core/route_labels.h"
#include "network/routing/issuer.h"

namespace synod::routes {
namespace {

constexpr std::size_t namespace_size_max = 2 << 20;
constexpr std::size_t parent_size_max = 512 << 10;

std::set<std::string> rows_of(const routing::HttpRoute& route) {
  std::set<std::string> rows;
  if (!route.gateways.empty()) {
    rows.insert(std::string(routing::route_row_prefix) + route.name);
  }
  for (const routing::ServiceParent& parent : route.services) {
    rows.insert(parent.app);
  }
  return rows;
}

}  // namespace

std::vector<std::string> Registry::lead(operations::Store& store,
                                        const std::map<std::string, Bytes>& znodes) {
  store_ = &store;
  std::vector<std::string> unreadable;
  std::set<std::string> rows;
  // The table that this scheduler has followed may lack the last deletions.
  for (auto it = table_.rows().lower_bound(routing::route_row_prefix);
       it != table_.rows().end() && it->first.starts_with(routing::route_row_prefix); ++it) {
    rows.insert(it->first);
  }
  for (const auto& [znode, text] : znodes) {
    const json::Value json = json::parse(text).value_or({});
    routing::Problems problems;
    const json::Value& route = routing::current_form_of(json)["route"];
    Record record{routing::read_route_or_issuer(route, &problems), route,
                  std::string(json["set"].as_string()), routing::stored_size_of(route)};
    // 0.7.0 keeps the sign of a closed route when it replaces one.
    record.route.number = std::abs(json["number"].as_int());
    last_number_ = std::max(last_number_, record.route.number);
    json["format"].as_int() == 1 && problems.empty() ? take(std::move(record), &rows)
                                                     : unreadable.push_back(znode);
  }
  for (const std::string& row : rows) {
    publish_(row, labels_of(row));
  }
  return unreadable;
}

const Record* Registry::find(const std::string& name) const {
  const auto found = all_.find(name);
  return found == all_.end() ? nullptr : &found->second;
}

json::Value Registry::issuer() const {
  const auto first = all_.lower_bound(std::string(routing::issuer_prefix));
  return first != all_.end() && first->first.starts_with(routing::issuer_prefix)
             ? first->second.definition
             : json::Value();
}

std::string Registry::why_no_room(const Record& record) const {
  if (record.route.name.starts_with(routing::issuer_prefix) && !issuer().is_null() &&
      !all_.contains(record.route.name)) {
    return "a cluster has one issuer; give this one the same name, or first run: synod delete " +
           routing::typed_name(routing::object_name(issuer()));
  }
  const std::string space = std::string(names::core::namespace_of(record.route.name)) + "/";
  std::size_t size = record.size;
  std::map<std::string, std::size_t> of_parents;
  for (auto it = all_.lower_bound(space); it != all_.end() && it->first.starts_with(space); ++it) {
    const std::size_t other = it->first == record.route.name ? 0 : it->second.size;
    size += other;
    for (const routing::ServiceParent& parent : it->second.route.services) {
      of_parents[parent.app] += other;
    }
  }
  for (const routing::ServiceParent& parent : record.route.services) {
    if (of_parents[parent.app] + record.size > parent_size_max) {
      return "the routes of " + parent.app + " may take at most 512 KiB";
    }
  }
  return size > namespace_size_max ? "the routes of a namespace may take at most 2 MiB" : "";
}

void Registry::take(Record record, std::set<std::string>* rows) {
  const std::string name = record.route.name;
  for (const std::string& row : rows_of(record.route)) {
    by_row_[row].insert(name);
    rows->insert(row);
  }
  all_[name] = std::move(record);
}

void Registry::drop(const std::string& name, std::set<std::string>* rows) {
  const auto former = all_.extract(name);
  for (const std::string& row : former ? rows_of(former.mapped().route) : std::set<std::string>()) {
    if (by_row_[row].erase(name); by_row_[row].empty()) {
      by_row_.erase(row);
    }
    rows->insert(row);
  }
}

Labels Registry::labels_of(const std::string& row) const {
  if (!by_row_.contains(row)) {
    return {};
  }
  json::Value items = json::Value::array();
  std::set<std::string> backends;
  for (const std::string& name : by_row_.at(row)) {
    const Record& record = all_.at(name);
    items.push(routing::table_item(record.definition, record.route.number));
    for (const auto& rule : record.route.rules) {
      for (const routing::Backend& backend : rule->backends) {
        backends.insert(backend.app);
      }
    }
  }
  return {{names::core::routes_label, json::to_string(items)},
          {names::core::backends_label, fmt::format("{}", fmt::join(backends, ","))}};
}

void Registry::put(Record record, const std::function<void()>& stored) {
  const std::string name = record.route.name;
  const Record* former = find(name);
  record.route.number = former == nullptr ? ++last_number_ : former->route.number;
  Bytes data = json::to_string(routing::table_item(record.definition, record.route.number)
                                   .set("format", 1)
                                   .set("set", record.set));
  std::set<std::string> rows;
  drop(name, &rows);
  take(std::move(record), &rows);
  write(name, std::move(data), rows, stored);
}

void Registry::remove(const std::string& name, const std::function<void()>& stored) {
  std::set<std::string> rows;
  drop(name, &rows);
  write(name, std::nullopt, rows, stored);
}

void Registry::write(const std::string& name, std::optional<Bytes> data,
                     const std::set<std::string>& rows, const std::function<void()>& stored) {
  changed_(name);
  std::string znode = "@route." + name;
  std::ranges::replace(znode, '/', ':');
  std::map<std::string, Labels> changes;
  for (const std::string& row : rows) {
    changes[row] = labels_of(row);
  }
  store_->put({znode, std::move(data)}, scope_.wrap([this, changes, stored](const Status&) {
    for (const auto& [row, labels] : changes) {
      publish_(row, labels);
    }
    stored();
  }));
}

}  // namespace synod::routes
