// The listeners behind each app's virtual IP and service ports, TCP and UDP.
//
//   with Steering      240.96.x.y:PORT, for the machine and its containers; binds no service port
//   without            127.96.x.y:PORT, bound as it is, so it can conflict with other programs
//   on request         127.0.0.1:PORT too, TCP only, while nobody else on the machine has it
//   published          127.0.0.1:PORT and the machine's address too, for callers from outside
//
// An address that would keep one of Synod's own servers from listening stays closed. So does the
// port of an app without a ready instance, so that callers fail at once, unless it has the label
// discovery.wait.
//
// Apps are updated in steps, those with the fewest ports first, so that DNS and callers are served
// in between.
//
// Threads  Confined to its Lane.
// Memory   A socket for each port of each app.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "network/dataplane/steering.h"
#include "network/names/directory.h"
#include "network/names/port_reports.h"
#include "network/proxy/dialer.h"

namespace synod::dataplane {

// Where Synod's own servers listen on this machine, with the role of each.
using ServerAddresses = std::map<ports::Address, std::string>;

struct Target {
  proxy::Destination destination;
  ports::Address dialed;  // as the caller sees it
};

struct CallerHandler {
  std::function<void(const Target&, std::unique_ptr<ports::Stream>)> on_connection;
  // Replies go through `socket`.
  std::function<void(const Target&, const std::shared_ptr<ports::Datagrams>& socket,
                     const ports::Address& from, ByteView message)>
      on_datagram;
};

struct VirtualIpOptions {
  bool at_localhost = false;
  // Whether a port is given to tasks of this machine, which need it themselves.
  std::function<bool(std::uint32_t)> is_of_tasks = {};
  ServerAddresses reserved = {};
  std::string machine = {};                  // its address, where published ports are open
  std::set<std::string> all_addresses = {};  // where those of Compose services are
  // Beyond it, apps with many ports get no more sockets: the others need descriptors too.
  std::size_t sockets_max = SIZE_MAX;
  // After each update of an app: its published ports that are open to other machines.
  std::function<void(const std::string& app, const std::map<Endpoint, Target>&,
                     const CallerHandler&)>
      on_published = {};
};

class VirtualIps final : public names::DirectoryListener {
 public:
  using Handler = CallerHandler;

  // `steering` may be null.
  VirtualIps(ports::Lane& lane, ports::Network& network, ports::DatagramNetwork& datagrams,
             names::Directory& directory, Steering* steering, VirtualIpOptions options,
             Handler handler);
  ~VirtualIps() override;

  bool is_steered() const { return steering_ != nullptr && steering_->is_available(); }
  // "": the app has no port that can be served here.
  std::string address_of(const names::core::Row& row) const;

  // The app is new, and its turn has not come yet.
  bool is_pending(const std::string& app) const {
    return !queue_.empty() && !wanted_.contains(app);
  }

  // In place of those before: closes and opens what that changes.
  void reserve(const ServerAddresses& reserved);
  void set_addresses(std::set<std::string> all);
  bool publishes_ports() const { return !publishing_.empty(); }
  std::vector<names::PortFailure> failures(std::size_t count_max) const;

  void on_change(const names::core::Change& change) override;
  void on_replaced() override;

 private:
  struct Socket {
    Target target;
    std::unique_ptr<ports::Listener> tcp;
    std::shared_ptr<ports::Datagrams> udp;
  };
  struct Layout {
    std::map<Endpoint, Target> listeners;
    std::set<Endpoint> published;  // of these
    Translations translations;
  };

  Layout layout_of(const names::core::Row& row);
  void steer(const names::core::Row& row, const Target& target, Protocol protocol, Layout* layout);
  void enqueue(const std::string& app);
  void work(std::size_t ports_max);
  void update(const std::string& app);
  void tell_published(const std::string& app, const Layout& layout) const;
  // False: worth another try.
  bool open(const Endpoint& endpoint, const Target& target);
  Status bind(const Endpoint& endpoint, Socket* socket);
  // The role of the server that needs the address; nullptr: none does.
  const std::string* reserved_by(const Endpoint& endpoint) const;
  void note_failure(const Endpoint& endpoint, const Target& target, const Error& error);
  void retry();

  ports::Lane& lane_;
  ports::Network& network_;
  ports::DatagramNetwork& datagrams_;
  names::Directory& directory_;
  Steering* const steering_;
  VirtualIpOptions options_;
  const Handler handler_;
  std::map<Endpoint, Socket> sockets_;
  std::map<std::string, std::set<Endpoint>> wanted_;                       // by app
  std::map<std::string, std::map<ports::Address, std::string>> failures_;  // by app and address
  std::set<std::string> publishing_;                                       // apps
  std::set<std::string> incomplete_;  // apps with a socket that could not be bound
  Backoff backoff_{Duration::millis(100), Duration::seconds(2)};
  std::set<std::pair<std::size_t, std::string>> queue_;  // apps to update, by their cost
  std::map<std::string, std::size_t> port_counts_;       // of each app at its last update
  std::size_t ports_in_step_ = 0;
  ports::TimerId step_;
  ports::TimerId retry_;
};

}  // namespace synod::dataplane
