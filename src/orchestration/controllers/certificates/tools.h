// What the controller needs of the machine, which its folder may not include.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "network/routing/issuer.h"
#include "orchestration/controllers/certificates/core/plan.h"
#include "platform/access/secrets.h"
#include "platform/base/result.h"

namespace synod::certificates {

class Tools {
 public:
  struct Parsed {
    Certificate certificate;
    std::string pem;  // with its chain and key
  };
  // Destroying it ends the order, and no callback follows.
  class Running {
   public:
    virtual ~Running() = default;
  };

  virtual ~Tools() = default;

  virtual Result<access::SecretKeys> secret_keys() const = 0;
  virtual Result<Parsed> parse(const Bytes& saved) const = 0;
  virtual Result<std::string> make_account_key() const = 0;
  virtual Result<std::string> thumbprint_of(const std::string& account_key) const = 0;
  // `done` gets PEM, on a later turn.
  virtual Result<std::unique_ptr<Running>> order(const routing::Issuer& issuer,
                                                 const std::string& account_key,
                                                 const std::string& host,
                                                 std::function<void(Result<Bytes>)> done) = 0;
};

}  // namespace synod::certificates
