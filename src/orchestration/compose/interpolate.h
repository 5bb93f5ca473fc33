// Variables in values: $V, ${V}, ${V:-default}, ${V:?error}, ${V:+other}, the same without the
// colon, and $$ for a dollar sign.
//
// Bounds  All that one Interpolator inserts counts against the limit document_size.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "orchestration/compose/node.h"

namespace synod::compose {

using Lookup = std::function<std::optional<std::string>(const std::string& name)>;
// Borrows `variables`.
Lookup lookup_in(const Variables& variables);

class Interpolator {
 public:
  Result<std::string> expand(std::string_view text, const Lookup& lookup, std::size_t depth = 0);
  // Every scalar of the tree, but no key.
  Status expand_tree(Node* node, const Lookup& lookup, const std::string& path = "");

  // Those that were inserted.
  const Variables& used() const { return used_; }
  // Those that were needed, and have neither a value nor a default.
  const std::set<std::string>& unset() const { return unset_; }

 private:
  Result<std::string> braced(std::string_view inner, const Lookup& lookup, std::size_t depth);
  Result<std::string> value_of(const std::string& name, const Lookup& lookup);

  Variables used_;
  std::set<std::string> unset_;
  std::size_t inserted_ = 0;
};

}  // namespace synod::compose
