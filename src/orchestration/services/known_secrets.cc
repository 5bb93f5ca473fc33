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
    return "this scheduler has just begun, and does not know yet which secrets there are";
  }
  const AppSecrets secrets = secrets_of(app);
  for (const auto& [name, source] : secrets.sources) {
    const bool is_variable =
        std::any_of(secrets.variables.begin(), secrets.variables.end(),
                    [&name = name](const auto& variable) { return variable.second == name; });
    if (const auto why = access::why_no_secret(*book, place, source, is_variable)) {
      return *why;
    }
  }
  return "";
}

}  // namespace synod::services
