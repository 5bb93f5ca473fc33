#include "network/names/registrar.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "network/names/registration_acl.h"
#include "network/names/registrations.h"
#include "platform/json/value.h"
#include "platform/json/writer.h"

namespace synod::names {
namespace {

using zkwire::Code;

constexpr Duration write_again_after = Duration::seconds(1);
constexpr std::size_t parts_max = 200;
// Apps that are looked at in one turn.
constexpr int turn_max = 500;
// Then a folder that could not be used is tried again.
constexpr Duration refused_for = Duration::seconds(30);

}  // namespace

std::string Registrar::checksum_of(const Bytes& data) {
  std::uint64_t hash = 14695981039346656037U;  // FNV-1a
  for (const char c : data) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211U;
  }
  return fmt::format("{:016x}", hash);
}

std::string Registrar::folder_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == 0 ? "/" : path.substr(0, slash);
}

Registrar::Registrar(ports::Lane& lane, zkclient::Client& client, Directory& directory,
                     RegistrarOptions options)
    : lane_(lane),
      client_(client),
      directory_(directory),
      options_(std::move(options)),
      path_(options_.masters_path + ".names") {
  directory_.add(*this);
  read();
}

Registrar::~Registrar() {
  directory_.remove(*this);
  lane_.cancel(timer_);
}

// "/mesos.names/shop:web"
std::string Registrar::record_of(const std::string& app) const {
  std::string name = app;
  std::replace(name.begin(), name.end(), '/', ':');
  return path_ + "/" + name;
}

void Registrar::read() {
  const auto again = [this] { lane_.after(write_again_after, scope_.wrap([this] { read(); })); };
  there_.clear();
  recorded_.clear();
  client_.get_children(
      path_, nullptr, scope_.wrap([this, again](const zkclient::Answer<zkclient::Children>& list) {
        if (!list && list.error().code != Code::no_node) {
          return again();
        }
        const std::vector<std::string> none;
        const std::vector<std::string>& names = list ? list->names : none;
        const auto failed = std::make_shared<bool>(false);
        unread_ = names.size() + 1;
        const auto one_less = [this, again, failed] {
          if (--unread_ != 0) {
            return;
          }
          if (*failed) {
            return again();
          }
          is_ready_ = true;
          on_replaced();
        };
        for (const std::string& name : names) {
          client_.get_data(path_ + "/" + name, nullptr,
                           scope_.wrap([this, failed, one_less](const auto& node) {
                             if (node) {
                               take(node->data);
                             }
                             *failed = *failed || (!node && node.error().code != Code::no_node);
                             one_less();
                           }));
        }
        one_less();
      }));
}

void Registrar::take(const Bytes& record) {
  const auto json = json::parse(record);
  const std::string_view app = json ? (*json)["app"].as_string() : "";
  if (app.size() < 2) {
    return;
  }
  const std::string name(app.substr(1));
  recorded_.insert(name);
  Entries& entries = there_[name];
  for (const auto& [path, sum] : (*json)["entries"].members()) {
    entries[path] = std::string(sum.as_string());
  }
}

void Registrar::on_change(const core::Change& change) {
  for (const core::AppChange& one : change.apps) {
    look(one.name);
  }
}

void Registrar::on_replaced() {
  for (const auto& [app, entries] : there_) {
    look(app);
  }
  for (const auto& [app, row] : directory_.table().rows()) {
    if (!roots_of(row.app).empty()) {
      look(app);
    }
  }
}

void Registrar::look(const std::string& app) {
  stale_.insert(app);
  if (is_ready_ && !is_writing_) {
    look_soon(Duration());
  }
}

void Registrar::look_soon(Duration pause) {
  if (timer_ == ports::TimerId()) {
    timer_ = lane_.after(pause, scope_.wrap([this] {
      timer_ = {};
      work();
    }));
  }
}

void Registrar::work() {
  if (is_writing_) {
    return;
  }
  if (std::exchange(are_acls_outdated_, false)) {
    folders_.clear();
    checked_.clear();
  }
  // What is not known yet is never taken for gone.
  for (int i = 0; i < turn_max && !is_writing_ && !stale_.empty() && directory_.is_known(); ++i) {
    const std::string app = std::move(stale_.extract(stale_.begin()).value());
    if (write(app)) {
      return;
    }
  }
  if (!stale_.empty() && directory_.is_known()) {
    look_soon(Duration());
  }
}

