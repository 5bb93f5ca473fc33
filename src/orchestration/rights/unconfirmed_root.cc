#include "orchestration/rights/unconfirmed_root.h"

namespace synod::rights {

bool has_unconfirmed_root(const access::Limits& limits) {
  const bool is_named = limits.run_as.find_first_not_of("0123456789") != std::string::npos;
  return limits.root == true && !limits.userns && is_named && !access::is_root(limits.run_as);
}

access::LimitsBook without_unconfirmed_root(access::LimitsBook book) {
  for (auto& [place, limits] : book.places) {
    if (has_unconfirmed_root(limits)) {
      limits.root = false;
      limits.userns = true;
    }
  }
  return book;
}

}  // namespace synod::rights
