#include "server/dataplane/abandonment.h"

#include "orchestration/containerizer/paths.h"
#include "orchestration/mesos/internal.h"
#include "platform/base/text/base64.h"
#include "platform/json/value.h"

namespace synod::cli {
namespace {

constexpr char abandoned_file[] = "abandoned.json";
// An agent that its supervisor restarts reports by itself, and knows how each task ended.
constexpr Duration agent_restart_grace = Duration::millis(2500);
constexpr int report_attempts_max = 10;

}  // namespace

Status keep_abandoned_call(const DataplaneDirectory& directory, const ports::HostPort& master,
                           const Bytes& call) {
  return directory.write(
      abandoned_file, json::to_string(json::Value::object({{"host", master.host},
                                                           {"port", std::int64_t{master.port}},
                                                           {"call", text::to_base64url(call)}})));
}

AbandonmentWatch::AbandonmentWatch(ports::Lane& lane, ports::Network& network,
                                   ports::Processes& processes, const DataplaneDirectory& directory,
                                   std::string work_dir, const ports::Tls& tls)
    : lane_(lane),
      processes_(processes),
      directory_(directory),
      work_dir_(std::move(work_dir)),
      client_(lane, network, {.tls = tls}),
      agent_seen_at_(lane.now()) {}

void AbandonmentWatch::tick(bool agent_runs) {
  if (agent_runs) {
    agent_seen_at_ = lane_.now();
    attempts_ = 0;
    call_.reset();
  } else if (lane_.now() - agent_seen_at_ >= agent_restart_grace &&
             attempts_ < report_attempts_max) {
    report();
  }
}

bool AbandonmentWatch::executors_may_run() {
  if (executor_ && processes_.alive(*executor_)) {
    return true;
  }
  const auto found = processes_.find_by_environment("SYNOD_ENDPOINT_FILE",
                                                    containerizer::endpoint_file(work_dir_));
  executor_ = found.empty() ? std::nullopt : std::optional(found.front().id);
  // A search that cannot even find this process proves nothing.
  return executor_ || processes_.find_by_environment(dataplane_variable, directory_.path()).empty();
}

void AbandonmentWatch::report() {
  // Read before the search: an agent that starts meanwhile makes this call invalid by registering.
  const json::Value kept = json::parse(directory_.read(abandoned_file).value_or("")).value_or({});
  http::Request request;
  request.body = text::from_base64url(kept["call"].as_string()).value_or("");
  if (request.body.empty() || executors_may_run()) {
    return;
  }
  if (attempts_++ == 0) {
    lane_.log().warning("dataplane", "the agent and all its executors have exited");
  }
  request.method = "POST";
  request.target = mesos::agent_path;
  request.headers.set("content-type", "application/x-protobuf");
  const ports::HostPort master{std::string(kept["host"].as_string()),
                               static_cast<std::uint16_t>(kept["port"].as_int())};
  call_ =
      client_.request(master, std::move(request), {}, [this](const Result<http::Response>& answer) {
        if (answer && answer->status != 503) {
          attempts_ = report_attempts_max;
        }
      });
}

}  // namespace synod::cli
