#include "orchestration/services/spec/storage/claims.h"

#include <map>

#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/parameters.h"
#include "orchestration/services/core/eviction/at_most_once.h"
#include "orchestration/services/core/storage/bindings.h"
#include "platform/base/text/data_paths.h"
#include "platform/json/value.h"

namespace synod::services {
namespace {

// Like a host path, it is whatever the node has, and ties nothing.
bool is_disposable(const core::App& app, const std::string& volume) {
  const auto names = app.labels.find("storage.disposable");
  return names != app.labels.end() && ("," + names->second + ",").contains("," + volume + ",");
}

// One-off commands borrow those of their app. `replaceAfterSeconds` says that it has no state.
bool owns_host_paths(const core::App& app) {
  const auto shared = app.labels.find(text::shared_paths_label);
  return (shared == app.labels.end() || !text::may_leave_paths(shared->second)) &&
         !app.labels.contains(core::one_off_label) && !app.labels.contains(core::like_label) &&
         app.replaces_silent_after == Duration();
}

}  // namespace

std::vector<volumes::Claim> claims_of(const core::App& app) {
  using volumes::Kind;
  const std::string& text = app.container.empty() ? app.plain_container : app.container;
  if (text.empty()) {
    return {};
  }
  const bool is_service = app.labels.contains(core::project_label);
  const auto kind_of_path = [owns = owns_host_paths(app)](const std::string& path) {
    return owns && text::may_hold_data(path) ? Kind::directory : Kind::host_path;
  };
  std::vector<volumes::Claim> claims;
  std::map<std::pair<Kind, std::string>, std::size_t> positions;
  const auto add = [&](Kind kind, const std::string& name, bool writes, const std::string& target) {
    const auto [at, is_new] = positions.try_emplace({kind, name}, claims.size());
    if (is_new) {
      claims.push_back({kind, name, false});
    }
    claims[at->second].writes |= writes;
    claims[at->second].targets.push_back("/" + containerizer::path_below("/", target).value_or(""));
  };
  const json::Value described = json::parse(text).value_or({});
  for (const json::Value& volume : described["volumes"].items()) {
    if (const std::string path(volume["hostPath"].as_string()); path.starts_with('/')) {
      add(kind_of_path(path), path, volume["mode"].as_string() != "RO",
          std::string(volume["containerPath"].as_string()));
    }
  }
  containerizer::Container container;
  for (const json::Value& parameter : described["docker"]["parameters"].items()) {
    // As agents read them; one that they reject mounts nothing.
    static_cast<void>(containerizer::apply_parameter(std::string(parameter["key"].as_string()),
                                                     std::string(parameter["value"].as_string()),
                                                     container));
  }
  for (const containerizer::Mount& mount : container.mounts) {
    if (!mount.tree) {
      add(mount.is_named && !is_disposable(app, mount.source) ? Kind::named
                                                              : kind_of_path(mount.source),
          mount.source, !mount.read_only, mount.target);
    }
  }
  for (const containerizer::Mount& mount : container.anonymous_volumes) {
    if (is_service) {  // those of other apps end with their container
      add(Kind::anonymous, "", !mount.read_only, mount.target);
    }
  }
  for (const containerizer::Share& share : container.shares) {
    add(Kind::share, share.type == "cifs" ? "cifs" : "nfs", !share.read_only, share.target);
  }
  return claims;
}

std::string share_modules_of(const core::App& app) {
  std::string modules;
  for (const volumes::Claim& claim : app.claims) {
    if (claim.kind == volumes::Kind::share) {
      modules += (modules.empty() ? "" : ",") + claim.name;
    }
  }
  return modules;
}

}  // namespace synod::services
