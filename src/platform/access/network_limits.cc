#include "platform/access/network_limits.h"

namespace synod::access {

LimitsBook network_part(const LimitsBook& book) { return with_network_part({}, book); }

LimitsBook with_network_part(LimitsBook book, const LimitsBook& network) {
  for (auto& [place, limits] : book.places) {
    limits.allow_from = limits.reaches = std::nullopt;
  }
  for (const auto& [place, limits] : network.places) {
    if (limits.allow_from || limits.reaches) {
      book.places[place].allow_from = limits.allow_from;
      book.places[place].reaches = limits.reaches;
    }
  }
  return book;
}

}  // namespace synod::access
