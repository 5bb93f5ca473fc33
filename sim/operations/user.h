// One user, who sends one request after the other to whoever leads, as the commands do.
#pragma once

#include <functional>
#include <string>

#include "platform/json/value.h"
#include "sim/ensembles/clients.h"
#include "sim/operations/cluster.h"

namespace synod::sim::stored_operations {

inline constexpr std::uint16_t master_port = 5050;
inline constexpr std::uint16_t scheduler_port = 8080;

class User {
 public:
  using Then = std::function<void()>;

  User(SimProcess& process, const Cluster& cluster, std::uint16_t port)
      : world_(process.world()), client_(process, cluster.addresses(port)) {}

  // `then` follows an answer of success.
  void send(const std::string& method, const std::string& path, const std::string& body = "",
            const Then& then = nullptr);
  // `then` gets the copy, if the operation has succeeded.
  void back_up(const std::string& app, int instance, const std::function<void(const Bytes&)>& then);
  void restore(const std::string& app, int instance, const Bytes& content, bool undoes_it);
  void move(const std::string& app, int instance, const std::string& agent);

  bool is_idle() const { return !is_busy_; }
  json::Value answer() const { return json::parse(client_.body()).value_or({}); }

 private:
  void await_answer(const Then& then);
  // `then` gets the operation's route.
  void begin(const char* kind, const std::string& app, int instance, const std::string& more,
             const std::function<void(const std::string&)>& then);
  void await_copying(const std::string& route, const Then& then);
  void undo_once_done(const std::string& route);

  World& world_;
  ensembles::Operator client_;
  bool is_busy_ = false;
};

}  // namespace synod::sim::stored_operations
