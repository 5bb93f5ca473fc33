#include "orchestration/operations/gated_features.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "platform/base/text/strings.h"
#include "platform/json/value.h"

namespace synod::operations {
namespace {

bool has_value(const json::Value& value) {
  return value.as_bool() || value.as_int() != 0 || !value.as_string().empty() ||
         !value.members().empty();
}

bool is_own_priority(const json::Value& value) {
  constexpr std::int64_t usual = 50;
  return value.as_int(usual) != usual;
}

bool is_switched_off(const json::Value& value) { return value == json::Value(false); }

bool combines_days(const json::Value& cron) {
  return cron.as_string().find_first_of("+|") != std::string_view::npos;
}

bool mounts_network_volume(const json::Value& parameters) {
  return std::ranges::any_of(parameters.items(), [](const json::Value& one) {
    return one["key"].as_string() == "mount" &&
           one["value"].as_string().find("volume-opt=") != std::string_view::npos;
  });
}

bool mounts_content(const json::Value& parameters) {
  return std::ranges::any_of(parameters.items(), [](const json::Value& one) {
    const std::string_view value = one["value"].as_string();
    return one["key"].as_string() == "mount" &&
           (value.find("=store.synod/") != std::string_view::npos ||
            value.find("volume-subpath=") != std::string_view::npos);
  });
}

bool is_stored_image(const json::Value& image) {
  return image.as_string().starts_with("store.synod/");
}

bool pulls_with_login(const json::Value& container) {
  return container["type"].as_string() != "MESOS" && has_value(container["docker"]["pullConfig"]);
}

bool has_compose_parameter(const json::Value& parameters) {
  return std::ranges::any_of(parameters.items(), [](const json::Value& one) {
    const std::string_view key = one["key"].as_string();
    return key == "internal" || key == "hold" || key == "tty" || key == "docker-api";
  });
}

bool names_networks(const json::Value& labels) {
  return has_value(labels["discovery.networks"]) || has_value(labels["discovery.isolated"]);
}

bool names_restore_command(const json::Value& labels) {
  return has_value(labels["backup.restore-command"]);
}

bool names_replicas(const json::Value& labels) {
  return labels["synod.storage.replicas"].as_string() == "2";
}

bool has_stack_label(const json::Value& labels) {
  return has_value(labels["compose.templates"]) || has_value(labels["compose.addresses"]) ||
         has_value(labels["compose.portable"]);
}

bool has_items(const json::Value& list) { return !list.items().empty(); }

bool names_app_id(const json::Value& backends) {
  return std::ranges::any_of(backends.items(), [](const json::Value& one) {
    return one["name"].as_string().find('/') != std::string_view::npos;
  });
}

struct GatedFeature {
  UsedFeature feature;
  std::string_view path;   // empty: wherever apps and jobs are defined
  std::string_view field;  // at any depth; empty: the route as a whole
  bool (*is_used)(const json::Value&) = has_value;
};

// A field, parameter or route that a release adds needs a line, unless older servers can ignore it.
constexpr GatedFeature gated_features[] = {
    {{"backup.restore-command", "0.8.0"}, "", "labels", names_restore_command},
    {{"a mount of uploaded files or of a subpath", "0.8.0"}, "", "parameters", mounts_content},
    {{"a portable project, a template or an ipv4_address", "0.8.0"}, "", "labels", has_stack_label},
    {{"an uploaded image", "0.8.0"}, "", "image", is_stored_image},
    {{"a registry login", "0.8.0"}, "", "container", pulls_with_login},
    {{"autoscale", "0.8.0"}, "", "autoscale"},
    {{"a job's maxAttempts", "0.8.0"}, "", "run.restart.maxAttempts"},
    {{"minAvailable", "0.7.0"}, "", "minAvailable"},
    {{"primaryCheck", "0.7.0"}, "", "primaryCheck"},
    {{"synod.storage.replicas", "0.8.0"}, "", "labels", names_replicas},
    {{"replicated volumes", "0.8.0"}, "/synod/v1/stored-volumes/replicated", "replicate"},
    {{"replaceAfterSeconds", "0.8.0"}, "", "replaceAfterSeconds"},
    {{"replaceLostAfterSeconds", "0.7.0"}, "", "replaceLostAfterSeconds"},
    {{"requeueOnEviction", "0.7.0"}, "", "requeueOnEviction"},
    {{"a job's stopAfterSeconds", "0.7.0"}, "", "run.stopAfterSeconds"},
    {{"a schedule with + or |", "0.7.0"}, "", "cron", combines_days},
    {{"a network volume", "0.7.0"}, "", "parameters", mounts_network_volume},
    {{"allowFrom", "0.8.0"}, "/synod/v1/apply/routes", "allowFrom", has_items},
    {{"fallbackRef", "0.8.0"}, "/synod/v1/apply/routes", "fallbackRef"},
    {{"a backend's ID", "0.8.0"}, "/synod/v1/apply/routes", "backendRefs", names_app_id},
    {{"an HTTPRoute", "0.7.0"}, "/synod/v1/apply/routes", ""},
    {{"a cron expression for backups", "0.8.0"}, "/synod/v1/backups", "cron"},
    {{"the verification of backups", "0.8.0"}, "/synod/v1/backups", "verify_every_s"},
    {{"a request without the repository's password", "0.8.0"}, "/synod/v1/backups/jobs", ""},
    {{"a backup schedule", "0.7.0"}, "/synod/v1/backups", ""},
    {{"a cluster name", "0.7.0"}, "/synod/v1/tls", "add_name"},
    {{"a limit on the ingress's keys", "0.8.0"}, "/synod/v1/ingress", "keys"},
    {{"the ingress setting", "0.7.0"}, "/synod/v1/ingress", ""},
    {{"a node's promotion or demotion", "0.7.0"}, "/synod/v1/nodes", "preference"},
    {{"a drain's deadline", "0.7.0"}, "/synod/v1/drains", "deadline_ms"},
    {{"priority", "0.6.0"}, "", "priority", is_own_priority},
    {{"rebalance", "0.6.0"}, "", "rebalance", is_switched_off},
    {{"rebalancing", "0.6.0"}, "/synod/v1/rebalance", ""},
    {{"a parameter of its container", "0.6.0"}, "", "parameters", has_compose_parameter},
    {{"a named or isolated network", "0.6.0"}, "", "labels", names_networks},
};

bool uses(const json::Value& value, const GatedFeature& gated) {
  const json::Value* here = value.at_path(gated.field);
  return (here != nullptr && gated.is_used(*here)) ||
         std::ranges::any_of(value.items(), [&](const auto& one) { return uses(one, gated); }) ||
         std::ranges::any_of(value.members(), [&](const auto& one) {
           constexpr std::string_view of_users[] = {"env", "environment", "labels", "secrets"};
           return std::ranges::count(of_users, one.first) == 0 && uses(one.second, gated);
         });
}

std::array<unsigned, 3> release_numbers(std::string_view release) {
  std::array<unsigned, 3> numbers{};
  const auto parts = text::split(release, '.');
  for (std::size_t i = 0; i < std::min(parts.size(), numbers.size()); ++i) {
    std::from_chars(parts[i].data(), parts[i].data() + parts[i].size(), numbers.at(i));
  }
  return numbers;
}

}  // namespace

bool is_earlier_release(std::string_view one, std::string_view other) {
  return release_numbers(one) < release_numbers(other);
}

std::optional<UsedFeature> feature_missing_in(std::string_view release,
                                              const http::Request& request) {
  // A stored apply is accepted, and waits at the step that needs it.
  const bool defines =
      !request.path.starts_with("/synod/") || request.path.starts_with("/synod/v1/apply/");
  std::optional<json::Value> body;
  for (const GatedFeature& gated : gated_features) {
    const std::string_view key = gated.field.substr(gated.field.rfind('.') + 1);
    if (request.body.empty() || !(gated.path.empty() ? defines : request.path == gated.path) ||
        !is_earlier_release(release, gated.feature.release) ||
        request.body.find(key) == Bytes::npos) {
      continue;
    }
    if (!body) {
      body = json::parse(request.body).value_or({});
    }
    if (key.empty() || uses(*body, gated)) {
      return gated.feature;
    }
  }
  return std::nullopt;
}

}  // namespace synod::operations
