// What an agent asks its leading master beside the stream between them: the credentials of the
// tasks that are placed on it.
//
// Source   docs/formats/secrets.md.
// Threads  Confined to the main Lane.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "platform/http/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::agent {

class Questions {
 public:
  struct Master {
    ports::HostPort at;
    std::string stream_id;  // that registered us; empty: none leads, or we are not registered
  };

  Questions(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
            std::function<Master()> master);

  Master master() const { return master_(); }
  // JSON. Precondition: a master has registered us. Its timeout begins when it is sent. If one gets
  // no response, those that wait fail with it.
  void ask(const char* path, std::string body, std::function<void(Result<http::Response>)> done,
           const http::CallOptions& options = {});

 private:
  struct Question {
    http::Request request;
    http::CallOptions options;
    std::function<void(Result<http::Response>)> done;
  };

  void send_waiting();
  void answered(std::uint64_t id, const Result<http::Response>& answer);

  ports::Lane& lane_;
  http::Client client_;
  const std::function<Master()> master_;
  std::map<std::uint64_t, std::unique_ptr<http::Call>> calls_;
  std::deque<Question> waiting_;
  ports::HostPort asked_;
  std::set<std::uint64_t> in_flight_;  // to that master: a lost one must not delay its successor
  std::uint64_t calls_made_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::agent
