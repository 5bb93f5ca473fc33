// `synod volume`: the named and persistent volumes of a cluster.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <set>

#include "cli/client/named.h"
#include "cli/client/waiting.h"
#include "cli/config/commands.h"
#include "cli/config/flags.h"
#include "cli/data/volume_reservations.h"
#include "cli/data/volume_work.h"
#include "orchestration/containerizer/volume_seeds.h"
#include "platform/http/printable.h"

namespace synod::cli {
namespace {

using VolumePlaces = std::set<std::pair<std::string, std::string>>;  // agent id and path

json::Value volume_row(const std::string& name, const char* kind, const std::string& instance,
                       const InstanceHome& home, const char* state, const StoredVolume* stored) {
  return json::Value::object(
      {{"name", name},
       {"type", kind},
       {"instance", instance},
       {"agent", home.agent_name},
       {"agent_id", home.agent_id},
       {"state", state},
       {"path", stored == nullptr ? json::Value() : json::Value(stored->path)},
       {"size_bytes", stored == nullptr ? json::Value() : json::Value(stored->size_bytes)}});
}

class VolumeList {
 public:
  explicit VolumeList(VolumeClient& client) : client_(client) {}

  // `only`: the name of an app; empty: all, and the volumes that belong to none.
  Result<json::Value> rows(const std::string& only) {
    SYNOD_TRY_ASSIGN(const std::vector<StatefulApp> apps, client_.apps());
    if (!only.empty()) {
      SYNOD_TRY(client_.app(only));
    }
    for (const StatefulApp& app : apps) {
      for (const auto& [instance, home] : app.homes) {
        if (!home.agent_id.empty() && (only.empty() || only == app.name)) {
          add_instance(app, instance, home);
        } else if (!home.agent_id.empty()) {
          hide_instance(app, instance, home);
        }
      }
    }
    for (const json::Value& agent : client_.agents()) {
      add_others(
          {std::string(agent["id"].as_string()), std::string(agent["name"].as_string()), false},
          apps, only);
    }
    return rows_;
  }

 private:
  // nullopt: it cannot be asked. Who may not ask still sees the volumes of their apps.
  std::optional<std::vector<StoredVolume>> stored_on(const std::string& agent_id) {
    if (client_.reachable_agent(agent_id).is_null() || failed_.contains(agent_id)) {
      return std::nullopt;
    }
    auto stored = client_.stored_on(agent_id);
    if (!stored.ok()) {
      failed_.insert(agent_id);
      if (warned_.insert(stored.error().message).second) {
        std::fprintf(stderr, " warning: sizes and volumes without an app are not shown: %s\n",
                     stored.error().message.c_str());
      }
      return std::nullopt;
    }
    return *std::move(stored);
  }

  void add_instance(const StatefulApp& app, std::int64_t instance, const InstanceHome& home) {
    const std::vector<StoredVolume> all =
        stored_on(home.agent_id).value_or(std::vector<StoredVolume>());
    const char* state = home.has_task ? "in use" : "idle";
    state = client_.reachable_agent(home.agent_id).is_null() ? "unavailable" : state;
    for (const AppVolume& volume : app.volumes) {
      const std::string path = volume_path(app, instance, volume);
      const auto found = std::ranges::find_if(
          all, [&](const StoredVolume& one) { return is_volume_at(one, path, home.reservation); });
      const StoredVolume* stored = found == all.end() ? nullptr : &*found;
      listed_.emplace(home.agent_id, stored == nullptr ? "" : stored->path);
      rows_.push(volume_row(volume.name, volume.kind(), fmt::format("{}.{}", app.name, instance),
                            home, state, stored));
    }
  }

  // Another app may have a named volume of the same name.
  void hide_instance(const StatefulApp& app, std::int64_t instance, const InstanceHome& home) {
    for (const AppVolume& volume : app.volumes) {
      listed_.emplace(home.agent_id, volume_path(app, instance, volume));
    }
  }

  void add_others(const InstanceHome& agent, const std::vector<StatefulApp>& apps,
                  const std::string& only) {
    for (const StoredVolume& one :
         stored_on(agent.agent_id).value_or(std::vector<StoredVolume>())) {
      const bool has_app = std::ranges::any_of(apps, [&](const StatefulApp& app) {
        return (only.empty() || only == app.name) && was_volume_of(one, app);
      });
      if (!listed_.contains({agent.agent_id, one.path}) && (only.empty() || has_app)) {
        // A named volume may as well be that of a deleted app, so its name proves nothing.
        const bool is_named = one.path.starts_with("volumes/");
        const bool is_set_aside = (has_app && !is_named) ||
                                  one.path.find(containerizer::set_aside_mark) != std::string::npos;
        rows_.push(volume_row(one.path.substr(one.path.rfind('/') + 1),
                              is_named ? "named" : "persistent", "", agent,
                              is_set_aside ? "set aside" : "no app", &one));
      }
    }
  }

