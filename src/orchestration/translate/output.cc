#include "orchestration/translate/output.h"

#include <charconv>
#include <cmath>
#include <cstdlib>

#include "platform/base/input_limits.h"

namespace synod::translate {

Result<std::uint64_t> size_from_text(const std::string& text) {
  constexpr double size_max = 1e18;
  char* rest = nullptr;
  const double number = std::strtod(text.c_str(), &rest);
  const std::string unit = rest;
  double factor = 1;
  for (const char* known : {"B", "KB", "MB", "GB", "TB"}) {
    if (unit == known && number >= 0 && number * factor < size_max && rest != text.c_str()) {
      return static_cast<std::uint64_t>(number * factor);
    }
    factor *= 1024;
  }
  return Error{ErrorCode::invalid_argument, "\"" + text + "\" is not a size such as 10MB"};
}

Result<KeptOutput> kept_output_from(const std::string& text) {
  constexpr std::uint64_t size_least = 1024;
  KeptOutput kept;
  if (text == output_as_usual) {
    return kept;
  }
  if (text == "off") {
    return KeptOutput{0, 1};
  }
  std::string size = text;
  if (const std::size_t times = text.find('x'); times != std::string::npos) {
    const char* end = text.data() + times;
    const auto [rest, error] = std::from_chars(text.data(), end, kept.files);
    if (error != std::errc() || rest != end || kept.files == 0) {
      return Error{ErrorCode::invalid_argument, "\"" + text + "\": of 1 to 1000 files"};
    }
    if (kept.files > limits::output_files.value) {
      return Error{ErrorCode::invalid_argument, limits::past(limits::output_files)};
    }
    size = text.substr(times + 1);
  }
  SYNOD_TRY_ASSIGN(kept.file_size_max, size_from_text(size));
  if (kept.file_size_max < size_least) {
    return Error{ErrorCode::invalid_argument, "\"" + text + "\": files of 1KB at least, or off"};
  }
  return kept;
}

}  // namespace synod::translate
