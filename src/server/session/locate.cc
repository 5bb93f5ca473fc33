#include "server/session/locate.h"

#include <fmt/format.h>

#include <algorithm>
#include <list>

#include <optional>

#include "coordination/election/address.h"
#include "coordination/election/detector.h"
#include "coordination/zkclient/connect_string.h"
#include "platform/ports/socket_path.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr std::uint16_t master_port = 5050;
constexpr char masters_path[] = "/mesos";
constexpr Duration first_detector_timeout = Duration::seconds(30);
constexpr Duration second_detector_after = Duration::millis(500);
constexpr Duration detector_timeout = Duration::seconds(4);
constexpr Duration detection_patience = Duration::seconds(8);
constexpr Duration closing_patience = Duration::millis(200);
constexpr Duration detection_interval = Duration::millis(2);
constexpr Duration slow_detection_interval = Duration::millis(50);
constexpr Duration subscription_poll_interval = Duration::millis(100);
constexpr char framework_name[] = "synod-services";

// "http://host:port/" without what is around.
std::string bare(std::string text) {
  if (const std::size_t scheme = text.find("://"); scheme != std::string::npos) {
    text.erase(0, scheme + 3);
  }
  return text.substr(0, text.find('/'));
}

std::string services_framework_id(const ClusterView& view) {
  std::string id;
  for (const Json& framework : view.json["frameworks"].items()) {
    const bool active = framework["state"].as_string() == "active";
    if (framework["name"].as_string() == framework_name && (active || id.empty())) {
      id = framework["id"].as_string();
    }
  }
  return id;
}

}  // namespace

Result<std::string> master_address(const std::string& typed) {
  if (ports::is_socket_path(typed)) {
    return typed;
  }
  const auto address = ports::parse_host_port(bare(typed), master_port);
  if (!address) {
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
  // The first waits for a slow server. If it is late, a second one looks for a faster server.
  std::list<election::Detector> detectors;
  const auto start = [&](Duration timeout) {
    options.session_timeout = timeout;
    detectors.emplace_back(session.lane(), session.machine().network(), options,
                           [](const std::optional<election::Leader>&) {});
  };
  start(first_detector_timeout);
  Deadline deadline = session.deadline(detection_patience);
  auto connected = detectors.end();
  while (connected == detectors.end() || !connected->leader().has_value()) {
    if (deadline.has_passed()) {
      return Error{ErrorCode::unreachable,
                   connected != detectors.end()
                       ? fmt::format("no master is registered at {} in {}", path, where)
                       : fmt::format("no coordinator of {} responds", where)};
    }
    if (deadline.elapsed() >= detection_patience) {
      // All servers are slow: the second would only burden them with handshakes that it abandons.
      if (detectors.size() > 1 && !detectors.back().is_known()) {
        detectors.pop_back();
      }
    } else if (detectors.size() == 1 && deadline.elapsed() >= second_detector_after) {
      start(detector_timeout);
    }
    // Commands that wait for long must leave the CPU to the servers that they wait for.
    if (!session.wait(
            std::clamp(deadline.elapsed() / 20, detection_interval, slow_detection_interval))) {
      return Error{ErrorCode::closed, "interrupted"};
    }
    for (auto one = detectors.begin(); one != detectors.end(); ++one) {
      if (one == detectors.begin() && one->is_known() && connected == detectors.end()) {
        session.slowness().note(deadline.elapsed());  // a new session takes a flush
      }
      if (one->leader().has_value() || (one->is_known() && connected == detectors.end())) {
        connected = one;
      }
    }
  }
  const std::string found = connected->leader()->data;
  // A session would expire by itself, which each coordinator's log tells.
  std::size_t closed = 0;
  for (election::Detector& detector : detectors) {
    detector.close([&closed] { ++closed; });
  }
  const Instant patient_until = session.lane().now() + closing_patience;
  while (closed < detectors.size() && session.lane().now() < patient_until &&
         session.wait(detection_interval)) {
  }
  const auto address = election::candidate_address(found);
  if (!address) {
    return Error{ErrorCode::corrupt, "the leading master's znode has no address"};
  }
  return ports::to_string(*address);
}

Result<std::string> leading_services(Session& session, const Target& target) {
  Deadline deadline = session.deadline(detection_patience);
  ClusterView view;
  std::string id;
  // One that stands for election is about to subscribe.
  do {
    SYNOD_TRY_ASSIGN(view, read_cluster_view(session, target));
    id = services_framework_id(view);
  } while (id.empty() && target.patient && !view.json["schedulers"].items().empty() &&
           !deadline.has_passed() && session.wait(subscription_poll_interval));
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
    if (answer || answer.error().code == ErrorCode::permission_denied || session.interrupted()) {
      responsive = *next;
    }
  }
  std::rotate(servers.begin(), std::find(servers.begin(), servers.end(), responsive),
              servers.end());
}

}  // namespace synod::cli
