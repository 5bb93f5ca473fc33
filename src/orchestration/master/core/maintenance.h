// The words of maintenance: machines, and when they are to be away.
//
// Memory  Values.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "platform/base/instant.h"

namespace synod::master::core {

// As its agents have registered: both, or one of them where the other was empty.
struct Machine {
  std::string hostname;
  std::string ip;

  friend auto operator<=>(const Machine&, const Machine&) = default;
};

struct Window {
  std::vector<Machine> machines;
  std::int64_t start_ns = 0;         // since 1970
  std::optional<Duration> duration;  // nullopt: nobody knows

  friend bool operator==(const Window&, const Window&) = default;
};

// What the registry holds.
struct MaintenanceRecord {
  std::vector<Window> windows;
  std::set<Machine> down;

  friend bool operator==(const MaintenanceRecord&, const MaintenanceRecord&) = default;
};

enum class InverseStatus : std::uint8_t { unknown = 1, accepted = 2, declined = 3 };

}  // namespace synod::master::core
