// An administrator and the users whom it creates and then locks out, as one program that speaks
// HTTP to masters and schedulers and writes everything into a History.
//
// A user whose setup gets no clear answer is given up, so that no write is ever made twice.
//
// Memory  Borrows the History.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "platform/base/prng.h"
#include "sim/auth/history.h"
#include "sim/resources/raw_http.h"

namespace synod::sim::auth {

// Between the clocks of any two machines, for a whole run.
inline constexpr Duration clock_skew_max = Duration::millis(400);

struct WorkloadOptions {
  std::vector<ports::Address> masters;
  std::vector<ports::Address> schedulers;
  std::string admin_token;
};

class Workload {
 public:
  Workload(SimProcess& process, WorkloadOptions options, History& history);

 private:
  struct Secrets {
    std::string token;
    std::string token_id;
    std::string child_token;
    std::string session;
    bool follows = false;
  };
  struct Reply {
    int status = 0;  // 0: none
    std::string cookie;
    Bytes body;
  };
  using Replied = std::function<void(const Reply&)>;

  void add_user();
  void set_up(std::size_t user, int step);
  resources::HttpRequest setup_request(std::size_t user, int step);
  void keep(std::size_t user, int step, const Reply& reply);
  void expire_at(std::size_t user, std::int64_t wall_ms);
  void end_access(std::size_t user, int tries_left);
  void call(std::size_t user, Instant until);
  resources::HttpRequest request_for(const Call& call);
  void follow(std::size_t number, resources::HttpRequest request);
  void touch_app(std::size_t user, Instant until);

  resources::HttpRequest to_master(std::string method, std::string path, Bytes body,
                                   const std::string& token);
  resources::HttpRequest put_app(std::size_t place, const std::string& token);
  // A change of the rules: its acknowledgement is recorded.
  void change(resources::HttpRequest request, Replied done);
  void send(resources::HttpRequest request, Replied done);
  // `listener.on_end` is called once, after `patience` at the latest.
  void open(resources::HttpRequest request, Duration patience, resources::HttpListener listener);
  void later(std::int64_t min_ms, std::int64_t max_ms, std::function<void()> task);
  Instant now() const { return process_.world().here(); }

  SimProcess& process_;
  const WorkloadOptions options_;
  History& history_;
  Prng prng_;
  std::vector<Secrets> secrets_;  // by user
  std::map<std::uint64_t, std::unique_ptr<resources::RawHttp>> requests_;
  std::uint64_t sent_ = 0;
};

}  // namespace synod::sim::auth
