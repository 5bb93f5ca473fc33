// `synod plan`: what `synod apply` would change, and where new instances would find room.
#include <fmt/format.h>

#include <algorithm>

#include "cli/apply/file_commands.h"
#include "cli/apply/line_diff.h"
#include "cli/apply/plan_loss.h"
#include "cli/apply/requests.h"
#include "cli/apply/sources.h"
#include "cli/apps/documents.h"
#include "cli/apps/ensembles.h"
#include "cli/apps/redact.h"
#include "cli/apps/validate.h"
#include "platform/http/message.h"
#include "platform/http/printable.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// As `terraform plan -detailed-exitcode` has them; so a wrong flag, else 2 as well, is 1 here.
constexpr int exit_unchanged = 0;
constexpr int exit_error = 1;
constexpr int exit_changes = 2;

std::string change_in_words(const Json& app) {
  if (app.find("kind") != nullptr && app["action"].as_string() != "none") {
    return fmt::format("{} the {}", app["action"].as_string(), app["kind"].as_string());
  }
  const std::string_view action = app["action"].as_string();
  const std::int64_t before = app["instances"]["before"].as_int();
  const std::int64_t after = app["instances"]["after"].as_int();
  const auto count = [](std::int64_t n) {
    return fmt::format("{} instance{}", n, n == 1 ? "" : "s");
  };
  if (action == "create") {
    return "is new, " +
           (app["global"].as_bool() ? "one instance on each matching node" : count(after));
  }
  if (action == "scale") {
    return fmt::format("{}, {} now", count(after), before);
  }
  if (action == "update") {
    return "is updated in place; its instances keep running";
  }
  if (action == "none") {
    return app["changing"].as_bool() ? "nothing changes; its last deployment has not succeeded"
                                     : "nothing changes";
  }
  const bool ends_first = app["ends_first"].as_bool();
  const std::int64_t share = app["canary"].as_int();
  const std::string how =
      share > 0
          ? fmt::format("by a rolling update, after a canary with {} % of the requests", share)
      : app["stops_first"].as_bool()  ? "in turn: each old one stops before the new one starts"
      : !ends_first                   ? "by a rolling update"
      : app["replaced"].as_int() == 1 ? "with a short downtime: it writes to a volume, so the old "
                                        "one stops before the new one starts"
                                      : "one after the other: they write to volumes, so each old "
                                        "one stops before the new one starts";
  return before == after
             ? count(after) + (after == 1 ? " is" : " are") + " replaced " + how
             : fmt::format("{}, {} now; all are replaced {}", count(after), before, how);
}

std::string value_in_words(const Json& value) {
  std::string text = value.is_string()   ? std::string(value.as_string())
                     : value.is_number() ? fmt::format("{}", value.as_double())
                                         : json::to_string(value);
  std::replace(text.begin(), text.end(), '\n', ' ');
  return text.empty() ? "\"\"" : text;
}

// The texts of files are shown as line diffs instead. Null: nothing else is left of the field.
Json without_file_texts(const Json& field) {
  const std::string_view path = field["path"].as_string();
  if (path.starts_with("files.") && (path.ends_with(".content") || path.ends_with(".template"))) {
    return {};
  }
  Json shown = field;
  for (const char* when : {"before", "after"}) {
    if (path != "files" || !field[when].is_array()) {
      continue;
    }
    Json::Array files = field[when].items();
    for (Json& file : files) {
      for (const char* text : {"content", "template"}) {
        if (file.find(text) != nullptr) {
          file.set(text, "...");
        }
      }
    }
    shown.set(when, std::move(files));
  }
  return shown;
}

void print_file_diffs(const Json& app) {
  for (const Json& file : app["files"].items()) {
    stdio::println("    file {}", http::printable(file["path"].as_string()));
    for (const std::string& line :
         line_diff(file["before"].as_string(), file["after"].as_string())) {
      stdio::println("      {}", http::printable(line));
    }
  }
}

void print(const Json& app) {
  stdio::println(" {}: {}", std::string(app["name"].as_string()), change_in_words(app));
  std::vector<std::vector<std::string>> rows;
  for (const Json& whole : app["fields"].items()) {
    const Json field = app.find("files") != nullptr ? without_file_texts(whole) : whole;
    if (field.is_null()) {
      continue;
    }
    const Json& before = field["before"];
    const Json& after = field["after"];
    const bool is_new = before.is_null() || app["action"].as_string() == "create";
    rows.push_back({is_new            ? "   +"
                    : after.is_null() ? "   -"
                                      : "   ~",
                    std::string(field["path"].as_string()),
                    is_new            ? value_in_words(after)
                    : after.is_null() ? value_in_words(before)
                                      : value_in_words(before) + " -> " + value_in_words(after)});
  }
  stdio::print("{}", rows.empty() ? "" : table(rows).c_str());
  print_file_diffs(app);
  if (!app["kept"].items().empty()) {
    stdio::println("   {}", kept_in_words(app));
  }
  for (const Json& warning : app["warnings"].items()) {
    stdio::println("   warning: {}", std::string(warning.as_string()));
  }
  if (const Json* place = app.find("where")) {
    stdio::println("   {}", std::string((*place)["text"].as_string()));
  }
}

// Plans are shown to others, and kept in the logs of builds.
Json for_others(const Json& fields) {
  Json all = Json::array();
  for (Json field : fields.items()) {
    const std::string path(field["path"].as_string());
    for (const char* when : {"before", "after"}) {
      if (const Json* value = field.find(when)) {
        field.set(when, without_secrets(path, *value));
      }
    }
    all.push(std::move(field));
  }
  return all;
}

int fail_to_plan(const Error& error, const std::string& advice = "") {
  (void)fail("plan", error, advice);
  return exit_error;
}

