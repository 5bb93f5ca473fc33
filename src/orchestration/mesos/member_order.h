// What the app scheduler tells an agent about a member of a managed ensemble, and the agent's
// answer. Both travel as a MESSAGE of the executor `members_executor`, which the agent itself
// stands for. An order says what is to be, so it may be repeated or lost.
//
// Source   docs/formats/ensembles.md.
// Threads  plain functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace synod::mesos {

inline constexpr char members_executor[] = "synod.members";

struct MemberOrder {
  std::string key;  // names its directory
  bool removes = false;
  std::string task;  // that holds its resources; a new member runs as its user
  std::uint32_t id = 0;
  std::vector<std::string> settings;  // lines of zoo.cfg
  std::string peer_pem;               // certificate, key and CA for TLS between members
  // It may begin a history of its own. Otherwise, without data, it needs others to learn from.
  bool founds = false;
  bool has_peers = false;
  std::int64_t restart = 0;        // a process that was started with another value is restarted
  std::int64_t cpus_milli = 0;     // its weight
  std::int64_t mem_max_milli = 0;  // 0: it gets no cgroup

  friend bool operator==(const MemberOrder&, const MemberOrder&) = default;
};

struct MemberAnswer {
  std::string key;
  bool removed = false;
  std::optional<std::int64_t> restart = {};  // of the process that runs
  std::string error = {};                    // why none does
  bool was_here = false;                     // this agent has deleted it
};

std::string to_text(const MemberOrder& order);
std::string to_text(const MemberAnswer& answer);
// nullopt if it is malformed.
std::optional<MemberOrder> member_order_from(std::string_view text);
std::optional<MemberAnswer> member_answer_from(std::string_view text);

}  // namespace synod::mesos
