#include "orchestration/resources/resources.h"

#include <algorithm>

#include "platform/base/checksum.h"

namespace synod::resources {
namespace {

// The order of R2.
bool before(const Resource& a, const Resource& b) {
  const auto order = compare_identity(a, b);
  return order != 0 ? order < 0 : a.value < b.value;
}

void add_value(Value& to, const Value& from) {
  if (Milli* amount = std::get_if<Milli>(&to)) {
    *amount += std::get<Milli>(from);
  } else if (Ranges* ranges = std::get_if<Ranges>(&to)) {
    ranges->add(std::get<Ranges>(from));
  } else {
    std::get<NameSet>(to).add(std::get<NameSet>(from));
  }
}

void subtract_value(Value& from, const Value& what) {
  if (Milli* amount = std::get_if<Milli>(&from)) {
    *amount -= std::min(*amount, std::get<Milli>(what));
  } else if (Ranges* ranges = std::get_if<Ranges>(&from)) {
    ranges->subtract(std::get<Ranges>(what));
  } else {
    std::get<NameSet>(from).subtract(std::get<NameSet>(what));
  }
}

bool value_contains(const Value& whole, const Value& part) {
  if (const Milli* amount = std::get_if<Milli>(&whole)) {
    return *amount >= std::get<Milli>(part);
  }
  if (const Ranges* ranges = std::get_if<Ranges>(&whole)) {
    return ranges->contains(std::get<Ranges>(part));
  }
  return std::get<NameSet>(whole).contains(std::get<NameSet>(part));
}

Value common_value(const Value& a, const Value& b) {
  if (const Milli* amount = std::get_if<Milli>(&a)) {
    return std::min(*amount, std::get<Milli>(b));
  }
  if (const Ranges* ranges = std::get_if<Ranges>(&a)) {
    return intersect(*ranges, std::get<Ranges>(b));
  }
  return intersect(std::get<NameSet>(a), std::get<NameSet>(b));
}

// Equal in all but the number of copies: what may be taken of an exclusive resource.
bool same_thing(const Resource& a, const Resource& b) {
  return same_identity(a, b) && a.value == b.value;
}

// True if taking `what` from `item` takes (a part of) the very thing.
bool is_subtractable(const Resource& item, const Resource& what) {
  return same_identity(item, what) && (!item.is_exclusive() || item.value == what.value);
}

// The first item from `first` on of which `what` can take; the end if there is none. Bags are in
// order, so the items of one are found in another by going over both once.
template <typename Items>
auto find_subtractable(Items& items, std::size_t first, const Resource& what) {
  return std::find_if(items.begin() + static_cast<std::ptrdiff_t>(first), items.end(),
                      [&](const Resource& item) { return is_subtractable(item, what); });
}

// Answers where the search for what comes behind `resource` in the order may begin.
std::size_t add_to(std::vector<Resource>& items, std::size_t first, const Resource& resource) {
  if (!resource.shared && !resource.disk) {
    // The usual kind: no more than one item has its identity, and which is found by name.
    for (std::size_t i = first; i < items.size(); ++i) {
      if (same_identity(items[i], resource)) {
        add_value(items[i].value, resource.value);
        return i + 1;
      }
    }
  }
  auto it = std::lower_bound(items.begin(), items.end(), resource, before);
  // Equal identities stand together: the one to merge with is here or, by a smaller value, before.
  if (it != items.end() && is_addable(*it, resource)) {
  } else if (it != items.begin() && is_addable(*std::prev(it), resource)) {
    --it;
  } else {
    it = items.insert(it, resource);
    return static_cast<std::size_t>(it - items.begin());
  }
  if (resource.shared) {
    it->copies += resource.copies;
  } else {
    add_value(it->value, resource.value);
  }
  return static_cast<std::size_t>(it - items.begin());
}

// As add_to; what is not there is not taken.
std::size_t subtract_from(std::vector<Resource>& items, std::size_t first,
                          const Resource& resource) {
  const auto it = find_subtractable(items, first, resource);
  if (it == items.end()) {
    return first;
  }
  const auto place = static_cast<std::size_t>(it - items.begin());
  bool gone = false;
  if (it->shared) {
    it->copies -= std::min(it->copies, resource.copies);
    gone = it->copies == 0;
  } else if (it->is_exclusive()) {
    gone = true;
  } else {
    subtract_value(it->value, resource.value);
    gone = is_empty(it->value);
  }
  if (gone) {
    items.erase(it);
  }
  return place;
}

}  // namespace

Resources::Resources(const std::vector<Resource>& items) {
  for (const Resource& item : items) {
    add(item);
  }
}

void Resources::add(const Resource& resource) {
  if (!is_empty(resource.value)) {
    add_to(items_.edit(), 0, resource);
  }
}

void Resources::add(const Resources& other) {
  if (empty()) {
    items_ = other.items_;
    return;
  }
  if (other.empty()) {
    return;
  }
  if (this == &other) {
    add(Resources(other));
    return;
  }
  std::vector<Resource>& items = items_.edit();
  std::size_t place = 0;
  for (const Resource& item : other) {
    place = add_to(items, place, item);
  }
}

void Resources::subtract(const Resource& resource) {
  if (empty() || is_empty(resource.value)) {
    return;
  }
  std::vector<Resource>& items = items_.edit();
  subtract_from(items, 0, resource);
  if (items.empty()) {
    items_.reset();
  }
}

void Resources::subtract(const Resources& other) {
  if (empty() || other.empty()) {
    return;
  }
  if (items_.is_same(other.items_)) {
    items_.reset();
    return;
  }
  if (items_.has_copies()) {
    *this = *this - other;
    return;
  }
  std::vector<Resource>& items = items_.edit();
  std::size_t place = 0;
  for (const Resource& item : other) {
    place = subtract_from(items, place, item);
  }
  if (items.empty()) {
    items_.reset();
  }
}

// Only what is left is copied, which is little where both are nearly the same.
Resources operator-(const Resources& a, const Resources& b) {
  if (a.items_.is_same(b.items_)) {
    return Resources();
  }
  if (a.empty() || b.empty()) {
    return a;
  }
  std::vector<Resource> left;
  std::size_t place = 0;
  for (const Resource& item : a) {
    const Resource* taken = std::find_if(b.begin() + place, b.end(), [&](const Resource& what) {
      return is_subtractable(item, what);
    });
    if (taken == b.end()) {
      left.push_back(item);
      continue;
    }
    place = static_cast<std::size_t>(taken - b.begin()) + 1;
    if (item.shared) {
      if (item.copies > taken->copies) {
        left.push_back(item);
        left.back().copies -= taken->copies;
      }
    } else if (!item.is_exclusive() && item.value != taken->value) {
      left.push_back(item);
      subtract_value(left.back().value, taken->value);
      if (is_empty(left.back().value)) {
        left.pop_back();
      }
    }
  }
  Resources rest;
  if (!left.empty()) {
    rest.items_ = CopyOnWrite(std::move(left));
  }
  return rest;
}

bool operator==(const Resources& a, const Resources& b) {
  return a.items_.is_same(b.items_) || std::equal(a.begin(), a.end(), b.begin(), b.end());
}

bool Resources::contains(const Resource& resource) const {
  if (is_empty(resource.value)) {
    return true;
  }
  return std::any_of(begin(), end(), [&](const Resource& item) {
    return is_subtractable(item, resource) && value_contains(item.value, resource.value) &&
           item.copies >= resource.copies;
  });
}

bool Resources::contains(const Resources& other) const {
  if (items_.is_same(other.items_)) {
    return true;
  }
  // Identities within a bag differ, save exclusive things that are wholly equal: only those can
  // make two items of `other` compete for one of ours.
  const Resource* last = nullptr;
  for (const Resource& item : other) {
    if (!contains(item)) {
      return false;
    }
    if (last != nullptr && same_thing(*last, item)) {
      Resources left = *this;
      for (const Resource& taken : other) {
        if (!left.contains(taken)) {
          return false;
        }
        left.subtract(taken);
      }
      return true;
    }
    last = &item;
  }
  return true;
}

Quantities Resources::quantities() const {
  Quantities sums;
  for (const Resource& item : *this) {
    sums.add(item.name, item.scalar());
  }
  return sums;
}

Milli Resources::scalar(std::string_view name) const {
  Milli sum = 0;
  for (const Resource& item : *this) {
    sum += item.name == name ? item.scalar() : 0;
  }
  return sum;
}

Ranges Resources::ranges(std::string_view name) const {
  Ranges all;
  for (const Resource& item : *this) {
    if (const Ranges* ranges = std::get_if<Ranges>(&item.value);
        ranges != nullptr && item.name == name) {
      all.add(*ranges);
    }
  }
  return all;
}

namespace {

template <typename Predicate>
Resources filter(const Resources& all, Predicate keep) {
  Resources kept;
  for (const Resource& item : all) {
    if (keep(item)) {
      kept.add(item);
    }
  }
  return kept;
}

}  // namespace

Resources Resources::allocatable_to(std::string_view role) const {
  return filter(*this, [&](const Resource& r) { return is_allocatable_to(r, role); });
}

Resources Resources::unreserved() const {
  return filter(*this, [](const Resource& r) { return !r.is_reserved(); });
}

Resources Resources::reserved() const {
  return filter(*this, [](const Resource& r) { return r.is_reserved(); });
}

Resources Resources::revocable() const {
  return filter(*this, [](const Resource& r) { return r.revocable; });
}

Resources Resources::nonrevocable() const {
  return filter(*this, [](const Resource& r) { return !r.revocable; });
}

Resources Resources::allocated_to(std::string_view role) const {
  Resources copy;
  for (Resource item : *this) {
    item.allocation_role = role;
    copy.add(item);
  }
  return copy;
}

Resources operator+(Resources a, const Resources& b) {
  a.add(b);
  return a;
}

Resources intersect(const Resources& a, const Resources& b) {
  Resources common;
  Resources rest = b;
  for (const Resource& item : a) {
    for (const Resource& other : rest) {
      if (!is_subtractable(other, item)) {
        continue;
      }
      Resource both = item;
      both.value = common_value(item.value, other.value);
      both.copies = std::min(item.copies, other.copies);
      common.add(both);
      rest.subtract(both);
      break;
    }
  }
  return common;
}

std::string to_string(const Resources& resources) {
  std::string text;
  for (const Resource& item : resources) {
    text += (text.empty() ? "" : ";") + to_string(item);
  }
  return text;
}

std::ostream& operator<<(std::ostream& out, const Resources& resources) {
  return out << to_string(resources);
}

std::uint64_t digest(const Resources& resources) { return hash64(to_string(resources)); }

}  // namespace synod::resources
