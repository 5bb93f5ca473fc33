#include "network/names/core/table.h"

#include <algorithm>
#include <iterator>

namespace synod::names::core {
namespace {

// Both are in order, so one pass finds it.
AppChange difference_of(const Instances& before, const Instances& after) {
  AppChange difference;
  auto was = before.begin();
  for (const auto& [id, instance] : after) {
    for (; was != before.end() && was->first < id; ++was) {
      difference.gone.push_back(was->first);
    }
    const bool is_known = was != before.end() && was->first == id;
    if (!is_known || was->second != instance) {
      difference.instances.push_back(instance);
    }
    std::advance(was, is_known ? 1 : 0);
  }
  for (; was != before.end(); ++was) {
    difference.gone.push_back(was->first);
  }
  return difference;
}

}  // namespace

const Row* Table::find(std::string_view app) const {
  const auto it = rows_.find(app);
  return it == rows_.end() ? nullptr : &it->second;
}

const Row* Table::find_by(const Names& names, std::string_view name) const {
  const auto it = names.find(name);
  return it == names.end() ? nullptr : find(*it->second.begin());
}

std::pair<const Row*, const Instance*> Table::find_instance(std::string_view label) const {
  const auto it = labels_.find(label);
  if (it == labels_.end()) {
    return {nullptr, nullptr};
  }
  const Row& row = rows_.at(it->second.first);
  return {&row, &row.instances.at(it->second.second)};
}

std::vector<const Row*> Table::called(std::string_view name) const {
  std::vector<const Row*> rows{find_other(name), find_dotted(name)};
  if (name.ends_with(".i")) {
    rows.push_back(find_instance(name.substr(0, name.size() - 2)).first);
  }
  // "2.db.shop" is an instance of "db.shop".
  if (const std::size_t dot = name.find_first_not_of("0123456789");
      dot != 0 && dot != name.npos && name[dot] == '.') {
    rows.push_back(find_dotted(name.substr(dot + 1)));
  }
  std::erase(rows, nullptr);
  return rows;
}

const Row* Table::find_place(std::uint32_t place) const {
  const auto it = places_.find(place);
  return it == places_.end() ? nullptr : find(it->second);
}

void Table::begin_epoch(std::uint64_t epoch, const std::string& cluster) {
  version_ = {epoch, 0};
  cluster_ = cluster;
}

// By its name, so that a table that is made anew gives the same in nearly all cases.
std::uint32_t Table::free_place(const std::string& name) const {
  std::uint32_t hash = 2166136261U;  // FNV-1a
  for (const char c : cluster_ + name) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
  }
  std::uint32_t place = hash % places_max + 1;
  while (places_.contains(place)) {
    place = place % places_max + 1;
  }
  return place;
}

void Table::index(const Row& row) {
  if (is_other(row.app.name)) {
    return;  // found by its row alone
  }
  dotted_[dotted_name(row.app.name)].insert(row.app.name);
  dashed_[dashed_name(row.app.name)].insert(row.app.name);
  if (row.app.place != 0) {
    places_[row.app.place] = row.app.name;
  }
  for (const auto& [id, instance] : row.instances) {
    labels_[as_label(id)] = {row.app.name, id};
  }
}

void Table::forget(const Row& row) {
  if (is_other(row.app.name)) {
    return;
  }
  const auto take_off = [&row](Names& names, const std::string& name) {
    const auto it = names.find(name);
    if (it != names.end() && it->second.erase(row.app.name) != 0 && it->second.empty()) {
      names.erase(it);
    }
  };
  take_off(dotted_, dotted_name(row.app.name));
  take_off(dashed_, dashed_name(row.app.name));
  if (const auto it = places_.find(row.app.place);
      it != places_.end() && it->second == row.app.name) {
    places_.erase(it);
  }
  for (const auto& [id, instance] : row.instances) {
    labels_.erase(as_label(id));
  }
}

AppChange& Table::change_of(const std::string& name) {
  AppChange& change = changing_[name];
  change.name = name;
  return change;
}

