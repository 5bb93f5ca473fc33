// A project in /p, from the text of its compose.yaml. For tests and fuzzers.
#pragma once

#include <map>
#include <string>

#include "orchestration/compose/translate.h"

namespace synod::compose {

class MemoryFiles final : public Files {
 public:
  std::map<std::string, std::string> contents;  // by path

  Result<std::string> read(const std::string& path) const override {
    const auto it = contents.find(path);
    return it == contents.end() ? Result<std::string>(Error{ErrorCode::not_found, "no such file"})
                                : it->second;
  }
  bool exists(const std::string& path) const override {
    return contents.contains(path) || is_directory(path);
  }
  bool is_directory(const std::string& path) const override {
    const auto below = contents.lower_bound(path + "/");
    return below != contents.end() && below->first.starts_with(path + "/");
  }
};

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
