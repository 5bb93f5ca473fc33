#include "orchestration/allocator/places.h"

#include <algorithm>
#include <optional>
#include <variant>

namespace synod::allocator {

namespace {

struct Trait {
  bool is_there = false;
  const std::string* text = nullptr;  // of what is text
};

Trait trait_of(const Constraint& constraint, const Place& place) {
  const auto named = [](const std::string& text) { return Trait{!text.empty(), &text}; };
  switch (constraint.of) {
    case Constraint::Of::hostname: return named(place.hostname);
    case Constraint::Of::region: return named(place.region);
    case Constraint::Of::zone: return named(place.zone);
    case Constraint::Of::attribute: break;
  }
  const auto it = std::find_if(place.attributes.begin(), place.attributes.end(),
                               [&](const auto& one) { return one.name == constraint.attribute; });
  return it == place.attributes.end() ? Trait{} : Trait{true, std::get_if<std::string>(&it->value)};
}

// What is there and no text satisfies every question about text, as in Mesos.
bool holds(const Constraint& constraint, const Place& place) {
  const Trait it = trait_of(constraint, place);
  switch (constraint.is) {
    case Constraint::Is::present: return it.is_there;
    case Constraint::Is::absent: return !it.is_there;
    case Constraint::Is::equal:
      return it.is_there && (it.text == nullptr || *it.text == constraint.value);
    case Constraint::Is::unequal:
      return !it.is_there || it.text == nullptr || *it.text != constraint.value;
    case Constraint::Is::alike:
      return it.is_there && (it.text == nullptr || constraint.pattern->holds(*it.text));
    case Constraint::Is::unlike:
      return !it.is_there || it.text == nullptr || !constraint.pattern->holds(*it.text);
  }
  return true;
}

}  // namespace

bool suits(const Groups& groups, const Place& place) {
  return std::any_of(groups.begin(), groups.end(), [&](const std::vector<Constraint>& group) {
    return std::all_of(group.begin(), group.end(),
                       [&](const Constraint& constraint) { return holds(constraint, place); });
  });
}

}  // namespace synod::allocator
