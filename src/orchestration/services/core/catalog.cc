#include "orchestration/services/core/catalog.h"

#include <algorithm>
#include <bit>

#include "orchestration/services/core/names.h"

namespace synod::services::core {
Catalog::Item Catalog::exchange(const std::string& name, Item item) {
  Item before;
  before.is_app = item.is_app ? !apps_.insert(name).second : apps_.erase(name) != 0;
  const auto needs = needs_.find(name);
  if (needs != needs_.end()) {
    before.dependencies = std::move(needs->second);
  }
  if (!item.dependencies.empty()) {
    needs_[name] = std::move(item.dependencies);
  } else if (needs != needs_.end()) {
    needs_.erase(needs);
  }
  return before;
}

const std::string* Catalog::first_below(const std::string& group) const {
  const auto first = begin_below(apps_, group);
  return first == end_below(apps_, group) ? nullptr : &*first;
}

bool Catalog::holds_app(const std::string& name) const {
  return is_app(name) || first_below(name) != nullptr;
}

std::set<std::string> Catalog::needs(const std::string& name) const {
  std::set<std::string> found;
  const auto add = [&](const std::string& who, const Names& dependencies) {
    if (holds_app(who)) {
      std::copy_if(dependencies.begin(), dependencies.end(), std::inserter(found, found.end()),
                   [this](const std::string& other) { return holds_app(other); });
    }
  };
  if (const auto own = needs_.find(name); own != needs_.end() && !name.empty()) {
    add(name, own->second);
  }
  const auto end = end_below(needs_, name);
  for (auto it = begin_below(needs_, name); it != end; ++it) {
    add(it->first, it->second);
  }
  for (std::string group = name; !group.empty();) {
    group = group_of(group);
    if (const auto above = needs_.find(group); above != needs_.end()) {
      add(group, above->second);
    }
  }
  return found;
}

Catalog::Awaited Catalog::awaited_by(const App& app, const std::set<std::string>& changing) const {
  Awaited found;
  const auto changes = [&changing](const std::string& name) { return changing.contains(name); };
  std::set<std::string> seen;
  std::vector<std::string> open = {app.name};
  while (!open.empty()) {
    const std::string next = std::move(open.back());
    open.pop_back();
    for (const std::string& need : needs(next)) {
      ++found.followed;
      const bool has_condition = next == app.name && app.conditions.contains(need);
      if (!has_condition && !seen.insert(need).second) {
        continue;
      }
      if (is_app(need) && changes(need)) {
        found.apps.insert(need);
        continue;
      }
      const auto end = end_below(changing, need);
      for (auto other = begin_below(changing, need); other != end; ++other, ++found.followed) {
        found.apps.insert(found.apps.end(), *other);
      }
      if (has_condition) {
        found.followed += static_cast<std::size_t>(  // it waits for the others too
            std::distance(begin_below(apps_, need), end_below(apps_, need)));
      } else if (is_app(need) ||
                 !std::all_of(begin_below(apps_, need), end_below(apps_, need), changes)) {
        open.push_back(need);
      }
    }
  }
  return found;
}

Trial::~Trial() {
  for (auto it = before_.rbegin(); it != before_.rend(); ++it) {
    catalog_.exchange(it->first, std::move(it->second));
  }
}

void Trial::set(const std::string& name, Catalog::Item item) {
  before_.emplace_back(name, catalog_.exchange(name, std::move(item)));
}

std::size_t Depths::of(const std::string& name) {
  // A stack of our own: chains may be as long as there are apps.
  std::vector<Open> open;
  const auto begin = [&](const std::string& one) {
    known_[one] = being_looked_at;
    open.push_back({one, catalog_.needs(one), 0});
  };
  if (!known_.contains(name)) {
    begin(name);
  }
  while (!open.empty()) {
    Open& top = open.back();
    if (top.needs.empty()) {
      const std::size_t depth = top.depth;
      known_[top.name] = depth;
      open.pop_back();
      if (!open.empty()) {
        open.back().depth = std::max(open.back().depth, depth + 1);
      }
      continue;
    }
    const std::string next = std::move(top.needs.extract(top.needs.begin()).value());
    const auto known = known_.find(next);
    if (known == known_.end()) {
      begin(next);
    } else if (known->second == being_looked_at) {
      found_circle_ = true;
    } else {
      top.depth = std::max(top.depth, known->second + 1);
    }
  }
  return known_.at(name);
}

void ServicePorts::take(const App& app) {
  for (const Port& port : app.ports) {
    if (port.number != 0 && ++taken_[port.number] == 1 && is_given_out(port.number)) {
      const std::uint32_t bit = port.number - first;
      used_[bit / bits_of_word] |= std::uint64_t{1} << bit % bits_of_word;
    }
  }
}

void ServicePorts::release(const App& app) {
  for (const Port& port : app.ports) {
    const auto count = taken_.find(port.number);
    if (count == taken_.end() || --count->second != 0) {
      continue;
    }
    taken_.erase(count);
    if (is_given_out(port.number)) {
      const std::uint32_t bit = port.number - first;
      used_[bit / bits_of_word] &= ~(std::uint64_t{1} << bit % bits_of_word);
    }
  }
}

std::uint32_t ServicePorts::free_from(std::uint32_t from,
                                      const std::set<std::uint32_t>& others) const {
  for (std::uint32_t number = std::max(from, first); number <= last; ++number) {
    const std::uint32_t bit = number - first;
    const std::uint64_t free = ~used_[bit / bits_of_word] >> bit % bits_of_word;
    if (free == 0) {
      number = first + (bit / bits_of_word + 1) * bits_of_word - 1;  // on with the next word
      continue;
    }
    number += static_cast<std::uint32_t>(std::countr_zero(free));
    if (number <= last && !others.contains(number)) {
      return number;
    }
  }
  return 0;
}

}  // namespace synod::services::core
