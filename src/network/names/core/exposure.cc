#include "network/names/core/exposure.h"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <set>
#include <utility>

#include "network/names/core/excess_routes.h"
#include "network/names/core/label_faults.h"
#include "platform/base/service_limits.h"
#include "platform/base/text/strings.h"

namespace synod::names::core {
namespace {

using Words = std::initializer_list<std::string_view>;

constexpr std::string_view haproxy_prefix = "HAPROXY_";

std::vector<std::string> list_items(std::string_view text) {
  return text::to_strings(text::fields(text, ", "));
}

bool is_one_of(std::string_view word, Words words) { return std::ranges::contains(words, word); }

bool has_any_part(std::string_view text, Words parts) {
  return std::any_of(parts.begin(), parts.end(),
                     [text](std::string_view part) { return text.contains(part); });
}

// As marathon-lb reads a switch.
bool is_switched_on(std::string_view value) {
  return is_one_of(text::to_lower(value), {"true", "t", "yes", "y"});
}

// "/api" of "/api/"; "/" of "".
std::string route_path(std::string path) {
  while (path.ends_with('/')) {
    path.pop_back();
  }
  return path.starts_with('/') ? path : "/" + path;
}

// Traefik, Caddy, Fabio and the ingress controllers of Kubernetes.
bool restricts_at_other_proxy(std::string_view label) {
  const std::string name = text::to_lower(label);
  if (name.starts_with("urlprefix-")) {
    return has_any_part(name, {" allow=", " deny=", " auth="});
  }
  const bool is_theirs = name.starts_with("traefik.") || name.starts_with("caddy") ||
                         has_any_part(name, {"ingress.kubernetes.io/", "haproxy.org/"});
  // ".auth." and the like, not "auth": a router may be called so.
  return is_theirs &&
         has_any_part(name, {".auth.basic", ".auth.digest", ".auth.forward", "/auth-", "basicauth",
                             "basic_auth", "forward_auth", "whitelist", "allowlist", "allow-list",
                             "denylist", "deny-list", "snippet", ".middlewares", ".tls.options"});
}

// Tuning and bookkeeping: without them nobody reaches more than with them.
bool is_harmless_haproxy_option(std::string_view option) {
  return option.starts_with("DEPLOYMENT_") || has_any_part(option, {"HEALTHCHECK"}) ||
         is_one_of(option, {"APP_ID", "BACKEND_STICKY_OPTIONS", "BACKEND_WEIGHT", "BALANCE",
                            "HTTP_BACKEND_REDIR", "HTTP_BACKEND_REVPROXY_PATH", "PORT", "SSL_CERT",
                            "STICKY", "USE_HSTS", "BACKEND_HSTS_OPTIONS"});
}

class LabelReader {
 public:
  // `excess` and `faults` may be null.
  LabelReader(const App& app, ExcessRoutes* excess, std::vector<LabelFault>* faults)
      : app_(app), excess_(excess), faults_(faults) {}

  Exposure read() && {
    add_own_routes();
    for (std::size_t port = 0; port < app_.ports.size(); ++port) {
      add_haproxy_routes(port);
    }
    for (const auto& [name, value] : app_.labels) {
      if (name.starts_with("discovery")) {
        check_discovery_label(name, value);
      } else if (name.starts_with("ingress.")) {
        check_ingress_label(name, value);
      } else if (!first_hosts_.empty()) {  // else they are for another proxy alone
        check_proxy_label(name, value);
      }
    }
    for (Route& route : result_.routes) {
      route.is_blocked = is_blocked(route);
    }
    if (excess_ != nullptr) {
      for (ExcessRoutes::Label& label : excess_->labels) {
        label.route.is_blocked = is_blocked(label.route);
      }
      std::ranges::sort(excess_->hosts);
      excess_->hosts.erase(std::ranges::unique(excess_->hosts).begin(), excess_->hosts.end());
    }
    return std::move(result_);
  }

 private:
  const std::string* find(const std::string& name) const {
    const auto it = app_.labels.find(name);
    return it == app_.labels.end() ? nullptr : &it->second;
  }
  std::string value_of(const std::string& name) const {
    return find(name) == nullptr ? "" : *find(name);
  }
  std::optional<std::size_t> port_named(const std::string& name) const {
    for (std::size_t i = 0; i < app_.ports.size(); ++i) {
      if (app_.ports[i].name == name) {
        return i;
      }
    }
    return std::nullopt;
  }
  void warn(std::string text) {
    constexpr std::size_t warnings_max = 20;
    if (result_.warnings.size() < warnings_max) {
      result_.warnings.push_back(std::move(text));
    }
  }

