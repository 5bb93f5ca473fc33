#include "orchestration/conditions/alerts.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "orchestration/conditions/catalog.h"
#include "platform/base/checksum.h"
#include "platform/base/text/utc.h"

namespace synod::conditions {
namespace {

constexpr std::size_t alert_cause_size_max = 400;

// The cluster is too large to be one object: its conditions have nothing to do with each other.
std::string object_key(const Condition& one) {
  return one.kind == "cluster" || one.object.empty() ? one.key() : one.kind + " " + one.object;
}

json::Value alert_json(const Alert& alert, const WallTime* ended) {
  using Json = json::Value;
  const Condition& one = alert.condition;
  return Json::object(
      {{"status", ended == nullptr ? "firing" : "resolved"},
       {"labels", Json::object({{"alertname", one.code},
                                {"severity", name_of(one.severity)},
                                {"kind", one.kind},
                                {"object", one.object}})},
       {"annotations", Json::object({{"summary", one.cause}, {"description", one.advice}})},
       {"startsAt", text::utc_millis(alert.since)},
       {"endsAt", ended == nullptr ? "0001-01-01T00:00:00Z" : text::utc_millis(*ended)},
       {"generatorURL", ""},
       {"fingerprint", fmt::format("{:08x}{:08x}", crc32c(0, one.code), crc32c(0, one.object))}});
}

}  // namespace

Alerts Debouncer::next(const Alerts& told, const Observed& observed, Duration delay) {
  const auto age = [&observed](const auto& before, auto& since, const std::string& key) {
    const auto found = before.find(key);
    return observed.now - (since[key] = found == before.end() ? observed.now : found->second);
  };
  const auto were_present = std::exchange(present_since_, {});
  const auto were_absent = std::exchange(absent_since_, {});
  Conditions due;
  std::set<std::string> present;
  for (const Condition& one : observed.conditions) {
    present.insert(one.key());
    if (one.severity != Severity::info &&
        age(were_present, present_since_, object_key(one)) >= delay) {
      due.push_back(one);
    }
  }
  Alerts next;
  for (const auto& [key, alert] : told) {
    if (present.contains(key) ||
        (!observed.has_app_scheduler && needs_app_scheduler(alert.condition)) ||
        age(were_absent, absent_since_, key) < delay) {
      next.emplace(key, alert);
    }
  }
  // Half of the room is for those that are no longer among the most urgent, and have yet to end.
  for (Condition& one : most_urgent(due, alerts_max / 2)) {
    if (one.cause.size() > alert_cause_size_max) {
      const std::size_t space = one.cause.rfind(' ', alert_cause_size_max);
      one.cause = one.cause.substr(0, space == std::string::npos ? 0 : space) + " ...";
    }
    const Duration lasted = observed.now - present_since_.at(object_key(one));
    if (next.size() < alerts_max || one.kind == "cluster") {
      next.try_emplace(one.key(), Alert{one, WallTime{observed.wall.millis - lasted.millis()}});
    }
  }
  left_out_ = std::ranges::count_if(
      due, [&next](const Condition& one) { return !next.contains(one.key()); });
  return next;
}

json::Value notification(const Alerts& told, const Alerts& next, WallTime now,
                         std::int64_t left_out) {
  using Json = json::Value;
  Json alerts = Json::array();
  for (const auto& [key, alert] : next) {
    alerts.push(alert_json(alert, nullptr));
  }
  for (const auto& [key, alert] : told) {
    if (!next.contains(key)) {
      alerts.push(alert_json(alert, &now));
    }
  }
  return Json::object({{"version", "4"},
                       {"groupKey", "synod"},
                       {"truncatedAlerts", left_out},
                       {"status", next.empty() ? "resolved" : "firing"},
                       {"receiver", "synod"},
                       {"groupLabels", Json::object()},
                       {"commonLabels", Json::object()},
                       {"commonAnnotations", Json::object()},
                       {"externalURL", ""},
                       {"alerts", std::move(alerts)}});
}

}  // namespace synod::conditions