void Table::put(App app, Instances instances) {
  const auto it = rows_.find(app.name);
  const bool is_new = it == rows_.end();
  app.place = is_other(app.name) ? 0 : is_new ? free_place(app.name) : it->second.app.place;
  Row next{std::move(app), std::move(instances), {}};
  if (!is_new) {
    const Row& row = it->second;
    next.changed = row.changed;
    if (row == next) {
      return;
    }
  }
  const Instances none;
  const Instances& before = is_new ? none : it->second.instances;
  AppChange& change = change_of(next.app.name);
  if (is_new || it->second.app != next.app) {
    change.app = next.app;
  }
  const auto is_changed = [&](const std::string& id) {
    const auto was = before.find(id);
    const auto is = next.instances.find(id);
    return was == before.end() || is == next.instances.end() || was->second != is->second;
  };
  std::erase_if(change.instances, [&](const Instance& one) { return is_changed(one.id); });
  std::erase_if(change.gone,
                [&next](const std::string& id) { return next.instances.contains(id); });
  AppChange difference = difference_of(before, next.instances);
  std::ranges::copy(difference.instances, std::back_inserter(change.instances));
  std::ranges::copy(difference.gone, std::back_inserter(change.gone));
  if (is_new || is_other(next.app.name)) {
    return take(std::move(next));
  }
  difference.name = next.app.name;
  it->second.app = std::move(next.app);
  apply_instances(difference, next.changed);
}

void Table::remove(std::string_view app) {
  const auto it = rows_.find(app);
  if (it == rows_.end()) {
    return;
  }
  forget(it->second);
  AppChange gone;
  gone.name = it->first;
  gone.is_gone = true;
  changing_[gone.name] = std::move(gone);
  rows_.erase(it);
}

std::optional<Change> Table::take_change() {
  if (changing_.empty()) {
    return std::nullopt;
  }
  ++version_.serial;
  Change change;
  change.to = version_;
  for (auto& [name, one] : changing_) {
    if (const auto it = rows_.find(name); it != rows_.end()) {
      it->second.changed = version_;
    }
    removed_at_ = one.is_gone ? version_ : removed_at_;
    change.apps.push_back(std::move(one));
  }
  changing_.clear();
  return change;
}

void Table::take(Row row) {
  if (const auto it = rows_.find(row.app.name); it != rows_.end()) {
    forget(it->second);
  }
  index(row);
  std::string name = row.app.name;
  rows_[std::move(name)] = std::move(row);
}

// Without indexing the others again: while an app of n instances starts, that would take n * n.
void Table::apply_instances(const AppChange& change, Version version) {
  Row& row = rows_.at(change.name);
  for (const std::string& id : change.gone) {
    if (row.instances.erase(id) != 0) {
      labels_.erase(as_label(id));
    }
  }
  for (const Instance& instance : change.instances) {
    row.instances[instance.id] = instance;
    labels_[as_label(instance.id)] = {change.name, instance.id};
  }
  row.changed = version;
}

bool Table::apply(const Change& change) {
  if (change.to <= version_) {
    return false;
  }
  version_ = change.to;
  for (const AppChange& one : change.apps) {
    if (!one.is_gone && !one.app && !is_other(one.name) && rows_.contains(one.name)) {
      apply_instances(one, change.to);
      continue;
    }
    // It may have gone and come back between two changes: then it is told as a whole.
    const auto it = rows_.find(one.name);
    if (one.is_gone) {
      removed_at_ = change.to;
      if (it != rows_.end()) {
        forget(it->second);
        rows_.erase(it);
      }
    }
    if (one.is_gone && !one.app) {
      continue;
    }
    Row row;
    if (const auto known = rows_.find(one.name); known != rows_.end()) {
      forget(known->second);
      row = std::move(known->second);
    }
    if (one.app) {
      row.app = *one.app;
    }
    row.app.name = one.name;
    for (const std::string& id : one.gone) {
      row.instances.erase(id);
    }
    for (const Instance& instance : one.instances) {
      row.instances[instance.id] = instance;
    }
    row.changed = change.to;
    index(row);
    rows_[one.name] = std::move(row);
  }
  return true;
}

std::string Table::check() const {
  std::size_t instances = 0;
  std::size_t others = 0;
  for (const auto& [name, row] : rows_) {
    if (is_other(name)) {
      ++others;
      continue;
    }
    const auto place = places_.find(row.app.place);
    if (place == places_.end() || place->second != name) {
      return "T3 " + name + " has no place of its own";
    }
    if (row.changed > version_) {
      return "T1 " + name + " changed in " + to_string(row.changed) + ", after " +
             to_string(version_);
    }
    const auto dotted = dotted_.find(dotted_name(name));
    if (dotted == dotted_.end() || !dotted->second.contains(name)) {
      return name + " is not found by its dotted name";
    }
    instances += row.instances.size();
  }
  if (places_.size() + others != rows_.size()) {
    return "T3 places of apps that are gone";
  }
  return labels_.size() == instances ? "" : "labels of instances that are gone";
}

}  // namespace synod::names::core
