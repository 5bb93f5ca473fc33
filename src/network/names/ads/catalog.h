// The table of what runs where as resources of xDS, made when somebody asks for them and kept until
// their app changes.
//
// gRPC's clients ask for apps by name: a listener, its route, its cluster and its endpoints have
// the name that was asked for. Envoy asks for all clusters, and for one listener and one route for
// all apps, both called `synod`.
//
// Servers of gRPC ask for a listener by the address at which they serve:
// "synod/server/0.0.0.0:31005". It tells them to show their certificate, and who may call them, as
// their app's labels say. An Envoy in front of a program is told the same by `synod/front`.
//
// An app that does not run, or that nobody knows, has endpoints without any: its callers fail at
// once instead of waiting.
//
// Threads  Confined to the Lane of its Directory.
// Memory   What is asked for, once for each site that asks.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "network/names/directory.h"
#include "network/names/xds/conversation.h"
#include "network/names/xds/places.h"
#include "platform/base/bytes.h"

namespace synod::names::ads {

// The listener and the route of every Envoy.
inline constexpr char all_apps[] = "synod";

// What is told to one client.
struct View {
  xds::Site site;
  // Where an Envoy listens for calls to apps; 0: nowhere.
  std::string listen_address = "127.0.0.1";
  std::uint32_t listen_port = 0;
  // Where it listens for calls of its own app, in front of the program; 0: nowhere.
  std::uint32_t front_port = 0;
  std::string identity;  // where its own certificate is, for an Envoy
  std::string app;       // whose instance it is, dotted
  // It has a network of its own, and does not reach this machine's loopback.
  bool is_contained = false;

  friend auto operator<=>(const View&, const View&) = default;
};

// Whether the asker may see an app; null: all of them.
using Sees = std::function<bool(const std::string& app)>;

// A resource as clients read it.
struct Made {
  std::string version;  // a digest of its content: the same on all servers
  Bytes content;        // of its message
};

// How messages of this kind are called in an Any.
const std::string& type_url(xds::Kind kind);
// nullptr: nobody is told of such.
const xds::Kind* kind_of(const std::string& type_url);

class Catalog {
 public:
  // Where those reach an app who do not reach its instances; "": nowhere.
  using Detour = std::function<std::string(const core::Row& row)>;

  explicit Catalog(const Directory& directory, Detour detour = nullptr)
      : directory_(directory), detour_(std::move(detour)) {}

  // Empty version: there is no such resource. Valid until the next call.
  const Made& find(const View& view, xds::Kind kind, const std::string& name, const Sees& sees);
  std::vector<std::string> all(const View& view, xds::Kind kind, const Sees& sees) const;

  void forget(const core::Change& change);
  void forget_all() { made_.clear(); }

 private:
  const Made& find_server(const View& view, const std::string& name);
  const Made& find_front(const View& view);
  const Made& only_once(Bytes content);
  std::vector<xds::Group> groups_for(const View& view, const core::Row& row,
                                     std::size_t port) const;

  using Key = std::tuple<xds::Kind, std::string, View>;

  const Directory& directory_;
  const Detour detour_;
  std::map<std::string, std::map<Key, Made>> made_;  // by the dotted name of an app; "": of all
  Made once_;                                        // what is not kept
};

}  // namespace synod::names::ads
