#include "server/roles/root_ca.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/machine/crypto/certificate_facts.h"
#include "server/config/certificates.h"
#include "server/config/escaped_output.h"
#include "server/processes/set_aside.h"

namespace synod::cli {
namespace {

// Of every root that Synod creates; a rotation appends the time.
constexpr char own_root_prefix[] = "Synod authority";
constexpr std::int64_t same_run_ms = 2000;

std::string marker_path(const NodePaths& paths) { return paths.authority + "/used"; }

// Releases up to 0.7.0 left no marker. Unlike them, `synod tls init` creates node certificates
// together with the CA.
bool was_created_for_cluster(const Certificates& directory) {
  const auto first_in = [&directory](const std::string& name) {
    const auto all = machine::read_certificates(directory.path(name + ".pem")).value_or({});
    return all.empty() ? machine::CertificateFacts() : all.front();
  };
  const machine::CertificateFacts root = first_in("authority");
  return root.name.starts_with(own_root_prefix) &&
         std::ranges::none_of(directory.names(), [&](const std::string& name) {
           const machine::CertificateFacts one = first_in(name);
           return !one.hosts.empty() && one.issued.millis - root.issued.millis <= same_run_ms;
         });
}

}  // namespace

Result<machine::Identity> open_root_ca(const NodePaths& paths) {
  Certificates directory(paths.authority, root_ca_days);
  SYNOD_TRY(directory.open(true));
  return directory.authority();
}

Result<machine::Identity> root_ca_for_new_cluster(ports::Disk& disk, const NodePaths& paths) {
  const Certificates directory(paths.authority, root_ca_days);
  if (is_root_ca_marked(disk, paths) || was_created_for_cluster(directory)) {
    const auto aside = set_aside(disk, paths.authority);
    if (!aside) {
      return with_context("move the CA of an earlier cluster out of " + paths.authority,
                          aside.error());
    }
    stdio::println(stderr,
                   " warning: the CA of an earlier cluster or attempt is now in {}. This cluster "
                   "gets a new one, which its clients must trust",
                   *aside);
  } else if (disk.exists(directory.path("authority.pem")).value_or(false)) {
    stdio::println(stderr, " this cluster uses your CA in {}, and accepts all its certificates",
                   paths.authority);
  }
  return open_root_ca(paths);
}

void mark_root_ca_used(ports::Disk& disk, const NodePaths& paths) {
  const Status written = ports::write_file_atomically(
      disk, marker_path(paths), "A cluster has used this CA, so a new cluster gets another.\n");
  // An operator's CA may be mounted read-only.
  if (!written) {
    stdio::println(stderr, " warning: the CA cannot be marked as used: {}",
                   written.error().message);
  }
}

bool is_root_ca_marked(ports::Disk& disk, const NodePaths& paths) {
  return disk.exists(marker_path(paths)).value_or(false);
}

}  // namespace synod::cli
