#include "orchestration/translate/uri.h"

namespace synod::translate {

std::string without_userinfo(const std::string& uri) {
  const std::size_t scheme = uri.find("://");
  if (scheme == std::string::npos) {
    return uri;
  }
  const std::size_t begin = scheme + 3;
  const std::size_t end = uri.find_first_of("/?#", begin);
  // The last one: a password that was not escaped may hold others.
  const std::size_t at = uri.substr(begin, end - begin).rfind('@');
  return at == std::string::npos ? uri : uri.substr(0, begin) + uri.substr(begin + at + 1);
}

}  // namespace synod::translate
