#include "network/names/registration_acl.h"

#include <algorithm>

#include "network/names/registrations.h"

namespace synod::names {
namespace {

// No password has this digest. It only tells the app's znodes from others that the scheduler's
// login may change, which a label must not reach.
zkwire::Id owner_mark(const std::string& app) { return {"digest", "/" + app + ":registered"}; }

}  // namespace

zkwire::AclList protected_acl(const std::string& app, bool names_namespace) {
  zkwire::AclList acl{{zkwire::perm::read, {"world", "anyone"}},
                      {zkwire::perm::read, owner_mark(app)},
                      {zkwire::perm::all, {"auth", ""}}};
  if (names_namespace) {
    acl.push_back(
        {zkwire::perm::all & ~zkwire::perm::admin, {"synod", "/" + app.substr(0, app.find('/'))}});
  }
  return acl;
}

bool is_protected_for(const zkwire::AclList& acl, const std::string& app) {
  return std::ranges::contains(acl, owner_mark(app), &zkwire::Acl::id);
}

bool everybody_may(const zkwire::AclList& acl, std::int32_t permission) {
  return std::ranges::any_of(acl, [permission](const zkwire::Acl& one) {
    return one.id.scheme == "world" && (one.perms & permission) != 0;
  });
}

bool is_foreign(const Teams& teams, const std::string& app, const std::string& path) {
  const std::string top = path.substr(1, path.find('/', 1) - 1);
  return teams.contains(top) && top != app.substr(0, app.find('/')) && "/" + top != usual_root;
}

bool names_as_writer(const zkwire::AclList& acl, const std::string& app) {
  return std::ranges::any_of(acl, [&app](const zkwire::Acl& one) {
    return one.id.scheme == "synod" && (one.perms & zkwire::perm::create) != 0 &&
           ("/" + app + "/").starts_with(one.id.id + "/");
  });
}

}  // namespace synod::names
