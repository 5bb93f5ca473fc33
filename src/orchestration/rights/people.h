// How people log in: on the page by a provider's, and at a terminal by the page. What they show
// from then on is a sealed text, good at every server of the cluster for twelve hours.
//
// A log-in by the provider leaves nothing here while it is under way: its state is a random text in
// the browser's cookie, sealed, and what nobody may see is derived from it with the cluster's key.
// So the browser may come back to another master.
//
// Bounds   1,000 terminals, for ten minutes each.
// Threads  Confined to its Lane.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "orchestration/rights/doors.h"
#include "orchestration/rights/provider_client.h"
#include "platform/http/router.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/signatures.h"

namespace synod::rights {

class People {
 public:
  using LoadSignatures = std::function<Result<std::unique_ptr<ports::Signatures>>()>;
  using Bound = std::function<void(Status)>;
  // Stores who they are and their groups, as far as that has changed.
  using Bind = std::function<void(const access::Person&, Bound)>;

  People(ports::Lane& lane, ports::Network& network, const Doors& doors, LoadSignatures load,
         Bind bind);

  // GET /synod/v1/login: to the provider, and back from there.
  void come_and_go(const http::Request& request, http::Responder responder);

  // A path that logs in once, within ten minutes, as who has this token.
  std::string once(const std::string& name, const std::string& token);

  // Why none can be used here: a library is missing.
  Status why_no_provider();

  // A terminal gets a code and a secret, and with the secret its log-in, once somebody knows it.
  void serve_terminal(const http::Request& request, http::Responder responder);
  // Whoever is logged in says that the terminal with this {code} is theirs.
  void confirm(const http::Request& request, http::Responder responder);

 private:
  struct Terminal {
    std::string secret;
    Instant until;
    std::string login;  // once confirmed
  };

  struct Once {
    std::string name;
    std::string token;
    Instant until;
  };

  void log_in_once(const std::string& secret, http::Responder responder);
  // not_found where nobody logs in by a provider.
  Result<ProviderClient*> client();
  ProviderClient::Way way_of(const std::string& state) const;
  void send_away(http::Responder responder);
  void welcome_back(const http::Request& request, http::Responder responder);
  void know(const access::Person& person, const std::shared_ptr<http::Responder>& to);
  void refuse(const std::string& why, http::Responder responder) const;
  void forget_terminals();
  std::string random_text(int words) const;
  std::int64_t now_ms() const { return lane_.wall().millis; }

  ports::Lane& lane_;
  ports::Network& network_;
  const Doors& doors_;
  const LoadSignatures load_;
  const Bind bind_;
  std::map<std::string, Once> once_;  // by the secrets that their links hold
  std::unique_ptr<ports::Signatures> signatures_;
  std::unique_ptr<ProviderClient> client_;
  std::map<std::string, Terminal> terminals_;  // by code
  ports::Scope scope_;
};

}  // namespace synod::rights
