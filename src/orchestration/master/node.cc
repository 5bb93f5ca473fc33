#include "orchestration/master/node.h"

#include <algorithm>

#include "coordination/election/address.h"
#include "orchestration/master/views/secrets_key_notice.h"
#include "platform/ports/entropy.h"
#include "platform/ports/period.h"

namespace synod::master {

namespace {

// What an election costs frameworks goes first.
constexpr Duration close_nodes_after = Duration::seconds(1);
// The key file is replaced while the master runs.
constexpr Duration key_check_interval = Duration::seconds(1);

zkclient::ConnectString without_path(zkclient::ConnectString connect) {
  connect.path.clear();
  return connect;
}

bool is_any(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

// What others will call this master by: as told, else where it listens, else the first address of
// the machine that is not a loopback one.
Identity make_identity(const NodePorts& ports, const Options& options) {
  Identity out;
  out.id = to_string(ports.controller.entropy().uuid());
  out.ip = options.advertise_ip;
  if (out.ip.empty() && !is_any(options.listen.host)) {
    out.ip = options.listen.host;
  }
  if (out.ip.empty()) {
    const auto addresses = ports.network.local_addresses();
    out.ip = addresses.empty() ? "127.0.0.1" : addresses.front().host;
  }
  out.hostname = options.hostname.empty() ? out.ip : options.hostname;
  out.port = options.advertise_port != 0 ? options.advertise_port : options.listen.port;
  out.pid = ports.processes.self().pid;
  out.started = ports.controller.wall();
  out.region = options.region;
  out.zone = options.zone;
  return out;
}

}  // namespace

// Made and destroyed on the ApiServer's Lane.
struct Node::ApiServerHolder {
  std::shared_ptr<const Options> options;  // the ApiServer borrows them
  std::unique_ptr<ApiServer> api_server;
};

Node::Node(const NodePorts& ports, Options options, NodeHandlers handlers)
    : ports_(ports),
      options_(std::make_shared<const Options>(std::move(options))),
      handlers_(std::move(handlers)),
      identity_(make_identity(ports_, *options_)),
      api_server_(std::make_shared<ApiServerHolder>()) {
  api_server_->options = options_;
}

Node::~Node() {
  ports_.controller.cancel(tick_);
  if (&ports_.controller == &ports_.api_server) {
    api_server_->api_server.reset();
    return;
  }
  // If its Lane has ended, the task is dropped and the ApiServer with it.
  static_cast<void>(ports_.api_server.try_post(
      [api_server = std::move(api_server_)] { api_server->api_server.reset(); }));
}

void Node::start() {
  ports::Sender<ToController> to_controller(ports_.controller,
                                            scope_.wrap([this](ToController message) {
                                              if (controller_ != nullptr) {
                                                controller_->receive(std::move(message));
                                              }
                                            }));
  auto listened = scope_.wrap([this](Status status, const Identity& identity) {
    this->listened(std::move(status), identity);
  });
  auto open = [holder = api_server_, ports = ports_, identity = identity_, to_controller, listened,
               change = change_rights(), read = read_secret(),
               session = leader_session()]() mutable {
    holder->api_server = std::make_unique<ApiServer>(
        ports.api_server, ports.network, *holder->options, identity, std::move(to_controller),
        ports.readers, std::move(change), std::move(read), session);
    holder->api_server->belong_to_cluster();
    Status status = holder->api_server->listen();
    const Identity known = holder->api_server->identity();
    const bool told = ports.controller.try_post(
        [listened, status = std::move(status), known]() mutable { listened(status, known); });
    SYNOD_CHECK(told);  // the Controller's Lane has nothing else to do yet
  };
  if (!ports_.api_server.try_post(std::move(open))) {
    end("the Lane of the HTTP server has ended");
  }
}

rights::Api::Change Node::change_rights() {
  struct Order {
    rights::Plan plan;
    std::function<void(Status)> done;
    rights::Origin origin;
  };
  ports::Lane& answers = ports_.api_server;
  ports::Sender<Order> keeper(ports_.controller, scope_.wrap([this, &answers](Order order) {
    // The answer is given, and its request ends, where it came from.
    auto told = [&answers, done = std::move(order.done)](const Status& status) mutable {
      static_cast<void>(answers.try_post([done = std::move(done), status] { done(status); }));
    };
    if (rights_ == nullptr) {
      told(Error{ErrorCode::unreachable, "This master has not reached the coordination service"});
    } else {
      rights_->change(std::move(order.plan), std::move(told), std::move(order.origin));
    }
  }));
  return [keeper](rights::Plan plan, std::function<void(Status)> done, rights::Origin origin) {
    if (!keeper.try_send(Order{std::move(plan), done, std::move(origin)})) {
      done(Error{ErrorCode::unreachable, "The master is overloaded"});
    }
  };
}

rights::Secrets::Read Node::read_secret() {
  struct Question {
    std::string node;
    std::function<void(Result<Bytes>)> done;
  };
  ports::Lane& answers = ports_.api_server;
  ports::Sender<Question> reader(ports_.controller, scope_.wrap([this, &answers](Question asked) {
    auto told = [&answers, done = std::move(asked.done)](Result<StoredNode> read) {
      Result<Bytes> bytes =
          read ? Result<Bytes>(std::move(read->data)) : Result<Bytes>(read.error());
      static_cast<void>(answers.try_post([done, bytes = std::move(bytes)] { done(bytes); }));
    };
    if (store_ == nullptr) {
      told(Error{ErrorCode::unreachable, "This master has not reached the coordination service"});
    } else {
      store_->read(options_->zk.path + rights::records_path + "/" + asked.node, std::move(told));
    }
  }));
  return [reader](const std::string& node, std::function<void(Result<Bytes>)> done) {
    if (!reader.try_send(Question{node, done})) {
      done(Error{ErrorCode::unreachable, "The master is overloaded"});
    }
  };
}

operations::LeaderSession Node::leader_session() {
  auto run = scope_.wrap(
      [this](const operations::SessionWork& work) { work(election_->client(), candidate_path_); });
  return [&lane = ports_.controller, run](operations::SessionWork work) {
    lane.post([run = run, work = std::move(work)]() mutable { run(work); });
  };
}

void Node::listened(Status status, const Identity& identity) {
  if (!status) {
    end(to_string(status.error()));
    return;
  }
  identity_ = identity;
  candidate_ = candidate_data(identity_);
  election::ElectionOptions options;
  options.connect = without_path(options_->zk);
  options.path = options_->zk.path;
  options.epoch_path = options_->zk.path + ".synod" + epoch_path;
  options.candidate = candidate_;
  options.session_timeout = options_->zk_session_timeout;
  options.adaptive_timeout = options_->adaptive_timeout;
  election::ElectionHandler& handler = *this;
  election_ = std::make_unique<election::Election>(ports_.controller, ports_.network,
                                                   std::move(options), handler);
  store_ = std::make_unique<ZkStore>(election_->client(), options_->zk.path,
                                     election::acl_for(options_->zk));
  ports::Sender<ToApiServer> to_api_server(ports_.api_server,
                                           [holder = api_server_](ToApiServer message) {
                                             if (holder->api_server != nullptr) {
                                               holder->api_server->receive(std::move(message));
                                             }
                                           });
  rights_ = std::make_unique<rights::Keeper>(
      ports_.controller, election_->client(), options_->zk.path + rights::records_path,
      election::private_acl_for(options_->zk),
      [this, to_api_server](std::shared_ptr<const access::Book> book) {
        if (book != nullptr) {
          election_->need_rights(book->state == access::State::on);
          book_ = book;
          check_secrets_key();
        }
        unsent_rights_ = std::move(book);
        send_rights(to_api_server);
      },
      rights::Beginning{options_->local, election::acl_for(options_->zk)});
  controller_ = std::make_unique<Controller>(ports_.controller, *store_, *options_, identity_,
                                             std::move(to_api_server),
                                             [this](const std::string& why) { end(why); });
  candidates_ =
      std::make_unique<Candidates>(ports_.controller, election_->client(), options_->zk.path,
                                   [this](const std::vector<Bytes>& all) { on_masters(all); });
  schedulers_ = std::make_unique<Candidates>(
      ports_.controller, election_->client(), options_->zk.path + ".services.election",
      [this](const std::vector<Bytes>& all) { on_schedulers(all); });
  tick();
  if (handlers_.listening) {
    handlers_.listening({identity_.ip, identity_.port});
  }
}

// A revocation must not be lost to a queue that is full just now.
void Node::send_rights(const ports::Sender<ToApiServer>& to) {
  if (!unsent_rights_ || to.try_send(RightsKnown{*unsent_rights_})) {
    unsent_rights_.reset();
    return;
  }
  ports_.controller.after(Duration::millis(1), scope_.wrap([this, to] { send_rights(to); }));
}

void Node::stop(std::function<void()> done) {
  ended_ = true;
  if (election_ == nullptr) {
    done();
    return;
  }
  controller_->end("stop requested");
  election_->resign(std::move(done));
}

void Node::end(const std::string& why) {
  if (ended_) {
    return;
  }
  ended_ = true;
  handlers_.fatal(why);
}

// ---- the election

void Node::on_session(const zkclient::Credentials& credentials) {
  if (!options_->sentinel_command.empty()) {
    election::SentinelOrder order;
    order.connect = without_path(options_->zk);
    order.credentials = credentials;
    order.session_timeout = election_->client().session_timeout();
    sentinel_ = std::make_unique<election::SentinelKeeper>(
        ports_.controller, ports_.processes, options_->sentinel_command,
        options_->sentinel_environment, std::move(order));
  }
  rights_->start();  // before anything else is asked of the cluster
  if (options_->guests.credentials || options_->guests.acls) {
    rights_->need_key();
  }
  candidates_->start();
  schedulers_->start();
}

void Node::on_masters(const std::vector<Bytes>& candidates) {
  std::vector<Identity> all;
  for (const Bytes& data : candidates) {
    if (auto identity = read_candidate_data(data)) {
      all.push_back(std::move(*identity));
    }
  }
  std::sort(all.begin(), all.end(),
            [](const auto& a, const auto& b) { return address_of(a) < address_of(b); });
  controller_->masters(std::move(all));
}

void Node::on_schedulers(const std::vector<Bytes>& candidates) {
  std::vector<Server> all;
  for (const Bytes& data : candidates) {
    if (const auto address = election::candidate_address(data)) {
      all.push_back({Server::Role::scheduler, to_string(*address), &data == &candidates.front()});
    }
  }
  std::sort(all.begin(), all.end(),
            [](const Server& a, const Server& b) { return a.address < b.address; });
  controller_->schedulers(std::move(all));
  controller_->apps_leader(candidates.empty() ? std::nullopt
                                              : election::candidate_address(candidates.front()));
}

void Node::on_leader(const std::optional<election::Leader>& leader) {
  const bool own = leader && leader->data == candidate_;
  const auto named = leader && !own ? read_candidate_data(leader->data) : std::nullopt;
  if (leader_ && leader_ != named) {
    loss_ = LeaderLoss{ports_.controller.wall(), ports_.controller.now()};
    ask_predecessor(*leader_);
  }
  leader_ = named;
  if (own) {
    controller_->stand_first();
  } else {
    controller_->follow(named);
  }
}

void Node::ask_predecessor(const Identity& before) {
  question_ = std::make_unique<PredecessorQuestion>(
      ports_.controller, ports_.network, ports::Address{before.ip, before.port},
      [this](bool ended) { controller_->predecessor(ended); });
}

void Node::on_elected(const election::Leadership& leadership) {
  candidate_path_ = leadership.candidate_path;
  controller_->lead({leadership.lineage, leadership.epoch}, leadership.candidate_path, loss_);
  if (!options_->zk.digest.empty()) {
    ports_.controller.after(close_nodes_after, scope_.wrap([this] { close_nodes(); }));
  }
}

// Those of a master that was given no credentials, or of release 0.1.0 or 0.2.0.
void Node::close_nodes() {
  closer_ = std::make_unique<election::NodeCloser>(ports_.controller, election_->client(),
                                                   election::acl_for(options_->zk));
  closer_->close(options_->zk.path);
  closer_->close(options_->zk.path + ".synod");
}

// As the leader, a master without the key could start no task that needs a secret.
void Node::check_secrets_key() {
  key_checked_at_ = ports_.controller.now();
  const std::vector<Notice> problems = secrets_key_notices({*options_, book_.get()});
  if (std::exchange(lacks_key_, !problems.empty()) == !problems.empty()) {
    return;
  }
  if (lacks_key_) {
    ports_.controller.log().error("master", "{}: {}", problems.front().text, problems.front().step);
  } else {
    ports_.controller.log().info("master", "can decrypt all secrets: standing for election");
  }
  election_->give_way(lacks_key_);
}

void Node::on_may_speak(bool may_speak) {
  if (may_speak) {
    tick();
  }
}

void Node::on_refused(const std::string& why) { controller_->refused(why); }

void Node::on_lost(const std::string& why) { controller_->end(why); }

void Node::tick() {
  const Duration timeout = election_->client().session_timeout();
  if (election_->may_speak()) {
    controller_->vouch(election_->may_speak_until());
  }
  if (ports_.controller.now() - key_checked_at_ >= key_check_interval) {
    check_secrets_key();
  }
  ports_.controller.cancel(tick_);
  tick_ = ports_.controller.after(ports::until_next(ports_.controller, timeout / 12),
                                  scope_.wrap([this] { tick(); }));
}

}  // namespace synod::master
