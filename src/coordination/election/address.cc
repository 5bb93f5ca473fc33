#include "coordination/election/address.h"

#include "platform/json/value.h"

namespace synod::election {

std::optional<ports::HostPort> candidate_address(ByteView data) {
  const auto info = json::parse(data);
  if (!info) {
    return std::nullopt;
  }
  const json::Value& address = (*info)["address"];
  const std::int64_t port = (address["port"].is_null() ? *info : address)["port"].as_int();
  if (port <= 0 || port > UINT16_MAX) {
    return std::nullopt;
  }
  for (const json::Value* host : {&address["ip"], &address["hostname"], &(*info)["hostname"]}) {
    if (!host->as_string().empty()) {
      return ports::HostPort{std::string(host->as_string()), static_cast<std::uint16_t>(port)};
    }
  }
  return std::nullopt;
}

}  // namespace synod::election