  VolumeClient& client_;
  json::Value rows_ = json::Value::array();
  VolumePlaces listed_;
  std::set<std::string> failed_;
  std::set<std::string> warned_;
};

Status list_volumes(VolumeClient& client, const VolumeFlags& flags, const std::string& only) {
  SYNOD_TRY_ASSIGN(const json::Value rows, VolumeList(client).rows(only));
  if (flags.target.output == "json") {
    std::printf("%s\n", json::to_pretty_string(json::Value::object({{"volumes", rows}})).c_str());
    return {};
  }
  std::vector<std::vector<std::string>> lines = {
      {"VOLUME", "TYPE", "INSTANCE", "AGENT", "SIZE", "STATE"}};
  for (const json::Value& row : rows.items()) {
    const auto text = [&row](const char* name) {
      return row[name].as_string().empty() ? "-" : http::printable(row[name].as_string());
    };
    const std::string size =
        row["size_bytes"].is_null()
            ? "-"
            : fmt::format("{:.1f} MiB", row["size_bytes"].as_double() / (1 << 20));
    lines.push_back(
        {text("name"), text("type"), text("instance"), text("agent"), size, text("state")});
  }
  std::fputs(rows.items().empty() ? " there are no volumes\n" : table(lines).c_str(), stdout);
  return {};
}

// One that no app has, such as that of a deleted app, or one that was set aside.
Status remove_by_name(Session& session, const Target& target, VolumeClient& client,
                      const VolumeFlags& flags, const std::string& name) {
  SYNOD_TRY_ASSIGN(const json::Value agent, client.named_agent(flags.agent));
  SYNOD_TRY_ASSIGN(const json::Value rows, VolumeList(client).rows(""));
  for (const json::Value& row : rows.items()) {
    if (row["name"].as_string() != name || row["agent_id"] != agent["id"]) {
      continue;
    }
    const std::string instance(row["instance"].as_string());
    if (!instance.empty()) {
      return Error{ErrorCode::busy,
                   fmt::format("{0} belongs to {1}: synod volume rm {1}", name, instance)};
    }
    if (!flags.yes) {
      return Error{
          ErrorCode::invalid_argument,
          fmt::format(
              "this deletes the data in {} on {}. Nothing was changed; pass --yes to proceed", name,
              flags.agent)};
    }
    const std::string agent_id(agent["id"].as_string());
    const std::string path(row["path"].as_string());
    SYNOD_TRY_ASSIGN(const auto reserved, VolumeReservations::read(session, target, agent_id));
    SYNOD_TRY(reserved.name_for(path).empty() ? client.remove(agent_id, path)
                                              : reserved.destroy(session, target, path));
    std::printf(" removed the volume %s on %s\n", name.c_str(), flags.agent.c_str());
    return {};
  }
  return Error{ErrorCode::not_found, flags.agent + " has no volume named " + name};
}

// "shop/db" or "shop/db.2".
Result<std::pair<StatefulApp, std::optional<std::int64_t>>> app_and_instance(
    VolumeClient& client, const std::string& typed) {
  const std::string name = plain_name(typed);
  auto whole = client.app(name);
  if (whole.ok()) {
    return std::pair(*std::move(whole), std::optional<std::int64_t>());
  }
  const std::size_t dot = name.rfind('.');
  const char* const end = name.data() + name.size();
  std::int64_t instance = 0;
  if (whole.error().code != ErrorCode::not_found || dot == std::string::npos ||
      std::from_chars(name.data() + dot + 1, end, instance).ptr != end || instance < 1) {
    return whole.error();
  }
  SYNOD_TRY_ASSIGN(StatefulApp app, client.app(name.substr(0, dot)));
  return std::pair(std::move(app), std::optional(instance));
}

Status run_volume_verb(Session& session, const VolumeFlags& flags,
                       const std::vector<std::string>& words) {
  SYNOD_TRY_ASSIGN(const Target target, find_target(session, flags.target));
  SYNOD_TRY_ASSIGN(ClusterView view, read_cluster_view(session, target));
  VolumeClient client(session, target, std::move(view));
  const std::string& verb = words.front();
  if (verb == "ls") {
    return list_volumes(client, flags, words.size() > 1 ? plain_name(words[1]) : "");
  }
  if (verb == "rm" && !flags.agent.empty()) {
    return remove_by_name(session, target, client, flags, words[1]);
  }
  SYNOD_TRY_ASSIGN(const auto chosen, app_and_instance(client, words[1]));
  if (chosen.first.is_pod && verb != "rm" && chosen.first.volumes.empty()) {
    return Error{ErrorCode::unsupported, "the named volumes of pods cannot be copied"};
  }
  if (verb != "rm" && chosen.first.volumes.empty()) {
    return Error{ErrorCode::unsupported,
                 chosen.first.name + " has no named or persistent volume; others cannot be copied"};
  }
  VolumeWork work(session, target, client, flags, chosen.first, chosen.second);
  if (verb == "backup") {
    return work.finish(work.back_up(words[2]));
  }
  if (verb == "restore") {
    return work.finish(work.restore(words[2]));
  }
  return work.finish(verb == "move" ? work.move(words[2]) : work.remove());
}

}  // namespace

int volume_main(const std::vector<std::string>& arguments) {
  VolumeFlags given;
  std::vector<std::string> words;
  Flags flags("volume");
  add_target_flags(flags, &given.target);
  flags.rest("VERB", &words, "");
  flags.toggle("live", &given.live, "backup: do not stop the app; the copy may be inconsistent");
  flags.text("agent=AGENT", &given.agent,
             "restore, rm: the agent to restore on, or that has the volume of no app");
  flags.toggle("yes", &given.yes, "restore, move, rm: replace or delete existing data");
  add_timeout_flag(flags, &given.limit);
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const std::string& verb = words.front();
  for (const auto& [flag, applies] : {std::pair{"live", verb == "backup"},
                                      {"agent", verb == "restore" || verb == "rm"},
                                      {"yes", verb != "ls" && verb != "backup"},
                                      {"output", verb == "ls"}}) {
    if (!applies && flags.given().contains(flag)) {
      return fail("volume", {ErrorCode::invalid_argument,
                             fmt::format("--{} does not apply to {}", flag, verb)});
    }
  }
  Session session(LogLevel::error, machine::Others::nothing);
  const Status done = run_volume_verb(session, given, words);
  return done.ok() ? exit_success : fail("volume", done.error());
}

}  // namespace synod::cli
