#include "orchestration/volumes/volume.h"

namespace synod::volumes {

std::string namespace_of(const std::string& place) {
  const std::size_t end = place.find('/', 1);
  return end == std::string::npos ? "/" : place.substr(0, end);
}

// With access control, an app outside folders is a namespace of its own.
bool is_visible(const Volume& volume, const std::string& place) {
  return volume.name_space.empty() || volume.name_space == namespace_of(place) ||
         volume.name_space == place;
}

}  // namespace synod::volumes
