#include "server/config/content.h"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

namespace synod::cli {

Result<std::string> read_content(const std::string& path, const limits::Limit& limit,
                                 std::size_t slack) {
  const bool is_input = path == "-";
  const std::string name = is_input ? "standard input" : path;
  errno = 0;
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> opened(
      is_input ? nullptr : std::fopen(path.c_str(), "rb"),
      [](std::FILE* file) { return file == nullptr ? 0 : std::fclose(file); });
  std::FILE* file = is_input ? stdin : opened.get();
  std::string content;
  char piece[4096];
  if (file != nullptr) {
    for (std::size_t size = 0; (size = std::fread(piece, 1, sizeof(piece), file)) > 0;) {
      content.append(piece, size);
      if (content.size() > limit.value + slack) {
        return Error{ErrorCode::too_large, name + " is too large: " + limits::past(limit)};
      }
    }
  }
  if (file != nullptr && std::ferror(file) == 0) {
    return content;
  }
  const int why = errno;
  return why == EISDIR ? Error{ErrorCode::invalid_argument, name + " is a directory, not a file"}
                       : Error{why == ENOENT ? ErrorCode::not_found : ErrorCode::io,
                               name + " cannot be read: " + std::strerror(why)};
}

}  // namespace synod::cli
