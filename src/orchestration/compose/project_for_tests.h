// A project in /p, from the text of its compose.yaml. For tests.
#pragma once

#include <string>

#include "orchestration/compose/memory_files_for_tests.h"
#include "orchestration/compose/translate.h"

namespace synod::compose {

struct TestProject {
  MemoryFiles files;
  LoadOptions options{{"compose.yaml"}, "/p"};

  explicit TestProject(const std::string& text) { files.contents["/p/compose.yaml"] = text; }
  Result<Project> load() const { return compose::load(files, options); }
  Result<Translation> translate(const Site& site = {"/p"}) const {
    SYNOD_TRY_ASSIGN(const Project project, load());
    return compose::translate(project, files, site);
  }
};

// "{a: [1, 2], b: ~}"
inline std::string flow(const Node& node) {
  if (node.is_null() || node.is_scalar()) {
    return node.is_null() ? "~" : node.text;
  }
  std::string text;
  for (const Node& child : node.children) {
    text += (text.empty() ? "" : ", ") + (node.is_map() ? child.key + ": " : "") + flow(child);
  }
  return node.is_map() ? "{" + text + "}" : "[" + text + "]";
}

}  // namespace synod::compose