  // A stored app may have the fault, so it is a warning too.
  void reject(const std::string& label, const std::string& text) {
    warn("label " + label + " " + text);
    note_fault(label, text);
  }
  void note_fault(const std::string& label, const std::string& text) {
    constexpr std::size_t faults_max = 100;
    if (faults_ != nullptr && faults_->size() < faults_max) {
      faults_->push_back({label, text});
    }
  }

  bool is_full() const { return routes_size_ > limits::app_routes.value; }

  bool is_done() const { return is_full() && excess_ == nullptr; }
  bool is_blocked(const Route& route) const {
    return blocked_.contains(std::nullopt) || blocked_.contains(route.port);
  }

  // Without `paths`, the route's own.
  void add_excess(const std::string& label, const Route& route,
                  const std::vector<std::string>& paths) {
    if (!is_full() || excess_ == nullptr || !is_route_host(route.host)) {
      return;
    }
    if (std::exchange(last_excess_label_, label) != label) {
      excess_->labels.push_back(
          {{"", "", app_.name, route.port, route.is_https_only, false, route.groups}, paths});
      first_hosts_.try_emplace(std::nullopt, route.host);
      first_hosts_.try_emplace(route.port, route.host);
    }
    excess_->hosts.push_back(
        {route.host, paths.empty() ? route.path : "", excess_->labels.size() - 1});
  }

  void add(const std::string& label, const Route& route) {
    if (is_full()) {
      return;
    }
    std::size_t bytes = route.host.size() + route.path.size();
    for (const std::string& group : route.groups) {
      bytes += sizeof(std::string) + group.size();
    }
    routes_size_ += 1 + bytes / 256;
    if (is_full()) {
      warn("only the first " + std::to_string(result_.routes.size()) +
           " routes reserve their hosts and get certificates: " + limits::past(limits::app_routes));
    } else if (is_route_host(route.host)) {
      result_.routes.emplace_back(route).app = app_.name;
      first_hosts_.try_emplace(std::nullopt, route.host);
      first_hosts_.try_emplace(route.port, route.host);
    } else if (label == "ingress") {
      reject(label, "has \"" + route.host + "\", which is not a host name");
    } else {
      warn("label " + label + " is ignored for \"" + route.host + "\": that is not a host name");
    }
  }

  void add_own_routes() {
    const auto items = list_items(value_of("ingress"));
    if (!items.empty() && app_.ports.empty()) {
      return reject("ingress", "needs a port, and the app has none");
    }
    Route route;
    route.port = find("ingress.port") ? port_named(value_of("ingress.port")).value_or(0) : 0;
    route.is_https_only = value_of("ingress.https") == "only";
    for (const std::string& item : items) {
      if (is_done()) {
        return;
      }
      if (item.contains("://")) {
        reject("ingress", "has \"" + item + "\": write HOST or HOST/PATH, no scheme");
        continue;
      }
      if (item.ends_with("/*")) {
        reject("ingress", "has \"" + item +
                              "\", whose * is taken literally; a path matches everything below it");
      }
      const std::size_t slash = std::min(item.find('/'), item.size());
      route.host = plain_host(item.substr(0, slash));
      route.path = route_path(item.substr(slash));
      add("ingress", route);
      add_excess("ingress", route, {});
    }
  }

