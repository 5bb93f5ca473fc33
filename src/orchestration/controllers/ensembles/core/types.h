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
};

struct View {
  std::map<MemberId, Sight> members;
  std::optional<Membership> membership;  // nullopt: no quorum answers
};

}  // namespace synod::services::ensembles
