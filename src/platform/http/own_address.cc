#include "platform/http/own_address.h"

#include <algorithm>

namespace synod::http {

std::function<bool(const ports::Address&)> own_addresses_of(const ports::Network& network) {
  return [&network](const ports::Address& from) {
    const auto own = network.local_addresses();
    return ports::is_loopback(from) || std::ranges::contains(own, from.host, &ports::Address::host);
  };
}

}  // namespace synod::http