  void add_haproxy_routes(std::size_t port) {
    const std::string prefix = std::string(haproxy_prefix) + std::to_string(port) + "_";
    const auto hosts = list_items(value_of(prefix + "VHOST"));
    if (hosts.empty() || is_done()) {
      return;
    }
    if (const std::string* enabled = find(prefix + "ENABLED");
        enabled != nullptr && !is_switched_on(*enabled)) {
      return warn("the ingress does not serve " + hosts[0] + ": label " + prefix +
                  "ENABLED is off");
    }
    Route route;
    route.port = port;
    route.is_https_only = is_switched_on(value_of(prefix + "REDIRECT_TO_HTTPS")) ||
                          value_of("ingress.https") == "only";
    const std::string group_label = find(prefix + "GROUP") ? prefix + "GROUP" : "HAPROXY_GROUP";
    if (const std::string* groups = find(group_label)) {
      // Each port repeats the app's groups.
      if (constexpr std::size_t size_max = 256; is_full() && groups->size() > size_max) {
        return;
      }
      route.groups = list_items(*groups);
      if (route.groups.empty()) {
        return warn("the ingress does not serve " + hosts[0] + ": " + group_label + " is empty");
      }
      if (!std::ranges::contains(route.groups, default_ingress_group)) {
        warn("only an ingress with --group=" + route.groups[0] + " serves " + hosts[0] +
             ": see label " + group_label);
      }
    }
    auto paths = list_items(value_of(prefix + "PATH"));
    std::erase(paths, "-i");  // HAProxy's flag before a list of paths
    paths.resize(std::max<std::size_t>(paths.size(), 1));
    // Both lists are the author's: their product must not be.
    constexpr std::size_t paths_max = 16;
    if (paths.size() > paths_max) {
      paths.resize(paths_max);
      warn("only the first 16 paths of label " + prefix + "PATH are served");
    }
    std::ranges::transform(paths, paths.begin(), route_path);
    const std::string label = prefix + "VHOST";
    for (auto host = hosts.begin(); host != hosts.end() && !is_done(); ++host) {
      route.host = plain_host(*host);
      for (auto path = paths.begin(); path != paths.end() && !is_full(); ++path) {
        route.path = *path;
        add(label, route);
      }
      add_excess(label, route, paths);
    }
  }

  // nullopt: of all ports.
  void block(std::optional<std::size_t> port, const std::string& why) {
    if (const auto first = first_hosts_.find(port); first != first_hosts_.end()) {
      blocked_.insert(port);
      warn("the ingress rejects all requests for " + first->second + ": " + why);
    }
  }

  void check_ingress_label(const std::string& name, const std::string& value) {
    const auto reject_and_block = [&](const std::string& text) {
      block(std::nullopt, "label " + name + " " + text);
      note_fault(name, text);
    };
    if (name == "ingress.port") {
      if (!value.empty() && !port_named(value)) {
        reject_and_block("names no port of the app");
      }
    } else if (name == "ingress.https") {
      if (!is_one_of(value, {"only", "", "false", "off"})) {
        reject_and_block("must be \"only\" or \"off\"");
      }
    } else if (name.contains('/')) {  // ingress.kubernetes.io/
      block(std::nullopt, unenforced(name));
    } else {
      reject_and_block("is unknown");
    }
  }

  void check_proxy_label(const std::string& name, const std::string& value) {
    if (name.starts_with(haproxy_prefix)) {
      check_haproxy_label(name, value);
    } else if (restricts_at_other_proxy(name)) {
      block(std::nullopt, unenforced(name));
    }
  }

  static std::string unenforced(const std::string& label) {
    return "label " + label + " may restrict access, and is not supported";
  }

  void check_haproxy_label(const std::string& name, const std::string& value) {
    std::string_view option = std::string_view(name).substr(haproxy_prefix.size());
    std::optional<std::size_t> port;
    const std::size_t digits = option.find_first_not_of("0123456789");
    if (digits > 0 && digits < 6 && option[digits] == '_') {
      port = std::stoul(std::string(option.substr(0, digits)));
      option.remove_prefix(digits + 1);
    }
    const bool is_honoured =
        option == "GROUP" ||
        (port && (is_one_of(option, {"VHOST", "PATH", "REDIRECT_TO_HTTPS", "ENABLED"}) ||
                  (option == "MODE" && text::to_lower(value) == "http")));
    if (is_honoured) {
      return;
    }
    if (is_harmless_haproxy_option(option)) {
      warn("label " + name + " has no effect at the ingress");
    } else {
      block(port, unenforced(name));
    }
  }

