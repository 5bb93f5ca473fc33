// The catalog's answers to placement and to the removal of a node.
//
// Purity  Functions of their arguments.
#pragma once

#include <functional>

#include "orchestration/volumes/catalog.h"

namespace synod::volumes {

struct Binding {
  User user;
  Catalog::Claims claims;
  std::function<bool(const Node&)> allows;  // by its app's constraints
  bool has_siblings = false;                // other instances of its app have their own volumes
  bool takes_over = true;                   // a volume that it has not written to before
  bool follows_as_reader = true;
};

// The volume on whose node the user must start: the one that it has written to, else one of the
// same name that no sibling has, else the only one that it could read. nullptr: any node.
const Volume* bind(const Catalog& catalog, const Binding& binding);

// Whether a task must fail rather than find this volume empty.
bool must_exist(const Catalog& catalog, const Key& key);

struct AtRisk {
  const Volume* volume = nullptr;
  bool has_owner = false;  // its loss needs consent
};
// `is_used`: whether an existing app has it.
std::vector<AtRisk> at_risk(const Catalog& catalog, const std::string& node,
                            const std::function<bool(const Volume&)>& is_used);

}  // namespace synod::volumes
