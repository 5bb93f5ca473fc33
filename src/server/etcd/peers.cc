#include "server/etcd/peers.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "coordination/coordinator/config/zoo_config.h"
#include "platform/base/text/strings.h"
#include "server/config/zoo_config_file.h"
#include "server/etcd/translation.h"

namespace synod::cli {
namespace {

// By name. `etcdctl member add` prints an empty one for each member that has not started yet.
using PeerUrls = std::multimap<std::string, http::Url>;

PeerUrls initial_cluster(EtcdSettings& settings) {
  const std::string value = settings.text("initial-cluster");
  const std::string source = settings.source("initial-cluster");
  PeerUrls members;
  for (const std::string_view member : text::fields(value, ", ")) {
    const std::size_t sign = member.find('=');
    const http::Url url = http::parse_url(std::string(member.substr(sign + 1))).value_or({});
    const std::string name(member.substr(0, sign));
    if (!name.empty() && members.contains(name)) {
      settings.problems.push_back(source + ": a member has one URL");
    }
    members.emplace(name, url);
  }
  if (!members.empty() && !members.contains(settings.name())) {
    settings.problems.push_back(source + " does not list --name " + settings.name());
  }
  return members;
}

std::string peer_tls_keys(EtcdSettings& settings) {
  if (settings.text("peer-cert-file").empty()) {
    if (settings.is_on("peer-client-cert-auth")) {
      settings.problems.push_back(settings.source("peer-client-cert-auth") +
                                  " requires --peer-cert-file");
    }
    return "";
  }
  const bool skips_hosts = settings.is_on("peer-skip-client-san-verification");
  return "sslQuorum=true\n" +
         zoo_line("ssl.quorum.keyStore.location", settings.text("peer-cert-file")) +
         zoo_line("synod.peerKeyFile", settings.text("peer-key-file")) +
         zoo_line("ssl.quorum.trustStore.location", settings.text("peer-trusted-ca-file")) +
         zoo_line("ssl.quorum.ciphersuites", etcd_cipher_suites(settings)) +
         zoo_line("ssl.quorum.enabledProtocols", etcd_tls_versions(settings)) +
         zoo_line("ssl.quorum.clientHostnameVerification", skips_hosts ? "false" : "");
}

std::optional<ports::HostPort> peer_listen_address(EtcdSettings& settings) {
  std::vector<http::Url> urls = settings.urls("listen-peer-urls");
  if (urls.empty()) {
    return std::nullopt;
  }
  std::ranges::stable_partition(urls, [](const http::Url& url) {
    return !coordinator::EtcdListener{url.endpoint}.is_local();
  });
  const std::string address = ports::to_string(urls.front().endpoint);
  if (urls.front().tls == settings.text("peer-cert-file").empty()) {
    settings.problems.push_back("--peer-cert-file and https in " +
                                settings.source("listen-peer-urls") + " require each other");
  }
  if (urls.size() > 1) {
    settings.warnings.push_back(settings.source("listen-peer-urls") + ": listening only on " +
                                address);
  }
  return urls.front().endpoint;
}

EtcdPeers numbered_peers(EtcdSettings& settings, const PeerUrls& cluster) {
  EtcdPeers peers;
  const std::string source = settings.source("initial-cluster");
  for (const auto& [name, url] : cluster) {
    if (url.endpoint.port == 0) {
      settings.problems.push_back(source + ": expected NAME=http://HOST:PORT for " + name);
    } else if (url.tls == settings.text("peer-cert-file").empty()) {
      settings.problems.push_back("--peer-cert-file and https in " + source +
                                  " require each other");
    }
    const NodeId id(static_cast<std::uint32_t>(peers.members.size() + 1));
    peers.members.push_back({.id = id, .peer = url.endpoint, .name = name});
    if (name != settings.name()) {
      continue;
    }
    peers.self = id;
    for (const http::Url& advertised : settings.urls("initial-advertise-peer-urls")) {
      if (advertised.endpoint != url.endpoint) {
        settings.warnings.push_back(settings.source("initial-advertise-peer-urls") +
                                    " differs from " + source + ", which takes precedence");
      }
    }
  }
  peers.tls_keys = peer_tls_keys(settings);
  peers.listen = peer_listen_address(settings);
  return peers;
}

// It needs its settings for peers only to grow, so they do not stop its start.
EtcdPeers single_peer(EtcdSettings settings, PeerUrls cluster) {
  settings.problems.clear();
  if (cluster.empty()) {
    const std::vector<http::Url> urls = settings.urls("initial-advertise-peer-urls");
    const bool has_tls = !settings.text("peer-cert-file").empty();
    cluster.emplace(settings.name(),
                    urls.empty() ? http::Url{has_tls, {"localhost", 2380}, "/"} : urls.front());
  }
  EtcdPeers peers = numbered_peers(settings, cluster);
  if (settings.problems.empty()) {
    if (const auto tls = etcd_peer_tls(peers); !tls) {
      settings.problems.push_back(tls.error().message);
    }
  }
  return settings.problems.empty() ? peers : EtcdPeers{.problems = settings.problems};
}

}  // namespace

EtcdPeers initial_etcd_peers(EtcdSettings& settings) {
  const PeerUrls cluster = initial_cluster(settings);
  return cluster.size() < 2 ? single_peer(settings, cluster) : numbered_peers(settings, cluster);
}

std::string etcd_peer_keys(const EtcdPeers& peers) {
  if (peers.members.empty()) {
    return "";
  }
  std::string text = fmt::format("reconfigEnabled=true\nstandaloneEnabled=false\nmyid={}\n",
                                 coordinator::number_of(peers.self));
  for (const coordinator::EtcdMember& member : peers.members) {
    // The second port is never used.
    text += fmt::format("server.{}={}:1{}\n", coordinator::number_of(member.id),
                        ports::to_string(member.peer), member.observes ? ":observer" : "");
  }
  const std::string listen = peers.listen ? ports::to_string(*peers.listen) : "";
  return text + peers.tls_keys + zoo_line("synod.etcd.peerListenAddress", listen);
}

Result<coordinator::peer::PeerTls> etcd_peer_tls(const EtcdPeers& peers) {
  SYNOD_TRY_ASSIGN(coordinator::ZooConfig config,
                   coordinator::parse_zoo_config("dataDir=.\n" + etcd_peer_keys(peers)));
  SYNOD_TRY(coordinator::check_tls(config));
  SYNOD_TRY(check_key_stores(config));
  return coordinator::peer_tls_of(config);
}

}  // namespace synod::cli
