// Docker's config.json, as people and frameworks have it, for the programs that pull images.
//
// Source  containers-auth.json(5); docker's config.json, its predecessor .dockercfg, and the
//         protocol of its credential helpers (github.com/docker/docker-credential-helpers).
#pragma once

#include <string>

#include "platform/base/result.h"

namespace synod::containerizer {

// What of such a file speaks for one registry.
struct Credentials {
  std::string file;    // for skopeo's --authfile
  std::string helper;  // the program that knows them, if one does, as Amazon's
  std::string server;  // what to ask it for
};

// malformed, invalid_argument: it is none of these files.
Result<Credentials> credentials_for(const std::string& text, const std::string& registry);

// Whether the file has anything for the registry.
bool speaks_for(const std::string& text, const std::string& registry);

// The file with what the program answered.
Result<std::string> with_answer(const Credentials& credentials, const std::string& answer);

// For curl's --config: name and password; empty: they are none, or only skopeo can use them.
std::string login_for(const std::string& file, const std::string& registry);

}  // namespace synod::containerizer
