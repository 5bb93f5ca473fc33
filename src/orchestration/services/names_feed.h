// What the scheduler of apps knows of its instances, as those are told it who look for them
// (names/): the leading scheduler writes the table, the others follow it.
//
// A leader goes on from the table that it followed before. What it has not heard of yet stays as it
// was; an instance goes when its end was told, or its agent was given up.
//
// Threads  Confined to its Lane.
// Memory   A name for each app that has changed and is to be looked at; where agents are.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "coordination/election/election.h"
#include "network/names/ads/server.h"
#include "network/names/api.h"
#include "network/names/core/host_claims.h"
#include "network/names/departed.h"
#include "network/names/directory.h"
#include "network/names/follower.h"
#include "network/names/registrar.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/other_names.h"
#include "platform/access/rights.h"
#include "platform/http/client.h"
#include "platform/http/router.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {

// The app as the table has it.
names::core::App table_app(const core::App& app);

class NamespaceRows;

class NamesFeed {
 public:
  using Master = std::function<std::optional<ports::HostPort>()>;

  NamesFeed(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
            const core::Core& core, Master master, std::function<std::string()> own_name);
  ~NamesFeed();

  void serve(http::Router& router) {
    api_.serve(router);
    ads_.serve(router);
  }
  void vouch_by(const access::Voucher& vouch);
  void judge_again(const std::function<access::Pass(const access::Who&)>& pass_of) {
    api_.judge_again(pass_of);
    ads_.judge_again(pass_of);
  }
  names::Directory& directory() { return directory_; }

  // Another scheduler leads; nullopt: none does, or this one.
  void follow(const std::optional<ports::HostPort>& leader);
  // This one does, and its core has the records. Of the unreadable apps it knows nothing.
  void lead(const election::Leadership& leadership, std::set<std::string> unreadable);
  // And enters apps in the coordination service, for those who look there. Borrows the client.
  void enter(zkclient::Client& client, names::RegistrarOptions options);
  // For the Registrar, now or when it leads. `has_login`: its client has one.
  void know_rights(const access::Book& book, bool has_login);
  const names::Teams& teams() const { return teams_; }
  // And tells of what is no app.
  void tell_others(OtherNames::Endpoints coordinators, std::function<std::string()> framework,
                   std::function<void(const std::string&)> agents_digest);
  // For ingresses. Precondition: it leads.
  void put_host_owners(const names::core::HostOwners& owners);
  // A routes::Registry::Publish. Precondition: it leads.
  void put_routes(const std::string& row, std::map<std::string, std::string> labels);
  // Before the core hears it.
  void hear(const core::Event& event);
  // What the core has done.
  void see(const core::Effect& effect);

 private:
  // Of an agent: what its tasks are reached by.
  struct Site {
    std::string address;
    std::string zone;
    std::string region;
  };

  void changed(const std::string& app);
  void tell_ends(const names::core::Row* before, const names::core::Instances& now);
  void look_around();
  void refresh();
  // How many instances it has.
  std::size_t refresh(const std::string& app);
  // A managed ensemble has one name for the client ports of all its members. False: there is none.
  bool refresh_ensemble(const std::string& name);
  names::core::Instances told_instances(const core::Core::Entry& entry,
                                        const names::core::Row* before);
  names::core::Instance told_instance(const core::Core::Entry& entry,
                                      const core::Instance& instance,
                                      const names::core::Row* before);
  void ask_for_sites();
  void learned(const std::string& agent_id, const Result<http::Response>& answer);

  ports::Lane& lane_;
  ports::Network& network_;
  http::Client client_;
  const core::Core& core_;
  const ports::Tls tls_;
  Master master_;
  const std::function<std::string()> own_name_;
  names::Directory directory_;
  names::Api api_;
  names::ads::Server ads_;
  names::Follower follower_;
  std::unique_ptr<names::Registrar> registrar_;
  bool protects_entries_ = false;
  names::Teams teams_;
  std::unique_ptr<names::Departed> departed_;
  std::unique_ptr<OtherNames> others_;
  std::shared_ptr<NamespaceRows> namespaces_;
  access::Voucher vouch_;
  bool leads_ = false;
  std::set<std::string> unreadable_;
  std::set<std::string> stale_;
  std::map<std::string, std::map<std::string, std::string>> route_labels_;  // by app
  std::string looked_at_;  // the last app that was looked at without a reason
  ports::TimerId timer_;   // until stale_ is looked at
  ports::TimerId look_timer_;
  std::map<std::string, Site> sites_;  // by the agents' ids
  std::set<std::string> missing_;      // agents of which nobody has said where they are
  std::unique_ptr<http::Call> asking_;
  ports::Scope scope_;
};

}  // namespace synod::services
