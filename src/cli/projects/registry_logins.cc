#include "cli/projects/registry_logins.h"

#include <algorithm>

#include "cli/content/upload.h"
#include "cli/projects/survey.h"
#include "orchestration/agent/images/pull_files.h"
#include "orchestration/compose/service.h"
#include "orchestration/containerizer/images/credentials.h"
#include "orchestration/containerizer/images/reference.h"

namespace synod::cli {
namespace {

// A Docker config.json with this registry's login and no other; "" if the caller has none.
Result<std::string> own_login(Session& session, const std::string& registry) {
  std::string config =
      agent::usual_credentials(session.machine().disk(), own_environment(), registry);
  if (config.empty()) {
    return config;
  }
  SYNOD_TRY_ASSIGN(containerizer::Credentials found,
                   containerizer::credentials_for(config, registry));
  std::string answer;
  const auto take = [&answer](ByteView piece) {
    answer += piece;
    return Status();
  };
  if (!found.helper.empty() && read_program(session,
                                            {"sh", "-c", R"(printf %s "$1" | "$0" get)",
                                             "docker-credential-" + found.helper, found.server},
                                            take)) {
    SYNOD_TRY_ASSIGN(found.file, containerizer::with_answer(found, answer));
  }
  SYNOD_TRY_ASSIGN(const json::Value all, json::parse(found.file));
  const auto as_config = [](const json::Value& logins) {
    return json::to_string(json::Value::object({{"auths", logins}}));
  };
  json::Value own = json::Value::object();
  for (const auto& [name, login] : all["auths"].members()) {
    if (containerizer::speaks_for(as_config(json::Value::object().set(name, login)), registry)) {
      own.set(name, login);
    }
  }
  return own.members().empty() ? "" : as_config(own);
}

}  // namespace

Status find_registry_logins(Session& session, const OpenProject& open,
                            const json::Value::Array& apps, compose::Site* site) {
  std::map<std::string, std::string> configs;  // by registry
  for (const compose::Node& service : open.project.model["services"].children) {
    const std::string host =
        containerizer::parse_reference(service["image"].text).value_or({}).host;
    if (open.flags.sends_logins && !host.empty() && !configs.contains(host)) {
      SYNOD_TRY_ASSIGN(configs[host], own_login(session, host));
    }
    const compose::Login login{"registry-login-" + compose::id_of(host), configs[host]};
    const auto has_it = [&](const json::Value& app) {
      return is_of_project(app, open) &&
             app["container"]["docker"]["pullConfig"]["secret"].as_string() == login.secret;
    };
    if (!login.config.empty() || std::ranges::any_of(apps, has_it)) {
      site->logins[service.key] = login;
    }
  }
  return {};
}

}  // namespace synod::cli
