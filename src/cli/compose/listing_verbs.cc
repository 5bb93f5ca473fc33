// `synod compose ps`, `port` and `ls`. Their JSON has the names of Compose's.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/client/logs.h"
#include "cli/compose/container_io.h"
#include "cli/compose/row_template.h"
#include "cli/compose/verb.h"
#include "cli/projects/published_ports.h"
#include "cli/projects/survey.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/services/view/instances.h"
#include "platform/base/text/strings.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// Docker's word for it.
std::string container_state(const Json& instance) {
  const std::string_view phase = instance["phase"].as_string();
  if (phase == "running" || phase == "leaving" || phase == "stopping") {
    return "running";
  }
  if (phase == "finished" || phase == "failed" || phase == "resting") {
    return "exited";
  }
  return phase == "restarting" ? "restarting" : "created";
}

// A stopped app has no instances, and stands for one that has exited.
Json::Array containers_of(const Json& app) {
  if (app["tasks"].items().empty() && services::view::instances_before(app) != 0) {
    return {Json::object(
        {{"name", std::string(app["name"].as_string()) + ".1"}, {"phase", "resting"}})};
  }
  return app["tasks"].items();
}

Json container_row(const std::string& project, const DeployedService& service, const Json& app,
                   const Json& instance, AgentBook& agents, PublishedPorts& published) {
  const std::string name(instance["name"].as_string());
  const std::string state = container_state(instance);
  const Launch launch = newest_launch(app, name);
  const std::string_view checked = instance["health_state"].as_string();
  const std::string health(checked == "none" ? "" : checked);
  Json exit_code = 0;
  std::string status = "Created";
  if (state == "running") {
    status = "Up " + age_in_words(instance["age_ms"].as_int()) +
             (health.empty() ? "" : " (" + health + ")");
  } else if (state != "created") {
    const auto code = instance["phase"].as_string() == "finished" ? std::optional(0)
                      : launch                                    ? exit_code_of(agents, launch)
                                                                  : std::nullopt;
    exit_code = code ? Json(*code) : Json();
    status =
        (state == "exited" ? "Exited" : "Restarting") + (code ? fmt::format(" ({})", *code) : "");
  }
  const auto publishers =
      state == "running" ? published.of(service.definition, instance) : std::vector<Publisher>();
  const std::string_view id = instance["task_id"].as_string();
  std::string_view image = service.definition["container"]["docker"]["image"].as_string();
  if (!service.definition["labels"][compose::digest_label].is_null()) {
    image = image.substr(0, image.rfind('@'));  // as the file has it
  }
  return Json::object({{"ID", id.empty() ? std::string_view(launch.task_id) : id},
                       {"Name", project + "-" + container_name(service, name)},
                       {"Image", image},
                       {"Project", project},
                       {"Service", service.service},
                       {"State", state},
                       {"Status", status},
                       {"Health", health},
                       {"ExitCode", exit_code},
                       {"Ports", publishers_in_words(publishers)},
                       {"Publishers", publishers_as_json(publishers)}});
}

Status check_listing_format(const std::string& format) {
  return format == "table" || format == "json"
             ? Status()
             : Error{ErrorCode::invalid_argument,
                     "--format is table or json; templates are not supported"};
}

// Each distinct value once.
void print_column(const Json::Array& rows, const char* member) {
  std::set<std::string_view> printed = {""};
  for (const Json& row : rows) {
    if (printed.insert(row[member].as_string()).second) {
      stdio::println("{}", row[member].as_string());
    }
  }
}

void print_cells(const std::vector<std::vector<std::string>>& cells) {
  const std::string lines = table(cells);
  for (const std::string_view line : text::fields(lines, "\n")) {
    stdio::println("{}", text::trim(line));
  }
}

