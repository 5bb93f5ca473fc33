#include "orchestration/services/port_failures.h"

#include <fmt/format.h>

#include <set>

#include "network/names/api.h"
#include "network/names/port_reports.h"
#include "platform/json/value.h"

namespace synod::services {

void PortFailures::serve(http::Router& router) {
  router.add("POST", names::port_reports_path, {access::Right::take_part, access::Where::behind},
             [this](const http::Request& request, http::Responder responder) {
               responder.respond(take(request));
             });
  router.add("GET", "/synod/v1/closed-ports/{app...}", {access::Right::read, access::Where::behind},
             [this](const http::Request& request, http::Responder responder) {
               responder.respond(closed_ports(request));
             });
}

http::Response PortFailures::closed_ports(const http::Request& request) const {
  const std::string app = "/" + request.params.at("app");
  const bool may_read = request.pass.may(access::Right::read, app);
  json::Value closed = json::Value::array();
  for (const auto& [reporter, report] : reports_) {
    const auto [first, last] = report.closed.equal_range(app);
    for (auto it = first; may_read && it != last && report.expires > lane_.now(); ++it) {
      closed.push(it->second);
    }
  }
  return http::json_response(200, json::to_string(json::Value::object({{"closed", closed}})));
}

http::Response PortFailures::take(const http::Request& request) {
  constexpr std::size_t report_size_max = 64 << 10;
  constexpr std::size_t reporters_max = 1000;  // enough to show that something is wrong
  if (auto refused = names::refuse_who_is_no_machine(request, directory_)) {
    return *std::move(refused);
  }
  const auto json = json::parse(request.body, {.size_bytes_max = report_size_max});
  if (!json || !(*json)["failures"].is_array() || !(*json)["reporter"].is_string()) {
    return http::error_response(
        400, "the body must have a reporter and its failures, in at most 64 KiB");
  }
  const Instant now = lane_.now();
  if (now - swept_ > names::port_report_interval) {
    swept_ = now;
    std::erase_if(reports_, [now](const auto& one) { return one.second.expires <= now; });
  }
  Report report{now + names::port_report_interval * 3, {}};
  const std::string_view machine = (*json)["machine"].as_string().substr(0, 253);
  for (const json::Value& failure : (*json)["failures"].items()) {
    if (const std::string_view fault = failure["tunnel"].as_string(); !fault.empty()) {
      report.tunnel.emplace(failure["reason"].as_string(), fault == names::tunnel_is_silent);
    } else if (failure["denial"].as_bool()) {
      const auto words =
          report.by_app.emplace(failure["app"].as_string(),
                                fmt::format("on {} {}", machine, failure["reason"].as_string()));
      report.denials.insert(*words);
    } else if (report.by_app.size() < names::port_failures_max) {
      const auto words = report.by_app.emplace(
          failure["app"].as_string(),
          fmt::format("on {} requests to {} do not reach this app: {}", machine,
                      failure["address"].as_string(), failure["reason"].as_string()));
      report.closed.emplace(
          failure["app"].as_string(),
          json::Value::object({{"address", failure["address"]}, {"reason", failure["reason"]}}));
      if (failure["firewall"].as_bool()) {
        report.firewall = fmt::format("on {} {}", machine, failure["reason"].as_string());
      }
      if (const std::string_view peer = failure["overlay_peer"].as_string(); !peer.empty()) {
        report.broken_paths.insert(fmt::format("from {} to {}", machine, peer.substr(0, 253)));
      } else if (!failure["firewall"].as_bool()) {
        report.unpublished.insert(*words);
      }
    }
  }
  const std::string reporter((*json)["reporter"].as_string());
  reports_.erase(reporter);
  if ((!report.by_app.empty() || !report.tunnel.empty()) && reports_.size() < reporters_max) {
    reports_.emplace(reporter, std::move(report));
  }
  return {204, {}, ""};
}

std::vector<std::string> PortFailures::of(const std::string& app) const {
  constexpr std::size_t shown_max = 5;
  std::set<std::string> texts;
  for (const auto& [reporter, report] : reports_) {
    const auto [first, last] = report.by_app.equal_range("/" + app);
    for (auto it = first; it != last && report.expires > lane_.now(); ++it) {
      texts.insert(it->second);
    }
  }
  std::vector<std::string> shown(texts.begin(), texts.end());
  if (shown.size() > shown_max) {
    shown.resize(shown_max);
    shown.push_back(fmt::format("{} more addresses are not open", texts.size() - shown_max));
  }
  return shown;
}

std::map<std::string, std::string> PortFailures::unpublished() const {
  std::map<std::string, std::string> all;
  for (const auto& [reporter, report] : reports_) {
    if (report.expires > lane_.now()) {
      all.insert(report.unpublished.begin(), report.unpublished.end());
    }
  }
  return all;
}

std::map<std::string, std::string> PortFailures::denials() const {
  std::map<std::string, std::string> all;
  for (const auto& [reporter, report] : reports_) {
    if (report.expires > lane_.now()) {
      all.insert_range(report.denials);
    }
  }
  return all;
}

std::string PortFailures::firewall_failure() const {
  for (const auto& [reporter, report] : reports_) {
    if (report.expires > lane_.now() && !report.firewall.empty()) {
      return report.firewall;
    }
  }
  return "";
}

// Silence counts only if both machines report it. Otherwise one of them is down, which has its own
// condition.
std::string PortFailures::tunnel_failure() const {
  std::set<std::string_view> reported;
  std::set<std::string_view> shown;
  for (const auto& [reporter, report] : reports_) {
    for (const auto& [words, is_silent] : report.tunnel) {
      if (report.expires > lane_.now() && (!is_silent || !reported.insert(words).second)) {
        shown.insert(words);
      }
    }
  }
  return shown.empty()       ? ""
         : shown.size() == 1 ? std::string(*shown.begin())
                             : fmt::format("{} (pairs of nodes with such a fault: {})",
                                           *shown.begin(), shown.size());
}

std::string PortFailures::overlay_failure() const {
  if (std::string below = tunnel_failure(); !below.empty()) {
    return below;
  }
  constexpr std::size_t shown_max = 3;
  std::set<std::string_view> shown;
  std::size_t count = 0;
  for (const auto& [reporter, report] : reports_) {
    if (report.expires > lane_.now() && !report.broken_paths.empty()) {
      count += report.broken_paths.size();
      if (shown.size() < shown_max) {
        shown.insert(*report.broken_paths.begin());
      }
    }
  }
  return count == 0 ? ""
                    : fmt::format("the container overlay carries no traffic {}{} (UDP port 8487)",
                                  fmt::join(shown, ", "),
                                  count > shown.size()
                                      ? fmt::format(" and on {} more paths", count - shown.size())
                                      : "");
}

}  // namespace synod::services
