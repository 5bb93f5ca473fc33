#include "orchestration/services/known_secrets.h"

#include <algorithm>

#include "orchestration/services/spec/app_secrets.h"
#include "platform/access/secrets.h"

namespace synod::services {

std::string why_no_secrets(const access::Book* book, const core::App& app,
                           const std::string& place) {
  if (app.secrets.empty()) {
    return "";
  }
  if (book == nullptr) {
    return "this app scheduler has just started and has not loaded the secrets yet";
  }
  const AppSecrets secrets = secrets_of(app);
  for (const auto& [name, source] : secrets.sources) {
    const bool is_variable =
        std::any_of(secrets.variables.begin(), secrets.variables.end(),
                    [&own = name](const auto& variable) { return variable.second == own; });
    if (const auto why = access::why_no_secret(*book, place, source, is_variable)) {
      return *why;
    }
  }
  return "";
}

}  // namespace synod::services
