// The users of an ensemble: one writes to it, one changes it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordination/zkclient/client.h"
#include "platform/ports/scope.h"
#include "sim/resources/raw_http.h"

namespace synod::sim::ensembles {

// Creates one znode after the other, with a new session whenever one is left unanswered.
class Writer {
 public:
  using Servers = std::function<std::vector<ports::HostPort>()>;

  Writer(SimProcess& process, Servers servers, std::function<void()> acknowledged);

  std::size_t acknowledged() const { return acknowledged_.size(); }
  // It stops writing, and reads what is there.
  void finish() { finishes_ = true; }
  // Acknowledged writes that are missing; nullopt until it has read.
  const std::optional<std::vector<std::string>>& lost() const { return lost_; }

 private:
  void next();
  void read();
  void pause(bool has_failed);

  SimProcess& process_;
  Servers servers_;
  std::function<void()> on_acknowledged_;
  std::unique_ptr<zkclient::Client> client_;
  std::uint64_t written_ = 0;
  std::set<std::string> acknowledged_;
  bool finishes_ = false;
  std::optional<std::vector<std::string>> lost_;
  ports::Scope scope_;  // of one request
};

// Sends one request after the other to the schedulers in turn, until the leader answers it.
class Operator {
 public:
  Operator(SimProcess& process, std::vector<ports::Address> schedulers)
      : process_(process), schedulers_(std::move(schedulers)) {}

  // From outside the process. Precondition: is_idle().
  void send(const std::string& method, const std::string& path, const std::string& body = "");
  bool is_idle() const { return !request_.has_value(); }
  int status() const { return status_; }
  const std::string& body() const { return body_; }

 private:
  void attempt();

  SimProcess& process_;
  std::vector<ports::Address> schedulers_;
  std::size_t attempts_ = 0;
  std::optional<resources::HttpRequest> request_;
  std::unique_ptr<resources::RawHttp> call_;
  int status_ = 0;
  std::string body_;
  ports::Scope scope_;  // of one attempt
};

}  // namespace synod::sim::ensembles
