#include "cli/apply/plan_loss.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/client/protection.h"
#include "platform/http/printable.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

void print_loss_line(const std::string& line) { stdio::println(" {}", http::printable(line)); }

void print_control_plane(const json::Value& loss) {
  const json::Value& voters = loss["coordinators"];
  print_loss_line(fmt::format("coordinators: {} of {} would be up, {}", voters["after"].as_int(),
                              voters["voters"].as_int(),
                              voters["quorum"].as_bool() ? "a quorum" : "NO QUORUM"));
  for (const auto& [member, name] :
       {std::pair("masters", "masters"), std::pair("schedulers", "app schedulers")}) {
    print_loss_line(fmt::format("{}: {} of {} would be up", name, loss[member]["after"].as_int(),
                                loss[member]["before"].as_int()));
  }
  for (const json::Value& one : loss["ensembles"].items()) {
    print_loss_line(fmt::format("ensemble {}: {} of {} members would be up, {}",
                                one["name"].as_string(), one["left"].as_int(),
                                one["members"].as_int(),
                                one["quorum"].as_bool() ? "a quorum" : "NO QUORUM"));
  }
  if (!loss["control_plane_works"].as_bool()) {
    print_loss_line(
        "the control plane would stop: other tasks keep running, but nothing below "
        "is rescheduled until it is back");
  }
}

std::string fate_in_words(const json::Value& instance) {
  const std::string_view fate = instance["fate"].as_string();
  std::string text;
  if (instance["preempted"].as_bool()) {
    const std::string_view by = instance["preempted_by"].as_string();
    text = fmt::format("is preempted on {} by {}, and ", instance["from"].as_string(),
                       by.empty() ? "another app" : by);
  }
  if (fate == "restarted") {
    return text + fmt::format("restarts on {}", instance["to"].as_string());
  }
  if (fate == "dropped") {
    return text + "ends with its node";
  }
  return text + fmt::format("{}: {}", fate == "bound" ? "waits for its node" : "fits nowhere",
                            instance["reason"].as_string());
}

void print_app_loss(const json::Value& app) {
  const std::string_view name = app["app"].as_string();
  print_loss_line(fmt::format(
      "{}: {}", name,
      app["stays_down"].as_bool() ? "would be DOWN"
      : app["down"].as_bool()
          ? "would be down until it has restarted"
          : fmt::format("{} of {} ready instances keep running", app["ready"]["after"].as_int(),
                        app["ready"]["before"].as_int())));
  for (const json::Value& instance : app["instances"].items()) {
    print_loss_line(
        fmt::format("  {}.{} {}", name, instance["instance"].as_int(), fate_in_words(instance)));
  }
  for (const json::Value& index : app["volumes"].items()) {
    print_loss_line(fmt::format("  the volumes of {}.{} exist only there", name, index.as_int()));
  }
}

}  // namespace

Result<bool> plan_loss(const TargetOptions& options, const std::string& lost) {
  Session session;
  SYNOD_TRY_ASSIGN(const Target target, find_target(session, options));
  SYNOD_TRY_ASSIGN(const json::Value forecast, ask_about_loss(session, target, lost));
  const json::Value loss = with_backup_ages(session, target, forecast);
  const bool is_restored = loss["restored"].as_bool();
  if (options.output == "json") {
    stdio::println("{}", json::to_pretty_string(loss));
    return is_restored;
  }
  print_loss_line(
      fmt::format("if {} {} is lost:", loss["kind"].as_string(), loss["lost"].as_string()));
  print_control_plane(loss);
  for (const json::Value& app : loss["apps"].items()) {
    print_app_loss(app);
    for (const json::Value& one : loss["stateful"].items()) {
      if (one["app"] == app["app"]) {
        print_loss_line(fmt::format("  protection: {}", one["text"].as_string()));
      }
    }
  }
  for (const json::Value& volume : loss["volumes"].items()) {
    if (volume["has_standby"].as_bool()) {
      continue;
    }
    print_loss_line(fmt::format("the volume {} exists only on {}", volume["name"].as_string(),
                                volume["agent"].as_string()));
  }
  std::string uncertain;
  for (const json::Value& app : loss["uncertain"].items()) {
    uncertain += fmt::format("{}{}", uncertain.empty() ? "" : ", ", app.as_string());
  }
  if (!uncertain.empty()) {
    print_loss_line("uncertain, because capacity is tight and timing decides who gets it: " +
                    uncertain);
  }
  const bool is_possible = loss["control_plane_works"].as_bool() &&
                           std::ranges::all_of(loss["apps"].items(), [](const auto& app) {
                             return app["restored"].as_bool();
                           });
  const bool drops_data = std::ranges::any_of(loss["volumes"].items(), [](const auto& volume) {
    return volume["is_anonymous"].as_bool() && volume["in_use"].as_bool();
  });
  print_loss_line(is_restored && drops_data ? "all apps would run again, but without those volumes"
                  : is_restored             ? "everything would be restored"
                  : is_possible             ? "it is not certain that everything would be restored"
                                            : "not everything would be restored");
  return is_restored;
}

}  // namespace synod::cli
