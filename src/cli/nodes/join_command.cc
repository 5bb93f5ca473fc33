// The flags of `synod join`, and which of its forms they mean.
#include "cli/nodes/join.h"
#include "server/config/commands.h"
#include "server/config/flags.h"
#include "server/config/installed.h"

namespace synod::cli {
namespace {

// Empty if they fit together.
std::string why_flags_conflict(const JoinFlags& join, const Flags& flags) {
  if (join.hosts.size() != 1 || !join.path.starts_with('/')) {
    return join.hosts.size() == 1 ? "--path begins with /" : "missing argument HOST";
  }
  if (flags.given().contains("coordinator")) {
    return "--coordinator was removed: join with a token of `synod node token --control-plane`";
  }
  if (join.first && flags.given().contains("token")) {
    return "--first does not go with --token, which joins a cluster that exists";
  }
  for (const std::string name : {"auth", "path", "overlay", "replace-after"}) {
    if (!join.first && flags.given().contains(name)) {
      return "--" + name + " goes with --first; other machines join with --token";
    }
  }
  if (join.overlay == "off") {
    return "--overlay off was removed: name a range, or leave the flag out for a free one";
  }
  if (flags.given().contains("replace-after") && join.replace_after < Duration::seconds(5)) {
    return "--replace-after must be at least 5 seconds";
  }
  return flags.given().contains("token") && join.token.empty() ? "--token is empty" : "";
}

}  // namespace

Result<ports::Address> resolve_host(Session& session, const ports::HostPort& host) {
  std::optional<Result<std::vector<ports::Address>>> found;
  session.machine().network().resolve(session.lane(), host, [&](auto addresses) {
    found = std::move(addresses);
    session.machine().stop();
  });
  session.machine().run();
  if (!found.has_value()) {
    return Error{ErrorCode::closed, "interrupted"};
  }
  if (!found->has_value()) {
    return found->error();
  }
  return (*found)->front();
}

NodePaths node_paths(ports::Disk& disk, const std::string& directory) {
  return NodePaths(directory.empty() && has_units(disk)
                       ? ""
                       : absolute_path(directory.empty() ? default_directory() : directory));
}

int join_main(const std::vector<std::string>& arguments) {
  JoinFlags join;
  Flags flags("join");
  flags.rest("HOST", &join.hosts, "a control plane node of the cluster");
  flags.toggle("first", &join.first,
               "create a cluster that others can join; HOST is this machine's own address");
  flags.text("token=TOKEN", &join.token,
             "a join token, or file:///PATH of it; `synod node token` creates one");
  flags.text("overlay=CIDR", &join.overlay,
             "with --first: the range of container addresses (default: a free one)");
  flags.duration("replace-after", &join.replace_after,
                 "with --first: replace a lost control plane node after this long; 0 is 10m");
  flags.text("auth=CREDENTIALS", &join.auth,
             "with --first: digest:super:PASSWORD of the cluster whose data was restored here");
  flags.text("path=ZNODE", &join.path, "with --first: the znode of the masters' election");
  flags.text("dir=DIR", &join.directory,
             "keep state in this directory and run without systemd; `synod down --dir` stops it");
  bool secure = true;
  bool coordinator = false;
  flags.toggle("secure", &secure, "has no effect: every cluster is secure");
  flags.toggle("coordinator", &coordinator, "removed: the token decides the machine's role");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (const std::string why =
          secure ? why_flags_conflict(join, flags) : "--secure cannot be turned off";
      !why.empty()) {
    return fail("join", Error{ErrorCode::invalid_argument, why}, "synod join --help");
  }
  Session session;
  ports::Disk& disk = session.machine().disk();
  session.reach_members_by(own_tls(disk));
  const NodePaths paths = node_paths(disk, join.directory);
  if (!join.first && join.token.empty() && !disk.exists(paths.node_file).value_or(false)) {
    return fail("join",
                Error{ErrorCode::invalid_argument,
                      "a machine joins with a token. An administrator of the cluster gets one "
                      "with `synod node token`, or `synod node token --control-plane`"},
                "synod join " + join.hosts.front() + " --token TOKEN");
  }
  const Status joined = join.first ? create_secure_cluster(session, join, paths)
                                   : join_by_token(session, join, paths);
  return joined ? exit_success : fail("join", joined.error());
}

}  // namespace synod::cli
