#include "network/names/ads/catalog.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "network/names/ads/messages.h"
#include "network/names/core/callers.h"
#include "network/routing/rule_list.h"
#include "platform/ports/address.h"

namespace synod::names::ads {
namespace {

using xds::Kind;

const std::array<std::string, xds::kinds.size()>& type_urls() {
  static const std::array<std::string, xds::kinds.size()> urls{
      "type.googleapis.com/envoy.config.cluster.v3.Cluster",
      "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment",
      "type.googleapis.com/envoy.config.listener.v3.Listener",
      "type.googleapis.com/envoy.config.route.v3.RouteConfiguration",
      "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret"};
  return urls;
}

std::string digest(ByteView content) {
  std::uint64_t hash = 14695981039346656037U;  // FNV-1a
  for (const char c : content) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211U;
  }
  return fmt::format("{:016x}", hash);
}

constexpr char identities[] = "spiffe://synod/app/";
// As bootstrap files have it: orchestration/containerizer/mesh.cc.
constexpr std::string_view server_prefix = "synod/server/";
constexpr char front_name[] = "synod/front";

// "shop/web, shop/team/*" as beginnings and names of identities.
std::vector<std::string> callers_of(const core::App& app) {
  const auto admitted = core::admitted_callers(app);
  std::vector<std::string> callers = admitted.value_or(std::vector<std::string>());
  for (std::string& caller : callers) {
    caller.insert(0, identities);
  }
  if (admitted && callers.empty()) {
    callers.emplace_back("nobody");
  }
  return callers;
}

// If its callers must know who it is, or it who they are.
std::optional<Secured> secured_by(const core::App& app, const View& view) {
  const auto label = app.labels.find("discovery.tls");
  const auto callers = callers_of(app);
  if (callers.empty() && (label == app.labels.end() || label->second != "true")) {
    return std::nullopt;
  }
  return Secured{identities + app.name, callers, view.listen_port != 0};
}

// As far as the resource depends on who asks: all that are the same there share it.
View part_of(const View& view, Kind kind, bool is_secured) {
  View part;
  if (kind == Kind::endpoints) {
    part.site = view.site;
  } else if (kind == Kind::listener || (kind == Kind::cluster && is_secured)) {
    part.listen_address = view.listen_address;
    part.listen_port = view.listen_port;
  }
  return part;
}

// Envoy knows no versions: it would eject a canary, whose errors must be counted.
bool ejects_outliers(const core::Row& row) {
  const auto label = row.app.labels.find("discovery.eject");
  return (label == row.app.labels.end() || label->second != "off") &&
         std::ranges::all_of(row.instances, [](const auto& one) { return one.second.trial == 0; });
}

bool is_seen(const Sees& sees, const std::string& app) { return !sees || sees(app); }

}  // namespace

const std::string& type_url(Kind kind) { return type_urls().at(static_cast<std::size_t>(kind)); }

const Kind* kind_of(const std::string& url) {
  for (const Kind& kind : xds::kinds) {
    if (type_url(kind) == url) {
      return &kind;
    }
  }
  return nullptr;
}

std::vector<std::string> Catalog::all(const View& view, Kind kind, const Sees& sees) const {
  std::vector<std::string> names;
  if (kind == Kind::listener && view.front_port != 0) {
    names.emplace_back(front_name);
  }
  if ((kind == Kind::listener || kind == Kind::route) && view.listen_port != 0) {
    names.emplace_back(all_apps);
  }
  const bool calls_nobody = view.front_port != 0 && view.listen_port == 0;
  if ((kind != Kind::cluster && kind != Kind::endpoints) || calls_nobody) {
    return names;
  }
  const core::Table& table = directory_.table();
  for (const auto& [app, row] : table.rows()) {
    const std::string name = core::dotted_name(app);
    if (!row.app.ports.empty() && xds::target_of(name) && table.find_dotted(name) == &row &&
        is_seen(sees, app)) {
      names.push_back(name);
      // Before a rule names them: a cluster takes time to warm up.
      for (std::size_t port = 1; port < row.app.ports.size(); ++port) {
        if (routing::carries_http(row.app, port) &&
            routing::port_index(&row.app, row.app.ports[port].number) == port) {
          names.push_back(cluster_of_port(app, row.app.ports[port].number));
        }
      }
    }
  }
  return names;
}

