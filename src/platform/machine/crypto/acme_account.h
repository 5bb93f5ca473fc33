// The key of an ACME account.
//
// Source  RFC 7638 (the thumbprint), RFC 8555, section 8.1.
#pragma once

#include <string>

#include "platform/base/result.h"

namespace synod::machine {

struct AcmeAccount {
  std::string key;  // as "EC PRIVATE KEY", the form that lego reads
  std::string thumbprint;
};

// Of a P-256 key in any form of PEM.
Result<AcmeAccount> acme_account_of(const std::string& key);

}  // namespace synod::machine