bool Registrar::write(const std::string& app) {
  const core::Row* row = directory_.table().find(app);
  const auto wanted = row == nullptr ? Wanted() : registrations_of(*row);
  Write write{app, there_[app], {}, {}};
  write.add(options_.candidate_path, zkclient::check_part(options_.candidate_path, -1));
  const std::string folder = add_changes(write, wanted);
  if (!folder.empty()) {
    stale_.insert(app);
    is_writing_ = true;
    const auto done = [this, app, folder](const std::string& why_not) {
      is_writing_ = false;
      prepared(app, folder, why_not);
    };
    is_foreign(teams_, app, folder) ? prepare_foreign(app, folder, folder_of(folder), done)
                                    : prepare(app, folder, done);
    return true;
  }
  if (write.parts.size() == 1 && !write.after.empty()) {
    return check(app);
  }
  if (write.parts.size() == 1 && !recorded_.contains(app)) {
    there_.erase(app);
    return false;
  }
  add_record(write);
  is_writing_ = true;
  auto parts = std::move(write.parts);
  client_.multi(std::move(parts),
                scope_.wrap([this, write](const auto& answer) { written(write, answer); }));
  return true;
}

// A folder that is to be prepared first; "": none.
std::string Registrar::add_changes(Write& write, const Wanted& wanted) {
  const Entries before = write.after;
  for (const auto& [path, sum] : before) {
    if (!wanted.contains(path) && write.parts.size() < parts_max) {
      write.add(path, zkclient::remove_part(path, -1));
      write.after.erase(path);
    }
  }
  for (const auto& [path, data] : wanted) {
    const std::string folder = folder_of(path);
    const auto known = before.find(path);
    const std::string sum = checksum_of(data);
    if (refused_.contains({write.app, folder})) {
      continue;
    }
    if (!folders_.contains({write.app, folder})) {
      return folder;
    }
    if (known != before.end() && known->second == sum) {
      continue;
    }
    if (write.parts.size() >= parts_max) {
      stale_.insert(write.app);  // the rest comes with the next write
      break;
    }
    write.add(path, known == before.end()
                        ? zkclient::create_part(path, data, zkclient::CreateMode::persistent,
                                                acl_of(write.app))
                        : zkclient::set_data_part(path, data, -1));
    write.after[path] = sum;
  }
  return "";
}

void Registrar::prepared(const std::string& app, const std::string& folder,
                         const std::string& why_not) {
  if (why_not.empty()) {
    folders_.emplace(app, folder);
  } else {
    lane_.log().warning("names", "cannot register {} in {}: {}", app, folder, why_not);
    if (refused_.empty()) {
      lane_.after(refused_for, scope_.wrap([this] {
        refused_.clear();
        on_replaced();
      }));
    }
    refused_.emplace(app, folder);
  }
  work();
}

// What will stand there, for the next leader.
void Registrar::add_record(Write& write) {
  const std::string record = record_of(write.app);
  if (write.after.empty()) {
    if (recorded_.contains(write.app)) {
      write.add(record, zkclient::remove_part(record, -1));
    }
    return;
  }
  json::Writer out;
  out.begin_object().field("app", "/" + write.app).key("entries").begin_object();
  for (const auto& [path, sum] : write.after) {
    out.field(path, sum);
  }
  Bytes text = out.end_object().end_object().take();
  write.add(record, recorded_.contains(write.app)
                        ? zkclient::set_data_part(record, std::move(text), -1)
                        : zkclient::create_part(record, std::move(text),
                                                zkclient::CreateMode::persistent, options_.acl));
}

// Nobody is there any more: neither is the app's own folder, if it is empty.
void Registrar::remove_folders(const std::string& app, const Entries& entries) {
  std::set<std::string> folders;
  for (const auto& [path, sum] : entries) {
    folders.insert(folder_of(path));
  }
  for (const std::string& folder : folders) {
    folders_.erase({app, folder});
    client_.remove(folder, -1, [](const zkclient::Answer<void>&) {});
  }
}

