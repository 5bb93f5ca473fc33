#include "orchestration/agent/replicas/replica_api.h"

#include <algorithm>

#include "orchestration/agent/replicas/abilities.sh.h"
#include "orchestration/replication/core/drbd_status.h"
#include "orchestration/replication/messages.h"

namespace synod::agent {
namespace {

constexpr std::size_t replica_file_size_max = 512 << 10;
// Of tasks, so firewalls let all nodes reach it. A refused connection shows a live machine too.
constexpr std::uint16_t probed_port = 32000;
constexpr std::uint64_t kept_free_percent = 15;

}  // namespace

ReplicaApi::ReplicaApi(ports::Lane& lane, ports::Processes& processes, ports::Disk& disk,
                       ports::Network& network, VolumeApi::Host host, std::string volume_group,
                       std::function<std::string()> address)
    : lane_(lane),
      processes_(processes),
      disk_(disk),
      network_(network),
      host_(std::move(host)),
      volume_group_(std::move(volume_group)),
      address_(std::move(address)),
      replica_host_{lane, std::bind_front(&ReplicaApi::start, this), host_.is_mounted,
                    [this] { lane_.after(Duration(), scope_.wrap([this] { advance(); })); },
                    [this] { return std::ssize(replicas_); }} {}

void ReplicaApi::serve(http::Router& router) {
  router.add("POST", replication::agent_route, {access::Right::read, access::Where::root},
             [this](const http::Request& request, http::Responder responder) {
               if (const auto why = host_.refusal(request)) {
                 return responder.respond(http::text_response(403, *why));
               }
               const Result<json::Value> body = json::parse(request.body);
               responder.respond(body ? http::json_response(200, json::to_string(exchange(*body)))
                                      : http::text_response(400, body.error().message));
             });
}

json::Value ReplicaApi::exchange(const json::Value& request) {
  load();
  std::set<std::string> followed;
  for (const json::Value& one : request["records"].items()) {
    if (const auto record = replication::resource_from(one); record) {
      const std::string self(request["self"].as_string());
      if (replicas_.contains(record->id) ||
          (record->stage != replication::Stage::deleting && record->has_member(self))) {
        Replica& replica = replicas_.try_emplace(record->id, replica_host_, *record).first->second;
        if (replica.follow(*record, self)) {
          followed.insert(record->id);
        }
      }
    }
  }
  if (request["survey"].as_bool() || !replicas_.empty()) {
    check_abilities();
  }
  advance();
  json::Value copies = json::Value::object();
  for (const auto& [id, replica] : replicas_) {
    json::Value copy = to_json(knows_devices_ ? replica.copy() : replication::Copy());
    copies.set(id, followed.contains(id) ? copy : copy.set("record", to_json(replica.record())));
  }
  return json::Value::object(
      {{"copies", std::move(copies)},
       {"address", address_()},
       {"inability", inability_ ? json::Value(*inability_) : json::Value()},
       {"free_mib", volume_group_.empty() ? free_mib() : group_free_mib_},
       {"files_free_mib", free_mib()},
       {"has_volumes", has_volumes(replication::names_in(request["volumes"]))},
       {"reaches", probe(replication::names_in(request["probe"]))}});
}

// By a listing, because following a link can block on a frozen device.
json::Value ReplicaApi::has_volumes(const std::set<std::string>& names) const {
  json::Value answers = json::Value::object();
  if (names.empty()) {
    return answers;
  }
  const auto listed = disk_.list(host_.work_dir + "/volumes");
  for (const std::string& name : names) {
    answers.set(name, listed ? std::ranges::contains(*listed, name)
                             : listed.error().code != ErrorCode::not_found);
  }
  return answers;
}

std::int64_t ReplicaApi::free_mib() const {
  const ports::Space space = disk_.space(host_.work_dir).value_or({});
  const std::uint64_t reserve =
      std::min(space.total_bytes / 100 * kept_free_percent, space.available_bytes);
  return static_cast<std::int64_t>((space.available_bytes - reserve) >> 20U);
}

json::Value ReplicaApi::probe(const std::set<std::string>& hosts) {
  std::erase_if(probes_, [&](const auto& one) { return !hosts.contains(one.first); });
  json::Value results = json::Value::object();
  for (const std::string& host : hosts) {
    Probe& probe = probes_[host];
    if (probe.is_reached && lane_.now() - probe.ended_at < Duration::seconds(4)) {
      results.set(host, *probe.is_reached);
    }
    if (probe.dial == nullptr) {
      probe.dial = network_.dial(
          lane_, {host, probed_port}, {.timeout = Duration::millis(1500)},
          [this, &probe](const Result<std::unique_ptr<ports::Stream>>& stream) {
            probe.is_reached = stream || (stream.error().code != ErrorCode::timed_out &&
                                          stream.error().code != ErrorCode::unreachable);
            probe.ended_at = lane_.now();
            probe.dial.reset();
          });
    }
  }
  return results;
}

void ReplicaApi::load() {
  if (std::exchange(is_loaded_, true)) {
    return;
  }
  const std::string folder = host_.work_dir + "/replicas/";
  for (const std::string& id : disk_.list(folder).value_or({})) {
    const auto text =
        ports::read_file(disk_, folder + id + "/record.json", replica_file_size_max).value_or("");
    const auto line = json::parse(text.substr(0, text.find('\n'))).value_or({});
    if (const auto record = replication::resource_from(line); record) {
      replicas_.try_emplace(id, replica_host_, *record);
    }
  }
}

void ReplicaApi::check_abilities() {
  if (checking_ != nullptr || (inability_ == "" && volume_group_.empty()) ||
      lane_.now() < check_at_) {
    return;
  }
  check_at_ = lane_.now() + Duration::seconds(10);
  auto program = start(abilities_sh, "", {});
  if (!program) {
    inability_ = program.error().message;
    return;
  }
  checking_ = *std::move(program);
  checking_->read([this](const Result<Bytes>& output) {
    const Result<json::Value> found = output ? json::parse(*output) : output.error();
    inability_ = found ? std::string((*found)["lacks"].as_string()) : found.error().message;
    group_free_mib_ = found ? (*found)["free_mib"].as_int() : 0;
    has_drbd_ |= found && (*found)["drbd"].as_bool();
    checking_.reset();
  });
}

void ReplicaApi::advance() {
  lane_.cancel(timer_);
  std::erase_if(replicas_, [](const auto& one) { return one.second.is_removed(); });
  if (replicas_.empty()) {
    return;
  }
  timer_ = lane_.after(Duration::millis(250), scope_.wrap([this] { advance(); }));
  const auto file = disk_.open("/proc/drbd", ports::OpenMode::read);
  const Result<Bytes> status = file ? (*file)->read_at(0, replica_file_size_max) : file.error();
  knows_devices_ = status && has_drbd_;
  if (knows_devices_) {
    auto devices = replication::parse_drbd_status(*status);
    for (auto& [id, replica] : replicas_) {
      replica.advance(devices[replica.copy().setup.minor]);
    }
  }
}

Result<std::unique_ptr<PipedProgram>> ReplicaApi::start(const char* script, const char* step,
                                                        Replica::Variables variables) {
  ports::ProcessSpec spec;
  spec.argv = {"/bin/sh", "-c", script, "replica", step};
  spec.env = std::move(variables);
  spec.env["GROUP"] = volume_group_;
  spec.env["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
  spec.directory = host_.work_dir;
  return PipedProgram::start(lane_, processes_, std::move(spec),
                             PipedProgram::Direction::reads_output);
}

}  // namespace synod::agent
