#include "orchestration/controllers/health/quorum_alarm.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "orchestration/conditions/catalog.h"
#include "platform/ports/host.h"

namespace synod::health {
namespace {

constexpr Duration alarm_interval = Duration::seconds(5);
constexpr int alarm_reads_max = 10;  // without a quorum they wait

}  // namespace

std::string quorum_trouble(const std::vector<master::CoordinatorView>& servers) {
  std::vector<std::string> silent;
  for (const master::CoordinatorView& one : servers) {
    if (one.state == "unreachable") {
      silent.push_back(to_string(one.endpoint));
    } else if (one.state != "electing" && one.state != "read-only") {
      return "";
    }
  }
  return silent.empty() ? "the coordinators respond, but have formed no quorum. Check their logs"
                        : fmt::format(
                              "the coordinators have no quorum: no response from {}. Start those "
                              "nodes. If they are lost for good, "
                              "run `synod cluster recover` on a surviving control plane node",
                              fmt::join(silent, ", "));
}

QuorumAlarm::QuorumAlarm(const master::ExtensionHost& host, ports::Network& network,
                         const master::Options& options, master::Coordinators& coordinators,
                         KeptFile kept)
    : host_(host),
      name_(fmt::format("{}:{}",
                        options.host == nullptr ? options.listen.host : options.host->name(),
                        options.listen.port)),
      coordinators_(coordinators),
      kept_(std::move(kept)),
      record_(WebhookRecord::from(json::parse(kept_.text).value_or({}))),
      receiver_(host.lane, network) {
  if (host_.read) {  // a server without coordinators has none
    host_.lane.after(alarm_interval, scope_.wrap([this] { tick(); }));
  }
}

// A read that succeeds proves the quorum, also of servers that answer no four-letter words.
void QuorumAlarm::tick() {
  host_.lane.after(alarm_interval, scope_.wrap([this] { tick(); }));
  if (reads_ < alarm_reads_max) {
    ++reads_;
    host_.read(alerts_node,
               scope_.wrap([this](const Result<Bytes>& stored) { take_setting(stored); }));
  }
  if (std::exchange(was_answered_, false)) {
    notify("");
  } else if (!record_.url.empty()) {
    coordinators_.look(Duration::seconds(1),
                       scope_.wrap([this] { notify(quorum_trouble(coordinators_.last())); }));
  }
}

void QuorumAlarm::take_setting(const Result<Bytes>& stored) {
  --reads_;
  if (!stored && stored.error().code != ErrorCode::not_found) {
    return;
  }
  was_answered_ = true;
  const json::Value setting = json::parse(stored.value_or("")).value_or({});
  if (record_.url != setting["url"].as_string()) {
    record_ = {std::string(setting["url"].as_string())};
    receiver_.reset();
  }
  record_.delay_s = setting["delay_s"].as_int();
  keep();
}

void QuorumAlarm::notify(const std::string& trouble) {
  conditions::Debouncer::Observed observed{{}, true, host_.lane.now(), host_.lane.wall()};
  if (!trouble.empty()) {
    observed.conditions = {
        conditions::make("QuorumLost", fmt::format("seen from {}, {}", name_, trouble), name_)};
  }
  const conditions::Alerts next =
      debouncer_.next(record_.told, observed, Duration::seconds(record_.delay_s));
  if (next == record_.told || !receiver_.is_ready()) {
    return;
  }
  // A group of its own: this master may be cut off from a leader, whose alerts it must not resolve.
  json::Value body = conditions::notification(record_.told, next, observed.wall, 0);
  receiver_.post(record_.url, body.set("groupKey", "synod/" + name_), [this, next] {
    record_.told = next;
    keep();
  });
}

// A write that fails is repeated after the next read.
void QuorumAlarm::keep() {
  const std::string text = record_.url.empty() ? "" : json::to_string(record_.json());
  if (text != kept_.text && kept_.write(text)) {
    kept_.text = text;
  }
}

}  // namespace synod::health
