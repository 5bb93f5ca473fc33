// Which image is meant: a name in a registry, or a file of the agent's machine.
//
//   alpine                          docker.io/library/alpine:latest
//   host:5000/team/app:1.2          as it stands
//   app@sha256:...                  the digest decides; a tag beside it is dropped
//   /srv/app.tar, /srv/layout       what docker save or an OCI tool wrote
//   oci:/srv/layout:name            the same with its format said, as skopeo has it
//
// Source  github.com/distribution/reference, grammar in reference.go; Docker's default names.
#pragma once

#include <string>
#include <vector>

#include "platform/base/result.h"

namespace synod::containerizer {

struct ImageReference {
  std::string name;        // in full: two texts that mean the same have the same
  std::string host;        // of the registry; empty: a file
  std::string repository;  // without tag or digest, as skopeo takes it; empty: a file
  std::string file;        // whose change makes another image of it; empty: a registry's
  // What skopeo copies from; the first that succeeds.
  std::vector<std::string> sources;
  // A registry on this machine may speak plain HTTP, as Docker has it.
  bool plain_http = false;

  friend bool operator==(const ImageReference&, const ImageReference&) = default;
};

// invalid_argument with the reason. `default_registry` is for names without a host.
Result<ImageReference> parse_reference(const std::string& text,
                                       const std::string& default_registry = "docker.io");

}  // namespace synod::containerizer
