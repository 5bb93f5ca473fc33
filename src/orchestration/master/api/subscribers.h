// The open event streams: of frameworks and of agents.
//
// Each has a number, by which the core knows it, and a random id, by which calls name it. A stream
// leaves the table when its peer goes away or it is closed; its number is never used again.
//
// Threads  Confined to the ApiServer's Lane.
// Memory   Owns the streams.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/master/core/types.h"
#include "orchestration/mesos/encoding.h"
#include "platform/http/audit.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::master {

struct Subscriber {
  core::Stream stream;
  std::string id;
  mesos::Encoding encoding = mesos::Encoding::json;
  bool is_agent = false;
  core::FrameworkId framework;    // once the core has subscribed it
  core::AgentId agent;            // once the core has registered it
  std::string caller = {};        // of a framework: who opened it; "": while rights were open
  core::FrameworkInfo info = {};  // of a framework, as it is
  std::string user = {};          // of a framework: whom its tasks run as
  // Of a framework: it stays while the last credential that it showed is good for these roles.
  std::set<std::string> roles = {};
  access::Pass pass = {};
  http::Request head = {};  // of its SUBSCRIBE, if nobody was authenticated then
  http::Audit::Report audit = {};
  std::unique_ptr<http::ResponseStream> out;
  ports::TimerId heartbeat;
};

class Subscribers {
 public:
  // `gone` is called when a peer went away or was cut, not after close().
  Subscribers(ports::Lane& lane, std::function<void(core::Stream)> gone);
  ~Subscribers();
  Subscribers(const Subscribers&) = delete;
  Subscribers& operator=(const Subscribers&) = delete;

  Subscriber& add(std::string id, mesos::Encoding encoding, bool is_agent,
                  std::unique_ptr<http::ResponseStream> out);
  // nullptr if it is not open.
  Subscriber* find(core::Stream stream);
  Subscriber* find(const std::string& id);
  // An agent's stream that is open, or else one that broke in the last two minutes.
  std::optional<core::Stream> stream_of_agent(const std::string& id, bool is_open);
  std::vector<core::Stream> frameworks() const;

  // One record, one chunk. Cuts the stream of a peer that has left too much unread.
  void write(Subscriber& subscriber, ByteView payload);
  // Calls `beat` now and then every interval while the stream is open.
  void start_heartbeats(Subscriber& subscriber, Duration interval,
                        std::function<void(Subscriber&)> beat);
  // To all agents that are registered.
  void write_to_agents(ByteView payload);
  // The last chunk, then it is forgotten.
  void close(core::Stream stream);
  // All of them, without the last chunk: this master no longer speaks.
  void cut_all();
  std::size_t size() const { return subscribers_.size(); }

 private:
  void beat_later(core::Stream stream, Duration interval, std::function<void(Subscriber&)> beat);
  void forget(core::Stream stream);

  ports::Lane& lane_;
  std::function<void(core::Stream)> gone_;
  std::map<core::Stream, Subscriber> subscribers_;
  std::map<std::string, core::Stream> by_id_;
  std::map<std::string, core::Stream> broken_;  // of agents, by id
  std::uint64_t made_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::master
