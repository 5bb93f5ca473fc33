#include "orchestration/services/network/namespace_rows.h"

#include <fmt/format.h>

#include <set>
#include <vector>

#include "network/names/core/allow_rules.h"

namespace synod::services {
namespace {

void put_labels(const std::string& name, std::map<std::string, std::string> labels,
                names::core::Table& table) {
  std::erase_if(labels, [](const auto& label) { return label.second.empty(); });
  if (labels.empty()) {
    table.remove(name);
  } else {
    table.put({name, {}, std::move(labels)}, {});
  }
}

std::string with_commas(const auto& items) { return fmt::format("{}", fmt::join(items, ",")); }

// Instances of a former version still serve at its ports.
std::set<std::uint32_t> published_ports(const core::Core::Entry& entry) {
  std::set<std::uint32_t> ports;
  for (const core::App* app : {&entry.app, entry.former ? &*entry.former : &entry.app}) {
    for (const core::Port& port : app->ports) {
      if (core::holds_published(port, *app)) {
        ports.insert(core::demanded_port(*app, port));
      }
    }
  }
  return ports;
}

}  // namespace

NamespaceRows::NamespaceRows(const core::Core& core, const access::Book& book, names::Teams teams)
    : core_(core), teams_(std::move(teams)) {
  for (const auto& [path, limits] : book.limits.places) {
    if (book.state == access::State::on && !limits.run_as.empty()) {
      namespaces_.emplace(path, limits);
    }
  }
}

void NamespaceRows::put_all(names::core::Table& table) const {
  std::vector<std::string> listed;
  for (auto row = table.rows().lower_bound("@@");
       row != table.rows().end() && row->first.starts_with("@@"); ++row) {
    listed.push_back(row->first);
  }
  for (const std::string& name : listed) {
    const std::string path = name.substr(name.find('/'));
    name.starts_with(names::core::namespace_rows) ? put_namespace(path, table)
                                                  : put_for(path.substr(1), table);
  }
  for (const auto& [path, limits] : namespaces_) {
    put_namespace(path, table);
  }
}

void NamespaceRows::put_for(const std::string& app, names::core::Table& table) const {
  const std::string path = "/" + app;
  std::map<std::string, std::string> labels;
  if (const auto it = core_.apps().find(app); it != core_.apps().end() && !namespaces_.empty()) {
    labels = {{names::core::allow_from_label, it->second.app.allow_from},
              {names::core::published_label, with_commas(published_ports(it->second))}};
  }
  put_labels(std::string(names::core::app_rule_rows) + path, std::move(labels), table);
  put_namespace(access::top_of(path), table);
}

void NamespaceRows::put_namespace(const std::string& path, names::core::Table& table) const {
  std::map<std::string, std::string> labels;
  if (const auto it = namespaces_.find(path); it != namespaces_.end()) {
    const access::Limits& limits = it->second;
    labels = {{names::core::user_label, limits.run_as},
              {names::core::allow_from_label, with_commas(limits.allow_from.value_or({}))},
              {names::core::reaches_label, with_commas(limits.reaches.value_or({}))},
              {names::core::top_level_label, is_top_level(path.substr(1)) ? "true" : ""}};
  }
  put_labels(std::string(names::core::namespace_rows) + path, std::move(labels), table);
}

// An app such as /db has a user of its own, but users do not mean it as a namespace.
bool NamespaceRows::is_top_level(const std::string& name) const {
  const auto below = core_.apps().lower_bound(name + "/");
  return !teams_.contains(name) &&
         (below == core_.apps().end() || !below->first.starts_with(name + "/") ||
          core::ensemble_of(below->second.app) == name);
}

}  // namespace synod::services