int plan(const TargetOptions& options, const SetFlags& set, std::vector<std::string> files) {
  const auto specs = read_sources(files, set);
  if (!specs) {
    return fail_to_plan(specs.error());
  }
  warn_of_ignored_fields(*specs);
  Session session;
  const auto target = find_target(session, options);
  if (!target) {
    return fail_to_plan(target.error());
  }
  auto planned = plan_specs(session, *target, *specs);
  if (!planned) {
    return fail_to_plan(planned.error());
  }
  if (set.prunes) {
    const auto pruned = prune_set(session, *target, set, *specs);
    if (!pruned) {
      return fail_to_plan(pruned.error());
    }
    planned->set("pruned", *pruned);
    files.emplace_back("--prune");
  }
  for (const auto& [flag, is_given] : {std::pair("--complete", set.are_complete),
                                       {"--partial", set.are_partial},
                                       {"--allow-empty", set.allows_empty}}) {
    if (is_given) {
      files.emplace_back(flag);
    }
  }
  if (!set.name.empty()) {
    files.insert(files.end(), {"--set", set.name});
  }
  // Plans end up in logs, so the values are left out.
  for (const std::string& one : set.variables) {
    files.insert(files.end(), {"--var", one.substr(0, one.find('=')) + "=<value>"});
  }
  return show_plan(*planned, Json::array(), files, options.output == "json");
}

}  // namespace

std::string joined_names(const Json& names) {
  std::string text;
  for (const Json& name : names.items()) {
    text.append(text.empty() ? "" : ", ").append(name.as_string());
  }
  return text;
}

std::string kept_in_words(const Json& app) {
  return fmt::format("keeps {}, which the {}file does not set", joined_names(app["kept"]),
                     app["partial"].as_bool() ? "partial " : "");
}

Result<Json> ask_for_plan(Session& session, const Target& target, const std::vector<Spec>& apps,
                          bool are_whole) {
  Json list = Json::array();
  for (const Spec& app : apps) {
    list.push(app.json);
  }
  http::Request request;
  request.method = "POST";
  request.target = are_whole ? "/synod/v1/plan?partialUpdate=false" : "/synod/v1/plan";
  request.headers.set("content-type", "application/json");
  request.body = json::to_string(list);
  SYNOD_TRY_ASSIGN(const http::Response response,
                   call_services(session, target, std::move(request)));
  if (response.status != 200) {
    return Error{response.status / 100 == 4 ? ErrorCode::invalid_argument : ErrorCode::internal,
                 rejection_of_list(response, apps)};
  }
  return json::parse(response.body);
}

int show_plan(const Json& planned, Json apps, const std::vector<std::string>& files, bool as_json) {
  auto changes = std::ranges::count_if(
      apps.items(), [](const Json& one) { return one["action"].as_string() != "none"; });
  for (Json app : planned["apps"].items()) {
    changes += app["action"].as_string() == "none" ? 0 : 1;
    app.set("fields", for_others(app["fields"]));
    if (const Json* texts = app.find("files")) {
      app.set("files", without_secrets("files", *texts));
    }
    apps.push(std::move(app));
  }
  changes += std::ranges::count_if(planned["pruned"].items(), [](const Json& one) {
    return one["action"].as_string() != "keep";
  });
  if (as_json) {
    Json all =
        Json::object({{"changes", changes != 0}, {"steps", planned["steps"]}, {"apps", apps}});
    if (const Json* pruned = planned.find("pruned")) {
      all.set("pruned", *pruned);
    }
    stdio::println("{}", json::to_pretty_string(all));
  } else {
    for (const Json& app : apps.items()) {
      print(app);
    }
    stdio::print("{}", prune_lines(planned["pruned"], false));
    if (changes != 0) {
      std::string command = "synod apply";
      for (const std::string& file : files) {
        command += " " + file;
      }
      stdio::println(" to deploy: {}", as_typed(command));
    }
  }
  return changes == 0 ? exit_unchanged : exit_changes;
}

int plan_files(const std::vector<std::string>& arguments, OtherFormat& other) {
  TargetOptions options;
  std::vector<std::string> files;
  std::vector<std::string> named;  // by -f
  Flags flags("plan");
  add_target_flags(flags, &options);
  flags.list("file,-f=FILE", &named, "the same as FILE");
  std::string lost;
  flags.text("lose=NODE|ZONE", &lost, "in place of FILE: show what that loss would do");
  SetFlags set;
  set.add_to(flags);
  other.add_flags(flags);
  flags.rest("FILE", &files, files_help);
  flags.footer(
      "Exit code: 0 nothing would change, 2 something would, 1 an error.\n"
      "With --lose: 0 everything would be restored, 2 not everything, 1 an error.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit == exit_success ? exit_success : exit_error;
  }
  files.append_range(named);
  if (flags.given().contains("lose")) {
    if (lost.empty() || !files.empty()) {
      return fail_to_plan(
          Error{ErrorCode::invalid_argument, "--lose takes a node or a zone, and no FILE"},
          "synod plan --lose a1");
    }
    const Result<bool> is_restored = plan_loss(options, lost);
    return !is_restored   ? fail_to_plan(is_restored.error())
           : *is_restored ? exit_unchanged
                          : exit_changes;
  }
  if (files.empty()) {
    return fail_to_plan(Error{ErrorCode::invalid_argument, "missing argument FILE"},
                        "synod plan web.yaml");
  }
  if (const Status right = set.check(files); !right) {
    return fail_to_plan(right.error(), "synod plan --prune deploy/");
  }
  if (const auto exit = run_other_format(other, files, flags, {"plan", {}, options})) {
    return *exit;
  }
  return plan(options, set, files);
}

}  // namespace synod::cli
