// The conversation with an OpenID Connect provider: where browsers go to log in, and who has come
// back from there.
//
// Source   OpenID Connect Discovery 1.0, Core 1.0 (code flow), RFC 7636 (PKCE).
// Bounds   256 KiB and ten seconds for each answer, 100 keys. The keys are fetched again, once for
//          each login, if none of them fits. ID tokens come from the provider itself, so nobody
//          else can cause that.
// Threads  Confined to its Lane.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "platform/access/provider.h"
#include "platform/http/client.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"
#include "platform/ports/signatures.h"

namespace synod::rights {

class ProviderClient {
 public:
  using Found = std::function<void(Result<access::Person>)>;

  ProviderClient(ports::Lane& lane, ports::Network& network, const ports::Signatures& signatures,
                 access::Provider provider);

  // What one log-in is known by: `verifier` stays with us until its code is redeemed.
  struct Way {
    std::string state;
    std::string nonce;
    std::string verifier;
  };
  // The address of the provider's page.
  void find_page(const Way& way, std::function<void(Result<std::string>)> done);
  void redeem(const std::string& code, const Way& way, Found done);

  const access::Provider& provider() const { return provider_; }
  // Which the provider leads browsers back to.
  std::string way_back() const;

 private:
  using Told = std::function<void(Result<json::Value>)>;

  // One answer in JSON.
  void ask(const std::string& url, http::Request request, Told done);
  void know_provider(std::function<void(Status)> done);
  void take_tokens(const json::Value& tokens, const Way& way, const Found& done);
  // What the token says, if one of the known keys has signed it.
  Result<json::Value> claims_of(const std::string& id_token, const access::TokenHead& head) const;
  void take_claims(const Result<json::Value>& claims, const std::string& nonce,
                   const std::string& access_token, const Found& done);
  void fetch_keys(std::function<void(Status)> done);
  std::vector<std::string> keys_for(const access::TokenHead& head) const;
  void ask_groups(access::Person person, const std::string& access_token, const Found& done);

  ports::Lane& lane_;
  const ports::Signatures& signatures_;
  const access::Provider provider_;
  http::Client client_;
  json::Value endpoints_;  // of the discovery document; null until it was read
  std::vector<json::Value> keys_;
  std::map<std::uint64_t, std::unique_ptr<http::Call>> calls_;
  std::uint64_t calls_made_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::rights
