// Keeps the kernel's rules (steering_rules.h) in step with the apps' ports.
//
// An app's listeners are bound to its virtual IP, but not at its service ports, which other
// programs of the machine stay free to use. The first ports of all apps share one port number, the
// second ports another, and so on: the slots.
//
// Nothing is installed before the first app has a port. A probe notices when the rules are gone, as
// after `nft flush ruleset`, and they are installed again. Each update moves the port that it
// calls, so it also notices older rules, which a saved ruleset has brought back.
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "network/dataplane/command.h"
#include "network/dataplane/steering_rules.h"
#include "platform/base/backoff.h"
#include "platform/ports/datagrams.h"
#include "platform/ports/network.h"

namespace synod::dataplane {

struct SteeringOptions {
  names::core::IpRange range;
  // Where the search for free slots begins. The same after a restart, because the kernel keeps
  // sending established UDP flows to the same slot.
  std::uint32_t seed = 0;
  // Whether a predecessor listened there: its slots are taken first.
  std::function<bool(const ports::Address&)> is_inherited = {};
};

class Steering {
 public:
  struct Handler {
    std::function<void()> applied;  // or failed to: see trouble()
    // The very first installation failed, and no predecessor had rules: this machine cannot do it.
    std::function<void()> unavailable;
    std::function<void()> lost = [] {};  // the rules are gone, and probably others' too
  };

  Steering(ports::Lane& lane, ports::Network& network, ports::DatagramNetwork& datagrams,
           ports::Processes& processes, SteeringOptions options, Handler handler);
  ~Steering();

  const names::core::IpRange& range() const { return options_.range; }
  bool is_available() const { return is_available_; }
  // The port number of that slot; 0: none is free.
  std::uint16_t slot(std::size_t index);
  // In place of the app's earlier ones. An endpoint that two apps claim leads to neither.
  void set(const std::string& app, const Translations& translations);
  // In place of the group's earlier ones. is_pending() takes its name too.
  void set_group(const std::string& group, const GroupRules& rules);
  // The `groups`, whose containers have changed, are pending until then.
  void set_isolation(std::vector<IsolationRule> rules, const std::set<std::string>& groups);
  // The containers of these tasks are released when the rules that were set so far are in place.
  void release(const std::set<std::string>& tasks, const std::string& group);
  // Even if no app has a port.
  void install();
  bool is_pending(const std::string& app) const {
    return pending_.contains(app) || applying_.contains(app);
  }
  // Why the kernel's rules are not up to date; "": they are, or soon will be.
  const std::string& trouble() const { return trouble_; }

  // Leaves the rules to a successor.
  void freeze();
  // Removes them, unless frozen. `done` is called on a later turn.
  void uninstall(std::function<void()> done);

 private:
  // Holds the port number, so that nobody binds it on all addresses.
  struct Slot {
    std::unique_ptr<ports::Listener> tcp;
    std::unique_ptr<ports::Datagrams> udp;
  };

  bool take_slot(bool inherited_only);
  void apply_later(Duration delay);
  void apply();
  void on_applied(const Status& status);
  void release_without_rules();
  void probe();
  Endpoint probe_endpoint() const;
  std::uint16_t id() const { return slots_.front().tcp->address().port; }

  ports::Lane& lane_;
  ports::Network& network_;
  ports::DatagramNetwork& datagrams_;
  ports::Processes& processes_;
  const SteeringOptions options_;
  const Handler handler_;
  std::vector<Slot> slots_;
  std::set<std::uint16_t> slot_ports_;
  std::uint32_t ports_tried_ = 0;  // the search for a slot resumes there
  Instant searched_at_;
  std::map<std::string, Translations> by_app_;
  std::map<Endpoint, std::map<std::string, ports::Address>> claims_;
  std::set<Endpoint> changed_;
  std::map<std::string, GroupRules> groups_;
  std::vector<IsolationRule> isolation_;
  bool groups_changed_ = false;  // or isolation_
  Translations installed_;
  std::set<std::string> to_release_;
  std::set<std::string> releasing_;
  std::set<std::string> pending_;
  std::set<std::string> applying_;
  std::uint16_t probe_port_ = 0;
  bool is_available_ = true;
  bool has_worked_ = false;  // in this process, or in its predecessor
  bool needs_whole_table_ = true;
  bool is_frozen_ = false;
  std::string trouble_;
  Backoff backoff_{Duration::millis(50), Duration::seconds(10)};
  std::unique_ptr<Command> command_;
  std::unique_ptr<Command> release_command_;
  std::unique_ptr<ports::Dial> probe_;
  ports::TimerId apply_timer_;
  ports::TimerId probe_timer_;
};

}  // namespace synod::dataplane
