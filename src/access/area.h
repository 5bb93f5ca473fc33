// Where one caller has one right: judged once for all places that have grants, so that a list of
// thousands asks no rule for any of its rows.
//
// Invariant  holds(place) is what Pass::may says of the place, at the time of the Pass.
// Threads    plain values.
// Memory     The names of the places where the right begins.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "access/pass.h"

namespace synod::access {

class Area {
 public:
  Area(const Pass& pass, Right right);

  // "/shop/web"; or "shop/web", as apps are named.
  bool holds(std::string_view place) const;

 private:
  bool is_all_ = false;
  std::vector<std::string> tops_;  // in order, without their first "/"
};

}  // namespace synod::access
