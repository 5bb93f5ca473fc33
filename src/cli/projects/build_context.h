// The directory that buildah gets as a build's context: only what Docker would send. buildah reads
// exceptions in .dockerignore differently, and does not apply it to mounts.
#pragma once

#include <string>

#include "orchestration/compose/builds/ignore_rules.h"

namespace synod::cli {

struct ContextCopy {
  std::string from;
  std::string to;        // does not exist yet
  std::string hidden;    // a directory that is left out too
  bool may_link = true;  // false if the build may write to the files
};
Status copy_context(const ContextCopy& copy, const compose::IgnoreRules& rules);

// Of the names, modes and contents at and below `root` + `path`, in hexadecimal. Of all of `root`
// if that path leads through a link.
std::string digest_of_tree(const std::string& root, const std::string& path = "");
std::string digest_of_text(const std::string& text);

// Also where a directory is read-only.
void remove_tree(const std::string& path);

}  // namespace synod::cli
