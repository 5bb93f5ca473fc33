// Keeps the entries of apps in the coordination service (registrations.h) as the table says. Runs
// where the scheduler of apps leads.
//
// The nodes are persistent, so that neither a session nor the death of a leader takes them away.
// What was written for each app stands in a node of our own: the next leader goes on from there,
// and removes what is wanted no more, also after the label has gone. Each change is one multi that
// checks the leader's candidate node: a deposed leader changes nothing.
//
// An app gets nowhere where strangers could not write by themselves, whatever the scheduler may:
// folders must be open to everybody, until it protects the app's own (registration_acl.h).
// In another team's tree, an ACL must also name the app, as it must for the app's tasks.
//
// Entries are watched, and written again if somebody changes or removes them.
//
// Source   docs/formats/names.md.
// Threads  Confined to its Lane.
// Memory   Paths and checksums of all entries. Borrows the client.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "coordination/zkclient/client.h"
#include "network/names/directory.h"
#include "network/names/registration_acl.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::names {

struct RegistrarOptions {
  std::string masters_path;    // "/mesos": nothing is written there, nor beside it
  std::string candidate_path;  // the leader's node in the election
  zkwire::AclList acl;         // of what it remembers, at "/mesos.names"
};

class Registrar final : public DirectoryListener {
 public:
  Registrar(ports::Lane& lane, zkclient::Client& client, Directory& directory,
            RegistrarOptions options);
  ~Registrar() override;

  // Closes entries and their folders to other writers, or opens them. The client needs a login.
  void protect(bool is_on);
  void set_teams(const Teams& teams);

  void on_change(const core::Change& change) override;
  void on_replaced() override;

 private:
  using Entries = std::map<std::string, std::string>;  // path -> checksum of what it holds
  using Prepared = std::function<void(const std::string& why_not)>;
  using Wanted = std::map<std::string, Bytes>;
  // One multi.
  struct Write {
    void add(const std::string& path, zkwire::MultiPart part) {
      paths.push_back(path);
      parts.push_back(std::move(part));
    }

    std::string app;
    Entries after;                   // what stands there if it succeeds
    std::vector<std::string> paths;  // that the parts are about
    std::vector<zkwire::MultiPart> parts;
  };

  using Folders = std::set<std::pair<std::string, std::string>>;  // app and path

  static std::string checksum_of(const Bytes& data);
  static std::string folder_of(const std::string& path);

  void read();
  void take(const Bytes& record);
  void look(const std::string& app);
  void look_soon(Duration pause);
  void work();
  // False: there is nothing to do.
  bool write(const std::string& app);
  std::string add_changes(Write& write, const Wanted& wanted);
  void add_record(Write& write);
  void prepared(const std::string& app, const std::string& folder, const std::string& why_not);
  void remove_folders(const std::string& app, const Entries& entries);
  void written(const Write& write,
               const zkclient::Answer<std::vector<zkwire::MultiResult>>& answer);
  // So that nodes can be made there; tells why not. `app` is empty for the folders above its own.
  void prepare(const std::string& app, const std::string& folder, Prepared done);
  std::string record_of(const std::string& app) const;

  // registrar_checks.cc
  // As prepare(), if the ACL of `above` or of one of its parents names the app as a writer.
  void prepare_foreign(const std::string& app, const std::string& folder, const std::string& above,
                       const Prepared& done);
  zkwire::AclList acl_of(const std::string& app) const;
  void set_acl(const std::string& app, const std::string& path,
               const std::function<void(zkwire::Code)>& done);
  // Reads and watches some entries, so that there_ is true of them. False: all are watched.
  bool check(const std::string& app);
  void check_entry(const std::string& app, const std::string& path,
                   const std::function<void(zkwire::Code)>& done);
  // An entry whose ACL keeps us out; the folder's lets us replace it.
  void remove_foreign(const std::string& path);
  void look_later(const std::string& app, Duration delay);

  ports::Lane& lane_;
  zkclient::Client& client_;
  Directory& directory_;
  const RegistrarOptions options_;
  const std::string path_;
  std::map<std::string, Entries> there_;  // by app
  std::set<std::string> recorded_;        // apps that have a node of ours
  Folders folders_;                       // in which nodes can be made
  Folders refused_;                       // in which none can
  std::set<std::string> stale_;           // apps
  std::set<std::string> postponed_;       // apps
  std::set<std::string> checked_;         // entries with a watch
  Teams teams_;
  bool is_protecting_ = false;
  bool are_acls_outdated_ = false;
  bool has_synod_scheme_ = true;
  std::size_t unread_ = 0;
  bool is_ready_ = false;
  bool is_writing_ = false;
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::names
