// Whose sessions are whose: what the coordinators say of their connections (`cons`), asked once.
//
// A server that does not know the word, or does not let it be asked, names nobody.
//
// Source   ZooKeeper Administrator's Guide, "The Four Letter Words".
// Threads  Confined to its Lane.
// Memory   One short connection to each server, and what they said.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "platform/ports/address.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::master {

// Session -> "127.0.0.1:41234", of an answer to `cons`.
void read_cons(const std::string& answer, std::map<std::int64_t, std::string>& out);

class SessionClients {
 public:
  // Calls back once, on a later turn: when all have answered, or after a moment.
  SessionClients(ports::Lane& lane, ports::Network& network,
                 const std::vector<ports::HostPort>& servers, std::function<void()> done);
  ~SessionClients();
  SessionClients(const SessionClients&) = delete;
  SessionClients& operator=(const SessionClients&) = delete;

  // "" if nobody has said.
  std::string of(std::int64_t session) const;

 private:
  class Question;
  void answered(const std::string& answer);
  void finish();

  ports::Lane& lane_;
  ports::Network& network_;
  std::function<void()> done_;
  std::map<std::int64_t, std::string> clients_;
  std::vector<std::unique_ptr<Question>> questions_;
  std::size_t left_ = 0;
  ports::TimerId deadline_;
  ports::Scope scope_;
};

}  // namespace synod::master
