#include "cli/client/locate.h"

#include <fmt/format.h>

#include <optional>

#include "cli/client/cluster_view.h"
#include "coordination/election/address.h"
#include "coordination/election/detector.h"
#include "coordination/zkclient/connect_string.h"
#include "platform/ports/socket_path.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr std::uint16_t master_port = 5050;
constexpr char masters_path[] = "/mesos";
constexpr Duration detector_timeout = Duration::seconds(4);
constexpr Duration detection_patience = Duration::seconds(8);
constexpr Duration closing_patience = Duration::millis(200);
constexpr Duration detection_interval = Duration::millis(2);
constexpr char framework_name[] = "synod-services";

// "http://host:port/" without what is around.
std::string bare(std::string text) {
  if (const std::size_t scheme = text.find("://"); scheme != std::string::npos) {
    text.erase(0, scheme + 3);
  }
  return text.substr(0, text.find('/'));
}

}  // namespace

Result<std::string> master_address(const std::string& typed) {
  if (ports::is_socket_path(typed)) {
    return typed;
  }
  const auto address = ports::parse_host_port(bare(typed), master_port);
  if (!address.ok()) {
    return Error{ErrorCode::invalid_argument,
                 "--master is HOST, HOST:PORT or a master's socket: " + address.error().message};
  }
  return ports::to_string(*address);
}

Result<std::string> leading_master(Session& session, const std::string& zk) {
  election::DetectorOptions options;
  SYNOD_TRY_ASSIGN(options.connect, zkclient::parse_connect_string(zk));
  if (options.connect.path.empty()) {
    options.connect.path = masters_path;
  }
  const std::string where = zkclient::servers_text(options.connect);
  const std::string path = options.connect.path;
  options.session_timeout = detector_timeout;
  election::Detector detector(session.lane(), session.machine().network(), std::move(options),
                              [](const std::optional<election::Leader>&) {});
  const Instant deadline = session.lane().now() + detection_patience;
  while (!detector.leader().has_value()) {
    if (session.lane().now() >= deadline) {
      return Error{ErrorCode::unreachable,
                   detector.is_known()
                       ? fmt::format("no master is registered at {} in {}", path, where)
                       : fmt::format("no coordinator of {} responds", where)};
    }
    if (!session.wait(detection_interval)) {
      return Error{ErrorCode::closed, "interrupted"};
    }
  }
  const std::string found = detector.leader()->data;
  // The session would expire by itself, which each coordinator's log tells.
  bool closed = false;
  detector.close([&closed] { closed = true; });
  const Instant patient_until = session.lane().now() + closing_patience;
  while (!closed && session.lane().now() < patient_until && session.wait(detection_interval)) {
  }
  const auto address = election::candidate_address(found);
  if (!address) {
    return Error{ErrorCode::corrupt, "the leading master's znode has no address"};
  }
  return ports::to_string(*address);
}

Result<std::string> leading_services(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session, target));
  std::string id;
  for (const Json& framework : view.json["frameworks"].items()) {
    const bool active = framework["state"].as_string() == "active";
    if (framework["name"].as_string() == framework_name && (active || id.empty())) {
      id = framework["id"].as_string();
    }
  }
  if (id.empty()) {
    return Error{ErrorCode::unreachable, "no app scheduler has registered with the master at " +
                                             view.master_leader() +
                                             "; start one there: synod services --zk zk://..."};
  }
  SYNOD_TRY_ASSIGN(
      const Json found,
      ask_master(session, target, "/frameworks?framework_id=" + http::percent_encode(id)));
  for (const Json& framework : found["frameworks"].items()) {
    const std::string address = bare(std::string(framework["webui_url"].as_string()));
    if (framework["id"].as_string() == id && !address.empty()) {
      return address;
    }
  }
  return Error{ErrorCode::unreachable, "the master does not know the app scheduler's address"};
}

void put_responsive_first(Session& session, const char* path, std::vector<std::string>& servers,
                          std::string& responsive) {
  constexpr Duration probe_timeout = Duration::millis(700);
  if (servers.size() < 2) {
    return;
  }
  for (auto next = servers.begin(); responsive.empty() && next != servers.end(); ++next) {
    http::Request probe;
    probe.target = path;
    const auto answer = session.call(*next, std::move(probe), probe_timeout);
    if (answer.ok() || answer.error().code == ErrorCode::permission_denied ||
        session.interrupted()) {
      responsive = *next;
    }
  }
  std::rotate(servers.begin(), std::find(servers.begin(), servers.end(), responsive),
              servers.end());
}

}  // namespace synod::cli
