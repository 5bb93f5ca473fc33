// What happens to the coordination servers, told by what changes from one look at them to the next.
//
// One that does not answer once may be busy; twice, and it is missed.
//
// Threads  A value.
#pragma once

#include <map>
#include <vector>

#include "orchestration/master/model/messages.h"
#include "orchestration/master/views/coordinators.h"

namespace synod::master {

class CoordinatorWatch {
 public:
  // The first look tells nothing: that is how they were.
  std::vector<Happening> see(const std::vector<CoordinatorView>& servers, WallTime now);

 private:
  struct Known {
    bool answers = true;
    bool leads = false;
    int silences = 0;  // in a row
  };
  std::map<ports::HostPort, Known> known_;
};

}  // namespace synod::master
