#include "orchestration/containerizer/shell_word.h"

namespace synod::containerizer {

std::string quoted(const std::string& text) {
  std::string word = "'";
  for (const char c : text) {
    word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  }
  return word + "'";
}

}  // namespace synod::containerizer
