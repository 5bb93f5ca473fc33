// A master: everything but the ports, made from them and its options. The program and the simulator
// use it unchanged.
//
// Threads  Made, used and destroyed on the Controller's Lane. The ApiServer lives on its own, which
// may be the
//          same.
// Memory   Lanes, network and processes outlive it.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "coordination/election/election.h"
#include "coordination/election/node_closer.h"
#include "coordination/election/sentinel.h"
#include "orchestration/master/api/api_server.h"
#include "orchestration/master/candidates.h"
#include "orchestration/master/controller.h"
#include "orchestration/master/model/options.h"
#include "orchestration/master/predecessor.h"
#include "orchestration/master/registry/zk_store.h"
#include "orchestration/rights/keeper.h"
#include "platform/base/result.h"
#include "platform/ports/network.h"
#include "platform/ports/processes.h"

namespace synod::master {

struct NodePorts {
  ports::Lane& controller;
  ports::Lane& api_server;
  ports::Network& network;
  ports::Processes& processes;
  ports::Lane* readers = nullptr;  // writes what is read; none: the ApiServer's
};

struct NodeHandlers {
  // It listens, at this address.
  std::function<void(const ports::Address& at)> listening;
  // This process must end: it could not listen, or it may lead no more. Once.
  std::function<void(const std::string& why)> fatal;
};

class Node : private election::ElectionHandler {
 public:
  Node(const NodePorts& ports, Options options, NodeHandlers handlers);
  ~Node() override;
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Begins. Everything else is told by the handlers.
  void start();
  // Ends the session at once, so that the next master need not wait; then calls back.
  void stop(std::function<void()> done);

  // nullptr before it listens. For the simulator's checks.
  const Controller* controller() const { return controller_.get(); }

 private:
  struct ApiServerHolder;

  void on_session(const zkclient::Credentials& credentials) override;
  void on_leader(const std::optional<election::Leader>& leader) override;
  void on_elected(const election::Leadership& leadership) override;
  void on_may_speak(bool may_speak) override;
  void on_refused(const std::string& why) override;
  void on_lost(const std::string& why) override;

  // For the ApiServer: a change is made here, and its answer heard there.
  rights::Api::Change change_rights();
  // The same for what lies sealed beside the rights.
  rights::Secrets::Read read_secret();
  operations::LeaderSession leader_session();
  void listened(Status status, const Identity& identity);
  void send_rights(const ports::Sender<ToApiServer>& to);
  void tick();
  void check_secrets_key();
  void ask_predecessor(const Identity& before);
  void close_nodes();
  void on_masters(const std::vector<Bytes>& candidates);
  void on_schedulers(const std::vector<Bytes>& candidates);
  void end(const std::string& why);

  NodePorts ports_;
  std::shared_ptr<const Options> options_;  // shared with the ApiServer, which may end later
  NodeHandlers handlers_;
  Identity identity_;
  Bytes candidate_;
  std::string candidate_path_;  // once it is elected
  bool ended_ = false;
  std::shared_ptr<ApiServerHolder>
      api_server_;  // shared with messages on their way to the ApiServer
  std::unique_ptr<election::Election> election_;
  std::unique_ptr<ZkStore> store_;
  std::unique_ptr<election::NodeCloser> closer_;  // while it leads, if there are credentials
  std::unique_ptr<Controller> controller_;
  std::unique_ptr<Candidates> candidates_;
  std::unique_ptr<Candidates> schedulers_;
  std::unique_ptr<rights::Keeper> rights_;
  std::shared_ptr<const access::Book> book_;
  std::optional<std::shared_ptr<const access::Book>> unsent_rights_;
  bool lacks_key_ = false;  // it cannot decrypt all secrets
  Instant key_checked_at_;
  std::unique_ptr<election::SentinelKeeper> sentinel_;
  std::optional<Identity> leader_;  // another one, as last heard
  std::optional<LeaderLoss> loss_;
  std::unique_ptr<PredecessorQuestion> question_;
  ports::TimerId tick_;
  ports::Scope scope_;
};

}  // namespace synod::master
