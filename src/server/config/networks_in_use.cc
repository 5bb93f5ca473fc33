#include "server/config/networks_in_use.h"

#include <arpa/inet.h>

#include <bit>
#include <charconv>

#include "platform/base/text/strings.h"
#include "server/config/content.h"

namespace synod::cli {
namespace {

// /proc/net prints the bytes of an address as a native number.
std::uint32_t proc_net_address(std::string_view hex) {
  std::uint32_t number = 0;
  std::from_chars(hex.data(), hex.data() + hex.size(), number, 16);
  return ntohl(number);
}

template <typename Visit>
void for_each_row(const char* path, std::size_t columns, const Visit& visit) {
  const std::string content = read_content(path).value_or("");
  for (const std::string_view line : text::split(content, '\n')) {
    if (const auto row = text::fields(line, " \t"); row.size() >= columns) {
      visit(row);
    }
  }
}

void add_used_host(std::vector<NetworkInUse>& all, const char* kind, std::uint32_t address) {
  if (address != 0) {
    all.push_back({{address, 32}, kind + names::core::ipv4_text(address)});
  }
}

}  // namespace

std::vector<NetworkInUse> configured_networks() {
  std::vector<NetworkInUse> all;
  for_each_row("/proc/net/route", 8, [&](const auto& row) {
    if (row[0] == "*" || row[0].starts_with("synod")) {
      return;
    }
    add_used_host(all, "the gateway ", proc_net_address(row[2]));
    // VPNs split the default route into halves.
    if (const int prefix = std::popcount(proc_net_address(row[7])); prefix >= 8) {
      const names::core::IpRange range{proc_net_address(row[1]), prefix};
      all.push_back({range, "the route to " + to_string(range)});
    }
  });
  for (const char* path : {"/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"}) {
    for_each_row(path, 2, [&](const auto& row) {
      if (row[0] == "nameserver") {
        add_used_host(all, "the name server ", names::core::parse_ipv4(row[1]).value_or(0));
      }
    });
  }
  return all;
}

std::vector<NetworkInUse> networks_in_use() {
  // 10.87.0.1: health checks of our own containers come from there.
  constexpr std::string_view container_bridge = "0100570A:";
  std::vector<NetworkInUse> all = configured_networks();
  for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    for_each_row(path, 3, [&](const auto& row) {
      constexpr std::string_view mapped = "0000000000000000FFFF0000";
      std::string_view peer = row[2].substr(0, row[2].find(':'));
      peer.remove_prefix(peer.starts_with(mapped) ? mapped.size() : 0);
      if (peer.size() == 8 && !row[1].starts_with(container_bridge)) {
        add_used_host(all, "a connection with ", proc_net_address(peer));
      }
    });
  }
  return all;
}

}  // namespace synod::cli
