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
  if (join.secure && !join.first) {
    return "--secure goes with --first; other machines join with --token";
  }
  for (const std::string name : {"first", "coordinator", "auth", "path"}) {
    if (flags.given().contains("token") && flags.given().contains(name)) {
      return "--" + name + " does not go with --token, which decides the machine's role";
    }
  }
  for (const std::string name : {"overlay", "replace-after"}) {
    if (!join.secure && flags.given().contains(name)) {
      return "--" + name + " goes with --first --secure";
    }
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
  flags.toggle("secure", &join.secure,
               "with --first: TLS, access control, an overlay network, backups, and a control "
               "plane that replaces its lost nodes");
  flags.text("token=TOKEN", &join.token,
             "the join token of a cluster that was created with --secure, or file:///PATH of it");
  flags.text("overlay=CIDR|off", &join.overlay,
             "with --secure: the range of container addresses (default: a free one)");
  flags.duration("replace-after", &join.replace_after,
                 "with --secure: replace a lost control plane node after this long; 0 is 10m");
  flags.toggle("coordinator", &join.coordinator,
               "without a token: also run a voting coordinator, a master and an app scheduler");
  flags.text("auth=CREDENTIALS", &join.auth, "digest:super:PASSWORD, for --coordinator");
  flags.text("path=ZNODE", &join.path, "the znode of the masters' election");
  flags.text("dir=DIR", &join.directory,
             "keep state in this directory and run without systemd; `synod down --dir` stops it");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (const std::string why = why_flags_conflict(join, flags); !why.empty()) {
    return fail("join", Error{ErrorCode::invalid_argument, why}, "synod join HOST");
  }
  Session session;
  ports::Disk& disk = session.machine().disk();
  session.reach_members_by(own_tls(disk));
  const NodePaths paths = node_paths(disk, join.directory);
  const bool is_managed = disk.exists(paths.node_file).value_or(false);
  // Without TLS, such a cluster would expose its znodes, and nobody could log in.
  if (const auto overlay = join.first && own_tls(disk).empty()
                               ? restored_overlay(disk, paths, join.path)
                               : std::nullopt) {
    join.secure = true;
    join.overlay = join.overlay.empty() ? *overlay : join.overlay;
  }
  const Status joined = join.secure || (join.first && is_managed)
                            ? create_secure_cluster(session, join, paths)
                        : is_managed || !join.token.empty() ? join_by_token(session, join, paths)
                                                            : join_by_address(session, join);
  return joined ? exit_success : fail("join", joined.error());
}

}  // namespace synod::cli
