#include "server/node/moved_route.h"

#include "orchestration/controllers/nodes/join_token.h"
#include "orchestration/rights/doors.h"
#include "platform/http/router.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

class MoveFollower {
 public:
  MoveFollower(ports::Lane& lane, ports::Processes& processes, std::string node_file)
      : lane_(lane), processes_(processes), node_file_(std::move(node_file)) {}

  http::Response follow(const http::Request& request) {
    const std::string& host = request.peer.address.host;
    if (!request.peer.has_node_certificate ||
        rights::name_in_subject(request.peer.certificate_subject) !=
            nodes::node_certificate_name(true, host)) {
      return http::error_response(403, "This needs the certificate of a control plane node");
    }
    if (is_running_) {
      return {204, {}, ""};
    }
    ports::ProcessSpec spec;
    spec.argv = {own_path(), "node-role", "--node_file=" + node_file_,
                 "--master=" + ports::to_string(ports::HostPort{host, 5050})};
    spec.env = own_environment();
    spec.env.erase("SYNOD_CLUSTER");  // by which it would be ended with the servers
    spec.directory = "/";
    spec.new_session = true;
    spec.descriptors = {{2, ports::Descriptor::Kind::inherit, ""}};
    const auto child = processes_.spawn(lane_, spec);
    if (!child) {
      return http::error_response(500, child.error().message);
    }
    lane_.log().info("node", "the control plane has moved to {}", host);
    is_running_ = true;
    child_ = processes_.watch(lane_, (*child)->id(),
                              [this](const ports::ExitStatus&) { is_running_ = false; });
    return {204, {}, ""};
  }

 private:
  ports::Lane& lane_;
  ports::Processes& processes_;
  const std::string node_file_;
  bool is_running_ = false;
  std::unique_ptr<ports::ProcessWatch> child_;
};

}  // namespace

void add_moved_route(ports::Processes& processes, const std::string& node_file,
                     agent::Options* options) {
  options->also_serves = [&processes, node_file, others = options->also_serves](
                             ports::Lane& lane, http::Router& router) -> std::shared_ptr<void> {
    const auto follower = std::make_shared<MoveFollower>(lane, processes, node_file);
    router.add("POST", moved_route, {access::Right::see, access::Where::open},
               [own = follower.get()](const http::Request& request, http::Responder to) {
                 to.respond(own->follow(request));
               });
    using Both = std::pair<std::shared_ptr<void>, std::shared_ptr<void>>;
    return std::make_shared<Both>(follower, others ? others(lane, router) : nullptr);
  };
}

}  // namespace synod::cli
