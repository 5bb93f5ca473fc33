#include "orchestration/agent/adoption/volume_adoption.h"

#include <fmt/format.h>

#include "orchestration/agent/adoption/adopt_volume.sh.h"
#include "orchestration/agent/disk/writers.h"
#include "orchestration/agent/model/convert.h"
#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/containerizer/preparation.h"
#include "orchestration/containerizer/shell_word.h"
#include "orchestration/containerizer/volumes/mount_points.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/volume_labels.h"
#include "platform/access/limits.h"
#include "platform/json/value.h"

namespace synod::agent {

std::string VolumeAdoption::lines_for(const core::Core& core, const core::Task& task,
                                      const json::Value& holder) const {
  using containerizer::quoted;
  const core::Executor* executor = task.container ? core.find(*task.container) : nullptr;
  ::mesos::v1::TaskInfo info;
  if (executor == nullptr || task.state != core::TaskState::running ||
      !info.ParsePartialFromString(task.spec.info)) {
    return "";
  }
  const auto container = containerizer::container_from(info.container(), "docker.io");
  if (!container) {
    return "";
  }
  std::string lines =
      containerizer::mount_point_lines("note_first_mount", host_.work_dir, info, *container);
  mesos::add_holder_labels(std::string(holder["app"].as_string()),
                           std::string(holder["instance"].as_string()), &info);
  const mesos::VolumeLabels labels = mesos::volume_labels_of(info);
  const std::string bundle = containerizer::bundle_directory(
      host_.work_dir,
      sandbox_key(core.agent_id(), executor->spec, executor->container).container_id);
  const auto temporary = [&bundle](std::size_t number) {
    return fmt::format("{}{}/volume-{}", bundle, containerizer::private_directory, number);
  };
  // Those of the image follow those that the task has asked for.
  std::size_t number = container->anonymous_volumes.size();
  if (labels.instance.empty() || !disk_.exists(temporary(number)).value_or(false)) {
    return lines;
  }
  const json::Value config =
      json::parse(ports::read_file(disk_, bundle + "/config.json", 16 << 20).value_or(""))
          .value_or({});
  std::map<std::string, std::string> paths;  // by source
  for (const json::Value& mount : config["mounts"].items()) {
    paths.emplace(mount["source"].as_string(), mount["destination"].as_string());
  }
  for (; paths.contains(temporary(number)); ++number) {
    const std::string name = labels.anonymous_name(paths.at(temporary(number)));
    lines += fmt::format("adopt {} {} {} {} {}\n", quoted(host_.program), quoted(temporary(number)),
                         quoted(name), quoted(labels.owner_of(name)),
                         quoted(access::top_of(path_of_executor(executor->spec))));
  }
  return lines;
}

void VolumeAdoption::adopt(const core::Core& core, const http::Request& request,
                           http::Responder responder) {
  const auto holders = json::parse(request.body);
  if (const auto why = host_.refusal(request)) {
    return responder.respond(http::text_response(403, *why));
  }
  if (!holders || !holders->is_object()) {
    return responder.respond(http::text_response(400, "the body must be an object of task ids"));
  }
  if (script_ != nullptr) {
    return responder.respond(http::text_response(503, "an adoption is under way"));
  }
  std::string lines;
  for (const auto& [key, task] : core.tasks()) {
    if (const json::Value* holder = holders->find(key.task)) {
      lines += lines_for(core, task, *holder);
    }
  }
  if (lines.empty()) {
    return responder.respond(http::json_response(200, "{}"));
  }
  ports::ProcessSpec spec;
  spec.argv = {"/bin/sh", "-s"};  // one argument could not hold that many lines
  spec.env = host_.environment;
  spec.directory = host_.work_dir;
  auto script = PipedProgram::start(lane_, processes_, std::move(spec),
                                    PipedProgram::Direction::writes_input);
  if (!script) {
    return responder.respond(http::text_response(500, script.error().message));
  }
  script_ = *std::move(script);
  const auto finish = [this, to = std::make_shared<http::Responder>(std::move(responder))](
                          const Result<Bytes>& done) {
    to->respond(done ? http::json_response(200, R"({"may_have_adopted":true})")
                     : http::text_response(500, done.error().message));
    script_.reset();
  };
  script_->write(adopt_volume_sh + lines, [this, finish](const Result<Bytes>& written) {
    written ? script_->write({}, finish) : finish(written);
  });
}

}  // namespace synod::agent
