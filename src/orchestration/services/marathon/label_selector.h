// "tier==web,canary,zone in (a,b)": which apps are asked for, by their labels.
//
// Source   Marathon's LabelSelector.scala. All parts must hold, and each needs its label to be
//          there, != and notin too.
// Purity   Values only.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"

namespace synod::services {

class LabelSelector {
 public:
  static Result<LabelSelector> parse(std::string_view text);

  bool matches(const std::map<std::string, std::string>& labels) const;

 private:
  struct Part {
    std::string label;
    std::vector<std::string> values;
    bool any = false;   // the label is enough
    bool none = false;  // none of the values
  };
  std::vector<Part> parts_;
};

}  // namespace synod::services
