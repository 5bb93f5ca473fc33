#include "cli/upgrade/cluster_upgrade.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdio>

#include "cli/client/json_summary.h"
#include "cli/client/waiting.h"
#include "cli/upgrade/preflight.h"
#include "orchestration/controllers/upgrade/record.h"
#include "platform/access/digest.h"
#include "server/calls/rights_client.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

Result<Bytes> read_package(const std::string& path) {
  if (struct stat facts{};
      ::stat(path.c_str(), &facts) == 0 && facts.st_size > upgrade::package_size_max) {
    return Error{ErrorCode::invalid_argument, path + " is larger than 256 MiB"};
  }
  SYNOD_TRY_ASSIGN(Bytes package, read_content(path));
  if (!package.starts_with("!<arch>\ndebian-binary")) {
    return Error{ErrorCode::invalid_argument, path + " is not a Debian package"};
  }
  return package;
}

class UpgradeCommand {
 public:
  UpgradeCommand(Session& session, const Target& target, const UpgradeFlags& flags, Bytes package)
      : session_(session),
        target_(target),
        flags_(flags),
        package_(std::move(package)),
        waiting_(session, flags.limit) {}

  int run() {
    const auto begun = submit();
    if (!begun) {
      return fail("cluster", begun.error().code != ErrorCode::not_found
                                 ? begun.error()
                                 : Error{ErrorCode::unsupported,
                                         "only a cluster of `synod join` upgrades itself; "
                                         "see docs/upgrades.md"});
    }
    state_ = *begun;
    if (state_["id"].as_string().empty()) {
      stdio::println(" there has been no upgrade; name a package to begin one");
      return exit_success;
    }
    const int code = follow();
    add_to_summary("upgrade", state_);
    return code;
  }

 private:
  Result<json::Value> submit() {
    if (package_.empty() && !flags_.rollback) {
      return ask_rights(session_, target_, flags_.cancel ? "DELETE" : "GET",
                        upgrade::upgrade_route);
    }
    SYNOD_TRY(flags_.rollback ? Status() : check_node_releases(session_, target_));
    json::Value body = json::Value::object(
        {{"batch", flags_.batch}, {"rollback", flags_.rollback}, {"canary", flags_.canary}});
    if (!package_.empty()) {
      body.set("file", flags_.file.substr(flags_.file.rfind('/') + 1))
          .set("sha256", access::to_hex(access::sha256(package_)))
          .set("size", std::ssize(package_));
    }
    return ask_rights(session_, target_, "POST", upgrade::upgrade_route, body);
  }

  bool uploads() const { return !package_.empty() && !state_["upload_from"].is_null(); }

  Result<http::Response> ask() {
    http::Request request;
    request.target = upgrade::upgrade_route;
    if (uploads()) {
      const auto offset = static_cast<std::size_t>(state_["upload_from"].as_int());
      request.method = "PUT";
      request.target =
          fmt::format("{}/{}/{}", upgrade::package_route, state_["id"].as_string(), offset);
      request.headers.set("content-type", "application/octet-stream");
      request.body = package_.substr(std::min(offset, package_.size()), upgrade::piece_size);
    }
    return call_master(session_, target_, request);
  }

  int follow() {
    print_news();
    for (bool has_answer = true;;) {
      const std::string step(state_["step"].as_string());
      if (step == "done" || step == "halted") {
        return conclude();
      }
      // Until the nodes have the package, a new leader would need it from here.
      const bool detaches = flags_.detach && (step == "install" || package_.empty());
      if (detaches || (!(has_answer && uploads()) && !waiting_.goes_on())) {
        stdio::println("{}",
                       as_typed(" the upgrade continues; to follow it: synod cluster upgrade " +
                                std::string(flags_.rollback ? "--rollback " : "") + flags_.file));
        return detaches ? exit_success : waiting_.exit_code();
      }
      const auto answer = ask();
      if (!answer && answer.error().code == ErrorCode::permission_denied) {
        return fail("cluster", answer.error());
      }
      has_answer = answer && answer->status == 200;
      const json::Value next = has_answer ? json::parse(answer->body).value_or(state_) : state_;
      if (next["id"] != state_["id"]) {
        return fail("cluster", {ErrorCode::internal, "another upgrade has replaced this one"});
      }
      state_ = next;
      print_news();
      const std::string why = has_answer ? std::string(state_["waits_for"].as_string())
                              : answer   ? answer->body
                                         : answer.error().message;
      if (!why.empty() && !(has_answer && uploads())) {
        waiting_.tell("upgrade", why, why);
      }
    }
  }

