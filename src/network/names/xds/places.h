// Where calls of an app go: its instances, in groups of one place and one weight, as xDS balances
// them.
//
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "network/names/core/table.h"

namespace synod::names::xds {

// Who asks: those of their own zone are asked first, the others when these fail.
struct Site {
  std::string region;
  std::string zone;

  friend auto operator<=>(const Site&, const Site&) = default;
};

struct Place {
  std::string address;
  std::uint32_t port = 0;
  core::State state = core::State::healthy;  // never starting

  friend bool operator==(const Place&, const Place&) = default;
};

struct Group {
  std::uint32_t priority = 0;  // all of a lower one are asked first; none is left out
  Site site;
  std::uint32_t weight = 1;  // of each of them
  std::vector<Place> places;
  // Of each of them; nullopt: it is no instance, but an agent's way to them, which counts by
  // itself.
  std::optional<std::uint64_t> trial = 0;

  friend bool operator==(const Group&, const Group&) = default;
};
// What tells it from the others of its site: "w4", "w1-t42". gRPC's clients heed no weight of an
// endpoint, and all clients count calls by locality.
std::string sub_zone_of(const Group& group);
std::optional<std::uint64_t> trial_in(std::string_view sub_zone);
std::ostream& operator<<(std::ostream& out, const Group& group);

// "web.shop", "web.shop.synod", "web.shop:admin", "web.shop:8081".
struct Target {
  std::string app;   // dotted
  std::string port;  // name or number; "": the first
};
// nullopt: no app can be called so.
std::optional<Target> target_of(std::string_view name);

// Which of the app's ports that is; nullopt: it has no such port.
std::optional<std::size_t> port_of(const core::App& app, const std::string& port);

std::vector<Group> groups_of(const core::Row& row, std::size_t port, const Site& asker);

}  // namespace synod::names::xds
