// Finds the route of a request, and lets those through who have the right that it needs, where it
// needs it.
//
// Patterns are paths whose segments may be {name} (one segment) or, last, {name...} (the rest,
// slashes included, perhaps empty); a literal segment wins over a name. What matched stands in
// Request::params. Unknown path: 404; known path with another method: 405 with Allow; both only for
// callers that may see anything here. HEAD is served by GET's handler (the Server drops the body).
//
// Threads: confined to the Lane of its Server once serving.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/access/pass.h"
#include "platform/base/result.h"
#include "platform/http/server.h"

namespace synod::http {

class Audit;

// What a request does, as its route declares it for the audit log.
struct Action {
  bool changes = true;
  std::string call = {};     // where one path takes many: "UPDATE_QUOTA"
  std::string subject = {};  // whose token, which limit; never a secret
  std::string place = {};    // "": that of the route, or the first that the handler asks about
  // Of a login: whom the answer logs in, if anybody.
  std::function<std::optional<access::Who>(const Response&)> logs_in = {};
};
// What holds for a route that declares nothing: all but GET, HEAD and OPTIONS change something.
Action by_method(const Request& request);
Action read_only(const Request& request);

class Router {
 public:
  // What the caller may, or the answer to one who lacks what the route needs. Its params are there.
  using Guard = std::function<Result<access::Pass, Response>(const Request&, const access::Need&)>;
  // Of these requests the handler gets the head, and the body by Responder::body().
  using InPieces = std::function<bool(const Request& head)>;
  // Called before the handler, with the params, also for a request that was refused.
  using Describe = std::function<Action(const Request&)>;

  // `actor`: what Mesos puts before its paths ("slave(1)"); a request may leave it out.
  explicit Router(Guard guard, std::string actor = "")
      : guard_(std::move(guard)), actor_(std::move(actor)) {}

  // Method "*" takes every method not given to another handler of the same pattern.
  void add(std::string method, std::string pattern, access::Need need, Handler handler,
           InPieces in_pieces = nullptr);
  // Precondition: the route was added with this method and pattern.
  void describe(std::string_view method, std::string_view pattern, Describe describe);
  // Called where no pattern matches, in place of the plain 404.
  void otherwise(Handler handler) { otherwise_ = std::move(handler); }

  // Who writes down what is done and refused; nullptr: nobody.
  void audit_by(Audit* audit) { audit_ = audit; }
  // Another judge of the same routes.
  void judge_by(Guard guard) { guard_ = std::move(guard); }

  void operator()(Request request, Responder responder) const;
  // For ServerOptions::in_pieces.
  bool takes_in_pieces(const Request& head) const;

  // "GET /a/{id}: see its app", line by line, in the order in which they are tried.
  std::string list() const;

 private:
  struct Route {
    std::string method;
    std::vector<std::string> segments;
    access::Need need;
    Handler handler;
    InPieces in_pieces;
    Describe describe = by_method;
  };
  struct Found {
    const Route* route = nullptr;
    std::map<std::string, std::string> params;
    std::string allowed;  // if it is null: the methods that the path knows
  };
  std::vector<std::string> path_of(const Request& request) const;
  Found find(const Request& request) const;

  Guard guard_;
  std::string actor_;
  std::vector<Route> routes_;
  Handler otherwise_;
  Audit* audit_ = nullptr;
};

}  // namespace synod::http
