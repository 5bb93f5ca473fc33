// Secrets of apps and jobs, at /synod/v1/secrets of every master: set, listed, removed, and given
// to agents that start what may have them. No route tells a person a value.
//
// Source   docs/secrets.md, docs/formats/secrets.md.
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "orchestration/rights/api.h"
#include "orchestration/rights/doors.h"
#include "orchestration/rights/keeper.h"
#include "orchestration/rights/plans.h"
#include "platform/access/secrets.h"
#include "platform/http/router.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::rights {

// `value` is sealed with the first of the keys, when the number of its version is known.
Plan to_set_secret(std::string place, Bytes value, access::SecretKeys keys, access::Nonce nonce,
                   Asker asker);
Plan to_remove_secret(std::string place, Asker asker);
// The value before the last one counts again, and that one is kept in its place.
Plan to_former_secret(std::string place, Asker asker);
// The same value under another key: `was` goes.
Plan to_seal_again(std::string place, access::SecretVersion was, Bytes value, Bytes key,
                   access::Nonce nonce);

class Secrets {
 public:
  // Of the nodes below the rules; the answer comes on this Lane.
  using Read = std::function<void(std::string node, std::function<void(Result<Bytes>)> done)>;
  // As --secrets_key has them now.
  using Keys = std::function<Result<access::SecretKeys>()>;

  Secrets(ports::Lane& lane, const Doors& doors, Api::Change change, Read read, Keys keys);

  void serve(http::Router& router);

  struct Given {
    std::int64_t at_ms = 0;  // by which versions are told apart
    Bytes value;
  };
  // To what lies at `user`: never to a person.
  void give(const std::string& user, const std::string& source,
            std::function<void(Result<Given>)> done);
  // 0: there is none any more.
  std::int64_t newest(const std::string& source) const;

 private:
  struct Resealing;

  void set(const http::Request& request, http::Responder responder);
  void compare(const http::Request& request, http::Responder responder);
  void remove(const http::Request& request, http::Responder responder);
  void go_back(const http::Request& request, http::Responder responder);
  void list(const http::Request& request, http::Responder responder);
  void seal_all_again(const http::Request& request, http::Responder responder);
  void seal_next(const std::shared_ptr<Resealing>& work);
  void obey(const http::Request& request, Plan plan, http::Responder responder);
  std::shared_ptr<const access::Book> book() const;
  Asker asker_of(const http::Request& request) const;
  access::Nonce chance();

  ports::Lane& lane_;
  const Doors& doors_;
  const Api::Change change_;
  const Read read_;
  const Keys keys_;
  ports::Scope scope_;
};

}  // namespace synod::rights
