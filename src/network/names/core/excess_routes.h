// The routes of an app that has more than the limit app_routes, which 0.6.0 did not have. Their
// size is that of the labels: hosts are not multiplied by paths and groups.
#pragma once

#include <string>
#include <vector>

#include "network/names/core/exposure.h"

namespace synod::names::core {

struct ExcessRoutes {
  struct Label {
    Route route;  // without a host and a path
    std::vector<std::string> paths;
  };
  struct Host {
    std::string name;
    std::string path;  // empty: those of its label
    std::size_t label = 0;

    friend auto operator<=>(const Host&, const Host&) = default;
  };
  std::vector<Label> labels;
  std::vector<Host> hosts;  // sorted
};

Exposure exposure_of(const App& app, ExcessRoutes* excess);

}  // namespace synod::names::core
