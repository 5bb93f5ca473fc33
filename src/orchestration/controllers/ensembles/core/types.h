// A managed ensemble: what is stored of it, and what is observed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "platform/base/instant.h"

namespace synod::services::ensembles {

using MemberId = std::uint32_t;

// Where a member runs, for its whole life.
struct Site {
  std::string agent_id;  // empty: it is not placed yet
  std::string agent_name;
  std::string address;
  std::string hostname;
  std::string zone;
  std::uint16_t client_port = 0;
  std::uint16_t peer_port = 0;
  std::uint16_t http_port = 0;

  friend bool operator==(const Site&, const Site&) = default;
};

struct Member {
  MemberId id = 0;  // never used twice
  Site site = {};
  bool draining = false;
  std::int64_t restart = 0;  // the Ensemble::restart that it was ordered to follow

  bool is_placed() const { return !site.agent_id.empty(); }
  friend bool operator==(const Member&, const Member&) = default;
};

// What its user asks for.
struct Spec {
  std::uint32_t members = 3;
  std::int64_t cpus_milli = 100;
  std::int64_t mem_milli = 256'000;  // thousandths of a MiB
  std::int64_t disk_milli = 1'024'000;
  std::string constraints;  // as text
  Duration replace_after = Duration::seconds(600);

  friend bool operator==(const Spec&, const Spec&) = default;
};

// A server of the cluster's own ensemble that is no member: `synod up` or `synod join` runs it.
struct Coordinator {
  MemberId id = 0;
  std::string peer = {};     // "host:2888:3888"
  std::string clients = {};  // the rest of its server line, from the ';' on
  std::string host = {};     // where clients reach it; empty: unknown
  std::uint16_t client_port = 0;
  bool has_voted = false;  // so it votes again after a release

  friend bool operator==(const Coordinator&, const Coordinator&) = default;
};

// Of an ensemble whose members hold the cluster's own state, or are about to.
struct Adoption {
  std::string login;         // user:password that may reconfigure the cluster's ensemble
  std::string super_digest;  // as the coordinators' zoo.cfg has it
  std::string path;          // of the masters' election
  std::string user;          // whom members run as
  bool tls = false;          // with the certificate of their node
  bool took_over = false;    // a member has been seen to vote
  bool releasing = false;
  std::vector<Coordinator> coordinators;
  std::vector<std::string> preferred_agents = {};  // those of the control plane nodes

  friend bool operator==(const Adoption&, const Adoption&) = default;
};

struct Ensemble {
  std::string name;
  Spec spec;
  std::string password;         // of its super user
  std::string peer_pem;         // certificate, key and CA for TLS between its members
  std::int64_t created_ms = 0;  // tells it from an earlier one of that name
  std::int64_t restart = 0;     // raised to restart all members
  MemberId next_id = 1;
  bool founded = false;
  bool removed = false;
  std::vector<Member> members;
  std::vector<Member> retired;  // until their agents confirm that their data is deleted
  MemberId restarting = 0;      // the one that was ordered to and is not back yet
  // A reconfiguration from this version was sent, or is about to be: it may still take effect.
  std::optional<std::int64_t> proposed;
  std::optional<Adoption> adoption;

  const Member* find(MemberId id) const;
  friend bool operator==(const Ensemble&, const Ensemble&) = default;
};

// A member's answer to `mntr`.
struct Report {
  bool serves = false;
  bool votes = false;
  bool leads = false;
  bool caught_up = false;
  std::string version;
  std::int64_t slot = 0;  // the last of its log
};

struct Sight {
  std::optional<Report> report;
  Duration silent;                        // for how long there has been none
  std::optional<Site> reserved;           // its resources are held there
  std::optional<bool> draining;           // news of its agent
  std::optional<std::int64_t> restarted;  // Member::restart of its process, known before `report`
  bool deleted = false;                   // confirmed by its agent
  std::string agent_id = {};              // of the agent that runs it, if that has a new id
};

// /zookeeper/config, read after a sync.
struct Membership {
  std::int64_t version = 0;
  std::set<MemberId> voters;
  std::vector<Coordinator> servers = {};  // all its lines
  bool has_groups = false;
};

struct View {
  std::map<MemberId, Sight> members;     // and the coordinators of an adoption
  std::optional<Membership> membership;  // nullopt: no quorum answers
  bool is_empty = false;                 // it is known to have no znodes of clients
};

}  // namespace synod::services::ensembles
