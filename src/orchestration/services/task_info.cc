#include "orchestration/services/task_info.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <limits>

#include "orchestration/mesos/lease.h"
#include "orchestration/mesos/local_restart.h"
#include "orchestration/mesos/probe_labels.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/volume_labels.h"
#include "orchestration/services/core/images/digests.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/app_secrets.h"
#include "orchestration/services/spec/app_setup.h"
#include "orchestration/services/spec/container.h"
#include "orchestration/services/spec/readiness.h"
#include "orchestration/services/spec/time_text.h"
#include "orchestration/services/volumes.h"
#include "orchestration/translate/amounts.h"
#include "orchestration/translate/file_template.h"
#include "orchestration/translate/output.h"
#include "platform/base/text/data_paths.h"
#include "platform/base/text/strings.h"

namespace synod::services {
namespace {

namespace v1 = ::mesos::v1;

// Longer ones could fill what a process may be given.
constexpr std::size_t label_in_environment_max = 512;

// One port may serve both protocols.
void add_ports(const core::TaskLaunch& launch, v1::TaskInfo* task) {
  std::vector<std::uint32_t> ports;
  for (const std::uint32_t port : launch.ports) {
    if (!launch.unoffered.contains(port) && !std::ranges::contains(ports, port)) {
      ports.push_back(port);
    }
  }
  if (ports.empty()) {
    return;
  }
  v1::Resource* resource = task->add_resources();
  resource->set_name("ports");
  resource->set_type(v1::Value::RANGES);
  for (std::uint32_t port : ports) {
    v1::Value::Range* range = resource->mutable_ranges()->add_range();
    range->set_begin(port);
    range->set_end(port);
  }
}

void add_labels(const std::map<std::string, std::string>& labels, v1::Labels* target) {
  for (const auto& [name, value] : labels) {
    v1::Label* label = target->add_labels();
    label->set_key(name);
    label->set_value(value);
  }
}

void add_limit(const char* name, std::int64_t milli, v1::TaskInfo* task) {
  if (milli != 0) {
    (*task->mutable_limits())[name].set_value(milli == core::without_limit
                                                  ? std::numeric_limits<double>::infinity()
                                                  : translate::milli_to_double(milli));
  }
}

// Where it listens: behind ports of its own that may be others.
std::vector<std::uint32_t> inside_ports(const core::App& app, const core::TaskLaunch& launch) {
  std::vector<std::uint32_t> ports = launch.ports;
  for (std::size_t i = 0; i < ports.size() && i < app.ports.size(); ++i) {
    ports[i] = app.ports[i].inside != 0 ? app.ports[i].inside : ports[i];
  }
  return ports;
}

// HAPROXY_0_VHOST of "haproxy.0.vhost".
std::string as_variable(std::string_view name) {
  std::string variable = text::to_upper(name);
  std::replace_if(
      variable.begin(), variable.end(),
      [](char c) { return (c < 'A' || c > 'Z') && (c < '0' || c > '9'); }, '_');
  return variable;
}

// "web.prod" of prod/web: what mesos-dns makes a name of.
std::string reversed(std::string name) {
  std::string all;
  while (!name.empty()) {
    all += (all.empty() ? "" : ".") + core::last_of(name);
    name = core::group_of(name);
  }
  return all;
}

void fill_discovery(const core::App& app, const core::TaskLaunch& launch,
                    v1::DiscoveryInfo* discovery) {
  discovery->set_visibility(v1::DiscoveryInfo::FRAMEWORK);
  discovery->set_name(reversed(app.name));
  add_labels(app.labels, discovery->mutable_labels());
  for (std::size_t i = 0; i < launch.ports.size() && i < app.ports.size(); ++i) {
    const core::Port& defined = app.ports[i];
    // One for each protocol, as clients of Mesos know them.
    for (const char* protocol : {"tcp", "udp"}) {
      if (defined.protocol.contains(protocol)) {
        v1::Port* port = discovery->mutable_ports()->add_ports();
        port->set_number(launch.ports[i]);
        port->set_protocol(protocol);
        if (!defined.name.empty()) {
          port->set_name(defined.name);
        }
        if (!defined.labels.empty()) {
          add_labels(defined.labels, port->mutable_labels());
        }
      }
    }
  }
}

void fill_command(const core::App& app, const core::TaskLaunch& launch, const std::string& host,
                  v1::CommandInfo* command) {
  command->set_shell(!app.command.empty());
  if (!app.command.empty()) {
    command->set_value(app.command);
  } else if (app.container.empty()) {
    command->set_value(app.argv.front());
  }
  // Of an image they are arguments to its entry point, as with `docker run`.
  for (const std::string& word : app.argv) {
    command->add_arguments(word);
  }
  if (!app.user.empty()) {
    command->set_user(app.user);
  }
  fill_fetch(app.fetch, command);
  for (const auto& [name, value] : environment_of(app, launch, host)) {
    v1::Environment::Variable* variable = command->mutable_environment()->add_variables();
    variable->set_name(name);
    variable->set_value(value);
  }
}

// The label lists the variables of a stack that had Swarm's templates.
void expand_templates(const core::App& app, const core::TaskLaunch& launch, const std::string& host,
                      std::map<std::string, std::string>* environment) {
  const auto names = app.labels.find("compose.templates");
  if (names == app.labels.end()) {
    return;
  }
  const std::map<std::string, std::string> values = {
      {"instance", std::to_string(core::place_of(launch.index))},
      {"task", launch.task_id},
      {"node.hostname", host}};
  for (const std::string_view name : text::fields(names->second, ",")) {
    constexpr std::size_t growth_max = 1024;
    if (const auto one = environment->find(std::string(name)); one != environment->end()) {
      one->second = translate::expand_template(one->second, values, one->second.size() + growth_max)
                        .value_or(one->second);
    }
  }
}

void name_its_files(const core::App& app, const core::TaskLaunch& launch, v1::TaskInfo* task) {
  const bool may_overlap = !core::replaces_in_turn(app);
  // A canary runs beside its predecessor, whatever that has.
  bool keeps_files = !app.labels.contains("compose.oneoff") && (!may_overlap || app.canary.empty());
  std::string owner = app.name;
  std::string place = std::to_string(core::place_of(launch.index));
  // `compose cp` reaches a stopped container from the app "shop/web.2.cp-ID". The name says which,
  // since only who may change the whole group can choose it.
  if (const std::size_t mark = owner.rfind(".cp-");
      !keeps_files && mark != std::string::npos && owner.find('/', mark) == std::string::npos) {
    const std::size_t dot = owner.find_last_not_of("0123456789", mark - 1);
    keeps_files = dot != std::string::npos && owner[dot] == '.';
    place = owner.substr(dot + 1, mark - dot - 1);
    owner.resize(keeps_files ? dot : owner.size());
  }
  // Under another name it has other anonymous volumes.
  if (const auto renewed = app.labels.find("compose.renewed"); renewed != app.labels.end()) {
    place += "-r" + std::to_string(std::strtoull(renewed->second.c_str(), nullptr, 10));
  }
  mesos::add_volume_labels("/" + owner, keeps_files ? core::as_word(owner) + "." + place : "",
                           may_overlap, task);
}

void pin_image(const core::Image& image, v1::ContainerInfo* container) {
  if (image.digest.empty()) {
    return;
  }
  if (container->has_docker()) {
    container->mutable_docker()->set_image(core::reference_of(image));
  } else {
    container->mutable_mesos()->mutable_image()->mutable_docker()->set_name(
        core::reference_of(image));
  }
}

// A node that is cut off knows neither how many attempts are left, nor whether the instance has
// been replaced. So an app that may have only one writer needs a lease, or must wait for its node.
bool may_restart_locally(const core::App& app) {
  if (!core::is_service(app) || app.restart == core::RestartPolicy::never ||
      app.restarts_max != core::restarts_without_end || !app.pod.empty() ||
      !core::ensemble_of(app).empty()) {
    return false;
  }
  if (app.stops_after != Duration()) {
    return true;
  }
  if (!app.primary_check.empty() || app.replaces_lost_after != Duration()) {
    return false;
  }
  return core::is_bound_to_home(app) || app.global || app.replaced_after == core::never ||
         (!core::replaces_in_turn(app) && !app.writes_network_volume);
}

}  // namespace

std::map<std::string, std::string> environment_of(const core::App& app,
                                                  const core::TaskLaunch& launch,
                                                  const std::string& host) {
  const auto amount = [](std::int64_t milli) {
    return fmt::format("{:.1f}", static_cast<double>(milli) / 1000);
  };
  std::map<std::string, std::string> all = {
      {"HOST", host},
      {"MESOS_TASK_ID", launch.task_id},
      {"SYNOD_INSTANCE", std::to_string(core::place_of(launch.index))},
      {"MARATHON_APP_ID", "/" + app.name},
      {"MARATHON_APP_VERSION", time_text(app.configured_ms)},
      {"MARATHON_APP_RESOURCE_CPUS", fmt::format("{}", static_cast<double>(app.cpus_milli) / 1000)},
      {"MARATHON_APP_RESOURCE_MEM", amount(app.mem_milli)},
      {"MARATHON_APP_RESOURCE_DISK", amount(app.disk_milli)},
      {"MARATHON_APP_RESOURCE_GPUS", "0"},
  };
  if (app.stable_identity) {
    all["SYNOD_INSTANCE_NAME"] = all["SYNOD_INSTANCE"] + "." + reversed(app.name) + ".synod";
  }
  if (core::is_fenced(app)) {
    all["SYNOD_FENCING_TOKEN"] = std::to_string(launch.fencing_token);
  }
  const auto container = json::parse(app.container);
  if (container) {
    all["MARATHON_APP_DOCKER_IMAGE"] = std::string((*container)["docker"]["image"].as_string());
  }
  std::string names;
  for (const auto& [name, value] : app.labels) {
    if (value.size() < label_in_environment_max) {
      names += (names.empty() ? "" : " ") + as_variable(name);
      all["MARATHON_APP_LABEL_" + as_variable(name)] = value;
    }
  }
  all["MARATHON_APP_LABELS"] = names;
  std::string ports;
  for (std::size_t i = 0; i < launch.ports.size(); ++i) {
    const std::string port = std::to_string(launch.ports[i]);
    ports += (i == 0 ? "" : ",") + port;
    all["PORT" + std::to_string(i)] = port;
    const std::uint32_t defined = i >= app.ports.size() ? 0
                                  : app.bridged         ? app.ports[i].inside
                                                        : app.ports[i].number;
    if (defined != 0) {
      all["PORT_" + std::to_string(defined)] = port;
    }
    if (i < app.ports.size() && !app.ports[i].name.empty()) {
      all["PORT_" + as_variable(app.ports[i].name)] = port;
    }
  }
  if (!launch.ports.empty()) {
    all["PORT"] = std::to_string(launch.ports.front());
    all["PORTS"] = ports;
  }
  // Images written for Compose read HOST and PORT as the address to listen on.
  if (app.labels.contains("compose.project")) {
    std::erase_if(
        all, [](const auto& one) { return one.first == "HOST" || one.first.starts_with("PORT"); });
  }
  for (const auto& [name, value] : app.env) {
    all[name] = value;
  }
  expand_templates(app, launch, host, &all);
  return all;
}

void fill_task(const core::App& app, const core::TaskLaunch& launch, const std::string& agent_id,
               const std::string& host, v1::TaskInfo* task) {
  task->set_name(launch.name);
  task->mutable_task_id()->set_value(launch.task_id);
  task->mutable_agent_id()->set_value(agent_id);
  fill_amounts(app, launch, task);
  add_ports(launch, task);
  add_limit("cpus", app.cpus_max_milli, task);
  add_limit("mem", app.mem_max_milli, task);
  const std::vector<std::uint32_t> listens_at = inside_ports(app, launch);
  if (!app.container.empty()) {
    fill_container(app.container, task->mutable_container(), core::place_of(launch.index), host);
    pin_image(app.image, task->mutable_container());
  } else if (!app.plain_container.empty()) {
    fill_plain_container(app.plain_container, task->mutable_container());
  }
  if (app.bridged) {
    std::vector<PortPair> ports;
    for (std::size_t i = 0; i < listens_at.size(); ++i) {
      ports.push_back(
          {launch.ports[i], listens_at[i], i < app.ports.size() ? app.ports[i].protocol : "tcp"});
    }
    fill_bridge(ports, task->mutable_container());
  }
  fill_command(app, launch, host, task->mutable_command());
  fill_secrets(app, task);
  fill_setup(app, {core::place_of(launch.index), launch.ports, listens_at}, task);
  fill_discovery(app, launch, task->mutable_discovery());
  if (!app.labels.empty()) {
    add_labels(app.labels, task->mutable_labels());
  }
  if (app.labels.contains("compose.project")) {
    name_its_files(app, launch, task);
  } else if (core::keeps_image_volumes(app)) {
    mesos::add_holder_labels("/" + app.name, core::as_word(core::holder_of(app, launch.index).name),
                             task);
  } else if (const char* setting = core::interchangeable_by(app)) {
    mesos::add_interchangeable_label(setting, task);
  }
  for (const std::string& name : launch.existing) {
    add_labels({{text::existing_data_label, name}}, task->mutable_labels());
  }
  if (!app.keeps_all_output && !app.labels.contains(translate::output_label)) {
    add_labels({{translate::output_label, translate::output_as_usual}}, task->mutable_labels());
  }
  fill_health_checks(app.health_checks, listens_at, task);
  if (!app.readiness.empty()) {
    fill_readiness(app, listens_at, task);
  }
  if (app.stops_after != Duration()) {
    mesos::request_lease(app.stops_after, task);
  }
  if (may_restart_locally(app)) {
    mesos::request_local_restart(
        {app.restart == core::RestartPolicy::always, app.backoff_first, app.backoff_max}, task);
  }
  if (core::has_checks(app)) {
    mesos::request_startup_probes(startup_probe_delay(app.health_checks), task);
  }
  task->mutable_kill_policy()->mutable_grace_period()->set_nanoseconds(app.kill_grace.nanos());
}

}  // namespace synod::services
