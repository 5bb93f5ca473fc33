#include "server/session/in_task.h"

#include <unistd.h>

#include <cstdlib>

#include "platform/access/identity.h"
#include "platform/http/client.h"
#include "server/config/secret_file.h"

namespace synod::cli {

std::optional<InTask> around_task() {
  const char* identity = std::getenv(access::identity_variable);
  const std::string file = identity == nullptr ? "" : identity;
  if (!file.starts_with('/')) {
    return std::nullopt;
  }
  const std::string folder = file.substr(0, file.rfind('/'));
  const auto url = http::parse_url(read_secret(folder + "/master"));
  if (!url) {
    return std::nullopt;
  }
  const std::string authority = folder + "/authority.pem";
  return InTask{ports::to_string(url->endpoint),
                ::access(authority.c_str(), R_OK) == 0 ? authority : ""};
}

}  // namespace synod::cli
