#include "server/node/certified_names.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

#include "orchestration/controllers/nodes/join_token.h"
#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

constexpr std::size_t node_names_max = 8;
constexpr std::size_t cluster_names_max = 32;
constexpr std::size_t dns_label_size_max = 63;
constexpr std::size_t host_name_size_max = 240;  // leaves room for .agent.synod

// As it is read back from a certificate; empty if the text is no IP address.
std::string canonical_address(const std::string& text) {
  const int family = !text.contains(':') ? AF_INET : AF_INET6;
  in6_addr bytes{};
  std::array<char, INET6_ADDRSTRLEN> address{};
  if (::inet_pton(family, text.c_str(), &bytes) == 1) {
    ::inet_ntop(family, &bytes, address.data(), address.size());
  }
  return address.data();
}

bool is_dns_label(std::string_view label) {
  return !label.empty() && label.size() <= dns_label_size_max && label.front() != '-' &&
         label.back() != '-' &&
         label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

bool is_certifiable(const std::string& name) {
  const auto labels = text::split(name, '.');
  const std::string_view last = labels.back();
  const bool is_reserved = labels.front() == "localhost" || last == "localhost" ||
                           name.ends_with(".synod") || name.ends_with(".mesos");
  return name.size() <= host_name_size_max && std::ranges::all_of(labels, is_dns_label) &&
         last.find_first_not_of("0123456789") != std::string_view::npos && !is_reserved;
}

std::string canonical_name(const std::string& name) {
  const std::string address = canonical_address(name);
  return address.empty() ? text::to_lower(name) : address;
}

}  // namespace

std::vector<std::string> CertifiedNames::of_node(const std::string& address) const {
  std::vector<std::string> names;
  for (const auto& [name, owner] : owners) {
    if (owner == address) {
      names.push_back(name);
    }
  }
  return names;
}

bool CertifiedNames::claim(const std::string& address, const std::vector<std::string>& wanted) {
  const std::size_t before = of_node(address).size();
  std::size_t count = before;
  for (const std::string& one : wanted) {
    const std::string name = text::to_lower(one);
    if (count < node_names_max && is_certifiable(name) && !cluster.contains(name) &&
        owners.try_emplace(name, address).second) {
      ++count;
    }
  }
  return count != before;
}

void CertifiedNames::transfer(const std::vector<std::string>& names, const std::string& from,
                              const std::string& to) {
  for (auto& [name, owner] : owners) {
    if (owner == from && std::ranges::contains(names, name)) {
      owner = to;
    }
  }
}

void CertifiedNames::release(const std::string& address) {
  std::erase_if(owners, [&address](const auto& one) { return one.second == address; });
}

Status CertifiedNames::add_to_cluster(const std::string& name) {
  const std::string canonical = canonical_name(name);
  if (canonical_address(name).empty() && !is_certifiable(canonical)) {
    return Error{ErrorCode::invalid_argument,
                 "a cluster name is an IP address or a DNS name, without a port or a wildcard, and "
                 "outside localhost, .synod and .mesos"};
  }
  if (const auto owner = owners.find(canonical); owner != owners.end()) {
    return Error{ErrorCode::busy, canonical + " is the name of the node at " + owner->second};
  }
  if (cluster.size() >= cluster_names_max && !cluster.contains(canonical)) {
    return Error{ErrorCode::busy, "the cluster has 32 names already: remove some"};
  }
  cluster.insert(canonical);
  return {};
}

Status CertifiedNames::remove_from_cluster(const std::string& name) {
  return cluster.erase(canonical_name(name)) != 0
             ? Status()
             : Error{ErrorCode::busy, "the cluster has no such name; see synod tls ls"};
}

std::vector<std::string> CertifiedNames::hosts(const std::string& common_name,
                                               const std::string& address) const {
  std::vector<std::string> all = {address};
  for (const std::string& name : of_node(address)) {
    all.insert(all.end(), {name, name + ".agent.synod"});
  }
  if (!address.contains(':')) {  // the target of SRV records
    all.push_back(address);
    std::ranges::replace(all.back(), '.', '-');
    all.back() += ".ip.synod";
  }
  if (common_name == nodes::node_certificate_name(true, address)) {
    all.insert(all.end(), {control_plane_name, "leader.services.synod", "coordinators.synod"});
    all.append_range(cluster);
  }
  return all;
}

std::string address_in_common_name(const std::string& name) {
  const std::string address = canonical_address(name.substr(name.find('-') + 1));
  const bool fits = name == nodes::node_certificate_name(true, address) ||
                    name == nodes::node_certificate_name(false, address);
  return fits ? address : "";
}

}  // namespace synod::cli
