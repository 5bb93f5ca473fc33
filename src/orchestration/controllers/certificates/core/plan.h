// Which certificate the ingresses present for each host, and which to order or delete.
//
// Invariants  C1 A namespace's certificate is presented only for hosts that it routes. On a host
//                that it shares and does not own, only while the host has no other valid one.
//             C2 No host is ordered before the time that its last order has set.
//             C3 Only certificates that were ordered are deleted, and none that is presented.
//             C4 No namespace uses up the orders that the account may place, or the room for
//                certificates.
// Source      docs/certificates.md.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "network/names/core/host_claims.h"
#include "platform/base/instant.h"

namespace synod::certificates {

// Of secrets: the account's key, and a folder of certificates for each ACME server.
inline constexpr std::string_view acme_folder = "/ingress-acme/";
inline constexpr char account_secret[] = "/ingress-acme/account";
inline constexpr std::size_t orders_at_once_max = 4;

// "/shop" of "/shop/ingress-tls/www", "" of "/ingress-tls/www"; nullopt: users' certificates are
// not there.
std::optional<std::string_view> scope_of(std::string_view secret);

struct Certificate {
  std::vector<std::string> hosts;  // in lower case
  WallTime begins;
  WallTime expires;
};

struct Order {
  std::int64_t attempts = 0;
  WallTime next_at;
  std::string issuer;   // as View::Issuer::version
  std::string problem;  // of the last attempt
};

// An order that counts against the account's rate limit.
struct Charge {
  std::string name_space;
  WallTime at;
  std::string folder;  // as View::Issuer::folder
};

struct View {
  struct Issuer {
    std::string folder;   // of its secrets, with a slash at the end
    std::string version;  // another one starts without backoff
    std::vector<std::string> zones;
  };

  WallTime now;
  std::map<std::string, std::set<std::string>> routed;  // apps and HTTPRoutes, by host
  std::map<std::string, std::set<std::string>> roots;   // those of them that route the path "/"
  names::core::HostOwners owners;
  std::map<std::string, Certificate> certificates;  // by secret
  std::optional<Issuer> issuer;
  std::map<std::string, Order> orders;  // by host
  std::vector<Charge> charges;
  std::set<std::string> running;
  std::map<std::string, std::string> suppliers;  // of the last Plan
  bool has_budgets = false;                      // namespaces have a default quota of znodes
};

struct HostState {
  std::string secret;   // that is presented; empty: none
  bool is_due = false;  // it needs an order
  std::string problem;
  bool is_expired = false;  // what is presented, and the host is routed: its clients fail
};

struct Plan {
  std::map<std::string, HostState> hosts;
  std::set<std::string> unused;       // users' secrets that name no host of their namespace
  std::vector<std::string> to_order;  // hosts
  std::vector<std::string> to_delete;
  std::vector<std::string> to_forget;            // hosts whose orders no longer matter
  std::map<std::string, std::string> suppliers;  // by host: the namespace of what is presented
  WallTime until;                                // time alone changes nothing before
};

Plan plan_of(const View& view);
// To be stored before the attempt begins, so that a crash does not repeat it at once.
Order next_attempt(const View& view, const std::string& host);
// View::charges with that attempt, which View::orders does not have yet.
std::vector<Charge> charges_with(const View& view, const std::string& host);

}  // namespace synod::certificates
