#include "platform/access/area.h"

#include <algorithm>
#include <functional>

namespace synod::access {

Area::Area(const Pass& pass, Right right) : is_all_(pass.may_everywhere(right)) {
  if (is_all_) {
    return;
  }
  for (const std::string& place : pass.places_of_theirs()) {
    if (pass.may(right, place)) {
      tops_.push_back(place.substr(1));
    }
  }
  std::sort(tops_.begin(), tops_.end());
}

bool Area::holds(std::string_view place) const {
  if (is_all_ || tops_.empty()) {
    return is_all_;
  }
  place.remove_prefix(place.starts_with('/') ? 1 : 0);
  if (last_.empty() || !is_within(place, last_)) {
    const auto [folder, is_held] = look_up(place);
    last_ = folder;
    holds_last_ = is_held;
  }
  return holds_last_;
}

std::pair<std::string_view, bool> Area::look_up(std::string_view place) const {
  for (std::size_t end = place.find('/');; end = place.find('/', end + 1)) {
    const std::string_view folder = place.substr(0, end);
    const auto next = std::lower_bound(tops_.begin(), tops_.end(), folder, std::less<>());
    if (next == tops_.end() || !next->starts_with(folder)) {
      return {folder, false};  // nothing begins there or below
    }
    if (*next == folder) {
      return {folder, true};
    }
    if (end == std::string_view::npos) {
      return {{}, false};  // something below it may be held
    }
  }
}

}  // namespace synod::access
