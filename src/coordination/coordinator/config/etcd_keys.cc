#include "coordination/coordinator/config/etcd_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "coordination/coordinator/config/keys.h"
#include "coordination/coordinator/config/workloads.h"
#include "coordination/coordinator/config/zoo_config.h"
#include "platform/base/text/strings.h"

namespace synod::coordinator {
namespace {

Status take_etcd_number(const Property& p, std::uint64_t low, std::uint64_t high,
                        std::uint64_t& out) {
  if (!parse_number(p.value, out) || out < low || out > high) {
    return unexpected(p, fmt::format("a number from {} to {}", low, high));
  }
  return {};
}

std::string* etcd_text_of(std::string_view name, EtcdKeys& keys) {
  return name == "address"         ? &keys.address
         : name == "name"          ? &keys.name
         : name == "certFile"      ? &keys.tls.certificate_path
         : name == "keyFile"       ? &keys.tls.key_path
         : name == "trustedCaFile" ? &keys.tls.authority_path
         : name == "localUsers"    ? &keys.local_users
                                   : nullptr;
}

constexpr const char* etcd_url_form = "http://HOST:PORT or https://HOST:PORT";

bool has_http_scheme(std::string_view url) {
  return url.starts_with("http://") || url.starts_with("https://");
}

Status take_advertise_urls(const Property& p, EtcdKeys& keys) {
  const std::vector<std::string> urls = text::to_strings(text::fields(p.value, ", "));
  if (urls.empty() || !has_http_scheme(urls.front())) {
    return unexpected(p, etcd_url_form);
  }
  keys.advertise_url = urls.front();
  keys.more_advertise_urls.assign(urls.begin() + 1, urls.end());
  return {};
}

Status take_etcd_listeners(const Property& p, bool serves_calls, EtcdKeys& keys) {
  std::erase_if(keys.more_listeners, [serves_calls](const EtcdListener& earlier) {
    return earlier.serves_calls == serves_calls;  // the last line of a key counts
  });
  for (const std::string_view url : text::fields(p.value, ", ")) {
    const std::string_view rest = has_http_scheme(url) ? url.substr(url.find("//") + 2) : "";
    const Result<ports::HostPort> at = ports::parse_host_port(std::string(rest), 0);
    if (!at || at->port == 0) {
      return unexpected(p, etcd_url_form);
    }
    keys.more_listeners.push_back({*at, url.starts_with("https"), serves_calls});
  }
  return {};
}

Status take_etcd_tls_versions(const Property& p, ports::Tls& tls) {
  const std::vector<std::string_view> versions = text::fields(p.value, ", ");
  tls.version_1_2 = std::ranges::contains(versions, "TLSv1.2");
  tls.version_1_3 = std::ranges::contains(versions, "TLSv1.3");
  const int known = int{tls.version_1_2} + int{tls.version_1_3};
  return known != 0 && known == std::ssize(versions)
             ? Status()
             : Status(unexpected(p, "TLSv1.2, TLSv1.3 or both"));
}

// nullopt: another key.
std::optional<Status> set_etcd_network_key(const Property& p, std::string_view name,
                                           EtcdKeys& keys) {
  if (name == "advertiseUrl") {
    return take_advertise_urls(p, keys);
  }
  if (name == "listenUrls" || name == "metricsUrls") {
    return take_etcd_listeners(p, name == "listenUrls", keys);
  }
  if (name == "tlsVersions") {
    return take_etcd_tls_versions(p, keys.tls);
  }
  if (name == "cipherSuites") {
    keys.tls.ciphers = text::to_strings(text::fields(p.value, ", "));
    return Status();
  }
  if (name == "peerListenAddress") {
    keys.peer_listen = ports::parse_host_port(p.value, 0).value_or(ports::HostPort{});
    return keys.peer_listen->port != 0 ? Status() : Status(unexpected(p, "HOST:PORT"));
  }
  return std::nullopt;
}

Status check_etcd_listeners(ZooConfig& config) {
  const bool checks_clients = config.etcd.tls.require_peer_certificate;
  bool is_exposed = false;
  for (const EtcdListener& listener : config.etcd.listeners()) {
    if (listener.has_tls && !config.etcd.tls.enabled()) {
      return Error{ErrorCode::invalid_argument, "synod.etcd.certFile is missing: https needs it"};
    }
    if (!listener.serves_calls || (listener.has_tls && checks_clients)) {
      continue;
    }
    is_exposed = is_exposed || !listener.is_local();
    if (checks_clients) {
      config.warn(
          fmt::format("clients of http://{} need no certificate", ports::to_string(listener.at)));
    }
  }
  if (is_exposed) {
    config.warn(
        "etcd's API is reachable from other machines without a client certificate: set "
        "synod.etcd.trustedCaFile, or enable etcd's authentication");
  }
  return {};
}

Status set_etcd_key(const Property& p, std::string_view name, EtcdKeys& keys) {
  if (std::string* text = etcd_text_of(name, keys)) {
    *text = p.value;
    return text->empty() ? Status(mistake(p, "the value is empty")) : Status();
  }
  if (const std::optional<Status> taken = set_etcd_network_key(p, name, keys)) {
    return *taken;
  }
  if (name == "port") {
    std::uint64_t port = 0;
    SYNOD_TRY(take_etcd_number(p, 1, 65535, port));
    keys.port = static_cast<std::uint16_t>(port);
    return {};
  }
  if (name == "quota") {
    SYNOD_TRY_ASSIGN(keys.quota_bytes, size_of(p));
    return {};
  }
  if (name == "maxRequestBytes") {
    return take_etcd_number(p, 1024, 10 << 20, keys.request_bytes_max);
  }
  if (name == "maxTxnOps") {
    return take_etcd_number(p, 1, 10'000, keys.txn_ops_max);
  }
  if (name == "historySeconds") {
    return take_etcd_number(p, 0, std::uint64_t{366} * 24 * 3600, keys.history_seconds);
  }
  if (name == "historyRevisions") {
    return take_etcd_number(p, 0, INT64_MAX, keys.history_revisions);
  }
  if (name == "tokenSeconds") {
    return take_etcd_number(p, 1, std::uint64_t{100} * 366 * 24 * 3600, keys.token_seconds);
  }
  if (name == "progressIntervalMs") {
    return take_etcd_number(p, 100, std::uint64_t{24} * 3600 * 1000, keys.progress_interval_ms);
  }
  const std::optional<std::string> meant = key_meant(p.key);
  return mistake(p, "not supported" + (meant.has_value() ? " (" + *meant + "?)" : ""));
}

}  // namespace

std::vector<EtcdListener> EtcdKeys::listeners() const {
  if (!port.has_value()) {
    return {};
  }
  std::vector<EtcdListener> all{{{address, *port}, tls.enabled(), true}};
  all.append_range(more_listeners);
  return all;
}

Result<bool> take_etcd_key(const Property& p, ZooConfig& config) {
  constexpr std::string_view prefix = "synod.etcd.";
  if (!p.key.starts_with(prefix)) {
    return false;
  }
  if (!std::exchange(config.etcd.named, true)) {
    config.etcd.local_users.clear();  // its default depends on other keys
  }
  SYNOD_TRY(set_etcd_key(p, std::string_view(p.key).substr(prefix.size()), config.etcd));
  return true;
}

Status check_etcd(ZooConfig& config) {
  EtcdKeys& keys = config.etcd;
  if (keys.local_users.empty()) {  // where tasks run, they are among the machine's users
    keys.local_users = admits_workloads(config.auth) ? "owner" : "everyone";
  }
  if (!keys.port.has_value()) {
    if (keys.named) {
      config.warn("synod.etcd.* has no effect without synod.etcd.port");
    }
    return {};
  }
  if (keys.tls.certificate_path.empty() &&
      !(keys.tls.key_path.empty() && keys.tls.authority_path.empty())) {
    return Error{ErrorCode::invalid_argument,
                 "synod.etcd.certFile is missing: keyFile and trustedCaFile need TLS"};
  }
  keys.tls.require_peer_certificate = !keys.tls.authority_path.empty();
  keys.changes_members = !keys.name.empty() && config.reconfig_enabled && !config.standalone() &&
                         !config.client_port.has_value() && !config.secure_client_port.has_value();
  keys.peers_have_tls = config.peers_speak_tls;
  keys.tls.protocols = {"h2", "http/1.1"};
  SYNOD_TRY(check_etcd_listeners(config));
  if (keys.advertise_url.empty()) {
    const ServerLine* self = config.find_server(config.my_id.value_or(NodeId(1)));
    const bool is_any = keys.address == "0.0.0.0" || keys.address == "::";
    if (is_any && (self == nullptr || self->peer.host == "0.0.0.0")) {
      return Error{
          ErrorCode::invalid_argument,
          "synod.etcd.advertiseUrl is missing: the URL at which clients reach this server"};
    }
    keys.advertise_url =
        (keys.tls.enabled() ? "https://" : "http://") +
        ports::to_string(ports::HostPort{is_any ? self->peer.host : keys.address, *keys.port});
  }
  return {};
}

}  // namespace synod::coordinator
