#include "network/ingress/certificate_cache.h"

#include "network/names/core/exposure.h"
#include "network/routing/issuer.h"
#include "platform/json/value.h"
#include "platform/ports/submit.h"

namespace synod::ingress {
namespace {

// Standbys and elections make fewer fail in a row.
constexpr std::size_t quiet_failures = 25;
constexpr std::size_t keys_response_size_max = 64 << 20;

Status write_certificates(ports::Disk& disk, const std::string& path,
                          const std::map<std::string, std::string>& by_host) {
  SYNOD_TRY(disk.make_own_directory(path, ports::Disk::Passage::closed));
  for (const auto& [host, pem] : by_host) {
    std::string file = path;
    file.append("/").append(host);
    if (ports::read_file(disk, file, pem.size()).value_or("") != pem) {
      // Under a name that no host has.
      SYNOD_TRY(ports::write_file_atomically(disk, path + "/.next", pem));
      SYNOD_TRY(disk.rename(path + "/.next", file));
    }
  }
  SYNOD_TRY_ASSIGN(std::vector<std::string> names, disk.list(path));
  for (std::string& name : names) {
    SYNOD_TRY(by_host.contains(name) ? Status() : disk.remove(name.insert(0, path + "/")));
  }
  return disk.sync_directory(path);
}

}  // namespace

CertificateCache::CertificateCache(const names::NodePorts& ports, const ports::Tls& tls,
                                   names::Directory& directory, std::string path, OnHosts on_hosts)
    : ports_(ports),
      client_(ports.lane, ports.network, {.tls = tls}),
      directory_(directory),
      path_(std::move(path)),
      on_hosts_(std::move(on_hosts)) {
  directory_.add(*this);
  ports::submit(
      ports_.lane, ports_.files_lane,
      [&disk = ports_.disk, at = path_] { return disk.list(at).value_or({}); },
      scope_.wrap([this](const std::vector<std::string>& files) {
        if (!files.empty()) {
          on_hosts_({files.begin(), files.end()});
        } else if (!version_) {
          version_ = "";
        }
      }));
}

void CertificateCache::follow(std::vector<ports::HostPort> schedulers) {
  schedulers_ = std::move(schedulers);
  refresh();
}

void CertificateCache::refresh() {
  const std::string version = routing::certificate_news_in(directory_.table()).version;
  if (is_busy_ || schedulers_.empty() || !directory_.is_known() || version_ == version) {
    return;
  }
  is_busy_ = true;
  json::Value have = json::Value::array();
  for (const auto& [id, pem] : pem_) {
    have.push(id);
  }
  http::Request request;
  request.method = "POST";
  request.target = "/synod/v1/certificate-keys";
  request.headers.set("Content-Type", "application/json");
  request.headers.set(routing::key_request_header, "1");
  request.body = json::to_string(json::Value::object({{"have", std::move(have)}}));
  call_ = client_.request(
      schedulers_[next_ % schedulers_.size()], std::move(request),
      {.connect_timeout = Duration::seconds(2), .body_size_bytes_max = keys_response_size_max},
      std::bind_front(&CertificateCache::take, this, version));
}

void CertificateCache::take(const std::string& version, const Result<http::Response>& response) {
  if (!response) {
    return retry(response.error().message);
  }
  const json::Value body =
      json::parse(response->body, {.size_bytes_max = keys_response_size_max}).value_or({});
  if (response->status != 200 || !body["hosts"].is_object()) {
    return retry(std::to_string(response->status) + " " + response->body.substr(0, 200));
  }
  for (const auto& [id, pem] : body["pem"].members()) {
    pem_[id] = pem.as_string();
  }
  std::map<std::string, std::string> used;
  std::map<std::string, std::string> by_host;
  std::set<std::string> hosts;
  for (const auto& [host, id] : body["hosts"].members()) {
    const auto found = pem_.find(std::string(id.as_string()));
    if (found == pem_.end()) {
      is_busy_ = false;
      return body["pem"].members().empty() ? retry("the key of " + host + " is missing")
                                           : refresh();
    }
    if (names::core::is_route_host(host)) {
      used.insert(*found);
      by_host[host] = found->second;
      hosts.insert(host);
    }
  }
  pem_ = std::move(used);
  ports::submit(
      ports_.lane, ports_.files_lane,
      [&disk = ports_.disk, at = path_, all = std::move(by_host)] {
        return write_certificates(disk, at, all);
      },
      scope_.wrap([this, version, hosts](const Status& written) {
        if (!written) {
          return retry(written.error().message);
        }
        version_ = version;
        failures_ = 0;
        is_busy_ = false;
        on_hosts_(hosts);
        refresh();
      }));
}

void CertificateCache::retry(const std::string& why) {
  is_busy_ = true;
  ++next_;
  ++failures_;
  if (failures_ >= quiet_failures && failures_ < quiet_failures + schedulers_.size()) {
    ports_.lane.log().warning("ingress", "the cluster's certificates are not current: {}", why);
  }
  ports_.lane.after(Duration::millis(failures_ < quiet_failures ? 200 : 2000), scope_.wrap([this] {
    is_busy_ = false;
    refresh();
  }));
}

}  // namespace synod::ingress