// Of the app that asks: nobody else serves there.
const Made& Catalog::find_server(const View& view, const std::string& name) {
  once_ = {};
  const std::string_view at = std::string_view(name).substr(server_prefix.size());
  const std::size_t colon = at.rfind(':');
  std::uint32_t port = 0;
  if (colon != std::string_view::npos) {
    std::from_chars(at.data() + colon + 1, at.data() + at.size(), port);
  }
  const core::Row* const row = directory_.table().find_dotted(view.app);
  if (port == 0 || port > 65535 || row == nullptr) {
    return once_;  // it waits, instead of serving in a way that the app does not want
  }
  std::string_view host = at.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  }
  return only_once(server_listener(name, std::string(host), port, secured_by(row->app, view)));
}

const Made& Catalog::find_front(const View& view) {
  const core::Row* const row = directory_.table().find_dotted(view.app);
  return only_once(row == nullptr || view.front_port == 0
                       ? Bytes()
                       : front_listener(front_name, view.front_port, secured_by(row->app, view)));
}

// Empty: there is no such resource.
const Made& Catalog::only_once(Bytes content) {
  once_.version = content.empty() ? "" : digest(content);
  once_.content = std::move(content);
  return once_;
}

std::vector<xds::Group> Catalog::groups_for(const View& view, const core::Row& row,
                                            std::size_t port) const {
  std::vector<xds::Group> groups = xds::groups_of(row, port, view.site);
  const auto is_out_of_reach = [](const xds::Group& group) {
    return ports::is_loopback({group.places.front().address, 0});
  };
  if (view.is_contained && detour_ && std::any_of(groups.begin(), groups.end(), is_out_of_reach)) {
    if (const std::string address = detour_(row); !address.empty()) {
      return {
          {0, {}, 1, {{address, row.app.ports[port].number, core::State::healthy}}, std::nullopt}};
    }
  }
  return groups;
}

const Made& Catalog::find(const View& view, Kind kind, const std::string& name, const Sees& sees) {
  static const Made none;
  const bool is_of_all =
      name == all_apps && view.listen_port != 0 && (kind == Kind::listener || kind == Kind::route);
  if (kind == Kind::listener && name.starts_with(server_prefix)) {
    return find_server(view, name);
  }
  if (kind == Kind::listener && name == front_name) {
    return find_front(view);
  }
  if (kind == Kind::secret) {
    return only_once(view.identity.empty() ? Bytes() : secret(name, view.identity));
  }
  const auto target = xds::target_of(name);
  if (!target) {
    return none;
  }
  const core::Row* row = is_of_all ? nullptr : directory_.table().find_dotted(target->app);
  row = row != nullptr && is_seen(sees, row->app.name) ? row : nullptr;
  const auto port = row == nullptr ? std::nullopt : xds::port_of(row->app, target->port);
  const auto secured = row == nullptr ? std::nullopt : secured_by(row->app, view);
  // Names that mean nothing are not kept: anybody may think of as many as they like.
  once_ = {};
  // Nor are detours, which open and close by themselves.
  const bool is_kept = is_of_all ? !sees : port && !(kind == Kind::endpoints && view.is_contained);
  const Key key{kind, name, part_of(view, kind, secured.has_value())};
  Made& made = is_kept ? made_[is_of_all ? "" : target->app][key] : once_;
  if (!made.version.empty()) {
    return made;
  }
  switch (kind) {
    case Kind::cluster:
      made.content = cluster(name, secured, row != nullptr && ejects_outliers(*row));
      break;
    case Kind::endpoints:
      made.content =
          endpoints(name, port ? groups_for(view, *row, *port) : std::vector<xds::Group>());
      break;
    case Kind::listener:
      made.content = is_of_all ? http_listener(name, view.listen_address, view.listen_port)
                               : api_listener(name);
      break;
    case Kind::route:
      made.content = is_of_all
                         ? route_by_host(name, all(view, Kind::cluster, sees), directory_.table())
                         : route_to(name, row, port);
      break;
    case Kind::secret: break;
  }
  made.version = digest(made.content);
  return made;
}

void Catalog::forget(const core::Change& change) {
  for (const core::AppChange& one : change.apps) {
    made_.erase(core::dotted_name(one.name));
    if (one.app || one.is_gone) {
      made_.erase("");
    }
  }
}

}  // namespace synod::names::ads
