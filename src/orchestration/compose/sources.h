// The files of a project, read as text in any encoding that editors save.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orchestration/compose/interpolate.h"
#include "orchestration/compose/load.h"

namespace synod::compose {

class Sources {
 public:
  Sources(const Files& files, std::string working_directory)
      : files_(files), working_directory_(std::move(working_directory)) {}

  const Files& files() const { return files_; }
  Interpolator& interpolator() { return interpolator_; }
  // As messages name the file.
  std::string shown(const std::string& path) const;

  // At least one.
  Result<std::vector<Node>> documents(const std::string& path);
  // Stops once there are more than `most`.
  Result<Variables> variables(const std::string& path, const Lookup& lookup,
                              std::size_t most = SIZE_MAX, bool is_raw = false);

 private:
  Result<std::string> text_of(const std::string& path);

  const Files& files_;
  std::string working_directory_;
  Interpolator interpolator_;
  std::size_t bytes_read_ = 0;
};

}  // namespace synod::compose
