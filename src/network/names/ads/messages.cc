#include "network/names/ads/messages.h"

#include <algorithm>
#include <set>

#include "network/names/ads/discovery.pb.h"
#include "network/names/ads/rule_export.h"

namespace synod::names::ads {
namespace {

constexpr int api_version_3 = 2;
constexpr int type_eds = 3;

template <typename Message>
void pack(const Message& message, const char* type, google::protobuf::Any* any) {
  any->set_type_url(std::string("type.googleapis.com/") + type);
  any->set_value(message.SerializeAsString());
}

void by_this_stream(ConfigSource* source) {
  source->mutable_ads();
  source->set_resource_api_version(api_version_3);
}

constexpr char manager_type[] =
    "envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager";

void add_router(HttpConnectionManager* manager) {
  HttpConnectionManager::HttpFilter* const router = manager->add_http_filters();
  router->set_name("router");
  pack(Router(), "envoy.extensions.filters.http.router.v3.Router", router->mutable_typed_config());
}

void pack_connection_manager(const std::string& route, google::protobuf::Any* any) {
  HttpConnectionManager manager;
  manager.set_stat_prefix(route);
  by_this_stream(manager.mutable_rds()->mutable_config_source());
  manager.mutable_rds()->set_route_config_name(route);
  add_router(&manager);
  manager.add_upgrade_configs()->set_upgrade_type("websocket");
  pack(manager, manager_type, any);
}

// Refuses whoever is not among them.
void allow_only(const std::vector<std::string>& callers, Rules* rules) {
  Policy& policy = (*rules->mutable_policies())["callers"];
  policy.add_permissions()->set_any(true);
  for (const std::string& caller : callers) {
    NameMatcher* const name =
        policy.add_principals()->mutable_authenticated()->mutable_principal_name();
    if (caller.ends_with('/')) {
      name->set_prefix(caller);
    } else {
      name->set_exact(caller);
    }
  }
}

void add_callers(const std::vector<std::string>& callers, HttpConnectionManager* manager) {
  RBAC rbac;
  allow_only(callers, rbac.mutable_rules());
  HttpConnectionManager::HttpFilter* const filter = manager->add_http_filters();
  filter->set_name("callers");
  pack(rbac, "envoy.extensions.filters.http.rbac.v3.RBAC", filter->mutable_typed_config());
}

constexpr int san_uri = 3;

// gRPC's clients take the certificates that their bootstrap file names.
CommonTlsContext by_bootstrap(const Secured& secured) {
  CommonTlsContext context;
  context.mutable_tls_certificate_provider_instance()->set_instance_name("default");
  CertificateValidationContext* const believed = context.mutable_validation_context();
  believed->mutable_ca_certificate_provider_instance()->set_instance_name("default");
  believed->add_match_subject_alt_names()->set_exact(secured.identity);
  return context;
}

constexpr char own_secret[] = "own";
constexpr char authority_secret[] = "authority";
// As bootstrap files have it: orchestration/containerizer/mesh.cc.
constexpr char program_cluster[] = "synod/behind";

void ask_for_secret(const char* name, SdsSecretConfig* config) {
  config->set_name(name);
  by_this_stream(config->mutable_sds_config());
}

// Files that are named here directly an Envoy would read once, and they end after a day. `other`:
// who the other side must be; "": any app.
CommonTlsContext by_secrets(const std::string& other) {
  CommonTlsContext context;
  ask_for_secret(own_secret, context.add_tls_certificate_sds_secret_configs());
  CommonTlsContext::Combined* const believed = context.mutable_combined_validation_context();
  ask_for_secret(authority_secret, believed->mutable_validation_context_sds_secret_config());
  CertificateValidationContext* const demanded = believed->mutable_default_validation_context();
  if (!other.empty()) {
    SubjectAltNameMatcher* const name = demanded->add_match_typed_subject_alt_names();
    name->set_san_type(san_uri);
    name->mutable_matcher()->set_exact(other);
  }
  return context;
}

void demand_certificates(CommonTlsContext common, FilterChain* chain) {
  DownstreamTlsContext context;
  *context.mutable_common_tls_context() = std::move(common);
  context.mutable_require_client_certificate()->set_value(true);
  chain->mutable_transport_socket()->set_name("envoy.transport_sockets.tls");
  pack(context, "envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext",
       chain->mutable_transport_socket()->mutable_typed_config());
}

Listener listener_at(const std::string& name, const std::string& address, std::uint32_t port) {
  Listener listener;
  listener.set_name(name);
  SocketAddress* const at = listener.mutable_address()->mutable_socket_address();
  at->set_address(address);
  at->set_port_value(port);
  return listener;
}

int health_of(core::State state) {
  switch (state) {
    case core::State::healthy: return 1;
    case core::State::draining: return 3;
    default: return 2;
  }
}

}  // namespace

Bytes api_listener(const std::string& name) {
  Listener listener;
  listener.set_name(name);
  pack_connection_manager(name, listener.mutable_api_listener()->mutable_api_listener());
  return listener.SerializeAsString();
}

Bytes http_listener(const std::string& name, const std::string& address, std::uint32_t port) {
  Listener listener = listener_at(name, address, port);
  Filter* const filter = listener.add_filter_chains()->add_filters();
  filter->set_name("http");
  pack_connection_manager(name, filter->mutable_typed_config());
  return listener.SerializeAsString();
}

std::string cluster_of_port(const std::string& app, std::uint32_t port) {
  return core::dotted_name(app) + ":" + std::to_string(port);
}

Bytes route_to(const std::string& name, const core::Row* row, std::optional<std::size_t> port) {
  RouteConfiguration routes;
  routes.set_name(name);
  VirtualHost* const host = routes.add_virtual_hosts();
  host->set_name(name);
  host->add_domains("*");
  const routing::PortRules rules = port ? routing::port_rules_of(row->app) : routing::PortRules();
  if (port && rules.contains(*port)) {
    add_rules(rules.at(*port),
              {false, row->app.ports[*port].number,
               [](const routing::Backend& one) { return cluster_of_port(one.app, one.port); }},
              host);
  } else {
    add_default_route(name, host);
  }
  return routes.SerializeAsString();
}

Bytes route_by_host(const std::string& name, const std::vector<std::string>& clusters,
                    const core::Table& table) {
  RouteConfiguration routes;
  routes.set_name(name);
  const auto cluster_of = [&table](const routing::Backend& one) {
    const core::Row* row = table.find(one.app);
    return row != nullptr && routing::port_index(&row->app, one.port) == 0U
               ? core::dotted_name(one.app)
               : cluster_of_port(one.app, one.port);
  };
  std::set<std::string> taken;  // an Envoy refuses all of it if two have the same
  // `port`: ":8081", or "" for any other.
  const auto add_host = [&](const std::string& app, const std::string& port) {
    VirtualHost host;
    host.set_name(app + port);
    for (const std::string& domain : {app + port, app + ".synod" + port}) {
      if (taken.insert(domain).second) {
        host.add_domains(domain);
        port.empty() ? host.add_domains(domain + ":*") : void();
      }
    }
    return host.domains_size() == 0 ? nullptr : &(*routes.add_virtual_hosts() = host);
  };
  for (const std::string& app : clusters) {
    const core::Row* row = table.find_dotted(app);
    if (row == nullptr) {
      continue;  // of a further port
    }
    const routing::PortRules rules = routing::port_rules_of(row->app);
    if (VirtualHost* host = rules.contains(0) ? nullptr : add_host(app, "")) {
      add_default_route(app, host);
    }
    for (const auto& [port, list] : rules) {
      const std::uint32_t number = row->app.ports[port].number;
      if (VirtualHost* host = add_host(app, port == 0 ? "" : ":" + std::to_string(number))) {
        add_rules(list, {true, number, cluster_of}, host);
      }
    }
  }
  return routes.SerializeAsString();
}

Bytes cluster(const std::string& name, const std::optional<Secured>& secured, bool ejects) {
  Cluster made;
  made.set_name(name);
  made.set_type(type_eds);
  by_this_stream(made.mutable_eds_cluster_config()->mutable_eds_config());
  made.mutable_connect_timeout()->set_seconds(1);
  made.mutable_lrs_server()->mutable_self();  // load_reports.h
  // Zero: those that are not healthy are asked by nobody.
  made.mutable_common_lb_config()->mutable_healthy_panic_threshold();
  if (ejects) {  // as names/core/outliers.h does; five failures in a row are Envoy's default
    Cluster::OutlierDetection* const outliers = made.mutable_outlier_detection();
    outliers->mutable_interval()->set_seconds(2);
    outliers->mutable_base_ejection_time()->set_seconds(10);
    outliers->mutable_max_ejection_time()->set_seconds(60);
    outliers->mutable_max_ejection_percent()->set_value(50);
    outliers->mutable_enforcing_success_rate();  // zero
  }
  if (secured) {
    UpstreamTlsContext context;
    *context.mutable_common_tls_context() =
        secured->is_for_envoy ? by_secrets(secured->identity) : by_bootstrap(*secured);
    made.mutable_transport_socket()->set_name("envoy.transport_sockets.tls");
    pack(context, "envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext",
         made.mutable_transport_socket()->mutable_typed_config());
  }
  HttpProtocolOptions as_caller;
  as_caller.mutable_use_downstream_protocol_config()->mutable_http_protocol_options();
  as_caller.mutable_use_downstream_protocol_config()->mutable_http2_protocol_options();
  constexpr char options[] = "envoy.extensions.upstreams.http.v3.HttpProtocolOptions";
  pack(as_caller, options, &(*made.mutable_typed_extension_protocol_options())[options]);
  return made.SerializeAsString();
}

Bytes server_listener(const std::string& name, const std::string& address, std::uint32_t port,
                      const std::optional<Secured>& secured) {
  Listener listener = listener_at(name, address, port);
  HttpConnectionManager manager;
  manager.set_stat_prefix("server");
  VirtualHost* const host = manager.mutable_route_config()->add_virtual_hosts();
  manager.mutable_route_config()->set_name("server");
  host->set_name("server");
  host->add_domains("*");
  Route* const route = host->add_routes();
  route->mutable_match()->set_prefix("/");
  route->mutable_non_forwarding_action();
  FilterChain* const chain = listener.add_filter_chains();
  if (secured) {
    if (!secured->callers.empty()) {
      add_callers(secured->callers, &manager);
    }
    CommonTlsContext common;
    common.mutable_tls_certificate_provider_instance()->set_instance_name("default");
    common.mutable_validation_context()
        ->mutable_ca_certificate_provider_instance()
        ->set_instance_name("default");
    demand_certificates(std::move(common), chain);
  }
  add_router(&manager);
  Filter* const filter = chain->add_filters();
  filter->set_name("http");
  pack(manager, manager_type, filter->mutable_typed_config());
  return listener.SerializeAsString();
}

Bytes front_listener(const std::string& name, std::uint32_t port,
                     const std::optional<Secured>& secured) {
  Listener listener = listener_at(name, "0.0.0.0", port);
  FilterChain* const chain = listener.add_filter_chains();
  if (secured) {
    CommonTlsContext common = by_secrets("");
    // Who speaks both gets what more programs understand; gRPC speaks the second alone.
    common.add_alpn_protocols("http/1.1");
    common.add_alpn_protocols("h2");
    demand_certificates(std::move(common), chain);
  }
  if (secured && !secured->callers.empty()) {
    NetworkRBAC rbac;
    rbac.set_stat_prefix("callers");
    allow_only(secured->callers, rbac.mutable_rules());
    Filter* const filter = chain->add_filters();
    filter->set_name("callers");
    pack(rbac, "envoy.extensions.filters.network.rbac.v3.RBAC", filter->mutable_typed_config());
  }
  TcpProxy proxy;
  proxy.set_stat_prefix("front");
  proxy.set_cluster(program_cluster);
  Filter* const filter = chain->add_filters();
  filter->set_name("program");
  pack(proxy, "envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy",
       filter->mutable_typed_config());
  return listener.SerializeAsString();
}

Bytes secret(const std::string& name, const std::string& folder) {
  Secret made;
  made.set_name(name);
  if (name == own_secret) {
    TlsCertificate* const own = made.mutable_tls_certificate();
    own->mutable_certificate_chain()->set_filename(folder + "/cert.pem");
    own->mutable_private_key()->set_filename(folder + "/key.pem");
    own->mutable_watched_directory()->set_path(folder);
  } else if (name == authority_secret) {
    CertificateValidationContext* const believed = made.mutable_validation_context();
    believed->mutable_trusted_ca()->set_filename(folder + "/ca.pem");
    believed->mutable_watched_directory()->set_path(folder);
  } else {
    return {};
  }
  return made.SerializeAsString();
}

Bytes endpoints(const std::string& name, const std::vector<xds::Group>& groups) {
  ClusterLoadAssignment assignment;
  assignment.set_cluster_name(name);
  for (const xds::Group& group : groups) {
    LocalityLbEndpoints* const told = assignment.add_endpoints();
    told->set_priority(group.priority);
    told->mutable_locality()->set_region(group.site.region);
    told->mutable_locality()->set_zone(group.site.zone);
    told->mutable_locality()->set_sub_zone(xds::sub_zone_of(group));
    std::uint32_t weight = 0;
    for (const xds::Place& place : group.places) {
      weight += place.state == core::State::healthy ? group.weight : 0;
      LbEndpoint* const one = told->add_lb_endpoints();
      SocketAddress* const at =
          one->mutable_endpoint()->mutable_address()->mutable_socket_address();
      at->set_address(place.address);
      at->set_port_value(place.port);
      one->set_health_status(health_of(place.state));
      one->mutable_load_balancing_weight()->set_value(group.weight);
    }
    told->mutable_load_balancing_weight()->set_value(std::max(weight, 1U));
  }
  return assignment.SerializeAsString();
}

}  // namespace synod::names::ads
