// Where the servers are: "h:2181,h2:2181/chroot" or "zk://user:password@h:2181,h2:2181/mesos".
//
// Options stand behind it, with & between them. The first four ask for servers that speak TLS:
//
//   ?ca=FILE            who signs the servers' certificates
//   ?tls=FILE           our own key and certificate; without ca, also who signs theirs
//   &tls_password=FILE  the first line of which opens both
//   &any_host=true      their certificates need not be for these hosts
//   &login=FILE         the first line of which is user:password, for those who may read it:
//                       masters and schedulers, whose nodes are closed to others
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "coordination/zkclient/roster.h"
#include "platform/base/result.h"
#include "platform/ports/address.h"
#include "platform/ports/tls.h"

namespace synod::zkclient {

struct ConnectString {
  std::vector<ports::HostPort> servers;
  // "" or an absolute path without a final slash: ZooKeeper's chroot, Mesos' election path.
  std::string path;
  // "user:password" for the digest scheme, or "".
  std::string digest;
  std::string login_path = {};  // a file that holds the same; whoever wants it reads it
  ports::Tls tls = {};          // not enabled(): plain TCP
  bool checks_hosts = true;     // by TLS: each server's certificate must be for its host
  // More servers of the ensemble, tried with those above; no part of the text.
  std::shared_ptr<Roster> roster = {};
};

// invalid_argument, saying what is wrong. The port is 2181 where none is given.
Result<ConnectString> parse_connect_string(const std::string& text);
// The text as others may see it: "zk://user:...@h:2181/mesos".
std::string without_password(const std::string& text);
// Those that were given and those that the roster knows.
std::vector<ports::HostPort> all_servers(const ConnectString& connect);
// One address of each member, for those who look at every one: as the roster has them, unless it
// only knows other names of the servers that were given.
std::vector<ports::HostPort> member_servers(const ConnectString& connect);
// "h:2181,h2:2181": the servers that were given, alone.
std::string servers_text(const ConnectString& connect);
// The same with the options of TLS: enough to reach them from another process.
std::string reach_text(const ConnectString& connect);
// All of it again, as parse_connect_string() reads it.
std::string whole_text(const ConnectString& connect);
// How to dial one of the servers.
ports::Tls tls_towards(const ConnectString& connect, const ports::HostPort& server);

}  // namespace synod::zkclient
