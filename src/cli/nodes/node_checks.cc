#include "cli/nodes/node_checks.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "network/names/core/ip_range.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/installed.h"
#include "server/config/networks_in_use.h"
#include "server/processes/join_start.h"

namespace synod::cli {

Status check_not_joined(ports::Disk& disk, const NodePaths& paths) {
  if (const std::string tls = own_tls(disk);
      paths.has_units() && !tls.empty() && absolute_path(tls) != paths.certificate) {
    return Error{ErrorCode::already_exists, "SYNOD_TLS names " + tls +
                                                ", but this node gets its certificate from the "
                                                "cluster: unset it, also in /etc/synod/synod.conf"};
  }
  // An attempt that was interrupted has left its certificate.
  const std::string settings =
      paths.has_units() ? joined_settings_path : cluster_file_path(paths.directory);
  if (disk.exists(settings).value_or(false) &&
      !read_content(settings).value_or("").contains(paths.certificate)) {
    return Error{ErrorCode::already_exists,
                 "this machine belongs to a cluster without join tokens, or of `synod up` (" +
                     settings +
                     "). Convert it with `synod cluster secure` of release 0.8.0, run `synod "
                     "leave` first, or name another --dir"};
  }
  return {};
}

Status check_own_address(Session& session, const std::string& host) {
  const auto own = session.machine().network().local_addresses();
  // All of 127.0.0.0/8 is this machine's, listed or not.
  if (ports::is_loopback({host, 0}) || std::ranges::contains(own, host, &ports::Address::host)) {
    return {};
  }
  return Error{ErrorCode::invalid_argument,
               host + " is not an address of this machine that others can reach"};
}

namespace {

constexpr char finds_wireguard[] = R"sh(exec >/dev/null 2>&1
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
command -v ip && command -v wg &&
  { command -v wireguard-go || unshare --net ip link add trial type wireguard; })sh";

// Something in the range that this machine talks to; "": nothing is known.
std::string use_within(const std::string& range) {
  const auto parsed = names::core::parse_ip_range(range);
  for (const NetworkInUse& used : networks_in_use()) {
    if (parsed && parsed->overlaps(used.range)) {
      return used.description;
    }
  }
  return "";
}

Status check_overlay_range(Session& session, const std::string& range, const std::string& host) {
  using names::core::IpRange;
  if (range.empty()) {
    return {};
  }
  const auto fault = [&range](const std::string& why) {
    return Error{ErrorCode::invalid_argument, "the overlay network " + range + " " + why};
  };
  const auto parsed = names::core::parse_ip_range(range);
  if (!parsed || parsed->prefix < 8 || parsed->prefix > 20) {
    return fault("must be a /8 to /20 network, such as 10.128.0.0/9");
  }
  if (::geteuid() != 0 || !names::core::parse_ipv4(host)) {
    return fault("needs root and an IPv4 address on each node");
  }
  if (parsed->overlaps(*names::core::parse_ip_range("10.87.0.0/16"))) {
    return fault("overlaps 10.87.0.0/16, the containers' local network");
  }
  for (const ports::Address& own : session.machine().network().local_addresses()) {
    // The overlay's own device has the first address of a /24.
    const auto address = names::core::parse_ipv4(own.host);
    if (address && *address % 256 != 0 && parsed->overlaps(IpRange{*address, 32})) {
      return fault("contains " + own.host + ", an address of this machine");
    }
  }
  return {};
}

}  // namespace

std::string own_overlay(ports::Disk& disk, const NodePaths& paths) {
  if (paths.has_units()) {
    return setting_in(read_content(joined_settings_path).value_or(""), "MESOS_CONTAINER_OVERLAY");
  }
  constexpr std::string_view flag = "--container_overlay=";
  const ClusterFile file = read_cluster_file(disk, paths.directory).value_or({});
  for (const ClusterProcess& process : file.processes) {
    for (const std::string& word : process.command) {
      if (word.starts_with(flag)) {
        return word.substr(flag.size());
      }
    }
  }
  return "";
}

Status check_overlay(Session& session, const std::string& range, const std::string& host) {
  SYNOD_TRY(check_overlay_range(session, range, host));
  if (!range.empty() && !run_program(session, {"/bin/sh", "-c", finds_wireguard})) {
    return Error{ErrorCode::unsupported,
                 "nodes encrypt their traffic with WireGuard: install the packages iproute2, "
                 "wireguard-tools and, unless the kernel has the module, wireguard-go"};
  }
  if (const std::string used = use_within(range); !used.empty()) {
    stdio::println(
        stderr,
        "warning: the overlay network {} overlaps {}. Each node takes a /24 of it, which "
        "other hosts must not use",
        range, used);
  }
  return {};
}

std::string usual_overlay(Session& session, const std::string& host) {
  // Where the machines are in 10.0.0.0/8, the rest of it is probably routed too.
  std::vector<std::string> ranges{"10.128.0.0/9", "100.64.0.0/10", "198.18.0.0/15"};
  if (host.starts_with("10.")) {
    std::swap(ranges[0], ranges[1]);
  }
  std::erase_if(ranges, [&](const std::string& range) {
    return ports::is_loopback({host, 0}) || !check_overlay_range(session, range, host);
  });
  const auto unused = std::ranges::find(ranges, "", use_within);
  return unused != ranges.end() ? *unused : ranges.empty() ? "" : ranges.front();
}

}  // namespace synod::cli
