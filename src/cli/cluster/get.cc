// `synod get`: the objects of any kind, with their conditions.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/client/named.h"
#include "cli/cluster/condition_lines.h"
#include "platform/http/printable.h"
#include "server/calls/rights_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

struct GetFlags {
  TargetOptions target;
  std::string selector;
  bool watches = false;
  std::vector<std::string> words;
};

Result<json::Value::Array> read_objects(Session& session, const Target& target,
                                        const GetFlags& flags) {
  const auto listed = ask_rights(
      session, target, "GET",
      fmt::format("/synod/v1/objects/{}?selector={}", http::percent_encode(flags.words.front()),
                  http::percent_encode(flags.selector)));
  if (!listed) {
    return listed.error();
  }
  json::Value::Array objects = (*listed)["objects"].items();
  std::erase_if(objects, [&flags, name = plain_name(flags.words.back())](const json::Value& one) {
    return flags.words.size() > 1 && !name.empty() && one["name"].as_string() != name &&
           !(std::string(one["path"].as_string()) + "/").starts_with("/" + name + "/");
  });
  return objects;
}

std::string object_table(const json::Value::Array& objects) {
  std::vector<std::vector<std::string>> rows = {{"NAME", "STATE", "CONDITIONS", "SUMMARY"}};
  for (const json::Value& one : objects) {
    std::string codes;
    for (const json::Value& condition : one["conditions"].items()) {
      if (condition["code"] != one["name"]) {
        codes.append(codes.empty() ? "" : ",").append(condition["code"].as_string());
      }
    }
    rows.push_back({http::printable(one["name"].as_string()), std::string(one["state"].as_string()),
                    codes.empty() ? "-" : codes, http::printable(one["summary"].as_string())});
  }
  return table(rows);
}

// Prints the objects that are new, have changed or are gone.
int watch_objects(Session& session, const Target& target, const GetFlags& flags,
                  json::Value::Array objects) {
  std::map<std::string, json::Value> known;
  for (bool is_first = true;; is_first = false) {
    auto before = std::exchange(known, {});
    json::Value::Array changed;
    for (const json::Value& one : objects) {
      // Conditions share their names.
      const json::Value* subject =
          flags.words.front().starts_with("condition") ? &one["summary"] : &one["path"];
      const std::string key = fmt::format("{} {}", one["name"].as_string(), subject->as_string());
      if (const auto old = before.extract(key); old.empty() || old.mapped() != one) {
        changed.push_back(one);
      }
      known[key] = one;
    }
    for (auto& [key, one] : before) {
      changed.push_back(one.set("state", "Gone").set("conditions", json::Value::array()));
    }
    if (flags.target.output == "json") {
      for (const json::Value& one : changed) {
        stdio::println("{}", json::to_string(one));
      }
    } else {
      const std::string text = object_table(changed);
      stdio::print("{}", text.substr(is_first ? 0 : text.find('\n') + 1));
    }
    if (std::fflush(stdout) != 0 || !session.wait(Duration::seconds(1))) {
      return exit_success;
    }
    if (auto next = read_objects(session, target, flags); next) {
      objects = *std::move(next);
    } else if (next.error().code == ErrorCode::permission_denied) {
      return fail("get", next.error());
    } else if (!session.interrupted()) {
      stdio::println(stderr, "synod get: {}; retrying", next.error().message);
    }
  }
}

}  // namespace

int get_main(const std::vector<std::string>& arguments) {
  GetFlags given;
  Flags flags("get");
  add_target_flags(flags, &given.target);
  flags.text("selector,-l=LABELS", &given.selector,
             "only objects with these labels: a=b,c!=d,e,!f");
  flags.toggle("watch,-w", &given.watches, "keep printing the objects that change");
  flags.rest("KIND", &given.words,
             "conditions, nodes, apps, jobs, projects, routes, certificates, ensembles, volumes, "
             "replicas, "
             "backups or operations; then a name or namespace");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (given.words.empty() || given.words.size() > 2) {
    return fail("get", {ErrorCode::invalid_argument, "expected KIND [NAME]"},
                "synod get conditions");
  }
  Session session;
  session.display_as(given.target.output);
  const auto target = find_target(session, given.target);
  const auto objects = target ? read_objects(session, *target, given) : target.error();
  if (!objects) {
    return fail("get", objects.error());
  }
  if (given.watches) {
    return watch_objects(session, *target, given, *objects);
  }
  if (objects->empty() && given.words.size() > 1) {
    return fail("get", {ErrorCode::not_found, "nothing matches \"" + given.words.back() + "\""});
  }
  if (given.target.output == "json") {
    stdio::println("{}", json::to_pretty_string(json::Value::object({{"objects", *objects}})));
    return exit_success;
  }
  stdio::print("{}", objects->empty() ? " there are none\n" : object_table(*objects));
  if (objects->size() == 1) {
    stdio::print("{}", condition_lines(objects->front()["conditions"]));
  }
  return exit_success;
}

}  // namespace synod::cli
