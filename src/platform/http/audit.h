// What is done at a server, and what is refused there: one line of JSON for each, written by the
// Router for every request that changes something, as its route declares it.
//
//   {"time":"2026-12-22T14:05:09.120Z","server":"10.0.0.1:5050","who":"ann","proof":"token 5f0c1e",
//    "from":"10.0.0.9","did":"DELETE /v2/apps/shop/web","at":"/shop/web","result":"done"}
//
// Equal refusals of a minute are one line more, with their number. Bodies are never in it.
//
// Source   docs/audit-log.md, docs/formats/audit.md.
// Threads  Confined to its Lane; outlives the Router and all that it has begun.
// Memory   The last lines, for `synod audit`: changes apart from denials, which anybody can cause.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "platform/access/pass.h"
#include "platform/base/input_limits.h"
#include "platform/http/router.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::http {

// limits::audit_lines.
class AuditBudget {
 public:
  // Whether one more line may be written in this second.
  bool takes_line(std::int64_t second) {
    lines_ = second == second_ ? lines_ + 1 : 1;
    second_ = second;
    return lines_ <= limits::audit_lines.value;
  }

 private:
  std::int64_t second_ = -1;
  std::uint64_t lines_ = 0;
};

class Audit {
 public:
  // False if there was no room for the line.
  using Write = std::function<bool(const std::string& line)>;
  struct Options {
    std::function<std::string()> server;  // how others call it
    Write write;                          // none: into the server's log
    bool reads = false;                   // also what only reads
    // Another server passed it on, and has written it down. None: nobody does.
    std::function<bool(const Request&)> is_passed_on = {};
    // What `synod audit` hears goes on when the server begins anew: its lines of before, the oldest
    // first, and where each new one is kept.
    std::vector<std::string> earlier = {};
    std::function<void(const std::string& line)> keep = {};
    // The same for what changed nothing: it must not push the changes out.
    std::vector<std::string> earlier_denials = {};
    std::function<void(const std::string& line)> keep_denial = {};
  };

  Audit(ports::Lane& lane, Options options);
  ~Audit();
  Audit(const Audit&) = delete;
  Audit& operator=(const Audit&) = delete;

  // Before the handler has the request: what becomes of it is written when it is answered.
  void begin(Request* request, const access::Need& need, Action action, Responder& responder);
  void refuse(const Request& request, const access::Need& need, const Action& action,
              const Response& refusal);

  // Of frameworks' and agents' own protocols the Router writes only refusals. Their handlers name
  // the calls that count: to be written when they are answered,
  void watch(const Request& request, Action action, Responder& responder);
  // or when their stream says what became of them. `id`: of whom it subscribes, if known.
  using Report =
      std::function<void(const std::string& result, const std::string& id, const std::string& why)>;
  Report report_of(const Request& request, const Action& action);

  // What the router does from now on, and GET /synod/v1/audit?place=/shop: the last lines of places
  // that the caller owns.
  void serve(Router& router);

 private:
  void tell(const Request& request, Responder responder) const;
  struct Deed;
  struct Kept {
    std::string time;
    std::uint64_t number = 0;
    std::string at;
    std::string line;
  };
  struct Buffer {
    std::deque<Kept> kept;
    AuditBudget budget;
  };
  Deed deed_of(const Request& request, const access::Need& need, const Action& action,
               const access::Who& who) const;
  void answered(Deed& deed, const Response* answer, bool is_stream);
  void refused(const Deed& deed, const std::string& why);
  void count_refusals();
  void write(const Deed& deed, const std::string& result, const std::string& why,
             std::uint64_t times = 1);
  void keep(Buffer& buffer, const std::string& time, const std::string& at,
            const std::string& line);
  void put(const std::string& line);

  ports::Lane& lane_;
  const Options options_;
  Buffer changes_;
  Buffer denials_;
  std::uint64_t lines_ = 0;
  std::map<std::string, std::pair<std::shared_ptr<const Deed>, std::uint64_t>> refusals_;
  std::uint64_t lost_ = 0;
  ports::TimerId timer_;
  ports::Scope scope_;
};

// The same of this server.
inline Audit::Options named(Audit::Options options, std::function<std::string()> server) {
  options.server = std::move(server);
  return options;
}

}  // namespace synod::http
