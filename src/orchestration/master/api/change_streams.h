// Those who follow what changes: each hears of every row that is another one since it heard last.
//
// Nobody is kept waiting for by another, and nothing is queued: who reads slowly gets fewer and
// larger pieces. While nobody follows nothing is looked at. What there is to tell is made once for
// all who are equally far, and much of it in several pieces.
//
// Format   docs/formats/console.md, /synod/v1/changes; the HTML standard, "Server-sent events".
// Threads  Confined to its Lane.
// Memory   One stream and one number a follower.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "orchestration/master/views/page_rows.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::master {

class ChangeStreams {
 public:
  // Calls back with what changed since the numbers that are asked about.
  using Look = std::function<void(PageRows::Ask ask, std::function<void(PageRows::Answer)> then)>;

  ChangeStreams(ports::Lane& lane, Look look);

  // `since`: the last number that it has.
  void add(const http::Request& request, std::string since, http::Responder responder);
  void cut_all();
  std::size_t size() const { return followers_.size(); }

 private:
  struct Follower {
    std::unique_ptr<http::ResponseStream> stream;
    std::string number;
    bool packed = false;
    bool awaits_more = false;  // what it heard last was not all
    Instant written_at;
  };

  void turn();
  void turn_after(Duration pause);
  void send(const PageRows::Answer& answer);
  bool write(Follower& follower, const PageRows::Told& told);

  ports::Lane& lane_;
  Look look_;
  std::map<std::uint64_t, Follower> followers_;
  std::uint64_t made_ = 0;
  bool looking_ = false;
  ports::TimerId next_;
  ports::Scope scope_;
};

}  // namespace synod::master