void Registrar::written(const Write& write,
                        const zkclient::Answer<std::vector<zkwire::MultiResult>>& answer) {
  is_writing_ = false;
  const std::string record = record_of(write.app);
  if (answer) {
    const Entries before = std::exchange(there_[write.app], write.after);
    if (write.after.empty()) {
      remove_folders(write.app, before);
      there_.erase(write.app);
      recorded_.erase(write.app);
    } else {
      recorded_.insert(write.app);
      stale_.insert(write.app);  // to be watched
    }
    return work();
  }
  const zkclient::Failure& failure = answer.error();
  const std::string path = failure.part < write.paths.size() ? write.paths[failure.part] : "";
  stale_.insert(write.app);
  if (failure.code == Code::no_node && failure.part == 0) {
    return;  // another one leads
  }
  // Somebody else was there, or an answer was lost: each try learns of one node.
  if (failure.code == Code::node_exists && path == record) {
    recorded_.insert(write.app);
  } else if (failure.code == Code::node_exists) {
    there_[write.app][path] = "";
  } else if (failure.code == Code::no_node && path == record && recorded_.erase(write.app) != 0) {
    // It is made anew.
  } else if (failure.code == Code::no_node && path == record) {
    is_writing_ = true;
    return client_.create_path(path_, scope_.wrap([this](const zkclient::Answer<void>& made) {
      is_writing_ = false;
      look_soon(made ? Duration() : write_again_after);
    }),
                               options_.acl);
  } else if (failure.code == Code::no_node && there_[write.app].erase(path) == 0) {
    folders_.erase({write.app, folder_of(path)});
  } else if (failure.code == Code::no_auth) {
    folders_.erase({write.app, folder_of(path)});
    if (path != record) {
      remove_foreign(path);
    }
    stale_.erase(write.app);  // the other apps must not wait for it
    look_later(write.app, write_again_after);
  } else if (failure.code == Code::invalid_acl && has_synod_scheme_) {
    has_synod_scheme_ = false;
  } else if (failure.code == Code::not_empty) {
    there_[write.app].erase(path);  // somebody uses it for something else
  } else if (failure.code != Code::no_node) {
    return look_soon(write_again_after);
  }
  look_soon(Duration::millis(10));
}

void Registrar::prepare(const std::string& app, const std::string& folder, Prepared done) {
  const std::string& masters = options_.masters_path;
  const bool is_ours = folder == masters || folder.starts_with(masters + "/") ||
                       folder.starts_with(masters + ".") || folder.starts_with("/zookeeper");
  if (is_ours) {
    return done("that path is reserved for the cluster");
  }
  client_.get_acl(folder, scope_.wrap([this, app, folder, done](const auto& answer) {
    if (answer) {
      const zkwire::AclList& acl = answer->first;
      const bool is_own = !app.empty() && is_protected_for(acl, app);
      if (!is_own && !everybody_may(acl, zkwire::perm::create)) {
        return done(folder + " has an ACL that is not world-accessible");
      }
      // An ACL that a stranger could not change is its owner's choice.
      if (is_own || (is_protecting_ && !app.empty() && everybody_may(acl, zkwire::perm::admin))) {
        return set_acl(app, folder, [done](Code code) {
          done(code == Code::ok ? "" : to_string(zkclient::Failure{code}));
        });
      }
      return done("");
    }
    if (answer.error().code != Code::no_node) {
      return done(to_string(answer.error()));
    }
    prepare("", folder_of(folder), [this, app, folder, done](const std::string& why_not) {
      if (!why_not.empty()) {
        return done(why_not);
      }
      const auto made = [this, app, folder, done](const zkclient::Answer<zkclient::Created>& node) {
        const bool is_there = node || node.error().code == Code::node_exists;
        is_there ? prepare(app, folder, done) : done(to_string(node.error()));
      };
      client_.create(
          folder, "", zkclient::CreateMode::persistent, scope_.wrap(made),
          is_protecting_ && !app.empty() ? protected_acl(app, false) : zkwire::open_acl());
    });
  }));
}

}  // namespace synod::names
