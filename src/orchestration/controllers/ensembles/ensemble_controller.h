// The managed ensembles, each a subject of the runner.
//
//   EnsembleWatch --> decide() --> its record --> reservations (apps), orders (agents)
//                             \--> reconfig
//
// Reservations and orders follow only the record that is durable.
//
// Threads  Confined to one Lane.
// Memory   Borrows the core of apps, and the store from lead() on.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "orchestration/controllers/ensembles/core/decide.h"
#include "orchestration/controllers/ensembles/ensemble_member.h"
#include "orchestration/controllers/ensembles/ensemble_watch.h"
#include "orchestration/operations/runner.h"
#include "orchestration/services/core/core.h"

namespace synod::services {

class EnsembleController final : public operations::Controller {
 public:
  struct Callbacks {
    std::function<void(const core::Event&)> submit;  // to the core of apps
    std::function<void(const std::string& agent_id, const std::string& data)> send;
    // "super:HASH" of "super:PASSWORD", as zoo.cfg has it.
    std::function<std::string(const std::string&)> digest_of;
    ensembles::PlantedBug planted = ensembles::PlantedBug::none;
  };

  struct MemberNews {
    mesos::MemberAnswer answer;  // its agent's last
    std::string ordered;         // the last order, as text
    Instant ordered_at;
    std::optional<bool> draining;
    Instant draining_since;
    std::optional<Instant> unplaced_since;
    Instant deployed_at;
    std::string refusal;    // of its reservation
    std::string successor;  // of its agent, under a new id
  };
  struct Kept {
    ensembles::Ensemble record;  // the newest
    Instant stored_at;
    ensembles::State state = ensembles::State::progressing;
    std::string message = "its members have not been asked yet";
    ensembles::View view;
    std::map<ensembles::MemberId, MemberNews> news;
    std::unique_ptr<EnsembleWatch> watch;
    int looks = 0;  // by this leader
  };

  EnsembleController(const operations::Host& host, ports::Network& network, const core::Core& apps,
                     Callbacks callbacks);

  // Once the core of apps leads.
  void lead(operations::Store& store, const std::vector<Bytes>& records);
  const std::map<std::string, Kept>& all() const { return all_; }
  // `done` once it is durable.
  void store(const ensembles::Ensemble& ensemble, std::function<void()> done = {});

  // The offers without the ports of members whose apps do not ask for them by number: a member
  // listens also while its app is down or is being replaced. nullopt: the event stays as it is.
  std::optional<core::Event> without_members_ports(const core::Event& event) const;

  // What the core of apps hears and answers.
  void hear(const core::Event& event);
  void on_reply(const core::Reply& reply);
  void on_message(const std::string& agent_id, const std::string& data);

  std::vector<operations::Summary> summaries() const override;

 private:
  struct AgentFacts {
    std::string address;
    std::string zone;
  };

  void announce_names();
  void observe(const std::string& name, ports::Scope& scope,
               const std::function<void(Status)>& done) override;
  operations::Decision decide(const std::string& name,
                              const operations::Progress& progress) override;
  operations::Write change(const ensembles::Ensemble& ensemble);
  operations::Decision erase(const std::string& name);
  operations::Action reconfiguration(Kept& kept, const ensembles::Membership& from,
                                     const std::set<ensembles::MemberId>& voters);
  const core::Instance* running_reservation(const Kept& kept, ensembles::MemberId id) const;
  std::optional<ensembles::Site> site_of(const Kept& kept, ensembles::MemberId id) const;
  void reserve(Kept& kept);
  void reserve(Kept& kept, const ensembles::Member& member);
  void deploy(core::Deploy change);
  void send_orders(Kept& kept);
  void send_to_neighbours(const ensembles::Member& member, const mesos::MemberOrder& order);
  void note_agent(const std::string& agent_id, bool draining);

  ports::Lane& lane_;
  ports::Network& network_;
  const core::Core& apps_;
  Callbacks callbacks_;
  std::map<std::string, Kept> all_;
  std::map<std::string, AgentFacts> agents_;  // by id, from offers
  std::map<std::uint64_t, std::pair<std::string, ensembles::MemberId>> requests_;
  std::uint64_t next_request_ = 0;
  operations::Runner runner_;
};

}  // namespace synod::services
