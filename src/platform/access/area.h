// Where one caller has one right: judged once for all places that have grants, so that a list of
// thousands asks no rule for any of its rows.
//
// Invariant  holds(place) is what Pass::may says of the place, at the time of the Pass.
// Threads    Confined to who asks: it remembers its last answer.
// Memory     The names of the places where the right begins.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/access/pass.h"

namespace synod::access {

class Area {
 public:
  Area(const Pass& pass, Right right);

  // "/shop/web"; or "shop/web", as apps are named.
  bool holds(std::string_view place) const;

 private:
  // How much of the place decides, and what.
  std::pair<std::string_view, bool> look_up(std::string_view place) const;

  bool is_all_ = false;
  std::vector<std::string> tops_;  // in order, without their first "/"
  // Rows come in the order of their names: a folder, and what holds for all in it.
  mutable std::string last_;
  mutable bool holds_last_ = false;
};

}  // namespace synod::access
