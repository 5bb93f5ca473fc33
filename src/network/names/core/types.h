// What is known of apps and their instances by those who look for them.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

namespace synod::names::core {

// Of a table. It grows with each change, over all leaders: each of them has an epoch of its own.
struct Version {
  std::uint64_t epoch = 0;  // 0: nobody has told anything yet
  std::uint64_t serial = 0;

  friend auto operator<=>(const Version&, const Version&) = default;
};
// "3.17"
std::string to_string(const Version& version);
// {0, 0} for any other text.
Version version_of(std::string_view text);
std::ostream& operator<<(std::ostream& out, const Version& version);

enum class State : std::uint8_t {
  starting,   // it runs at most, and nobody has said yet that it serves
  healthy,    // to be asked
  unhealthy,  // its checks fail
  draining,   // it ends soon: no new requests
  replica,    // healthy, but not the primary of its app
};
const char* to_string(State state);
// starting for any other word.
State state_of(std::string_view word);

// One launch of an app.
struct Instance {
  std::string id;                    // of its task
  std::string host;                  // its machine, as people call it
  std::string address;               // of that machine, as numbers; "": not known yet
  std::vector<std::uint32_t> ports;  // one for each of the app's
  State state = State::starting;
  std::string zone;
  std::string region;
  std::int64_t since_ms = 0;  // WallTime of its start
  // How many of the calls it gets, beside the others of its app.
  std::uint32_t weight = 1;
  // The number of its version, while that is tried out on a share of the calls; else 0.
  std::uint64_t trial = 0;
  // In a network of its own; "": it has none, or none yet. nullopt: it is no task.
  std::optional<std::string> container_address = {};
  std::string exposed = {};  // by the image of a Compose service: "80/tcp,53/udp"

  friend bool operator==(const Instance&, const Instance&) = default;
};

struct Port {
  std::string name;
  std::uint32_t number = 0;      // by which others know it, the same on every machine
  std::string protocol = "tcp";  // or "udp", or "udp,tcp"

  friend bool operator==(const Port&, const Port&) = default;
};

struct App {
  std::string name;  // "shop/web"
  std::vector<Port> ports;
  std::map<std::string, std::string> labels;
  // Which of the addresses that never change is its own, from 1; the Table gives it.
  std::uint32_t place = 0;

  friend bool operator==(const App&, const App&) = default;
};

// What is no app stands in rows whose names begin with @: "@agent/h1" is h1.agent.synod. They are
// told to servers and to those who ask for them.
inline bool is_other(std::string_view row) { return row.starts_with('@'); }
// "@agent/h1" of "h1.agent".
std::string other_row(std::string_view name);
// One label of Mesos-DNS: "spark-driver" of "Spark_Driver", at most 24 characters.
std::string former_label(std::string_view name);

// "web.shop" of "shop/web": the same name in all protocols.
std::string dotted_name(std::string_view app);
// "web-shop": the same as Mesos-DNS has it.
std::string dashed_name(std::string_view app);
// A task's id as one short label of a host's name: "5f3a1c22-7" of "shop_web.1.5f3a1c22-7", whose
// end no other task has.
std::string as_label(std::string_view task_id);

}  // namespace synod::names::core