  void print_once(const std::string& about, const std::string& line) {
    if (!line.empty() && std::exchange(printed_[about], line) != line) {
      stdio::println(" {}", line);
      std::fflush(stdout);
      waiting_.moved();
    }
  }

  void print_news() {
    const std::string_view step = state_["step"].as_string();
    print_once("", uploads()              ? "uploading the package"
                   : step == "backup"     ? "taking a backup"
                   : step == "distribute" ? "the nodes check the package"
                                          : "");
    for (const json::Value& node : state_["nodes"].items()) {
      std::string state(node["state"].as_string());
      state = state == "upgraded" && state_["rollback"].as_bool() ? "rolled back" : state;
      std::ranges::replace(state, '_', ' ');
      const std::string note(node["note"].as_string());
      if (state != "pending" && state != "staged") {
        print_once(std::string(node["host"].as_string()),
                   fmt::format("{}: {}{}", node["name"].as_string(), state,
                               note.empty() ? "" : " (" + note + ")"));
      }
    }
  }

  int conclude() const {
    const auto& nodes = state_["nodes"].items();
    const auto count = [&nodes](const char* state) {
      return std::ranges::count_if(
          nodes, [state](const auto& one) { return one["state"].as_string() == state; });
    };
    stdio::println(" {} of {} nodes have {}", count("upgraded"), nodes.size(),
                   state_["file"].as_string());
    const std::string failure(state_["failure"].as_string());
    if (flags_.cancel || (failure.empty() && count("skipped") == 0)) {
      return exit_success;
    }
    return fail("cluster",
                {ErrorCode::internal, failure.empty() ? "some nodes were skipped"
                                                      : "the upgrade has halted: " + failure});
  }

  Session& session_;
  const Target& target_;
  const UpgradeFlags& flags_;
  const Bytes package_;
  Waiting waiting_;
  json::Value state_;
  std::map<std::string, std::string> printed_;
};

}  // namespace

void add_upgrade_flags(Flags& flags, UpgradeFlags* upgrade) {
  flags.number("batch", &upgrade->batch, "upgrade: workers at a time; 0 is a tenth of the nodes");
  flags.toggle("check", &upgrade->check,
               "upgrade: only list what the release of this program changes for the cluster");
  flags.toggle("cancel", &upgrade->cancel, "upgrade: begin no further installation");
  flags.toggle("canary", &upgrade->canary, "upgrade: stop after one node");
  flags.toggle("rollback", &upgrade->rollback,
               "upgrade: undo the last one, or return to the older FILE");
  flags.toggle("detach", &upgrade->detach, "upgrade: return once the nodes have the package");
  flags.duration("timeout", &upgrade->limit, "upgrade: how long to wait; 0 is no limit");
}

std::optional<int> upgrade_cluster(const Flags& parsed, const std::vector<std::string>& words,
                                   const TargetOptions& options, UpgradeFlags flags) {
  const bool upgrades = words.front() == "upgrade";
  for (const char* flag : upgrades ? std::vector{"auth", "keep", "ip", "base-port", "yes"}
                                   : std::vector{"batch", "check", "cancel", "canary", "rollback",
                                                 "detach", "timeout"}) {
    if (parsed.given().contains(flag)) {
      return fail("cluster", {ErrorCode::invalid_argument,
                              fmt::format("--{} does not apply to {}", flag, words.front())});
    }
  }
  if (!upgrades) {
    return std::nullopt;
  }
  flags.file = words.size() > 1 ? words.back() : "";
  summarize_as(options.output);
  const bool begins = !flags.file.empty() || flags.rollback;
  if (flags.check && (begins || flags.cancel || options.output == "json")) {
    return fail("cluster", {ErrorCode::invalid_argument,
                            "--check takes no FILE, --rollback, --cancel or --output; run it with "
                            "the new release's program"});
  }
  if (begins ? flags.cancel : flags.batch != 0 || flags.canary) {
    return fail("cluster",
                {ErrorCode::invalid_argument, begins ? "--cancel takes no FILE and no --rollback"
                                              : flags.canary ? "--canary needs a FILE"
                                                             : "--batch needs a FILE"});
  }
  auto package = flags.file.empty() ? Bytes() : read_package(flags.file);
  Session session;
  const auto target = package ? find_target(session, options) : package.error();
  if (target && flags.check) {
    const Status listed = print_changed_defaults(session, *target);
    return listed ? exit_success : fail("cluster", listed.error());
  }
  return target ? UpgradeCommand(session, *target, flags, *std::move(package)).run()
                : fail("cluster", target.error());
}

}  // namespace synod::cli
