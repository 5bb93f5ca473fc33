// `synod rebalance`: asks the app scheduler to spread apps again, and shows what it does.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cli/client/waiting.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

struct RebalanceFlags {
  TargetOptions target;
  bool dry_run = false;
  std::string automatic;
  Duration limit;

  bool as_json() const { return target.output == "json"; }
};

void print_move(const char* verb, const json::Value& move) {
  stdio::println("{}", fmt::format(" {} {}.{} from {} to {}", verb, move["app"].as_string(),
                                   move["instance"].as_int(), move["from"].as_string(),
                                   move["to"].as_string()));
  std::fflush(stdout);
}

void print_remaining(const json::Value& state) {
  for (const json::Value& move : state["moves"].items()) {
    print_move("would move", move);
  }
  for (const json::Value& one : state["on_one_node"].items()) {
    stdio::println("{}", fmt::format(" {} has all its instances on one node, {}",
                                     one["app"].as_string(), one["agent"].as_string()));
  }
  stdio::println(" {}automatic rebalancing is {}",
                 state["moves"].items().empty() ? "nothing to move; " : "",
                 state["automatic"].as_bool() ? "on" : "off");
}

// The state at the end, without a dry run.
Result<json::Value> follow_rebalancing(Session& session, const Target& target,
                                       const RebalanceFlags& flags) {
  Waiting waiting(session, flags.limit);
  SYNOD_TRY_ASSIGN(json::Value state, ask_rebalancer(session, target, "POST"));
  std::size_t told = 0;
  while (state["running"].as_bool()) {
    if (!waiting.goes_on()) {
      return Error{ErrorCode::timed_out,
                   "the rebalancing continues (" + waiting.how_it_ended() + ")"};
    }
    SYNOD_TRY_ASSIGN(state, ask_rebalancer(session, target, "GET"));
    for (; told < state["finished"].items().size() && !flags.as_json(); ++told) {
      const json::Value& move = state["finished"].items()[told];
      print_move(move["succeeded"].as_bool() ? "moved" : "could not move", move);
    }
  }
  return state;
}

// False: moves have failed, or are left.
Result<bool> run_rebalance(const RebalanceFlags& flags) {
  Session session;
  session.display_as(flags.target.output);
  SYNOD_TRY_ASSIGN(const Target target, find_target(session, flags.target));
  const bool moves = flags.automatic.empty() && !flags.dry_run;
  if (!flags.automatic.empty()) {
    SYNOD_TRY(ask_rebalancer(session, target, "PUT", "",
                             json::Value::object({{"automatic", flags.automatic == "on"}})));
  } else if (moves) {
    SYNOD_TRY(follow_rebalancing(session, target, flags));
  }
  SYNOD_TRY_ASSIGN(const json::Value state,
                   ask_rebalancer(session, target, "GET", "?dry_run=true"));
  if (flags.as_json()) {
    stdio::println("{}", json::to_pretty_string(state));
  } else {
    print_remaining(state);
  }
  return !moves || (state["moves"].items().empty() &&
                    std::ranges::all_of(state["finished"].items(), [](const json::Value& move) {
                      return move["succeeded"].as_bool();
                    }));
}

}  // namespace

int rebalance_main(const std::vector<std::string>& arguments) {
  RebalanceFlags given;
  Flags flags("rebalance");
  add_target_flags(flags, &given.target);
  flags.toggle("dry-run", &given.dry_run, "list the moves, and make none");
  flags.text("auto=on|off", &given.automatic, "whether the cluster rebalances by itself");
  add_timeout_flag(flags, &given.limit);
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (!given.automatic.empty() &&
      (given.dry_run || (given.automatic != "on" && given.automatic != "off"))) {
    static_cast<void>(
        fail("rebalance", {ErrorCode::invalid_argument, "--auto takes on or off, and no --dry-run"},
             "synod rebalance --auto on"));
    return exit_usage;
  }
  const Result<bool> is_done = run_rebalance(given);
  if (!is_done) {
    return fail("rebalance", is_done.error());
  }
  return *is_done ? exit_success : exit_failed;
}

}  // namespace synod::cli
