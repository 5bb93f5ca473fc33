// One interpolated document in its one long form: keys checked against the table of keys.h, short
// forms expanded, numbers in their units, paths absolute, extensions (x-...) removed.
#pragma once

#include <string>
#include <vector>

#include "orchestration/compose/node.h"

namespace synod::compose {

struct Origin {
  std::string directory;  // where relative paths start
  std::string home;       // what ~ stands for
};

Status normalize(Node* document, const Origin& origin, std::vector<std::string>* warnings);

// Of a build context: a Git repository or an archive on a server, and no directory.
bool is_remote_context(const std::string& context);

}  // namespace synod::compose
