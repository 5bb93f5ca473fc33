// A node asks the control plane whether it is still a member. It shows no certificate in the TLS
// handshake, which an expired or revoked one would fail, and signs the request instead.
//
// Source   docs/formats/cluster-ca.md.
// Threads  Confined to its Lane.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/http/client.h"
#include "server/node/ca_record.h"

namespace synod::cli {

inline constexpr char standing_route[] = "/synod/v1/nodes/standing";
inline constexpr std::uint16_t node_master_port = 5050;
// In the data of a coordinator whose ensemble was replaced: a file with the successor's host.
inline constexpr char successor_marker_prefix[] = "replaced-";

struct Standing {
  enum class Kind : std::uint8_t {
    unknown,     // no leading master was reached
    unanswered,  // it lacks the route, or refuses the question
    member,
    expired,  // and not renewable
    revoked,
    removed,
  };

  Kind kind = Kind::unknown;
  std::string key_id = {};  // of the certificate that this is about
  std::optional<machine::Identity> renewed = {};
  Trust trust = {};  // with `renewed`
};

class StandingQuery {
 public:
  using Done = std::function<void(const Standing&)>;

  // Believes only a control plane certificate of the CAs in this file.
  StandingQuery(ports::Lane& lane, ports::Network& network, const std::string& authority_path);

  // Asks the masters on `hosts` in turn. `pem`: the node's key and certificates. `done` may be
  // called at once.
  void ask(const std::string& pem, std::vector<std::string> hosts, Done done);

 private:
  void ask_next();
  void send(const ports::HostPort& master, bool follows_redirect);
  Standing read(const std::string& body) const;

  http::Client client_;
  http::Request request_;
  std::string key_id_;
  std::string new_key_;
  std::vector<std::string> hosts_;
  Standing::Kind fallback_ = Standing::Kind::unknown;
  Done done_;
  std::unique_ptr<http::Call> call_;
};

// Replaces the certificate in the node's file, unless that has another key than `key_id` by now.
Status install_renewed(const std::string& path, const std::string& key_id, const Trust& trust,
                       const machine::Identity& renewed);

}  // namespace synod::cli
