// What is said between an agent and the registries it pulls from: the layers that are brought by
// parts where a connection breaks, and failures in the words of who asked for the image.
//
// Source  OCI distribution-spec 1.0; docs.docker.com/registry/spec/auth/token; curl(1), "exit
// codes";
//         what skopeo and umoci say.
// Purity  Texts.
#pragma once

#include <string>
#include <vector>

#include "orchestration/containerizer/images/reference.h"
#include "platform/base/instant.h"
#include "platform/base/result.h"

namespace synod::containerizer {

// Brings the layers that `download` does not have yet, each from where its last connection broke.
// Runs in the pull's directory, where `login/curl` may be (login_for). What it cannot do is
// skopeo's to do.
std::vector<std::string> layers_program(const ImageReference& image,
                                        const std::vector<std::string>& digests,
                                        Duration stall_timeout);

// Prints the digest that the name has now. It asks with HEAD, which rate limits do not count; where
// that cannot be done, it runs `print_manifest`.
std::vector<std::string> digest_program(const ImageReference& image,
                                        const std::vector<std::string>& print_manifest);

// Whether curl's exit code says that the same may go well a little later.
bool passes(int curl_code);

struct PullFailure {
  std::string why;
  bool passes = false;       // the same may go well a little later
  bool needs_login = false;  // other credentials may help
};

// `said`: the last words of skopeo or umoci.
PullFailure pull_failure(const std::string& said);

// Without what a URI may hold to open something: names, passwords, signatures.
std::string without_secrets(const std::string& text);

}  // namespace synod::containerizer
