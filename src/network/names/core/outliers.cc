#include "network/names/core/outliers.h"

#include <algorithm>

namespace synod::names::core {
namespace {

constexpr int failures_that_eject = 5;
constexpr Duration outlier_ejection_first = Duration::seconds(10);
constexpr Duration outlier_ejection_max = Duration::seconds(60);
constexpr std::int64_t slow_factor = 10;

}  // namespace

const Outliers::Pending& Outliers::record_of(const Row& row, const std::string& id) {
  auto& records = apps_[row.app.name];
  if (const auto found = records.find(id); found != records.end()) {
    return found->second;
  }
  if (records.size() >= row.instances.size()) {
    std::erase_if(records, [&row](const auto& one) { return !row.instances.contains(one.first); });
  }
  return records[id] = std::make_shared<Record>();
}

bool Outliers::note_latency(const Row& row, Record& record, Duration took) {
  record.latency = record.latency == Duration() ? took : (record.latency * 7 + took) / 8;
  if (took < slow_at_least) {
    return false;
  }
  Duration slowest;
  for (const auto& [id, other] : apps_[row.app.name]) {
    if (other.get() != &record && other->failures == 0) {
      slowest = std::max(slowest, other->latency);
    }
  }
  return slowest != Duration() && took > slowest * slow_factor;
}

bool Outliers::note_outcome(const Row& row, const std::string& id, bool is_bad, Instant now) {
  const auto instance = row.instances.find(id);
  if (instance == row.instances.end()) {
    return false;
  }
  Record& record = *record_of(row, id);
  if (now < record.until) {
    return false;  // the request began before the ejection
  }
  const int before = record.failures;
  record.failures = is_bad ? std::min(before + 1, failures_that_eject) : 0;
  if (record.failures < failures_that_eject || !may_eject(row, instance->second, now)) {
    record.ejection = {};
    return record.failures != before;
  }
  record.ejection = std::clamp(record.ejection * 2, outlier_ejection_first, outlier_ejection_max);
  record.until = now + record.ejection;
  return true;
}

bool Outliers::may_eject(const Row& row, const Instance& instance, Instant now) const {
  const auto label = row.app.labels.find("discovery.eject");
  if (label != row.app.labels.end() && label->second == "off") {
    return false;
  }
  std::size_t ready = 0;
  std::size_t ejected = 0;
  for (const auto& [id, other] : row.instances) {
    if (other.state == State::healthy && other.trial == instance.trial) {
      ++ready;
      ejected += id != instance.id && load_of(row, id, now).is_ejected ? 1 : 0;
    }
  }
  return ejected < ready / 2;
}

Outliers::Load Outliers::load_of(const Row& row, const std::string& id, Instant now) const {
  const auto app = apps_.find(row.app.name);
  if (app == apps_.end()) {
    return {};
  }
  const auto found = app->second.find(id);
  if (found == app->second.end()) {
    return {};
  }
  const Record& record = *found->second;
  const std::int64_t pending = found->second.use_count() - 1;
  return {record.ejection != Duration() && (now < record.until || pending > 0), record.failures > 0,
          pending};
}

}  // namespace synod::names::core
