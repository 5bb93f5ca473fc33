#include "server/node/host_names.h"

#include <netdb.h>

#include <array>

#include "platform/base/text/strings.h"

namespace synod::cli {

std::vector<std::string> own_host_names(const ports::Host& host, const std::string& address) {
  const std::string name = text::to_lower(host.name());
  std::vector<std::string> names = {name, name.substr(0, name.find('.'))};
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  addrinfo* parsed = nullptr;
  if (::getaddrinfo(address.c_str(), nullptr, &hints, &parsed) == 0) {
    std::array<char, NI_MAXHOST> found{};
    if (::getnameinfo(parsed->ai_addr, parsed->ai_addrlen, found.data(), found.size(), nullptr, 0,
                      NI_NAMEREQD) == 0) {
      names.push_back(text::to_lower(found.data()));
    }
    ::freeaddrinfo(parsed);
  }
  return names;
}

}  // namespace synod::cli
