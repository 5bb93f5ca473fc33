#include "access/area.h"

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
  for (std::size_t end = place.find('/');; end = place.find('/', end + 1)) {
    if (std::binary_search(tops_.begin(), tops_.end(), place.substr(0, end), std::less<>())) {
      return true;
    }
    if (end == std::string_view::npos) {
      return false;
    }
  }
}

}  // namespace synod::access
