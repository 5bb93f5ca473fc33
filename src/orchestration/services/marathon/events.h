// What happens, told to everybody who listens at /v2/events.
//
// Server-sent events with the names and fields of Marathon's. What happens while others are told
// waits and goes together, so that a thousand listeners cost one round after the other and no more.
// Who does not read is cut. Nothing is kept: who comes later asks for the state.
//
// Source   Marathon's Events.scala and Formats.scala; the HTML standard, "Server-sent events".
// Threads  Confined to its Lane.
// Memory   One stream a listener: together they leave at most about 64 MiB unread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/marathon/reach.h"
#include "platform/base/service_limits.h"
#include "platform/http/server.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"
#include "platform/ports/turns.h"

namespace synod::services {

class Events {
 public:
  explicit Events(ports::Lane& lane, std::size_t listeners_max = limits::event_listeners.value)
      : lane_(lane), listeners_max_(listeners_max), turns_(lane) {}
  ~Events();

  void listen(const http::Request& request, http::Responder responder,
              const std::map<std::string, core::Plan>& under_way);
  bool has_listeners() const { return !listeners_.empty(); }

  // Those who follow go on by what they may now; who may see nothing any more is told so, and cut.
  void judge_again(const std::function<access::Pass(const access::Who&)>& pass_of);

  // Of the core's words. An update is told before the core hears it: then its task is still known.
  void tell_post(const http::Request& request, const core::App& app);
  // Somebody has changed a pod by its own routes.
  void tell_pod(const http::Request& request, const std::string& pod, const char* type);
  void tell_end(const std::string& app);
  void tell_update(const core::Core& core, const core::Update& update);
  void tell_progress(const core::Progress& progress);
  void tell_note(const core::Core& core, const core::Note& note);

 private:
  // An event's fields but for type and time, as somebody is told it who may not see everything;
  // null: not at all.
  using SeenBy = std::function<json::Value(Reach&)>;
  struct Listener {
    Reach reach;
    std::unique_ptr<http::ResponseStream> stream;
    std::set<std::string> types;  // none: all
    std::string missed = {};      // follows the first that it hears
    std::string team = {};
  };
  struct Told {
    std::string type;  // "": for everybody
    std::string text;
    std::int64_t at_ms = 0;
    SeenBy seen_by = {};
  };
  struct Round;

  void tell(const std::string& type, const json::Value& event, SeenBy seen_by);
  // Of one app, which lies there.
  void tell_of(const std::string& place, const std::string& type, const json::Value& event);
  void tell_failed_check(const core::Core::Entry& entry, const core::Instance& instance,
                         const core::Update& update);
  void tell_leaving(const core::Core& core, const core::Note& note);
  void add(Told told);
  void begin_round();
  // One listener; false at the end.
  bool go_round(Round& round);
  std::size_t unread_max() const;
  void beat();
  // False if they may see nothing any more, and were told so.
  bool goes_on(Listener& listener, access::Pass pass);
  void judge_each(const std::function<access::Pass(const access::Pass&)>& next_of);

  ports::Lane& lane_;
  const std::size_t listeners_max_;
  std::map<std::uint64_t, Listener> listeners_;  // by the order in which they came
  std::uint64_t listened_ = 0;
  std::vector<Told> told_;  // since the last round began
  bool telling_ = false;
  ports::TimerId beat_;
  ports::Turns turns_;
  ports::Scope scope_;
};

}  // namespace synod::services
