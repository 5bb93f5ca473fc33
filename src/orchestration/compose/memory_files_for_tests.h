// Files in memory. For tests and fuzzers.
#pragma once

#include <map>
#include <string>

#include "orchestration/compose/load.h"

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

}  // namespace synod::compose
