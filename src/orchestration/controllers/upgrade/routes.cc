#include "orchestration/controllers/upgrade/routes.h"

#include <charconv>

#include "orchestration/controllers/nodes/node_routes.h"

namespace synod::upgrade {
namespace {

using Reply = Controller::Reply;

std::size_t offset_in(const http::Request& request) {
  const std::string& text = request.params.at("offset");
  std::size_t offset = SIZE_MAX;
  std::from_chars(text.data(), text.data() + text.size(), offset);
  return offset;
}

void begin_upgrade(Controller& controller, const http::Request& request, const Reply& reply) {
  const json::Value body = json::parse(request.body).value_or({});
  for (const auto& [name, value] : body.members()) {
    if (name != "file" && name != "sha256" && name != "size" && name != "batch" &&
        !((name == "rollback" || name == "canary") && value.kind() == json::Value::Kind::boolean)) {
      return reply(http::error_response(400, "unknown field \"" + name + "\""));
    }
  }
  Upgrade wanted;
  wanted.file = body["file"].as_string();
  wanted.sha256 = body["sha256"].as_string();
  wanted.size = body["size"].as_int();
  wanted.batch = body["batch"].as_int();
  wanted.by = request.pass.who().name;
  wanted.is_rollback = body["rollback"].as_bool();
  wanted.is_canary = body["canary"].as_bool();
  const bool has_file = !wanted.is_rollback || wanted.size != 0 || !wanted.sha256.empty();
  if (wanted.file.size() > 255 || (has_file && (wanted.sha256.size() != 64 || wanted.size < 1)) ||
      wanted.size > package_size_max || wanted.batch < 0) {
    return reply(
        http::error_response(400,
                             "an upgrade needs the package's file name, its sha256, a size "
                             "of at most 256 MiB, and a batch that is not negative"));
  }
  controller.begin(wanted, reply);
}

}  // namespace

void add_routes(const master::ExtensionHost& host, const nodes::Controller& nodes,
                Controller& controller) {
  using Work = std::function<void(const http::Request&, const Reply&)>;
  const auto on = [&](const char* method, const std::string& path, access::Need need, Work work) {
    const auto handler = [&nodes, work = std::move(work)](const http::Request& request,
                                                          http::Responder to) {
      const nodes::NodeRound* round = nodes.last_round();
      if (nodes.is_idle() || (round != nullptr && !round->stored.records.is_managed)) {
        return to.respond(http::error_response(404, "this cluster does not manage its nodes"));
      }
      work(request, nodes::reply_to(std::move(to)));
    };
    const bool is_for_console = std::string_view(method) == "DELETE";
    host.router.add(method, path, need,
                    (is_for_console ? host.relayed_to_leader : host.on_leader)(handler));
  };
  const access::Need own{access::Right::own, access::Where::root};
  const std::string piece = std::string(package_route) + "/{id}/{offset}";
  on("GET", upgrade_route, {access::Right::see, access::Where::root},
     [&controller](const http::Request&, const Reply& reply) { controller.show(reply); });
  on("POST", upgrade_route, own, std::bind_front(begin_upgrade, std::ref(controller)));
  on("DELETE", upgrade_route, own, [&controller](const http::Request& request, const Reply& reply) {
    controller.cancel(request.pass.who().name, reply);
  });
  on("PUT", piece, own, [&controller](const http::Request& request, const Reply& reply) {
    reply(controller.add_piece(request.params.at("id"), offset_in(request), request.body));
  });
  on("GET", piece, {access::Right::see, access::Where::open},
     [&controller](const http::Request& request, const Reply& reply) {
       reply(request.peer.has_node_certificate
                 ? controller.piece_at(request.params.at("id"), offset_in(request))
                 : http::error_response(403, "This needs a node certificate"));
     });
}

}  // namespace synod::upgrade