  void check_discovery_label(const std::string& name, const std::string& value) {
    if (name == "discovery.callers") {
      check_callers();
    } else if (name == "discovery") {
      if (value == "off" && !result_.routes.empty()) {
        warn("the ingress does not serve an app with the label discovery=off");
      } else if (!is_one_of(value, {"off", "on"})) {
        reject(name, "must be on or off");
      }
    } else if (is_one_of(name, {"discovery.tls", "discovery.panic", "discovery.names.vip",
                                "discovery.isolated"})) {
      if (!is_one_of(value, {"true", "false"})) {
        reject(name, "must be true or false");
      } else if (name == "discovery.tls" && value == "true" &&
                 std::ranges::contains(result_.routes, 0, &Route::port)) {
        warn(
            "the ingress speaks plaintext to apps, but discovery.tls says that the first port "
            "needs "
            "mTLS: name a plaintext port by ingress.port");
      }
    } else if (name == "discovery.eject") {
      if (!is_one_of(value, {"on", "off"})) {
        reject(name, "must be on or off");
      }
    } else if (name == "discovery.balance") {
      if (!is_one_of(value, {"request", "connection"})) {
        reject(name, "must be request or connection");
      }
    } else if (name.starts_with("discovery.") &&
               !is_one_of(name, {"discovery.wait", "discovery.drain", "discovery.zookeeper",
                                 "discovery.serverset", "discovery.nerve", "discovery.names",
                                 "discovery.networks", "discovery.published"})) {
      reject(name, "is unknown");
    }
  }

  // Only the app's own server, or an Envoy that it starts, sees a caller's certificate. The data
  // plane knows containers by their addresses.
  void check_callers() {
    for (const std::string& caller : list_items(value_of("discovery.callers"))) {
      if (caller.ends_with(".synod")) {
        reject("discovery.callers", "takes paths such as /shop/cart, not the name " + caller);
      }
    }
    if (!port_named("behind")) {
      warn(
          "label discovery.callers is NOT enforced for callers on the host network, nor at the "
          "instances' own ports, except by a gRPC server with xDS (docs/service-mesh.md)");
    } else {
      warn(
          "label discovery.callers is enforced only at the first port, by the Envoy that the app "
          "starts: whoever can reach another of its ports, \"behind\" included, is not checked");
    }
    if (value_of("ingress.port").empty()) {
      block(0, "label discovery.callers admits only apps; name a public port by ingress.port");
    }
  }

  const App& app_;
  ExcessRoutes* const excess_;
  std::vector<LabelFault>* const faults_;
  std::string last_excess_label_;
  Exposure result_;
  std::size_t routes_size_ = 0;
  // By port; nullopt stands for all.
  std::map<std::optional<std::size_t>, std::string> first_hosts_;
  std::set<std::optional<std::size_t>> blocked_;
};

}  // namespace

Exposure exposure_of(const App& app) { return exposure_of(app, nullptr); }

Exposure exposure_of(const App& app, ExcessRoutes* excess) {
  return LabelReader(app, excess, nullptr).read();
}

std::vector<LabelFault> label_faults_of(const App& app) {
  std::vector<LabelFault> faults;
  LabelReader(app, nullptr, &faults).read();
  return faults;
}

std::string plain_host(std::string_view host) {
  const std::size_t port = host.rfind(':');
  if (port != std::string_view::npos && host.find(']', port) == std::string_view::npos) {
    host = host.substr(0, port);
  }
  if (host.ends_with('.')) {
    host.remove_suffix(1);
  }
  return text::to_lower(host);
}

bool is_route_host(std::string_view host) {
  constexpr std::size_t size_max = 253;
  if (host == "*" || host.size() > size_max) {
    return host == "*";
  }
  if (host.starts_with('[') && host.ends_with(']')) {
    return host.find_first_not_of("0123456789abcdef:.", 1) == host.size() - 1;
  }
  host.remove_prefix(host.starts_with("*.") ? 2 : 0);
  return !host.empty() && !host.starts_with('.') && !host.ends_with('.') &&
         host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-._") == host.npos;
}

std::vector<std::string> wildcards_above(std::string_view host) {
  constexpr std::size_t longest_suffix = 253;  // no route has a longer one
  std::vector<std::string> wildcards;
  const std::size_t from = std::max<std::size_t>(
      host.starts_with("*.") ? 2 : 0, host.size() - std::min(host.size(), longest_suffix));
  for (std::size_t dot = host.find('.', from); dot != host.npos; dot = host.find('.', dot + 1)) {
    wildcards.push_back("*" + std::string(host.substr(dot)));
  }
  return wildcards;
}

bool is_below(std::string_view path, std::string_view prefix) {
  return prefix == "/" || path == prefix ||
         (path.size() > prefix.size() && path.starts_with(prefix) && path[prefix.size()] == '/');
}

}  // namespace synod::names::core
