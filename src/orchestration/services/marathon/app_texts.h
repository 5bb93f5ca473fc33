// What lists tell of each app, as JSON text: made once, and kept until the app changes.
//
// Ten thousand apps take 160 ms to tell anew, and balancers ask every few seconds.
//
// Threads  Confined to one Lane.
// Memory   A text for each app that was told.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>

#include "orchestration/services/core/core.h"
#include "orchestration/services/marathon/views.h"

namespace synod::services {

class AppTexts {
 public:
  enum class What {
    definition,  // with its version
    state,       // and with counts and deployments
    tasks,       // and with its tasks
  };
  struct Told {
    const std::string& text;  // borrowed until the next call
    bool is_new = false;      // it had to be made
  };
  // `whole`: for those who may read the app; others are told it as_seen() (reach.h).
  Told of(const core::Core::Entry& entry, What what, bool whole);

  // Forgets apps that are gone, if there are many.
  void tidy(const core::Core& core);

 private:
  struct Kept {
    std::uint64_t revision = 0;
    std::string text;
  };
  std::map<std::string, std::array<std::array<Kept, 3>, 2>> apps_;  // as seen, and whole
};

}  // namespace synod::services
