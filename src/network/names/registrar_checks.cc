// How the Registrar keeps what it has written from being changed: ACLs and watches.
#include <memory>
#include <utility>

#include "network/names/registrar.h"
#include "network/names/registration_acl.h"

namespace synod::names {
namespace {

// The election shares the session, and its requests wait behind these.
constexpr std::size_t checks_at_once = 100;
// Bounds the writes of a fight with another writer.
constexpr Duration repair_delay = Duration::millis(100);
constexpr Duration check_again_after = Duration::seconds(1);

}  // namespace

void Registrar::protect(bool is_on) {
  if (std::exchange(is_protecting_, is_on) != is_on) {
    are_acls_outdated_ = true;
    on_replaced();
  }
}

void Registrar::set_teams(const Teams& teams) {
  if (teams_ != teams) {
    teams_ = teams;
    are_acls_outdated_ = true;
    on_replaced();
  }
}

void Registrar::prepare_foreign(const std::string& app, const std::string& folder,
                                const std::string& above, const Prepared& done) {
  if (above == "/") {
    return done("it belongs to another namespace, and no ACL there names the app as a writer");
  }
  client_.get_acl(above, scope_.wrap([this, app, folder, above, done](const auto& answer) {
    if (!answer && answer.error().code != zkwire::Code::no_node) {
      return done(to_string(answer.error()));
    }
    answer.has_value() && names_as_writer(answer->first, app)
        ? prepare(app, folder, done)
        : prepare_foreign(app, folder, folder_of(above), done);
  }));
}

zkwire::AclList Registrar::acl_of(const std::string& app) const {
  return is_protecting_ ? protected_acl(app, has_synod_scheme_) : zkwire::open_acl();
}

void Registrar::set_acl(const std::string& app, const std::string& path,
                        const std::function<void(zkwire::Code)>& done) {
  client_.set_acl(path, acl_of(app), -1,
                  scope_.wrap([this, app, path, done, had = has_synod_scheme_](const auto& answer) {
                    const auto code = answer ? zkwire::Code::ok : answer.error().code;
                    if (code == zkwire::Code::invalid_acl && had) {
                      has_synod_scheme_ = false;
                      return set_acl(app, path, done);
                    }
                    done(code);
                  }));
}

bool Registrar::check(const std::string& app) {
  struct Round {
    std::size_t open = 0;
    bool has_failed = false;
  };
  const auto round = std::make_shared<Round>();
  for (const auto& [path, sum] : there_[app]) {
    if (round->open == checks_at_once || checked_.contains(path) ||
        !folders_.contains({app, folder_of(path)})) {
      continue;
    }
    ++round->open;
    checked_.insert(path);
    check_entry(app, path, [this, round, app, path](zkwire::Code code) {
      if (code != zkwire::Code::ok) {
        checked_.erase(path);
        folders_.erase({app, folder_of(path)});
      }
      if (code == zkwire::Code::no_node) {
        there_[app].erase(path);
      } else if (code == zkwire::Code::no_auth) {
        remove_foreign(path);
      }
      round->has_failed |= code != zkwire::Code::ok && code != zkwire::Code::no_node;
      if (--round->open == 0) {
        is_writing_ = false;
        round->has_failed ? look_later(app, check_again_after) : look(app);
        look_soon(Duration());
      }
    });
  }
  is_writing_ = round->open != 0;
  return is_writing_;
}

void Registrar::check_entry(const std::string& app, const std::string& path,
                            const std::function<void(zkwire::Code)>& done) {
  const auto changed = scope_.wrap([this, app, path](const zkwire::WatcherEvent&) {
    if (checked_.erase(path) != 0) {
      look_later(app, repair_delay);
    }
  });
  const auto compare_acl = scope_.wrap([this, app, path, done](const auto& answer) {
    if (!answer) {
      return done(answer.error().code);
    }
    const zkwire::AclList& acl = answer->first;
    const bool is_right = is_protected_for(acl, app) == is_protecting_ &&
                          everybody_may(acl, zkwire::perm::write) != is_protecting_;
    is_right ? done(zkwire::Code::ok) : set_acl(app, path, done);
  });
  client_.get_data(path, changed,
                   scope_.wrap([this, app, path, done, compare_acl](const auto& node) {
                     if (!node) {
                       return done(node.error().code);
                     }
                     there_[app][path] = checksum_of(node->data);
                     client_.get_acl(path, compare_acl);
                   }));
}

void Registrar::remove_foreign(const std::string& path) {
  client_.multi(
      {zkclient::check_part(options_.candidate_path, -1), zkclient::remove_part(path, -1)},
      [](const auto&) {});
}

void Registrar::look_later(const std::string& app, Duration delay) {
  if (postponed_.insert(app).second) {
    lane_.after(delay, scope_.wrap([this, app] {
      postponed_.erase(app);
      look(app);
    }));
  }
}

}  // namespace synod::names
