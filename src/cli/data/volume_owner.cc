#include "cli/data/volume_owner.h"

#include "platform/access/limits.h"

namespace synod::cli {
namespace {

access::Walls task_limits_of(const json::Value& access_control, const std::string& app) {
  access::LimitsBook book;
  for (const json::Value& one : access_control["limits"].items()) {
    access::Limits& limits = book.places[std::string(one["place"].as_string())];
    limits.run_as = one["run_as"].as_string();
    if (!one["root"].is_null()) {
      limits.root = one["root"].as_bool();
    }
  }
  return access::walls_of(book, app).value_or(access::Walls());
}

}  // namespace

Result<VolumeOwner> owner_of_restored(const json::Value& access_control, const std::string& app,
                                      const std::string& saved_app,
                                      const std::optional<StoredVolume>& current) {
  VolumeOwner owner;
  if (access_control["state"].as_string() == "on") {
    const access::Walls limits = task_limits_of(access_control, app);
    owner.name_space = access::top_of(app);
    owner.is_required = access::top_of(saved_app) != owner.name_space;
    owner.user = limits.root ? "" : limits.user;
  }
  if (current && !current->owner_namespace.empty() && owner.user.empty()) {
    owner.name_space = current->owner_namespace;  // root may use the volume of another namespace
  }
  // The app or its image chooses the user, and may use several. Root can read the data as it is.
  if (owner.user.empty() && current && (owner.is_required || !current->owner.starts_with("0:"))) {
    owner.user = current->owner;
    owner.keeps_other_users = true;
  }
  if (owner.is_required && owner.user.empty()) {
    return Error{ErrorCode::invalid_argument,
                 "the backup is of " + saved_app + " in another namespace, and the user of " + app +
                     " is not known. Nothing was changed; start the app once with an empty "
                     "volume, on an agent of this release"};
  }
  return owner;
}

}  // namespace synod::cli
