// One normalized tree on top of another, as for override files and `extends`.
//
// Maps merge by key. Lists are joined, and an item replaces an earlier one for the same port, path
// or text. Scalars, commands and a health check's test are replaced, and so is whatever has the tag
// !override or !reset.
#pragma once

#include <string>

#include "orchestration/compose/node.h"

namespace synod::compose {

// `pattern` is their Key::path, "" for whole documents.
void merge(Node* base, const Node& top, const std::string& pattern = "");

// Removes what has the tag !reset, and repeated items. No tag is left.
void settle(Node* node, const std::string& pattern = "");

}  // namespace synod::compose
