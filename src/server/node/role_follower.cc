#include "server/node/role_follower.h"

#include <sys/stat.h>

#include <algorithm>

#include "orchestration/controllers/nodes/join_token.h"
#include "platform/base/text/strings.h"
#include "server/config/content.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

constexpr Duration role_retry = Duration::seconds(1);

std::string variable_or(const char* name, const std::string& usual) {
  const std::string value = own_environment()[name];
  return value.empty() ? usual : value;
}

}  // namespace

RoleFollower::RoleFollower(machine::Machine& machine, ports::Lane& lane,
                           const agent::Options& options, const std::string& node_file)
    : machine_(machine),
      lane_(lane),
      paths_(NodePaths::of_node_file(node_file)),
      output_(options.work_dir + "/meta/node-role.log"),
      backups_(variable_or("SYNOD_BACKUP_DIR", paths_.backups)),
      client_(lane, machine.network(), {.tls = options.tls}),
      standing_(
          machine, lane, options, paths_, [this](const std::string& what, const std::string& flag) {
            run(what, {"node-role", "--node_file=" + paths_.node_file, flag}, Duration::seconds(5));
          }) {}

void RoleFollower::follow(const std::optional<ports::HostPort>& master) {
  master_ = master;
  ask_after(Duration());
}

void RoleFollower::ask_after(Duration delay) {
  lane_.cancel(timer_);
  timer_ = lane_.after(delay, [this] { ask(); });
}

WallTime RoleFollower::last_backup() const {
  WallTime newest;
  for (const std::string& name : machine_.disk().list(backups_).value_or({})) {
    struct stat facts {};
    if (name.ends_with(".backup") && ::stat((backups_ + "/" + name).c_str(), &facts) == 0) {
      newest = std::max(newest, WallTime{facts.st_mtim.tv_sec * 1000});
    }
  }
  return newest;
}

void RoleFollower::ask() {
  // `synod join` writes the file last.
  const auto own = read_node_file(machine_.disk(), paths_.node_file);
  if (!master_ || !own) {
    standing_.set_accepted(false);
    return ask_after(role_retry);
  }
  const json::Value report = json::Value::object(
      {{"problem", problem_}, {"backup_at_ms", own->number == 0 ? 0 : last_backup().millis}});
  http::Request request;
  request.method = "POST";
  request.target = std::string(nodes::nodes_route) + "/self";
  request.headers.set("content-type", "application/json");
  request.body = json::to_string(json::Value::object({{"host", own->host},
                                                      {"report", report},
                                                      {"upgrade", installer_.report()},
                                                      {"duties", duties_.report()}}));
  call_ = client_.request(
      *master_, std::move(request), {.timeout = Duration::seconds(5)},
      [this, own = *own](const Result<http::Response>& answer) { ask_after(take(own, answer)); });
}

// Returns when to ask again.
Duration RoleFollower::take(const NodeFile& own, const Result<http::Response>& answer) {
  standing_.set_accepted(answer && answer->status == 200);
  if (!answer || answer->status != 200 || !master_) {
    return role_retry;
  }
  const json::Value role = json::parse(answer->body).value_or({});
  installer_.follow(role["upgrade"], *master_);
  duties_.follow(role["duties"], own.host);
  if (role["removed"].as_bool() || role["number"].as_int(own.number) != own.number) {
    run("change its role",
        {"node-role", "--node_file=" + paths_.node_file, "--master=" + ports::to_string(*master_)},
        Duration::seconds(5));
  } else if (role["backup"].as_bool()) {
    std::vector<std::string> arguments = {"cluster", "backup", backups_ + "/",
                                          "--keep=" + variable_or("SYNOD_BACKUP_KEEP", "72"),
                                          "--auth=file://" + paths_.login};
    if (!paths_.has_units()) {
      arguments.push_back("--dir=" + paths_.directory);
    }
    run("make a backup", arguments, Duration::seconds(60));
  } else if (!is_running_) {
    problem_.clear();
  }
  return std::max(Duration::millis(role["next_ms"].as_int()), role_retry);
}

void RoleFollower::run(const std::string& what, const std::vector<std::string>& arguments,
                       Duration retry) {
  if (is_running_ || (what == failed_ && lane_.now() < retry_at_)) {
    return;
  }
  using Kind = ports::Descriptor::Kind;
  ports::ProcessSpec spec;
  spec.argv = {own_path()};
  spec.argv.append_range(arguments);
  spec.env = own_environment();
  spec.env.erase("SYNOD_CLUSTER");  // by which it would be ended with the servers
  spec.directory = "/";
  spec.new_session = true;
  spec.descriptors = {{2, Kind::append_file, output_}};
  static_cast<void>(machine_.disk().remove(output_).has_value());
  const auto end = [=, this](const std::string& why) {
    is_running_ = false;
    problem_ = why.empty() ? "" : "it cannot " + what + ": " + why;
    failed_ = why.empty() ? "" : what;
    retry_at_ = lane_.now() + retry;
    if (!why.empty()) {
      lane_.log().warning("node", "{}", problem_);
    }
  };
  const auto child = machine_.processes().spawn(lane_, spec);
  if (!child) {
    return end(child.error().message);
  }
  is_running_ = true;
  child_ =
      machine_.processes().watch(lane_, (*child)->id(), [=, this](const ports::ExitStatus& exit) {
        const std::string said(text::trim(read_content(output_).value_or("")));
        end(exit.code == 0 ? "" : said.empty() ? ports::to_string(exit) : said);
      });
}

}  // namespace synod::cli
