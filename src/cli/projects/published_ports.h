// Where the ports of a container can be reached from this machine. `up`, `ps` and `port` all print
// this, which is read from what runs.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/compose/placement.h"
#include "platform/json/value.h"
#include "server/session/session.h"

namespace synod::cli {

struct Publisher {
  std::string host;  // "0.0.0.0": all addresses of this machine
  std::int64_t port = 0;
  std::int64_t target = 0;  // in the container
  std::string protocol;
  bool is_at_all_addresses = false;
  bool is_on_all_nodes = false;
  std::string only_on = {};  // the address of another node, if `host` is a loopback address there
  // The nodes on which it cannot be opened. If no other is left, `host` is empty.
  std::set<std::string> taken_on = {};
  std::string why_taken = {};
};

class PublishedPorts {
 public:
  PublishedPorts(Session& session, const Target& target) : session_(session), target_(target) {}

  // `definition`: of the app. `instance`: one of its tasks in the scheduler's view.
  std::vector<Publisher> of(const json::Value& definition, const json::Value& instance);
  // "web is published at 0.0.0.0:8080", for each port that the app's instances have by now.
  std::vector<std::string> sentences(const std::string& service, const json::Value& definition);

 private:
  // By ID. Empty if the masters do not tell.
  const std::map<std::string, compose::Agent>& agents();
  // of(), and those that are open nowhere.
  std::vector<Publisher> all_of(const json::Value& definition, const json::Value& instance);
  void avoid_closed_nodes(const std::string& app, Publisher* publisher);

  Session& session_;
  const Target& target_;
  std::optional<std::map<std::string, compose::Agent>> agents_;
  std::map<std::string, std::string> servers_;  // their roles, by address
  std::map<std::string, json::Value> closed_;   // by app, what the nodes have reported
  bool has_waited_ = false;
};

// The command that publishes a port under another number.
std::string move_port_advice(std::int64_t port);

// As Compose prints them: "0.0.0.0:8080->80/tcp, ...", and its list Publishers.
std::string publishers_in_words(const std::vector<Publisher>& publishers);
json::Value publishers_as_json(const std::vector<Publisher>& publishers);

}  // namespace synod::cli
