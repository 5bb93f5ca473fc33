#include "orchestration/containerizer/mesh.h"

#include <charconv>

#include "orchestration/containerizer/paths.h"
#include "orchestration/containerizer/plan.h"
#include "orchestration/mesos/v1.h"
#include "platform/access/seal.h"
#include "platform/json/value.h"

namespace synod::containerizer {
namespace {

namespace v1 = ::mesos::v1;
using Json = json::Value;

constexpr char grpc_file[] = "grpc_xds.json";
constexpr char envoy_file[] = "envoy.json";

// Where an Envoy takes calls, unless its app has a port that is called `envoy`.
constexpr std::int64_t envoy_port_usual = 15001;

Json list_of(Json one) {
  Json list = Json::array();
  list.push(std::move(one));
  return list;
}

// As the task's programs see it, which may have a network of their own. 0: it has none.
std::int64_t port_named(const v1::TaskInfo& task, const Plan& plan, const char* variable) {
  std::int64_t port = 0;
  for (const auto& one : task.command().environment().variables()) {
    if (one.name() == variable) {
      std::from_chars(one.value().data(), one.value().data() + one.value().size(), port);
    }
  }
  for (const PortMapping& mapped :
       plan.container ? plan.container->ports : std::vector<PortMapping>()) {
    if (mapped.host == port && mapped.container != 0) {
      return mapped.container;
    }
  }
  return port > 0 && port <= 65535 ? port : 0;
}

// 0: nowhere.
struct EnvoyPorts {
  std::int64_t calls = 0;   // where it takes calls for other apps
  std::int64_t front = 0;   // where others call its own
  std::int64_t behind = 0;  // and where it leads these
};

EnvoyPorts envoy_ports(const v1::TaskInfo& task, const Plan& plan, bool is_apart) {
  EnvoyPorts ports{port_named(task, plan, "PORT_ENVOY"), port_named(task, plan, "PORT0"),
                   port_named(task, plan, "PORT_BEHIND")};
  if (ports.behind == 0 || ports.front == ports.behind || ports.front == ports.calls) {
    ports.front = ports.behind = 0;
  }
  // Whoever reaches this port calls in the app's name: not unasked on a network that all share.
  if (ports.calls == 0 && (ports.front == 0 || is_apart)) {
    ports.calls = envoy_port_usual;
  }
  return ports;
}

Json node_of(const Options& options, const v1::TaskInfo& task) {
  const Mesh& mesh = options.mesh;
  Json metadata = Json::object();
  if (!options.executor_key.empty()) {
    metadata.set("synod_proof", mesh_proof(options.executor_key, task.task_id().value()));
  }
  return Json::object(
      {{"id", task.task_id().value()},
       {"metadata", metadata},
       // Of an app its name: "web.shop".
       {"cluster", task.discovery().name().empty() ? task.name() : task.discovery().name()},
       {"locality", Json::object({{"region", mesh.region}, {"zone", mesh.zone}})}});
}

// `identity`: as the program sees the folder of its certificate; "": it has none.
Json grpc_bootstrap(const Json& node, const std::string& host, const Mesh& mesh,
                    const std::string& identity) {
  const Json server =
      Json::object({{"server_uri", host + ":" + std::to_string(mesh.port)},
                    {"channel_creds", list_of(Json::object({{"type", "insecure"}}))},
                    {"server_features", list_of("xds_v3")}});
  // By which a server of gRPC asks how to serve (network/names/ads/catalog.h).
  Json bootstrap = Json::object({{"xds_servers", list_of(server)},
                                 {"node", node},
                                 {"server_listener_resource_name_template", "synod/server/%s"}});
  if (!identity.empty()) {
    const Json files = Json::object({{"certificate_file", identity + "/" + certificate_file},
                                     {"private_key_file", identity + "/" + key_file},
                                     {"ca_certificate_file", identity + "/" + authority_file},
                                     {"refresh_interval", "60s"}});
    bootstrap.set(
        "certificate_providers",
        Json::object(
            {{"default", Json::object({{"plugin_name", "file_watcher"}, {"config", files}})}}));
  }
  return bootstrap;
}

Json fixed_cluster(const char* name, const std::string& host, std::int64_t port) {
  const Json address =
      Json::object({{"socket_address", Json::object({{"address", host}, {"port_value", port}})}});
  const Json endpoint = Json::object({{"endpoint", Json::object({{"address", address}})}});
  const Json endpoints = Json::object({{"lb_endpoints", list_of(endpoint)}});
  const Json assignment = Json::object({{"cluster_name", name}, {"endpoints", list_of(endpoints)}});
  return Json::object({{"name", name},
                       {"type", "STATIC"},
                       {"connect_timeout", "1s"},
                       {"load_assignment", assignment}});
}

// The cluster by which an Envoy reaches the agent.
Json xds_cluster(const std::string& host, const Mesh& mesh) {
  const Json http2 = Json::object(
      {{"connection_keepalive", Json::object({{"interval", "5s"}, {"timeout", "3s"}})}});
  const Json options = Json::object(
      {{"@type", "type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions"},
       {"explicit_http_config", Json::object({{"http2_protocol_options", http2}})}});
  return fixed_cluster("xds", host, mesh.port)
      .set("typed_extension_protocol_options",
           Json::object({{"envoy.extensions.upstreams.http.v3.HttpProtocolOptions", options}}));
}

Json envoy_bootstrap(Json node, const std::string& host, const Mesh& mesh, const EnvoyPorts& ports,
                     const std::string& identity) {
  Json metadata = node["metadata"];
  metadata.set("synod_port", ports.calls).set("synod_identity", identity);
  Json clusters = list_of(xds_cluster(host, mesh));
  if (ports.front != 0) {
    metadata.set("synod_front", ports.front);
    clusters.push(fixed_cluster("synod/behind", "127.0.0.1", ports.behind));
  }
  node.set("metadata", metadata);
  const Json at_agent =
      list_of(Json::object({{"envoy_grpc", Json::object({{"cluster_name", "xds"}})}}));
  const Json reports = Json::object(
      {{"api_type", "GRPC"}, {"transport_api_version", "V3"}, {"grpc_services", at_agent}});
  const Json by_ads = Json::object({{"ads", Json::object()}, {"resource_api_version", "V3"}});
  // Without the first of these each request would carry 61 kB about the Envoy itself.
  const Json ads = Json::object({{"api_type", "DELTA_GRPC"},
                                 {"set_node_on_first_message_only", true},
                                 {"transport_api_version", "V3"},
                                 {"grpc_services", at_agent}});
  return Json::object(
      {{"node", node},
       {"cluster_manager", Json::object({{"load_stats_config", reports}})},
       {"dynamic_resources",
        Json::object({{"ads_config", ads}, {"lds_config", by_ads}, {"cds_config", by_ads}})},
       {"static_resources", Json::object({{"clusters", clusters}})}});
}

}  // namespace

std::string identity_folder(const Mesh& mesh, const std::string& container_id) {
  return mesh.identities.empty() ? "" : mesh.identities + "/" + container_id + "/files";
}

std::string mesh_proof(const std::string& key, const std::string& task_id) {
  return access::executor_token(key, "/mesh", task_id);  // no framework has a slash in its id
}

std::map<std::string, std::string> mesh_environment(const Mesh& mesh, const std::string& sandbox,
                                                    const std::string& identity) {
  std::map<std::string, std::string> told;
  if (mesh.port != 0) {
    told["GRPC_XDS_BOOTSTRAP"] = state_directory(sandbox) + "/" + grpc_file;
    told["SYNOD_ENVOY"] = state_directory(sandbox) + "/" + envoy_file;
  }
  if (!identity.empty()) {
    told["SYNOD_IDENTITY"] = identity;
  }
  return told;
}

void add_mesh(const Options& options, const Request& request, Plan& plan) {
  if (options.mesh.port == 0 || request.kind != RunKind::command || request.tasks.empty()) {
    return;
  }
  const v1::TaskInfo& task = request.tasks.front();
  const bool is_apart = plan.container && plan.container->network == Container::Network::bridge;
  const std::string host = is_apart ? options.network_prefix + ".0.1" : "127.0.0.1";
  const Json node = node_of(options, task);
  const std::string directory = state_directory(plan.sandbox) + "/";
  plan.identity = identity_folder(options.mesh, request.key.container_id);
  const bool is_mounted = plan.container && !plan.identity.empty();
  const std::string identity = is_mounted ? identity_in_image : plan.identity;
  if (is_mounted) {
    plan.container->mounts.push_back({.source = plan.identity,
                                      .target = identity_in_image,
                                      .read_only = true,
                                      .image = std::nullopt});
  }
  plan.files.push_back(
      {directory + grpc_file, json::to_string(grpc_bootstrap(node, host, options.mesh, identity))});
  plan.files.push_back({directory + envoy_file, json::to_string(envoy_bootstrap(
                                                    node, host, options.mesh,
                                                    envoy_ports(task, plan, is_apart), identity))});
  plan.process.env.merge(mesh_environment(options.mesh, plan.sandbox, identity));
}

}  // namespace synod::containerizer
