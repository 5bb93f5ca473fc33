#include "network/dockerapi/docker_server.h"

#include <algorithm>
#include <utility>

#include "platform/base/text/strings.h"

namespace synod::dockerapi {
namespace {

using Json = json::Value;

constexpr char api_version[] = "1.44";
constexpr std::int64_t watchers_per_app_max = 16;
constexpr Duration report_delay = Duration::millis(20);  // a deployment is many changes

http::Response docker_response(int status, const Json& body) {
  http::Response response = http::json_response(status, json::to_string(body) + "\n");
  response.headers.set("Api-Version", api_version);
  response.headers.set("Ostype", "linux");
  return response;
}

http::Response docker_error(int status, const std::string& message) {
  return docker_response(status, Json::object({{"message", message}}));
}

// Without the version that clients put in front.
std::vector<std::string> segments_of(const std::string& path) {
  std::vector<std::string> segments = text::to_strings(text::fields(path, "/"));
  if (!segments.empty() && segments.front().starts_with("v1.")) {
    segments.erase(segments.begin());
  }
  return segments;
}

http::Response list_objects(const std::vector<Described>& objects, const Filters& filters) {
  Json list = Json::array();
  for (const Described& one : objects) {
    const Result<bool> is_wanted = matches(one, filters);
    if (!is_wanted) {
      return docker_error(400, is_wanted.error().message);
    }
    if (*is_wanted) {
      list.push(one.listed);
    }
  }
  return docker_response(200, list);
}

auto find_object(const std::vector<Described>& objects, const std::string& name) {
  return std::ranges::find_if(objects, [&name](const Described& one) {
    return one.id.starts_with(name) ||
           (one.values.contains("name") && one.values.at("name") == name);
  });
}

http::Response inspect_object(const std::vector<Described>& objects, const std::string& name) {
  const auto found = find_object(objects, name);
  return found == objects.end()
             ? docker_error(404, "No such object: " + name)
             : docker_response(200, found->inspected.is_null() ? found->listed : found->inspected);
}

http::Response read_objects(const Inventory& inventory, std::vector<std::string> path,
                            const Filters& filters) {
  const std::string kind = path.empty() ? "" : path.front();
  const bool is_container = kind == "containers" && path.back() == "json";
  path.resize(path.size() - (is_container ? 1 : 0));
  const auto objects = is_container         ? &Inventory::containers
                       : kind == "networks" ? &Inventory::networks
                       : kind == "services" ? &Inventory::services
                       : kind == "tasks"    ? &Inventory::tasks
                                            : nullptr;
  if (objects == nullptr || path.size() > 2) {
    return docker_error(501,
                        "Synod's Docker socket serves only containers, services, tasks, networks "
                        "and events");
  }
  return path.size() == 1 ? list_objects((inventory.*objects)(), filters)
                          : inspect_object((inventory.*objects)(), path[1]);
}

std::map<std::string, Described> containers_by_id(const Inventory& inventory) {
  std::map<std::string, Described> all;
  for (Described& one : inventory.containers()) {
    all[one.id] = {one.id, std::move(one.values), std::move(one.labels)};
  }
  return all;
}

Described event_of(const std::string& action, const Described& container) {
  return {
      container.id,
      {{"type", "container"}, {"event", action}, {"container", container.id}, {"scope", "local"}},
      container.labels};
}

}  // namespace

DockerServer::DockerServer(ports::Lane& lane, ports::Network& network, names::Directory& directory)
    : lane_(lane),
      directory_(directory),
      server_(lane, network, {}, [this](const http::Request& request, http::Responder responder) {
        serve(request, std::move(responder));
      }) {
  directory_.add(*this);
}

void DockerServer::serve(const http::Request& request, http::Responder responder) {
  if (request.method != "GET" && request.method != "HEAD") {
    return responder.respond(
        docker_error(403, "Synod's Docker socket is read-only; make changes with `synod compose`"));
  }
  const std::vector<std::string> path = segments_of(request.path);
  const std::string only = path.size() == 1 ? path.front() : "";
  if (only == "_ping" || only == "version" || only == "info") {
    http::Response response = docker_response(200, Json::object({{"Name", "synod"},
                                                                 {"Version", "25.0.0"},
                                                                 {"ServerVersion", "25.0.0"},
                                                                 {"ApiVersion", api_version},
                                                                 {"MinAPIVersion", "1.12"},
                                                                 {"Os", "linux"}}));
    response.body = only == "_ping" ? "OK" : response.body;
    return responder.respond(std::move(response));
  }
  const auto given = request.query.find("filters");
  auto filters = parse_filters(given == request.query.end() ? "" : given->second);
  if (!filters) {
    return responder.respond(docker_error(400, "invalid filters: " + filters.error().message));
  }
  // An empty list would make a proxy drop its routes.
  if (!directory_.is_known() || !directory_.need(names::all_names)) {
    return responder.respond(docker_error(503, "the containers are not known yet"));
  }
  const std::string asker(request.headers.get(asker_header));
  if (only == "events") {
    return watch(asker, *std::move(filters), std::move(responder));
  }
  if (path.size() == 3 && path[0] == "containers" && path[2] == "logs" && read_logs_) {
    return send_logs(asker, path[1], request, std::move(responder));
  }
  responder.respond(read_objects(Inventory(directory_.table(), asker), path, *filters));
}

void DockerServer::send_logs(const std::string& asker, const std::string& name,
                             const http::Request& request, http::Responder responder) {
  constexpr std::size_t logs_of_namespace_max = 64;
  const std::vector<Described> containers = Inventory(directory_.table(), asker).containers();
  const auto found = find_object(containers, name);
  const std::string top = asker.substr(0, asker.find('/'));
  std::erase_if(logs_, [](const auto& one) { return one.second.is_over(); });
  if (found == containers.end()) {
    return responder.respond(docker_error(404, "No such container: " + name));
  }
  if (asker != "*" &&
      (top == asker || names::core::group_of(asker) != names::core::group_of(found->app))) {
    return responder.respond(docker_error(403, "only the logs of its own project are served"));
  }
  if (logs_.count(top) >= logs_of_namespace_max) {
    return responder.respond(docker_error(429, "this namespace reads 64 logs already"));
  }
  const auto is_running = [this, app = found->app, task = found->task] {
    const names::core::Row* row = directory_.table().find(app);
    return row != nullptr && row->instances.contains(task);
  };
  logs_.emplace(
      std::piecewise_construct, std::tuple(top),
      std::forward_as_tuple(lane_, ContainerLogs::Source{found->task, read_logs_, is_running},
                            request, std::move(responder)));
}

void DockerServer::watch(const std::string& asker, Filters filters, http::Responder responder) {
  watchers_.remove_if([](const Watcher& one) { return !one.stream->is_open(); });
  if (const Result<bool> valid = matches(event_of("", {}), filters); !valid) {
    return responder.respond(docker_error(400, valid.error().message));
  }
  if (std::ranges::count(watchers_, asker, &Watcher::asker) >= watchers_per_app_max) {
    return responder.respond(docker_error(429, "this app follows the events 16 times already"));
  }
  http::Response head = docker_response(200, {});
  head.body.clear();
  Watcher& watcher = watchers_.emplace_back(
      Watcher{asker, std::move(filters), containers_by_id(Inventory(directory_.table(), asker)),
              responder.stream(std::move(head))});
  // Proxies list first and subscribe afterwards. This covers what has changed in between.
  if (!watcher.known.empty()) {
    const Described& any = watcher.known.begin()->second;
    send(watcher, "health_status: " + any.values.at("health"), any);
  }
}

void DockerServer::on_replaced() {
  if (watchers_.empty() || std::exchange(is_report_due_, true)) {
    return;
  }
  lane_.after(report_delay, scope_.wrap([this] {
    is_report_due_ = false;
    watchers_.remove_if([](const Watcher& one) { return !one.stream->is_open(); });
    for (Watcher& watcher : watchers_) {
      report_changes(watcher);
    }
  }));
}

void DockerServer::report_changes(Watcher& watcher) {
  if (!directory_.need(names::all_names)) {
    return;
  }
  const auto before =
      std::exchange(watcher.known, containers_by_id(Inventory(directory_.table(), watcher.asker)));
  for (const auto& [id, now] : watcher.known) {
    const auto earlier = before.find(id);
    if (earlier == before.end()) {
      send(watcher, "start", now);
    } else if (earlier->second.values != now.values || earlier->second.labels != now.labels) {
      send(watcher, "health_status: " + now.values.at("health"), now);
    }
  }
  for (const auto& [id, earlier] : before) {
    if (!watcher.known.contains(id)) {
      send(watcher, "die", earlier);
    }
  }
}

void DockerServer::send(Watcher& watcher, const std::string& action, const Described& container) {
  if (!matches(event_of(action, container), watcher.filters).value_or(false)) {
    return;
  }
  Json attributes = Json::object({{"name", container.values.at("name")}});
  for (const auto& [name, value] : container.labels) {
    attributes.set(name, value);
  }
  const std::int64_t now_ms = lane_.wall().millis;
  const Json event =
      Json::object({{"Type", "container"},
                    {"Action", action},
                    {"status", action},
                    {"id", container.id},
                    {"Actor", Json::object({{"ID", container.id}, {"Attributes", attributes}})},
                    {"scope", "local"},
                    {"time", now_ms / 1000},
                    {"timeNano", now_ms * 1'000'000}});
  watcher.stream->write_record(json::to_string(event) + "\n");
}

}  // namespace synod::dockerapi
