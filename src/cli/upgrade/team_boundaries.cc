#include "cli/upgrade/team_boundaries.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>

#include "platform/access/limits.h"
#include "platform/access/namespace_state.h"

namespace synod::cli {

std::vector<DefaultChange> changes_for_networks(const json::Value& apps) {
  std::set<std::string_view> projects;                           // by their groups
  std::map<std::string_view, std::set<std::string_view>> names;  // by namespace
  for (const json::Value& app : apps.items()) {
    const std::string_view id = app["id"].as_string();
    const json::Value& labels = app["labels"];
    if (!labels["compose.project"].is_null() && !labels["discovery.names"].is_null() &&
        labels["discovery.isolated"].as_string() != "true") {
      projects.insert(id.substr(0, id.rfind('/')));
    }
    for (const json::Value& network : app["networks"].items()) {
      if (const std::string_view name = network["name"].as_string(); !name.empty()) {
        const std::size_t end = id.find('/', 1);
        names[id.substr(0, end == std::string_view::npos ? 1 : end)].insert(name);
      }
    }
  }
  std::vector<DefaultChange> changes;
  changes.reserve(projects.size());
  for (const std::string_view group : projects) {
    changes.push_back({fmt::format(
        "project {}: Compose services without a common network will no longer reach its "
        "containers' addresses",
        group)});
  }
  for (const auto& [name_space, used] : names) {
    if (used.size() > 1) {
      changes.push_back({fmt::format(
          "{}: the networks {} are one network. Its apps keep running, but a new one cannot name "
          "a network until all use the same name",
          name_space, fmt::join(used, " and "))});
    }
  }
  return changes;
}

std::vector<DefaultChange> changes_for_temporary_paths(const json::Value& apps) {
  std::vector<DefaultChange> changes;
  for (const json::Value& app : apps.items()) {
    const json::Value& container = app["container"];
    for (const json::Value& volume : container["volumes"].items()) {
      const std::string_view path = volume["hostPath"].as_string();
      if (container["docker"]["image"].is_null() && path.starts_with('/') &&
          access::covers({"/tmp", "/var/tmp", "/dev/shm"}, path, false)) {
        const std::string_view id = app["id"].as_string();
        changes.push_back({fmt::format(
            "{}: with access control, its next start needs: synod acl limit {} host_paths+={}", id,
            access::top_of(id), path)});
      }
    }
  }
  return changes;
}

// The previous release does not report who has which certificate, so a row names no client.
std::vector<DefaultChange> changes_for_coordinators(const json::Value& quotas) {
  std::vector<DefaultChange> changes;
  if (!quotas["namespaces"]["/"]["admits_tasks"].as_bool()) {
    return changes;
  }
  for (const auto& [name, one] : quotas["namespaces"].members()) {
    if (one["private"].as_bool() && one["znodes_bytes"].as_int() + one["keys_bytes"].as_int() > 0) {
      changes.push_back({fmt::format(
          "{0}: a client with a user certificate will need a grant for its private znodes and "
          "keys. Tasks need none. For each such client: synod acl grant NAME change {0}",
          name)});
    }
  }
  for (const json::Value& host : quotas["open_etcd_ports"].items()) {
    changes.push_back(
        {fmt::format("{}: of this node's Unix users, synod.etcd.port will admit only root and the "
                     "coordinator's own, unless its zoo.cfg sets synod.etcd.localUsers",
                     host.as_string())});
  }
  return changes;
}

// A cluster that 0.8.0 created has stored these defaults, and an older one has none.
std::vector<DefaultChange> changes_for_default_quotas(const json::Value& quotas) {
  std::vector<DefaultChange> changes;
  const json::Value& defaults = quotas["namespaces"]["/"];
  if (!defaults["admits_tasks"].as_bool()) {
    return changes;
  }
  if (defaults["znodes_quota"].is_null()) {
    changes.push_back({"the hard limits of `synod zk quota` will be enforced"});
  }
  for (const auto& [name, one] : quotas["namespaces"].members()) {
    if (one["private"].is_null() && one["znodes_bytes"].as_int() > 0) {
      changes.push_back({fmt::format(
          "{0}: its znodes will be private. Open what other teams read with `synod zk share`, "
          "grant `change` to clients with a user certificate, or run: synod quota {0} private=no",
          name)});
    }
    for (const std::string store : {"znodes", "keys"}) {
      const std::int64_t share =
          defaults[store + "_capacity"].as_int() / 100 * access::default_state_percent;
      if (one[store + "_quota"].is_null() && share > 0 &&
          one[store + "_bytes"].as_int() > share / 5 * 4) {
        changes.push_back({fmt::format(
            "{0}: its {1} are near or above the default quota of {2}%, at which its tasks' writes "
            "will fail. To raise it: synod quota {0} {1}=SIZE",
            name, store, access::default_state_percent)});
      }
    }
  }
  return changes;
}

}  // namespace synod::cli
