#include "coordination/coordinator/config/etcd_keys.h"

#include <fmt/format.h>

#include "coordination/coordinator/config/keys.h"
#include "coordination/coordinator/config/zoo_config.h"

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
         : name == "advertiseUrl"  ? &keys.advertise_url
         : name == "certFile"      ? &keys.tls.certificate_path
         : name == "keyFile"       ? &keys.tls.key_path
         : name == "trustedCaFile" ? &keys.tls.authority_path
         : name == "localUsers"    ? &keys.local_users
                                   : nullptr;
}

Status set_etcd_key(const Property& p, std::string_view name, EtcdKeys& keys) {
  if (std::string* text = etcd_text_of(name, keys)) {
    *text = p.value;
    if (name == "advertiseUrl" && !text->starts_with("http://") && !text->starts_with("https://")) {
      return unexpected(p, "http://HOST:PORT or https://HOST:PORT");
    }
    return text->empty() ? Status(mistake(p, "the value is empty")) : Status();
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

Result<bool> take_etcd_key(const Property& p, ZooConfig& config) {
  constexpr std::string_view prefix = "synod.etcd.";
  if (!p.key.starts_with(prefix)) {
    return false;
  }
  config.etcd.named = true;
  SYNOD_TRY(set_etcd_key(p, std::string_view(p.key).substr(prefix.size()), config.etcd));
  return true;
}

Status check_etcd(ZooConfig& config) {
  EtcdKeys& keys = config.etcd;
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
  keys.tls.protocols = {"h2", "http/1.1"};
  const bool is_local = keys.address == "localhost" || ports::is_loopback({keys.address, 0});
  if (!is_local && !keys.tls.require_peer_certificate) {
    config.warn(
        "etcd's API is reachable from other machines without a client certificate: set "
        "synod.etcd.trustedCaFile, or enable etcd's authentication");
  }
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
