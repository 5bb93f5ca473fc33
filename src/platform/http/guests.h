// What the flags of Mesos and Marathon ask of a server's callers: to show a principal of its file
// of credentials, by Basic authentication. Each part of the server asks or does not, as in Mesos.
//
// Source   Mesos 1.11: docs/authentication.md; master/constants.hpp (names of the realms).
// Threads  as the server that asks.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "platform/access/acls.h"
#include "platform/access/credentials.h"
#include "platform/access/pass.h"
#include "platform/http/message.h"

namespace synod::http {

struct Guests {
  // What the file holds now; null: the server has none, and asks nobody.
  std::function<std::shared_ptr<const access::Credentials>()> credentials = nullptr;
  // Callers without a principal are refused there.
  bool readonly = false;
  bool readwrite = false;  // what changes something, and all of /api/v1
  bool frameworks = false;
  bool agents = false;  // when they register: then their stream proves who they are
  std::string realms = "mesos-master-";  // how their names begin
  bool is_one_realm = false;             // then that is the name
  bool own_everything = false;           // its principals, while rights are on
  std::string agents_path = {};          // by which agents come, and below

  // Whose principal the request shows; "": nobody's.
  std::string name_in(const Request& request) const;
  // The flag by which somebody asked for a part to stay open to all; "": there is none.
  std::string wanted_open = {};
  // By --acls; null: there is no such flag.
  std::shared_ptr<const access::Acls> acls = nullptr;

  bool is_from_agent(const Request& request) const;
  // The realm that asks for a principal before it answers this; "": none does.
  std::string asks(const Request& request, const access::Need& need) const;
};

// 403 where --acls close the whole path to the caller: what Mesos calls endpoints, and its flags.
std::optional<Response> refuse_by_acls(const access::Pass& pass, const Request& request);

// The 401 of a realm.
Response who_are_you(const std::string& realm);

}  // namespace synod::http
