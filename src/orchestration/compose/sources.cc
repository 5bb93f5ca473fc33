#include "orchestration/compose/sources.h"

#include <algorithm>

#include "orchestration/compose/env_file.h"
#include "platform/base/input_limits.h"
#include "platform/base/saved_text.h"

namespace synod::compose {

std::string Sources::shown(const std::string& path) const {
  return path.starts_with(working_directory_ + "/") ? path.substr(working_directory_.size() + 1)
                                                    : path;
}

Result<std::string> Sources::text_of(const std::string& path) {
  const auto saved = files_.read(path);
  if (!saved) {
    return Error{ErrorCode::invalid_argument, shown(path) + ": " + saved.error().message};
  }
  // One file may be named many times.
  bytes_read_ += saved->size();
  if (bytes_read_ > 4 * limits::document_size.value) {
    return Error{ErrorCode::invalid_argument,
                 shown(path) + ": " + limits::past(limits::document_size)};
  }
  std::string content = to_utf8(*saved);
  if (!content.contains('\n')) {
    std::ranges::replace(content, '\r', '\n');
  }
  return content;
}

Result<std::vector<Node>> Sources::documents(const std::string& path) {
  SYNOD_TRY_ASSIGN(const std::string content, text_of(path));
  auto parsed = cli::parse_yaml_tree(content, shown(path));
  if (!parsed || parsed->empty()) {
    return Error{ErrorCode::invalid_argument,
                 shown(path) + ": " + (parsed ? "the file is empty" : parsed.error().message)};
  }
  return parsed;
}

Result<Variables> Sources::variables(const std::string& path, const Lookup& lookup,
                                     std::size_t most, bool is_raw) {
  SYNOD_TRY_ASSIGN(const std::string content, text_of(path));
  return is_raw ? parse_raw_env_file(content, lookup, most)
                : parse_env_file(content, shown(path), lookup, &interpolator_, most);
}

}  // namespace synod::compose
