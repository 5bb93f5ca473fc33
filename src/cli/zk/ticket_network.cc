#include "cli/zk/ticket_network.h"

#include <fmt/format.h>

#include <utility>

#include "platform/access/namespace_state.h"
#include "platform/ports/member_tls.h"
#include "platform/ports/socket_path.h"
#include "server/calls/rights_client.h"
#include "server/config/installed.h"

namespace synod::cli {
namespace {

class StreamWithTicket final : public ports::Stream {
 public:
  StreamWithTicket(std::unique_ptr<ports::Stream> stream, std::string line)
      : stream_(std::move(stream)), line_(std::move(line)) {}

  void attach(ports::Lane& lane, ports::StreamHandler& handler) override {
    stream_->attach(lane, handler);
    stream_->write(line_);
  }
  void write(Bytes bytes) override { stream_->write(std::move(bytes)); }
  std::size_t buffered() const override { return stream_->buffered(); }
  void pause_reading() override { stream_->pause_reading(); }
  void resume_reading() override { stream_->resume_reading(); }
  void shutdown_write() override { stream_->shutdown_write(); }
  void close() override { stream_->close(); }
  const ports::Peer& peer() const override { return stream_->peer(); }
  bool by_tls() const override { return stream_->by_tls(); }

 private:
  const std::unique_ptr<ports::Stream> stream_;
  const std::string line_;
};

}  // namespace

TicketNetwork::TicketNetwork(Session& session, const Target& cluster, std::string protocol,
                             const std::string& path)
    : session_(session),
      plain_(session.machine().network()),
      cluster_(cluster),
      protocol_(std::move(protocol)),
      place_(path.starts_with('/') ? access::top_of(path) : "/") {}

Result<Target> TicketNetwork::open() {
  const auto known =
      ask_master(session_, cluster_, std::string(access::state_quotas_route) + "?fresh=1");
  if (!known && known.error().code != ErrorCode::not_found) {
    return known.error();
  }
  if (known && (*known)["serving"].as_int() == 0) {
    return Error{ErrorCode::unreachable, "no coordinator is serving"};
  }
  // A master's socket has no TLS, but its node knows the CA.
  const bool by_socket = !cluster_.masters.empty() && ports::is_socket_path(cluster_.masters[0]);
  const ports::Tls tls =
      !by_socket ? session_.tls()
                 : ports::tls_of_file(cluster_.tls.empty() ? own_tls(session_.machine().disk())
                                                           : cluster_.tls);
  if (!known || (*known)["ticket_servers"].items().empty() || !tls.enabled()) {
    return Error{ErrorCode::invalid_argument,
                 std::string("a login reaches only coordinators that admit "
                             "tasks, as those of `synod join` do; ") +
                     (protocol_ == "etcd" ? "use etcdctl at synod.etcd.port"
                                          : "give them with --zk zk://host:port,...")};
  }
  SYNOD_TRY(renew_if_due());
  Target target;
  zkclient::ConnectString connect;
  connect.tls.authority_path = tls.authority_path;
  for (const json::Value& server : (*known)["ticket_servers"].items()) {
    target.coordinators.emplace_back(server.as_string());
    SYNOD_TRY_ASSIGN(const ports::HostPort at,
                     ports::parse_host_port(target.coordinators.back(), 0));
    connect.servers.push_back(at);
  }
  target.zk = zkclient::whole_text(connect);
  session_.reach_coordinators_as(target.zk);
  return target;
}

Status TicketNetwork::renew_if_due() {
  if (!ticket_.empty() && session_.lane().now() < renew_at_) {
    return {};
  }
  SYNOD_TRY_ASSIGN(const json::Value answer,
                   ask_rights(session_, cluster_, "POST", access::state_ticket_route,
                              json::Value::object({{"place", place_}})));
  ticket_ = answer["ticket"].as_string();
  renew_at_ = session_.lane().now() + Duration::millis(access::ticket_life_ms / 3);
  return {};
}

std::unique_ptr<ports::Dial> TicketNetwork::dial(ports::Lane& lane, const ports::Address& to,
                                                 const ports::DialOptions& options, Dialled done) {
  return plain_.dial(lane, to, options,
                     [line = fmt::format("task {} {}\n", protocol_, ticket_),
                      done = std::move(done)](Result<std::unique_ptr<ports::Stream>> made) {
                       if (made) {
                         *made = std::make_unique<StreamWithTicket>(std::move(*made), line);
                       }
                       done(std::move(made));
                     });
}

}  // namespace synod::cli
