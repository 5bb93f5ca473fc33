// The secrets that hold certificates and the ACME account, decrypted.
//
// Threads  Confined to the app scheduler's Lane.
// Memory   Borrows the tools and the rules. At most 32 KiB for each certificate.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "orchestration/controllers/certificates/tools.h"
#include "orchestration/rights/secrets.h"

namespace synod::certificates {

class Vault {
 public:
  struct Access {
    const rights::Doors& rules;
    rights::Api::Change change;
    rights::Secrets::Read read;
  };
  struct Item {
    std::int64_t at_ms = 0;  // of the secret's version
    Tools::Parsed parsed;    // of the account: only the key
    std::string id;          // a digest of the PEM; of the account: its thumbprint
    std::string problem;     // then the two above are empty
  };
  using Done = std::function<void(Status)>;

  Vault(ports::Lane& lane, const Tools& tools, Access access);

  // Reads what has changed. After an error items() may lack secrets that exist.
  void refresh(ports::Scope& scope, const Done& done);
  const std::map<std::string, Item>& items() const { return items_; }
  // Rises with each change of items().
  std::uint64_t version() const { return version_; }

  // An account that exists is never replaced: another leader may be using it.
  void put(const std::string& secret, Bytes value, Done done);
  void remove(const std::string& secret, Done done);

 private:
  void read_next(std::shared_ptr<const access::Book> book, const std::string& after,
                 ports::Scope& scope, const Done& done);
  Item item_of(const std::string& secret, const Bytes& value) const;
  rights::Asker as_cluster() const;

  ports::Lane& lane_;
  const Tools& tools_;
  const Access access_;
  rights::Secrets secrets_;
  std::shared_ptr<const access::Book> seen_;  // items_ is of this one
  std::map<std::string, Item> items_;
  std::uint64_t version_ = 0;
};

}  // namespace synod::certificates