void print_columns(const Json::Array& rows, const std::vector<std::string>& members) {
  std::vector<std::vector<std::string>> cells(1);
  for (const std::string& member : members) {
    cells[0].push_back(text::to_upper(member));
  }
  for (const Json& row : rows) {
    cells.emplace_back();
    for (const std::string& member : members) {
      cells.back().emplace_back(row[member].as_string());
    }
  }
  print_cells(cells);
}

Json container_headings() {
  Json headings = Json::object();
  for (const char* field : {"ID", "Name", "Image", "Project", "Service", "State", "Status",
                            "Health", "ExitCode", "Ports", "Publishers"}) {
    headings.set(field, text::to_upper(field));
  }
  return headings;
}

void print_by_template(std::string_view format, Json::Array rows) {
  constexpr std::string_view as_table = "table ";
  if (!format.starts_with(as_table)) {
    for (const Json& row : rows) {
      stdio::println("{}", render_row(format, row).value_or(""));
    }
    return;
  }
  rows.insert(rows.begin(), container_headings());
  std::vector<std::vector<std::string>> cells;
  cells.reserve(rows.size());
  for (const Json& row : rows) {
    cells.push_back(text::to_strings(
        text::split(render_row(format.substr(as_table.size()), row).value_or(""), '\t')));
  }
  print_cells(cells);
}

class PsVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.toggle("all,-a", &shows_all_, "ps: also containers that do not run");
    flags.list("status=created|running|restarting|exited", &states_,
               "ps: only containers in this state");
    flags.toggle("quiet,-q", &only_ids_, "ps: print only task IDs");
    flags.toggle("services", &only_services_, "ps: print only the names of services");
    flags.text("format=table|json|TEMPLATE", &format_,
               "ps: json prints one object a line; a template is like '{{.Name}} {{.Health}}'");
  }

  Result<int> run(const ComposeCall& call) override {
    const bool is_template = format_.contains("{{");
    SYNOD_TRY(is_template ? Status() : check_listing_format(format_));
    SYNOD_TRY(render_row(format_, container_headings()));
    for (const std::string& state : states_) {
      if (state != "created" && state != "running" && state != "restarting" && state != "exited") {
        return Error{ErrorCode::invalid_argument,
                     "--status is created, running, restarting or exited"};
      }
    }
    Session session;
    session.display_as(format_);
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    const std::vector<std::string>& named = call.project.services;
    AgentBook agents(session, project.target);
    PublishedPorts published(session, project.target);
    Json::Array rows;
    for (const DeployedService& one : named.empty() ? project.services : project.chosen(named)) {
      SYNOD_TRY_ASSIGN(const Json app, find_app(session, project.target, one.app));
      for (const Json& instance : containers_of(app)) {
        if (is_shown(container_state(instance))) {
          rows.push_back(
              container_row(project.open.project.name, one, app, instance, agents, published));
        }
      }
    }
    std::ranges::stable_sort(rows, {}, [](const Json& row) { return row["Service"].as_string(); });
    if (is_template && !only_ids_ && !only_services_) {
      print_by_template(format_, rows);
    } else {
      print(rows);
    }
    return exit_success;
  }

 private:
  bool is_shown(const std::string& state) const {
    return states_.empty() ? shows_all_ || state == "running" || state == "restarting"
                           : std::ranges::contains(states_, state);
  }

  void print(const Json::Array& rows) const {
    if (only_ids_ || only_services_) {
      print_column(rows, only_ids_ ? "ID" : "Service");
    } else if (format_ == "table") {
      print_columns(rows, {"Name", "Image", "Service", "Status", "Ports"});
    } else {
      for (const Json& row : rows) {
        stdio::println("{}", json::to_string(row));
      }
    }
  }

  bool shows_all_ = false;
  std::vector<std::string> states_;
  bool only_ids_ = false;
  bool only_services_ = false;
  std::string format_ = "table";
};

class PortVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.number("index", &index_,
                 "port: which container of the service; 0 is the first that runs");
    flags.text("protocol=tcp|udp", &protocol_, "port: the port's protocol");
  }

  Result<int> run(const ComposeCall& typed) override {
    const std::string& port = typed.project.services.at(1);
    ComposeCall call = typed;
    call.project.services.resize(1);
    Session session;
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    SYNOD_TRY_ASSIGN(const auto tasks,
                     running_containers(session, project, call.project.services[0], index_));
    const DeployedService service = project.chosen(call.project.services).front();
    SYNOD_TRY_ASSIGN(const Json app, find_app(session, project.target, service.app));
    PublishedPorts published(session, project.target);
    for (const Json& instance : app["tasks"].items()) {
      for (const Publisher& one : published.of(service.definition, instance)) {
        if (instance["task_id"].as_string() != tasks.front() ||
            std::to_string(one.target) != port || one.protocol != protocol_) {
          continue;
        }
        if (!one.only_on.empty()) {
          stdio::println(stderr, " warning: this address is on the node {}, not here", one.only_on);
        }
        stdio::println("{}:{}", one.host, one.port);
        return exit_success;
      }
    }
    return Error{ErrorCode::not_found,
                 fmt::format("{} does not publish {}/{}", service.service, port, protocol_)};
  }

 private:
  std::int64_t index_ = 0;
  std::string protocol_ = "tcp";
};

class LsVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.toggle("all,-a", &shows_all_, "ls: also projects of which nothing runs");
    flags.toggle("quiet,-q", &only_names_, "ls: print only names");
    flags.text("format=table|json", &format_, "ls: the output format");
  }

  Result<int> run(const ComposeCall& call) override {
    SYNOD_TRY(check_listing_format(format_));
    Session session;
    session.display_as(format_);
    SYNOD_TRY_ASSIGN(const Target target, find_target(session, call.cluster));
    SYNOD_TRY_ASSIGN(const Json::Array definitions, list_apps(session, target));
    SYNOD_TRY_ASSIGN(const Json live, ask_services(session, target, ""));
    const Json::Array rows = projects_in(definitions, live["apps"].items());
    if (only_names_) {
      print_column(rows, "Name");
    } else if (format_ == "table") {
      print_columns(rows, {"Name", "Status", "Group"});
    } else {
      stdio::println("{}", json::to_string(rows));
    }
    return exit_success;
  }

 private:
  Json::Array projects_in(const Json::Array& definitions, const Json::Array& apps) const {
    std::map<std::string, std::string> names;  // of projects, by the IDs of their apps
    for (const Json& app : definitions) {
      names.emplace(app["id"].as_string(), app["labels"][compose::project_label].as_string());
    }
    // By name and group, how many containers are in each state.
    std::map<std::pair<std::string, std::string>, std::map<std::string, int>> projects;
    for (const Json& app : apps) {
      const std::string id = "/" + std::string(app["name"].as_string());
      Json::Array containers = app["tasks"].items();
      if (containers.empty()) {
        containers.push_back(Json::object({{"phase", "resting"}}));
      }
      for (const Json& instance : containers) {
        const std::string state = container_state(instance);
        if (!names[id].empty() && (shows_all_ || state == "running" || state == "restarting")) {
          ++projects[{names[id], compose::directory_of(id)}][state];
        }
      }
    }
    Json::Array rows;
    for (const auto& [project, counts] : projects) {
      std::string status;
      for (const auto& [state, count] : counts) {
        status += fmt::format("{}{}({})", status.empty() ? "" : ", ", state, count);
      }
      rows.push_back(
          Json::object({{"Name", project.first}, {"Status", status}, {"Group", project.second}}));
    }
    return rows;
  }

  bool shows_all_ = false;
  bool only_names_ = false;
  std::string format_ = "table";
};

}  // namespace

std::unique_ptr<ComposeVerb> make_listing_verb(std::string_view name) {
  if (name == "ps") {
    return std::make_unique<PsVerb>();
  }
  if (name == "port") {
    return std::make_unique<PortVerb>();
  }
  return name == "ls" ? std::make_unique<LsVerb>() : nullptr;
}

}  // namespace synod::cli
